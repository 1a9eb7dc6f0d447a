#!/bin/sh
# Each public header compiles alone, and all together, without a warning in every language a customer may have:
# check_headers.sh SOURCE_DIR BUILD_DIR CMAKE. Exit status 77: there is no C++ compiler.
#
# So is a program with every initializer, the only code that the headers bring along, and one with the examples in
# their comments.
set -eu

source=$1
build=$2
cmake=$3
warnings="-Wall -Wextra -Wpedantic -Werror -fsyntax-only"

command -v c++ >/dev/null || exit 77
scratch=$(mktemp -d "${TMPDIR:-/tmp}/blitzdb-headers-XXXXXX")
trap 'rm -rf "$scratch"' EXIT

DESTDIR=$scratch/root "$cmake" --install "$build" >"$scratch/install.log"
include=$(dirname "$(dirname "$(find "$scratch/root" -name blitzdb.h)")")

# Twice, so that the guards are looked at as well.
for header in "$include"/blitzdb/*.h; do
    name=$(basename "$header" .h)
    printf '#include <blitzdb/%s.h>\n#include <blitzdb/%s.h>\nextern int unused;\n' "$name" "$name" >"$scratch/$name.c"
done
cp "$source"/tests/package/consumer/*.c "$scratch"
count=$(find "$scratch" -maxdepth 1 -name '*.c' | wc -l)
[ "$count" -gt 15 ] || { echo "only $count headers were installed" && exit 1; }

# compile LANGUAGE COMPILER...: one call for all files, each of which is compiled alone.
compile() {
    language=$1
    shift
    for compiler in "$@"; do
        if ! command -v "$compiler" >/dev/null; then
            echo "no $compiler on this machine"
            continue
        fi
        for standard in $standards; do
            # shellcheck disable=SC2086 # flags are separate words
            "$compiler" -std=$standard $warnings -I"$include" -x "$language" "$scratch"/*.c
            echo "$compiler -std=$standard: $count files"
        done
    done
}

standards="c11 c23"
compile c gcc clang-22
standards="c++11 c++17 c++23"
compile c++ g++ clang++-22

# And a program in C is a program in C++.
libdir=$(dirname "$(find "$scratch/root" -name libblitzdb.so)")
for program in initializers consumer header_examples; do
    c++ -std=c++11 -Wall -Wextra -Wpedantic -Werror -I"$include" -x c++ "$source/tests/package/consumer/$program.c" \
        -x none -o "$scratch/$program" -L"$libdir" -lblitzdb
    (cd "$scratch" && LD_LIBRARY_PATH=$libdir "./$program")
done
