"""Serves an open database to Redis clients, through libblitzdb-serve. docs/serve.md is the manual."""

from __future__ import annotations

import ctypes
import functools
import os
from ctypes import POINTER, byref, c_char_p, c_int, c_size_t, c_uint64, c_void_p
from typing import TYPE_CHECKING

from .errors import INVALID, OK, InvalidError, LibraryError
from .library import ErrorDetail, Library

if TYPE_CHECKING:
    from .database import Database

NAME = "libblitzdb-serve.so.0.1"
READ_ONLY = 1


class ServeOptions(ctypes.Structure):
    _fields_ = [
        ("struct_size", c_size_t),
        ("flags", c_uint64),
        ("error", POINTER(ErrorDetail)),
        ("log", c_void_p),
        ("log_user", c_void_p),
    ]


@functools.lru_cache(maxsize=None)
def _load(beside: Library) -> ctypes.CDLL:
    path = os.path.join(os.path.dirname(beside.path), NAME)
    try:
        dll = ctypes.CDLL(path)
    except OSError as error:
        raise LibraryError(f"cannot load {path} ({error}); install libblitzdb-serve beside libblitzdb") from None
    dll.blitzdb_serve.argtypes = (c_void_p, c_char_p, POINTER(ServeOptions), POINTER(c_void_p))
    dll.blitzdb_serve_port.argtypes = dll.blitzdb_serve_stop.argtypes = (c_void_p,)
    dll.blitzdb_serve.restype = dll.blitzdb_serve_port.restype = c_int
    dll.blitzdb_serve_stop.restype = None
    return dll


class Server:
    """What Database.serve() returns. It runs until stop(), or until the database is closed."""

    port: int  #: the TCP port, or 0

    def __init__(self, db: Database, settings: str, read_only: bool) -> None:
        if "\0" in settings:
            raise ValueError("the settings have a zero byte")
        if db._local is not db._core.local:
            raise InvalidError(INVALID, "INVALID", "a section cannot be served: call serve() on the database itself")
        self._db = db
        self._name = object()  # its key in the core, which must not keep the database alive
        detail = ErrorDetail()
        options = ServeOptions(ctypes.sizeof(ServeOptions), READ_ONLY if read_only else 0, ctypes.pointer(detail))
        status = db._call(self._start, os.fsencode(settings), options)
        if status != OK:
            raise db._error(status, detail)

    # These two methods run as calls of the database, so it cannot be closed meanwhile.

    def _start(self, handle: int | None, settings: bytes, options: ServeOptions) -> int:
        dll, pointer = _load(self._db._lib), c_void_p()
        status = dll.blitzdb_serve(handle, settings, byref(options), byref(pointer))
        if status == OK:
            self._db._core.stops[self._name] = functools.partial(dll.blitzdb_serve_stop, pointer)
            self.port = dll.blitzdb_serve_port(pointer)
        return status

    def _stop(self, handle: int | None) -> None:
        if handle is not None:
            self._db._core.stops.pop(self._name, lambda: None)()

    def stop(self) -> None:
        """Closes all connections, and leaves the database open. It may be called again."""
        self._db._call(self._stop)

    def __enter__(self) -> Server:
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()
