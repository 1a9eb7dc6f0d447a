#!/bin/sh
# Checks that the fast paths stay short: instructions.sh AMALGAMATION_DIR CC
#
# Counts the instructions of a GET, of a SET over a value of the same size without a log and with one, of a key among
# 16 at once, of a new key, of a deletion, and of a SET among 16 in a batch, the caller's loop included, and fails where
# there are more than the bound. lib/api/db_string.c says why they matter.
# The test package/optimized leaves blitzdb.o in the folder.
# Exit status 77: no valgrind, or a processor with other instructions than those that were counted.
set -eu
single=$1
cc=$2
here=$(cd "$(dirname "$0")" && pwd)
command -v valgrind >/dev/null && [ "$(uname -m)" = x86_64 ] && grep -qw aes /proc/cpuinfo || exit 77

scratch=$(mktemp -d "${TMPDIR:-/tmp}/blitzdb-instructions-XXXXXX")
trap 'rm -rf "$scratch"' EXIT
"$cc" -O2 -DNDEBUG -I "$single" "$here/instructions.c" "$single/blitzdb.o" -pthread -o "$scratch/program"

# count CALL TIMES: the instructions of the whole program.
count() {
    rm -rf "$scratch/data"
    valgrind --tool=cachegrind --cache-sim=no --cachegrind-out-file=/dev/null "$scratch/program" "$1" "$2" \
        ${logged:+"$scratch/data"} 2>&1 |
        sed -n 's/.*I *refs: *//p' | tr -d ,
}

logged=
none=$(count get 0)
status=0

# check CALL KEYS BOUND: per key.
check() {
    each=$((($(count "$1" 50000) - none) / 50000 / $2))
    echo "$1$logged: $each instructions for a key, $3 at most"
    [ "$each" -le "$3" ] || status=1
}

check get 1 230
check set 1 235
check mget 16 255
check new 1 1550
check del 1 1100
check batch 16 1950
logged=" with a log"
none=$(count get 0)
check set 1 520
exit $status
