"""What all handles of one open database share: who is in a call, and the end, which waits for these.

The library must not be called with a handle that is closed, or being closed. Each thread has a state, which says
whether it is in a call; a call is `enter, read the handle, call, leave`, and closing is `take the handles away,
wait until no state is in a call`.
"""

from __future__ import annotations

import contextlib
import ctypes
import os
import threading
import weakref
from collections.abc import Callable

from .errors import OK, ClosedError, InvalidError
from .library import Library

SMALL = 4096  # bytes of the buffer a thread has for values
LARGE = 1 << 20  # bytes it keeps at most


def cancel_all(waits: set[Callable[[], None]]) -> None:
    """Takes no lock, so a signal handler may call it. Other threads may change the set meanwhile."""
    for cancel in waits.copy():
        cancel()


class ThreadState:
    """Of one thread in one database: whether it is in a call, and a buffer for what comes out."""

    __slots__ = ("busy", "held", "buffer", "buffer_at", "view", "room", "size", "size_at", "__weakref__")

    def __init__(self) -> None:
        self.busy = 0
        self.held = ""  # "transaction" or "section": this thread is in one, and would wait for itself
        self.size = ctypes.c_size_t()
        self.size_at = ctypes.addressof(self.size)
        self.make_room(SMALL)

    def make_room(self, room: int) -> None:
        self.buffer = ctypes.create_string_buffer(room)
        self.buffer_at = ctypes.addressof(self.buffer)
        self.view = memoryview(self.buffer).cast("B")
        self.room = room


class Handle:
    """A handle of the library. Its objects share this, so that closing the database invalidates it for all of them."""

    __slots__ = ("pointer",)

    def __init__(self, pointer: int) -> None:
        self.pointer: int | None = pointer


class OpenView:
    """What the objects of one read view share. A call enters `calls` first, and then looks at `closed`."""

    def __init__(self) -> None:
        self.pointer = ctypes.c_void_p()
        self.closed = False
        self.calls: set[ThreadState] = set()


class _Local(threading.local):
    """The state of whatever thread asks."""

    has_ended = False  # Only the handles of a section end before their database.

    def __init__(self, core: Core) -> None:
        self.state = core.add_state()


class _ClosingThread(threading.Thread):
    """Closes a database at the end of a process. Such threads must not wait for each other."""


def _working_threads() -> list[threading.Thread]:
    """Returns the program's threads that the main thread waits for before the process ends."""
    return [thread for thread in threading.enumerate() if thread.is_alive() and not thread.daemon
            and thread is not threading.main_thread() and not isinstance(thread, _ClosingThread)]


