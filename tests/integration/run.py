#!/usr/bin/python3
"""Runs one integration test: run.py FOLDER/SCRIPT [ARGUMENT...]

    tests/integration/run.py security/tls.py --server build/dev/bin/blitzdb-server

The scripts import modules of other folders by their bare names, so this program puts all folders on the module path.
"""

import os
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent


def main(arguments):
    if not arguments or not (HERE / arguments[0]).is_file():
        sys.exit(__doc__)
    folders = sorted({str(script.parent) for script in HERE.glob("*/*.py")})
    if os.environ.get("PYTHONPATH"):
        folders.append(os.environ["PYTHONPATH"])
    os.environ["PYTHONPATH"] = os.pathsep.join(folders)
    os.environ["PYTHONDONTWRITEBYTECODE"] = "1"
    os.execv(sys.executable, [sys.executable, HERE / arguments[0], *arguments[1:]])


if __name__ == "__main__":
    main(sys.argv[1:])
