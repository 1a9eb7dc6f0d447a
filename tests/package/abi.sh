#!/bin/sh
# The binary interface, as abidiff sees it, is the one that is checked in: abi.sh check|record|notices BUILD_DIR
#
# check    compares the library of a build with debug information (preset dev) with libblitzdb.abi, and the constants of
#          its headers, which are numbers in a program, with constants.txt
# record   takes all of that down, and symbols.txt; docs/upgrade.md says when that may be
# notices  breaks the interface of the single-file build in several ways: each must be found
set -eu

here=$(cd "$(dirname "$0")" && pwd)
source=$(cd "$here/../.." && pwd)
baseline=$here/libblitzdb.abi
way=${1:-}
build=${2:?"$(sed -n 2p "$0")"}

scratch=$(mktemp -d "${TMPDIR:-/tmp}/blitzdb-abi-XXXXXX")
trap 'rm -rf "$scratch"' EXIT

# interface_of LIBRARY HEADERS...: what is exported, with the types of the headers. Nothing of it depends on the machine
# or on where a line stands.
interface_of() {
    library=$1
    shift
    headers=
    for folder; do
        headers="$headers --headers-dir $folder"
    done
    # shellcheck disable=SC2086 # options are words
    abidw $headers --drop-private-types --exported-interfaces-only --no-show-locs --no-corpus-path \
        --no-comp-dir-path --no-elf-needed --no-write-default-sizes "$library" | sed "s|path='[^']*/|path='|"
}

# constants_of HEADER FOLDER...: every enumerator and every macro that is a number, with its value; versions change.
constants_of() {
    header=$1
    shift
    headers=
    for folder; do
        headers="$headers -I $folder"
    done
    # shellcheck disable=SC2086
    {
        printf '#include <stdio.h>\n#include <%s>\nint main(void) {\n' "$header"
        {
            echo "#include <$header>" | cc $headers -E - | grep -o '\bBLITZDB_[A-Z0-9_]*\b' || true
            echo "#include <$header>" | cc $headers -E -dM - | sed -n 's/^#define \(BLITZDB_[A-Z0-9_]*\) [^"{_ ][^"{_]*$/\1/p'
        } | grep -v '^BLITZDB_VERSION' | LC_ALL=C sort -u |
            sed 's/.*/    printf("%s %lld\\n", "&", (long long)(&));/'
        echo '}'
    } >"$scratch/constants.c"
    # shellcheck disable=SC2086
    cc $headers "$scratch/constants.c" -o "$scratch/constants" && "$scratch/constants"
}

check() {
    interface_of "$build/lib/libblitzdb.so" "$source/include" "$build/include" >"$scratch/abi"
    constants_of blitzdb/blitzdb.h "$source/include" "$build/include" >"$scratch/constants.txt"
    abidiff "$baseline" "$scratch/abi" && diff "$here/constants.txt" "$scratch/constants.txt" && return
    echo "The interface differs from what is checked in. If that is meant, and docs/upgrade.md allows it:"
    echo "    sh tests/package/abi.sh record $build"
    return 1
}

record() {
    interface_of "$build/lib/libblitzdb.so" "$source/include" "$build/include" >"$scratch/abi"
    mv "$scratch/abi" "$baseline"
    constants_of blitzdb/blitzdb.h "$source/include" "$build/include" >"$here/constants.txt"
    nm -D --defined-only "$build/lib/libblitzdb.so" | sed -n 's/.* T \(blitzdb_[a-z0-9_]*\)@.*/\1/p' |
        LC_ALL=C sort >"$here/symbols.txt"
}

# difference SCRIPT: between what is checked in and a library made with this change by sed.
difference() {
    for file in blitzdb.c blitzdb.h; do
        sed "$1" "$build/amalgamation/$file" >"$scratch/$file"
    done
    cc -g -fPIC -shared -fvisibility=hidden '-DBLITZDB_API=__attribute__((visibility("default")))' \
        -Wl,-soname,libblitzdb.so.0.1 -Wl,--version-script="$source/lib/blitzdb.map" \
        -o "$scratch/libblitzdb.so" "$scratch/blitzdb.c"
    interface_of "$scratch/libblitzdb.so" "$scratch" >"$scratch/abi"
    constants_of blitzdb.h "$scratch" >"$scratch/constants.txt"
    abidiff --no-default-suppression "$baseline" "$scratch/abi" | grep -v '^$' || true
    diff "$here/constants.txt" "$scratch/constants.txt" || true
}

# must_notice PATTERN
must_notice() {
    grep "$1" "$scratch/report" || fail "not noticed: $1"
}

fail() {
    echo "$*"
    cat "$scratch/report"
    exit 1
}

notices() {
    difference "" >"$scratch/report"
    [ ! -s "$scratch/report" ] || fail "the single-file build has another interface"
    # The four changes are independent, so one library has them all.
    difference 's/^typedef struct blitzdb_stats_info {/&\n    uint32_t in_front;/
        /blitzdb_del(blitzdb \*db/s/size_t key_size/uint32_t key_size/
        s/blitzdb_persist/bzd_persist/g
        s/\bBLITZDB_BACKGROUND_THREAD = 1\b/BLITZDB_BACKGROUND_THREAD = 2/' >"$scratch/report"
    must_notice "member insertion"
    must_notice "parameter 3 .* changed"
    must_notice "\[D\] 'function blitzdb_status blitzdb_persist"
    must_notice "> BLITZDB_BACKGROUND_THREAD 2"
}

command -v abidw >/dev/null || exit 77
case $way in
check | record | notices) "$way" ;;
*) sed -n '2,6p' "$0" && exit 2 ;;
esac
