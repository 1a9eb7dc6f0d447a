#!/bin/sh
# Checks the steps of profile-guided optimization (server/pgo.cmake): sh check_pgo.sh SOURCE_DIR CMAKE
#
# A tiny program takes the place of the server, because compiling the real one three times takes minutes.
# `sh tests/run.sh release` runs all tests on the real, optimized server.
set -eu
source=$1
cmake=$2
command -v gcc >/dev/null || exit 77

scratch=$(mktemp -d "${TMPDIR:-/tmp}/blitzdb-pgo-XXXXXX")
trap 'rm -rf "$scratch"' EXIT
project="$scratch/a project"
program="$project/build/bin/blitzdb-server"
mkdir -p "$project/tests/bench"
cd "$project"
cp "$source/server/pgo.cmake" "$source/server/pgo_build.cmake" "$source/lib/features.cmake" .

# If the training has left no profile, the last build fails, because it turns the compiler's warning into an error.
cat >CMakeLists.txt <<'END'
cmake_minimum_required(VERSION 3.21)
project(small C)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
set(blitzdb_tunes_release TRUE)
include(features.cmake)
add_executable(blitzdb-server main.c)
target_compile_definitions(blitzdb-server PRIVATE SHOWN="${SETTING}, flags: ${CMAKE_C_FLAGS}")
target_compile_options(blitzdb-server PRIVATE -Werror=missing-profile)
include(pgo.cmake)
END
printf '#include <stdio.h>\nint main(void) { return puts(SHOWN) < 0; }\n' >main.c

# build TRAINING [OPTION...]: links the program again, with this Python code as its training.
build() {
    echo "$1" >tests/bench/pgo_training.py
    shift
    rm -f "$program"
    "$cmake" -S . -B build "$@" >log 2>&1 && "$cmake" --build build >>log 2>&1 && return
    cat log && exit 1
}

# expect PATTERN FILE: fails unless a line of the file matches.
expect() {
    grep -qE -e "$1" "$2" || { echo "no line of $2 matches '$1':" && cat "$2" log && exit 1; }
}

expect_output() {
    "$program" >output
    expect "$1" output
}

working='import subprocess, sys; subprocess.run(sys.argv[1], check=True)'

# The optimized program replaces the ordinary one, and has the settings of the outer build.
build "$working" -DCMAKE_C_COMPILER=gcc -DCMAKE_BUILD_TYPE=Release -DBLITZDB_PGO=ON "-DCMAKE_C_FLAGS=-g -fPIC" "-DSETTING=a b"
expect_output '^a b, flags: -g -fPIC -fprofile-use '

# After a failed training, the ordinary program remains, and a warning names the log with the reason.
build 'raise SystemExit("no loopback")'
expect_output 'flags: -g -fPIC$'
expect 'could not be optimized' log
expect 'no loopback' build/pgo/log.txt

# Other kinds of builds ignore the option and say so.
build "$working" -DCMAKE_BUILD_TYPE=Debug
expect_output 'flags: -g -fPIC$'
expect 'BLITZDB_PGO is ignored' log

build "$working" -DCMAKE_BUILD_TYPE=Release -DBLITZDB_PGO=OFF
expect_output 'flags: -g -fPIC$'