class Core:
    """An open database."""

    def __init__(self, library: Library, pointer: int, keyspaces: int) -> None:
        self.library = library
        self.keyspaces = keyspaces
        self.closing = False
        self.stops: dict[object, Callable[[], None]] = {}  # each stops a server
        self.waits: set[Callable[[], None]] = set()  # each cancels a call that is waiting
        self.views: set[OpenView] = set()  # the read views that have not been freed
        self.closed_views: set[OpenView] = set()  # those that wait for free_views()
        self._pointer: int | None = pointer
        self._process = os.getpid()
        self._changed = threading.Condition()
        self._states: weakref.WeakSet[ThreadState] = weakref.WeakSet()
        self._handles: dict[int, Handle] = {}  # The library has one for each keyspace and durability.
        self.local = _Local(self)

    @property
    def is_closed(self) -> bool:
        return self._pointer is None

    def add_state(self) -> ThreadState:
        state = ThreadState()
        with self._changed:
            self._states.add(state)
        return state

    def handle_of(self, pointer: int) -> Handle:
        """Returns a handle that becomes invalid when the database is closed."""
        with self._changed:
            if self.closing:
                raise ClosedError()
            return self._handles.setdefault(pointer, Handle(pointer))

    def nested(self, state: ThreadState) -> ThreadState:
        """A state for a call inside a call: of a signal handler, or of a finalizer."""
        if state.held:
            raise InvalidError(-4, "INVALID", f"this thread is in a {state.held} of the database, whose end it would "
                               f"wait for: call the {state.held} instead")
        return self.add_state()

    def wake(self) -> None:
        """Called at the end of a call if somebody wants to close."""
        with self._changed:
            self._changed.notify_all()

    def close_view(self, view: OpenView) -> None:
        """Takes no lock unless that is safe, so a finalizer may call it at any point."""
        view.closed = True
        self.closed_views.add(view)
        self.free_views()

    def free_views(self) -> None:
        """Frees the closed views that no call is using. Inside a call, transaction or section it would wait for a lock
        that this thread holds, so the end of a later call does the work instead.
        """
        if self.closing or os.getpid() != self._process or self.local.state.busy:
            return
        state = self.local.state
        state.busy = 1
        try:
            for view in self.closed_views.copy():
                if not view.calls and not self.closing:
                    self._free_view(view)
        finally:
            state.busy = 0
            if self.closing:
                self.wake()

    def _free_view(self, view: OpenView) -> None:
        self.closed_views.discard(view)
        with contextlib.suppress(KeyError):  # only one thread can remove it
            self.views.remove(view)
            self.library.read_view_close(view.pointer)

    def close(self) -> int:
        """Invalidates the handles, cancels waits, waits for running calls and closes. Returns the status, or 0 if
        repeated.
        """
        if os.getpid() != self._process:
            return self._leave_to_parent()
        state = self.local.state
        if state.busy:
            what = state.held or "call"
            raise InvalidError(-4, "INVALID", f"this thread is in a {what} of the database: end it first")
        with self._changed:
            self.closing = True
            self._take_handles()
            cancel_all(self.waits)
            self._changed.wait_for(lambda: not any(state.busy for state in self._states))
            while self.stops:
                self.stops.popitem()[1]()
            for view in self.views.copy():
                self._free_view(view)
            pointer, self._pointer = self._pointer, None
        return self.library.close(pointer) if pointer is not None else 0

    def end_after_threads(self) -> None:
        """Calls end() once the other threads have finished. A child of `multiprocessing` runs its finalizers before it
        waits for its threads, which may still use the database.
        """
        def finish(own: ThreadState) -> None:
            while threads := _working_threads():
                threads[0].join()
            self.end(own)

        if _working_threads():
            _ClosingThread(target=finish, args=(self.local.state,), daemon=False).start()
        else:
            self.end()

    def end(self, own: ThreadState | None = None) -> None:
        """Closes a database that is no longer referenced, or at the end of the program. A thread that is still in a
        transaction or section would block that forever. In that case the written data are synced, and the rest is
        released with the process. A failure raises an Error, which Python prints. `own` is the state of the thread that
        ends the program, if that is not the caller.
        """
        if os.getpid() != self._process:
            return
        with self._changed:
            self.closing = True
            self._take_handles()
            cancel_all(self.waits)
            own = own or self.local.state  # A KeyboardInterrupt may have left it busy.
            self._changed.wait_for(lambda: self._is_locked() or all(state is own for state in self._states if state.busy))
            is_in_use = self._pointer is not None and any(state.busy for state in self._states)
            status = self.library.sync(self._pointer) if is_in_use else self.close()
        if status != OK:
            raise self.library.error(status, None, b"the database was not closed cleanly, so recent writes may be lost")

    def _is_locked(self) -> bool:
        """Returns True if a thread is in a transaction or section. The calls of other threads may be waiting for it."""
        return any(state.held for state in self._states)

    def _take_handles(self) -> None:
        for handle in self._handles.copy().values():
            handle.pointer = None

    def _leave_to_parent(self) -> int:
        """In a forked child: whoever held a lock or was in a call is not here, and the database is the parent's."""
        self.closing = True
        self._pointer = None
        self._take_handles()
        return 0
