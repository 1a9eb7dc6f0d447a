"""Finds the Snowball project's libstemmer, which indexes with a language need. The library calls it directly."""

from __future__ import annotations

import contextlib
import ctypes
import functools

from .library import declared_as

NAMES = ("libstemmer.so.0d", "libstemmer.so.0", "libstemmer.so")
SYMBOLS = {"list": "list", "create": "new", "stem": "stem", "length": "length", "destroy": "delete"}


@declared_as("blitzdb_stemmer")
class _Stemmer(ctypes.Structure):
    _fields_ = [(member, ctypes.c_void_p) for member in SYMBOLS]


@functools.cache
def find_stemmer() -> int | None:
    """Returns the address of a blitzdb_stemmer that is never freed, or None if libstemmer is not installed."""
    for name in NAMES:
        with contextlib.suppress(OSError):
            loaded = ctypes.CDLL(name)
            found = _Stemmer(*(ctypes.cast(loaded["sb_stemmer_" + symbol], ctypes.c_void_p) for symbol in SYMBOLS.values()))
            ctypes.pythonapi.Py_IncRef(ctypes.py_object(found))  # a background thread may use it while Python exits
            return ctypes.addressof(found)
    return None
