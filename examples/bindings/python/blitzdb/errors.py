"""The exceptions: one for each status of the library, all of them an Error."""

from __future__ import annotations

OK = 0
NOT_FOUND = -1
CONDITION_FAILED = -2
BUFFER_TOO_SMALL = -3
INVALID = -4
OUT_OF_RANGE = -7
MEMORY_LIMIT = -9
UNSUPPORTED = -17
CANCELED = -20
WRONG_TYPE = -21
TIMED_OUT = -23
CLOSED = -24
INVALID_TEXT = "an argument is out of range, or the call is not possible here"  # the library's text is about C


class Error(Exception):
    """What the library answered: its number, name and text, and details where it has any."""

    def __init__(self, status: int, name: str, text: str, detail: str = "", errno: int = 0) -> None:
        super().__init__(f"{text}: {detail}" if detail else text)
        self.status = status
        self.name = name
        self.text = text  #: what the status means
        self.detail = detail  #: of blitzdb_error: which file, which offset, why
        self.errno = errno  #: of the system call that failed, or 0
        self.failed_index: int | None = None  #: of a batch: which of its changes


class LibraryError(Error):
    """The shared library cannot be found, or is of another version."""

    def __init__(self, text: str) -> None:
        super().__init__(0, "LIBRARY", text)


class ClosedError(Error, ValueError):
    """The database, section, transaction or read view is closed."""

    def __init__(self, what: str = "database") -> None:
        super().__init__(-4, "INVALID", f"the {what} is closed")


class NotFoundError(Error, LookupError):
    """There is no such database, or no such key for a change that needs one."""


class ConditionFailedError(Error):
    """A condition did not hold; nothing was changed."""


class InvalidError(Error, ValueError):
    """An argument is out of range, or the call is not possible here."""


class TooLargeError(Error, ValueError):
    """A key, value or batch is above the limit."""


class NotANumberError(Error, ValueError):
    """The value is no number."""


class OutOfRangeError(Error, ValueError):
    """The result would not fit."""


class NoMemoryError(Error, MemoryError):
    """Memory was refused; nothing was changed."""


class MemoryLimitError(Error):
    """The limit is reached and nothing may be evicted."""


class IoError(Error):
    """The operating system reported an error; see `errno`."""


class NoSpaceError(IoError):
    """The disk is full."""


class CorruptError(Error):
    """A file is damaged; `detail` names it."""


class VersionError(Error):
    """A file was written by a newer version."""


class LockedError(Error):
    """The directory is open in another handle or process."""


class LogFailedError(IoError):
    """The log failed earlier; take a snapshot or reopen."""


class ForkedError(Error):
    """The database was opened by the parent process; open it again."""


class UnsupportedError(Error):
    """The database was opened without what the call needs."""


class BusyError(Error):
    """The same work is under way."""


class NotADatabaseError(Error):
    """The directory holds files of a database, but no database."""


class CanceledError(Error):
    """Somebody asked for the end of the work."""


class WrongTypeError(Error, TypeError):
    """The key holds a different type than the call needs."""


class DuplicateError(Error):
    """Another key has this value in a unique field of an index; nothing was changed."""


class TimedOutError(Error):
    """Nothing arrived within the timeout. The calls that wait return an empty result instead of raising this."""


class NotAHyperLogLogError(WrongTypeError):
    """The key holds a string that is not a HyperLogLog."""


class DamagedValueError(Error, ValueError):
    """A HyperLogLog is damaged; nothing was changed."""


class DamagedPayloadError(Error, ValueError):
    """The payload for restore() is damaged; nothing was changed."""


class FormatLimitError(Error):
    """The write needs a newer log format than the database may use; nothing was changed."""


BY_STATUS: dict[int, type[Error]] = {
    -1: NotFoundError,
    -2: ConditionFailedError,
    -4: InvalidError,
    -5: TooLargeError,
    -6: NotANumberError,
    -7: OutOfRangeError,
    -8: NoMemoryError,
    -9: MemoryLimitError,
    -10: IoError,
    -11: NoSpaceError,
    -12: CorruptError,
    -13: VersionError,
    -14: LockedError,
    -15: LogFailedError,
    -16: ForkedError,
    -17: UnsupportedError,
    -18: BusyError,
    -19: NotADatabaseError,
    -20: CanceledError,
    -21: WrongTypeError,
    -22: DuplicateError,
    -23: TimedOutError,
    -25: NotAHyperLogLogError,
    -26: DamagedValueError,
    -27: DamagedPayloadError,
    -28: FormatLimitError,
}
