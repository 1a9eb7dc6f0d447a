#!/bin/sh
# Every public function is called by call_sweep.c, or by the steps on collections that it sweeps:
# check_call_sweep.sh SYMBOLS NM OBJECT
set -u
symbols=$1
nm=$2
object=$3
support=$(dirname "$0")/../support
aliases=$(dirname "$0")/../../lib/api/db_aliases.c # each only calls a function that is swept

called=$("$nm" --undefined-only "$object") || exit 1
missing=0
while read -r name; do
    printf '%s\n' "$called" | grep -q "[[:space:]]$name\$" && continue
    grep -q "$name(" "$support"/operation*.c "$support/model_rows.c" && continue
    grep -q "^blitzdb_status $name(" "$aliases" && continue
    echo "$name is public and not in tests/crash/call_sweep.c"
    missing=1
done <"$symbols"
exit $missing
