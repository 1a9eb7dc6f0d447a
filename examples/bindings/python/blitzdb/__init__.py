"""BlitzDB in this process: an in-memory key-value database with a log, as a mapping from bytes to bytes.

    import blitzdb

    with blitzdb.open("data", background=True) as db:
        db[b"greeting"] = b"hello"
        print(db[b"greeting"])

docs/bindings.md of the source tree is the manual.
"""

from .bitmap import Bitmap
from .collection import Outcome
from .containers import Hash, Range, Set, SortedSet
from .database import Database, open
from .document import Document
from .errors import (
    BusyError,
    CanceledError,
    ClosedError,
    ConditionFailedError,
    CorruptError,
    DamagedPayloadError,
    DamagedValueError,
    DuplicateError,
    Error,
    ForkedError,
    FormatLimitError,
    InvalidError,
    IoError,
    LibraryError,
    LockedError,
    LogFailedError,
    MemoryLimitError,
    NoMemoryError,
    NoSpaceError,
    NotADatabaseError,
    NotAHyperLogLogError,
    NotANumberError,
    NotFoundError,
    OutOfRangeError,
    TimedOutError,
    TooLargeError,
    UnsupportedError,
    VersionError,
    WrongTypeError,
)
from .geo import Geo, GeoMember
from .hyperloglog import HyperLogLog
from .lcs import Lcs
from .library import __version__
from .queries import Column, Field, Filter, IndexInfo, Rows, where
from .read_view import ReadView, ViewEntry
from .sequence import List
from .server import Server
from .stream import ConsumerInfo, GroupInfo, Pending, Stream, StreamInfo
from .terms import Aggregate, Combination, Condition, Durability, End, Eviction, FieldResult, Only
from .together import Batch, Section, Transaction
from .waits import CancelToken

__all__ = [name for name in dir() if name[0].isupper()] + ["open", "where"]
