#!/bin/sh
# Builds the Debian packages of the tree into a folder: sh server/packaging/debian.sh [FOLDER]
#
# FOLDER is build/debian unless it is named. The tree stays as it is: a copy is built. It needs what debian/control
# lists under Build-Depends. GCC and CMake come from the PATH and need not be Debian's packages.
set -eu

source=$(cd "$(dirname "$0")/../.." && pwd)
# shellcheck source=tests/common.sh
. "$source/tests/common.sh"
folder=${1:-$source/build/debian}
mkdir -p "$folder"
folder=$(cd "$folder" && pwd)

copy=$(mktemp -d "${TMPDIR:-/tmp}/blitzdb-debian-XXXXXX")
trap 'rm -rf "$copy"' EXIT
mkdir "$copy/blitzdb"
copy_tree "$source" "$copy/blitzdb"
cd "$copy/blitzdb"
cp -rL server/packaging/debian .
dpkg-buildpackage --build=binary --no-sign -Ppkg.blitzdb.owntoolchain -j"$(nproc)" >"$folder/build.log" 2>&1 </dev/null ||
    { tail -n 40 "$folder/build.log" && exit 1; }
rm -f "$folder"/*.deb "$folder"/*.changes "$folder"/*.buildinfo
mv "$copy"/*.deb "$copy"/*.changes "$copy"/*.buildinfo "$folder"
ls "$folder"/*.deb
