#!/bin/sh
# A static link takes only what a program uses, and needs no libm: check_static_link.sh SOURCE_DIR BUILD_DIR CC LIBRARY
set -eu

source=$1
build=$2
cc=$3
library=$4
# The prefixes of the symbols of these features, after blitzdb_ or bzd_.
topics="bitmap bits hyperloglog hll lcs geo sort_ dump restore rdb query wait_ list_pop_any stream_read cancel_token"

scratch=$(mktemp -d "${TMPDIR:-/tmp}/blitzdb-static-XXXXXX")
trap 'rm -rf "$scratch"' EXIT

# link PROGRAM LIBRARY_ARGUMENT...: with the link line of version 0.1.0.
link() {
    program=$scratch/$1
    shift
    "$cc" -I "$source/include" -I "$build/include" "$source/tests/package/consumer/minimal.c" "$@" -pthread -o "$program"
    "$program"
    nm --defined-only "$program" | awk '$2 == "T" || $2 == "t" { print $3 "_" }' >"$program.names"
}

link everything -Wl,--whole-archive "$library" -Wl,--no-whole-archive
link minimal "$library"

status=0
for topic in $topics; do
    if ! grep -Eq "^(blitzdb|bzd)_$topic" "$scratch/everything.names"; then
        echo "the library has no function of the topic $topic"
        status=1
    elif grep -E "^(blitzdb|bzd)_$topic" "$scratch/minimal.names"; then
        echo "a program that only sets and gets has linked these functions of the topic $topic"
        status=1
    fi
done
exit $status
