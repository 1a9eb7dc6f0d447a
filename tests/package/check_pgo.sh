#!/bin/sh
# Checks the steps of profile-guided optimization (server/pgo.cmake): sh check_pgo.sh SOURCE_DIR CMAKE
#
# A tiny program takes the place of the server, because compiling the real one three times takes minutes.
# `sh tests/run.sh release` runs all tests on the real, optimized server.
set -eu
source=$1
cmake=$2
command -v gcc >/dev/null || exit 77
[ "$(uname -m)" != x86_64 ] || command -v llvm-bolt-22 >/dev/null || exit 77

scratch=$(mktemp -d "${TMPDIR:-/tmp}/blitzdb-pgo-XXXXXX")
trap 'rm -rf "$scratch"' EXIT
project="$scratch/a project"
program="$project/build/bin/blitzdb-server"
mkdir -p "$project/tests/bench"
cd "$project"
cp "$source"/server/pgo* "$source/lib/features.cmake" .

# The program prints a setting and two variables of the environment in which it was configured, in place of its features.
cat >CMakeLists.txt <<'END'
cmake_minimum_required(VERSION 4.4)
project(blitzdb C)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
set(blitzdb_tunes_release TRUE)
include(features.cmake)
set(sign -)
if(CMAKE_C_FLAGS MATCHES "^-g -fPIC -fprofile-use")
    set(sign +)
endif()
add_executable(blitzdb-server main.c)
target_compile_definitions(blitzdb-server PRIVATE SHOWN="${SETTING},$ENV{PKG_CONFIG_PATH},$ENV{FEATURE},${sign}pgo")
target_link_options(blitzdb-server PRIVATE $<$<NOT:$<STREQUAL:${BLITZDB_CAN_PACK_RELOCATIONS},OFF>>:LINKER:-z,pack-relative-relocs>)
include(pgo.cmake)
END

# As in the server, a function is reached through a pointer, and the stack is unwound through functions whose error paths
# the training never runs. BOLT splits these functions, so the index of the unwind tables grows.
cat >main.c <<'END'
#include <execinfo.h>
#include <stdio.h>

static int show(int depth) {
    void *frames[16];
    int found = backtrace(frames, 16);
    if (found < depth)
        return fprintf(stderr, "only %d of %d frames were found\n", found, depth);
    return puts(SHOWN) < 0;
}

static int (*volatile handler)(int) = show;

#define CALLER(name, callee) \
    __attribute__((noipa)) int name(int depth) { \
        int result = callee(depth + 1); \
        return result == 0 ? 0 : fprintf(stderr, #name " has got %d\n", result); \
    }
CALLER(fifth, handler) CALLER(fourth, fifth) CALLER(third, fourth) CALLER(second, third) CALLER(first, second)

int main(void) {
    return first(2) != 0;
}
END

# configure OPTION...
configure() {
    "$cmake" -S . -B build "$@" >log 2>&1 || { cat log && exit 1; }
}

# build TRAINING: links the program again, with this Python code as its training.
build() {
    echo "$1" >tests/bench/pgo_training.py
    rm -f "$program"
    "$cmake" --build build >>log 2>&1
}

# expect TEXT FILE: fails unless the file has the text, wherever CMake has broken its lines.
expect() {
    tr -s '\n ' ' ' <"$2" | grep -qF -e "$1" || { echo "$2 lacks '$1':" && cat "$2" log && exit 1; }
}

expect_output() {
    "$program" >output
    expect "$1" output
}

working='import subprocess, sys; subprocess.run(sys.argv[1], check=True)'
touch tests/bench/pgo_training.py
unset PKG_CONFIG_PATH FEATURE

# The optimized program replaces the ordinary one. It has the settings and the package path of the outer build.
(export PKG_CONFIG_PATH=/private && configure -DCMAKE_C_COMPILER=gcc -DCMAKE_BUILD_TYPE=Release -DBLITZDB_PGO=ON \
    "-DCMAKE_C_FLAGS=-g -fPIC" "-DSETTING=a b")
build "$working"
expect_output 'a b,/private,,+pgo'

# After a failure, the ordinary program remains, and a warning gives the reason.
build 'raise SystemExit("no loopback")'
expect_output '-pgo'
expect 'could not be optimized: a step has failed' log
expect 'no loopback' build/pgo/log.txt

build 'pass'
expect_output '-pgo'
expect 'the training has left no profile' log

(export FEATURE=other && build "$working")
expect_output '/private,,-pgo'
expect 'the optimized server has other features' log

# BOLT reorders the optimized program, which still works after it has been stripped, and has no executable stack.
if [ "$(uname -m)" = x86_64 ]; then
    configure -DBLITZDB_BOLT=ON
    build "$working"
    readelf --wide --section-headers --program-headers "$program" >headers
    expect '.note.bolt_info' headers
    nm "$program" >symbols
    expect 'first.cold' symbols # Only the profile shows that this part never runs.
    grep -qE 'GNU_STACK .* RW  ' headers || { cat headers && exit 1; }
    strip "$program"
    expect_output '+pgo'

    # If the reordered program fails its last training, the optimized one remains.
    build "$working; assert sys.argv[-2:] != ['--waves', '1']"
    expect 'could not be reordered: a step has failed' log
    expect_output '+pgo'
    ! readelf --section-headers "$program" | grep bolt_info || exit 1

    configure -DCMAKE_EXE_LINKER_FLAGS=-s
    expect 'BLITZDB_BOLT is ignored' log
    configure -DCMAKE_EXE_LINKER_FLAGS= -DBLITZDB_BOLT=OFF
fi

# A failure ends the build if all features are required.
configure -DBLITZDB_REQUIRE_FEATURES=ON
! build 'pass' || { echo "the failure was no error" && exit 1; }
expect '-DBLITZDB_PGO=OFF skips this step' log

# Other kinds of builds ignore the option and say so.
configure -DCMAKE_BUILD_TYPE=Debug
build 'pass'
expect_output '-pgo'
expect 'BLITZDB_PGO is ignored' log
