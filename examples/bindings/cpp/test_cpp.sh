#!/bin/sh
# Compiles the C++ binding's tests and its example, and runs them. Most tests use C++17, as released programs do:
# test_cpp.sh CXX LIBRARY FLAGS INCLUDE_DIR...
set -eu
compiler=$1
library=$2
flags=$3
shift 3
here=$(dirname "$0")
work=$(mktemp -d "${TMPDIR:-/tmp}/blitzdb-test-XXXXXX")
trap 'rm -rf "$work"' EXIT

for folder; do
    flags="$flags -I$folder"
done
flags="$flags -O0" # The programs run for a moment, so optimising them would take longer than it saves.
warnings="-Wall -Wextra -Wpedantic -Wconversion -Wshadow -Werror"

# build PROGRAM SOURCE OPTION...
build() {
    program=$1
    source=$2
    shift 2
    # shellcheck disable=SC2086 # words are wanted
    "$compiler" "$@" $warnings $flags "$here/$source" -o "$work/$program" \
        "$library" "-Wl,-rpath,$(dirname "$library")" -pthread
}

build with_exceptions test_blitzdb.cc -std=c++17
build without_exceptions test_blitzdb.cc -std=c++23 -fno-exceptions -fno-rtti
build collections test_collections.cc -std=c++17 -fno-exceptions
build operations test_operations.cc -std=c++17
build example example.cc -std=c++23
for program in with_exceptions without_exceptions; do
    mkdir "$work/$program.db"
    "$work/$program" "$work/$program.db"
done
(cd "$work" && ./collections && ./operations)
(cd "$work" && ./example) | diff "$here/example.txt" -
serve=$(dirname "$library")/libblitzdb-serve.so
if [ -e "$serve" ]; then # built with the server only
    build serve test_serve.cc -std=c++17 -fno-exceptions -Wl,--no-as-needed "$serve"
    (cd "$work" && ./serve)
fi
