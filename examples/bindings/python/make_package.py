"""Builds the package that pip installs: the folder blitzdb/ and its metadata.

A build backend of PEP 517 that needs nothing but Python, so that `pip install` works from a clone without a network.
"""

from __future__ import annotations

import base64
import hashlib
import io
import re
import tarfile
import zipfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
VERSION = re.findall(r'^__version__ = "(.+?)"', (HERE / "blitzdb/library.py").read_text(encoding="utf-8"), re.M)[0]
METADATA = f"""Metadata-Version: 2.1
Name: blitzdb
Version: {VERSION}
Summary: BlitzDB, an in-memory key-value database with a log, in a Python process
License: MIT
Requires-Python: >=3.9
"""
WHEEL = "Wheel-Version: 1.0\nGenerator: make_package\nRoot-Is-Purelib: true\nTag: py3-none-any\n"


def _sources() -> dict[str, bytes]:
    return {f"blitzdb/{path.name}": path.read_bytes() for path in sorted((HERE / "blitzdb").iterdir()) if path.is_file()}


def build_wheel(folder: str, config_settings: object = None, metadata_directory: str | None = None) -> str:
    name = f"blitzdb-{VERSION}-py3-none-any.whl"
    info = f"blitzdb-{VERSION}.dist-info"
    files = {**_sources(), f"{info}/METADATA": METADATA.encode(), f"{info}/WHEEL": WHEEL.encode()}
    record = f"{info}/RECORD,,\n"
    for path, data in files.items():
        digest = base64.urlsafe_b64encode(hashlib.sha256(data).digest()).rstrip(b"=").decode()
        record += f"{path},sha256={digest},{len(data)}\n"
    with zipfile.ZipFile(Path(folder, name), "w", zipfile.ZIP_DEFLATED) as wheel:
        for path, data in {**files, f"{info}/RECORD": record.encode()}.items():
            wheel.writestr(path, data)
    return name


def build_sdist(folder: str, config_settings: object = None) -> str:
    name = f"blitzdb-{VERSION}"
    files = {path: (HERE / path).read_bytes() for path in ("pyproject.toml", "make_package.py")}
    with tarfile.open(Path(folder, f"{name}.tar.gz"), "w:gz") as archive:
        for path, data in {**_sources(), **files, "PKG-INFO": METADATA.encode()}.items():
            entry = tarfile.TarInfo(f"{name}/{path}")
            entry.size = len(data)
            archive.addfile(entry, io.BytesIO(data))
    return f"{name}.tar.gz"
