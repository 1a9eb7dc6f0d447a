#!/bin/sh
# Programs of a released version still run: run_programs.sh binaries|sources RELEASED LIBRARY CC CXX INCLUDE_DIR...
#
# RELEASED is the folder of a version. binaries: its programs are compiled with its headers and linked with a library that
# has nothing but its name and its functions, as a customer did then; they run with LIBRARY. sources: the same programs
# are compiled with today's headers in INCLUDE_DIR. Either way they print what they did with the released library.
set -eu
way=$1
released=$2
library=$3
cc=$4
cxx=$5
shift 5

work=$(mktemp -d "${TMPDIR:-/tmp}/blitzdb-test-XXXXXX")
trap 'rm -rf "$work"' EXIT

# The released library as far as a linker sees it.
make_stub() {
    sed 's/.*/void &(void) {}/' "$released/symbols.txt" >"$work/stub.c"
    echo 'BLITZDB_0.1 { global: blitzdb_*; local: *; };' >"$work/stub.map"
    "$cc" -shared -fPIC "$work/stub.c" -o "$work/libblitzdb.so" \
        -Wl,-soname,libblitzdb.so.0.1 -Wl,--version-script="$work/stub.map"
}

case $way in
binaries)
    make_stub
    linked=$work/libblitzdb.so
    set -- "$released/include"
    ;;
sources) linked=$library ;;
esac
for folder; do
    shift
    set -- "$@" -I "$folder"
done

# Functions that no program calls, and numbers that stand in programs. Other tests hold today's lists true.
for list in symbols.txt constants.txt; do
    if grep -vxF -f "$released/../../package/$list" "$released/$list"; then
        echo "was released, and is not in tests/package/$list as it was"
        exit 1
    fi
done

for source in "$released"/programs/*.c; do
    "$cc" -std=c11 "$@" "$source" -o "$work/$(basename "$source" .c)" "$linked" -pthread
done
[ ! -f "$released/programs/test_blitzdb.cc" ] ||
    "$cxx" -std=c++17 "$@" "$released/programs/test_blitzdb.cc" -o "$work/test_blitzdb" "$linked" -pthread

LD_LIBRARY_PATH=$(dirname "$library")
export LD_LIBRARY_PATH
cd "$work"
mkdir data
case ${released##*/} in
0.1.0)
    for program in hello tour batch many_readers expiry; do
        "./$program"
    done
    ./counter counter.db && ./counter counter.db
    echo one | ./notes notes.db && echo two | ./notes notes.db
    ./test_blitzdb data
    ;;
*)
    for source in "$released"/programs/*.c; do
        "./$(basename "$source" .c)"
    done
    ;;
esac >printed
diff "$released/printed.txt" printed
