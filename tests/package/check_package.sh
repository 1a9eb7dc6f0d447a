#!/bin/sh
# Uses BlitzDB as its customers do: check_package.sh WAY SOURCE_DIR BUILD_DIR CMAKE CC [CXX]
#
# WAY: pkgconfig, cmake (find_package), subdirectory (add_subdirectory), fetch (FetchContent from a git URL), meson (a
# CMake subproject of Meson), single (blitzdb.c and blitzdb.h), optimized (the same with -O2), cplusplus, release (as
# packagers build and install it: size, absolute folders). Everything but the object of `optimized` is written to a
# scratch folder that is removed again. Exit status 77: a tool is missing.
set -eu

way=$1
source=$2
build=$3
cmake=$4
cc=$5
cxx=${6:-}
version=$(sed -n 's/^CMAKE_PROJECT_VERSION:STATIC=//p' "$build/CMakeCache.txt")
consumer=$source/tests/package/consumer
warnings="-Wall -Wextra -Wpedantic -Werror"
library_only="-DBLITZDB_BUILD_SERVER=OFF -DBLITZDB_BUILD_TESTS=OFF -DBLITZDB_BUILD_EXAMPLES=OFF -DBLITZDB_BUILD_DOCS=OFF"

scratch=$(mktemp -d "${TMPDIR:-/tmp}/blitzdb-package-XXXXXX")
trap 'rm -rf "$scratch"' EXIT
# Whoever forgets quotes somewhere finds out.
prefix="$scratch/some prefix"
# Ninja needs less time for each file than make, so only one of the ways that compile the library uses make.
if [ "$way" != fetch ] && command -v ninja >/dev/null; then
    export CMAKE_GENERATOR=Ninja
fi

# quietly COMMAND...: shows what it says only if it fails.
quietly() {
    "$@" >"$scratch/log" 2>&1 && return
    cat "$scratch/log"
    return 1
}

# run PROGRAM: twice on one directory, so that the second run reads what the first one wrote.
run() {
    rm -rf "$scratch/data"
    "$@" "$scratch/data"
    "$@" "$scratch/data"
}

# with_flags OF_PKG_CONFIG... -- COMMAND...: the command with what pkg-config says, in which a folder may have a space.
with_flags() {
    flags=
    while [ "$1" != -- ]; do
        flags="$flags $1"
        shift
    done
    shift
    # shellcheck disable=SC2086 # options are separate words
    found=$(pkg-config $flags blitzdb)
    eval "\"\$@\" $found"
}

# Compiles and runs the consumer with the shared and the static library that pkg-config finds. $1: its lib folder.
use_pkgconfig() {
    # shellcheck disable=SC2086 # warnings are separate words
    with_flags --cflags --libs -- "$cc" $warnings "$consumer/consumer.c" -o "$scratch/shared"
    LD_LIBRARY_PATH=$1 run "$scratch/shared"
    readelf -d "$scratch/shared" | grep -q 'NEEDED.*libblitzdb\.so\.0\.1\]'
    # shellcheck disable=SC2086
    with_flags --static --cflags --libs -- "$cc" $warnings "$consumer/consumer.c" -o "$scratch/static" -static
    run "$scratch/static"
}

# The same with libblitzdb-serve, which has its three functions and no copy of the database's.
use_serve() {
    with_flags --cflags --libs blitzdb-serve -- "$cc" "$source/examples/serve.c" -o "$scratch/serve"
    (cd "$scratch" && echo | LD_LIBRARY_PATH=$1 ./serve)
    [ "$(nm -D --defined-only "$1/libblitzdb-serve.so" | grep -vc ' A ')" = 3 ]
    [ "$(nm "$1/libblitzdb-serve.so" | grep -ci ' t blitzdb_')" = 3 ]
}

# Configures the consumer's project with more options for CMake.
configure() {
    rm -rf "$scratch/build"
    quietly "$cmake" -S "$consumer" -B "$scratch/build" -DCMAKE_C_COMPILER="$cc" "$@"
}

# Builds the consumer's project with more options for CMake, and runs it.
use_cmake() {
    configure "$@"
    quietly "$cmake" --build "$scratch/build" --parallel 2
    for program in consumer_blitzdb consumer_blitzdb_static; do
        run "$scratch/build/$program"
    done
}

check_pkgconfig() {
    command -v pkg-config >/dev/null || exit 77
    quietly "$cmake" --install "$build" --prefix "$prefix"
    libdir=$(dirname "$(dirname "$(find "$prefix" -name blitzdb.pc)")")
    export PKG_CONFIG_LIBDIR="$libdir/pkgconfig"
    pkg-config --exact-version="$version" blitzdb
    use_pkgconfig "$libdir"
    [ ! -e "$build/lib/libblitzdb-serve.so" ] || use_serve "$libdir"

    # As a packager does: for one folder, into another one.
    DESTDIR=$scratch/root quietly "$cmake" --install "$build" --prefix /opt/blitz
    libdir=$(dirname "$(dirname "$(find "$scratch/root/opt/blitz" -name blitzdb.pc)")")
    export PKG_CONFIG_LIBDIR="$libdir/pkgconfig" PKG_CONFIG_SYSROOT_DIR="$scratch/root"
    use_pkgconfig "$libdir"
    # Nothing that was installed knows the folder of its packager, nor that of the build.
    if grep -rIl -e "$scratch" -e "$build" "$scratch/root"; then
        echo "the files above name a folder that exists on this machine only"
        exit 1
    fi
}

check_cmake() {
    quietly "$cmake" --install "$build" --prefix "$prefix"
    use_cmake -DCMAKE_PREFIX_PATH="$prefix"
    [ ! -e "$build/lib/libblitzdb-serve.so" ] || (cd "$scratch" && echo | build/serve)
    # A tree that was moved is as good.
    mv "$prefix" "$scratch/elsewhere"
    use_cmake -DCMAKE_PREFIX_PATH="$scratch/elsewhere"
    # An earlier version is not enough, and every later one is.
    if quietly "$cmake" -S "$consumer" -B "$scratch/build" -DCMAKE_PREFIX_PATH="$scratch/elsewhere" \
        -DBLITZDB_WANTED=0.2; then
        echo "version 0.2 is taken to be there"
        exit 1
    fi
    grep -q "version: $version" "$scratch/log"
    sed -i "s/\"$version\"/\"2.3.4\"/" "$(find "$scratch/elsewhere" -name blitzdb-config-version.cmake)"
    quietly "$cmake" "$scratch/build" -DBLITZDB_WANTED=0.1
}

# Runs the programs of use_cmake as their users do: installed, and without the folder they were built in.
use_installed() {
    quietly "$cmake" --install "$scratch/build" --prefix "$prefix"
    rm -rf "$scratch/build"
    for program in consumer_blitzdb consumer_blitzdb_static; do
        run "$prefix/bin/$program"
    done
}

# needs_library PROGRAM: whether it loads the shared library.
needs_library() {
    readelf -d "$1" | grep -q 'NEEDED.*libblitzdb\.so\.0\.1\]'
}

# Inside a project that wants shared libraries, and optimises all its parts together.
check_subdirectory() {
    # shellcheck disable=SC2016 # $ORIGIN is for the loader
    use_cmake -DBLITZDB_SOURCE_DIR="$source" -DCMAKE_BUILD_TYPE=Debug -DBUILD_SHARED_LIBS=ON -DCMAKE_INTERPROCEDURAL_OPTIMIZATION=ON \
        -DCMAKE_INSTALL_RPATH='$ORIGIN/../lib' -DCMAKE_INSTALL_LIBDIR=lib -DCMAKE_UNITY_BUILD=ON
    needs_library "$scratch/build/consumer_blitzdb"
    use_installed
    test ! -e "$prefix/include"
}

# Inside a project that says nothing about the kind of libraries and of build, and compiles its files together.
check_fetch() {
    command -v git >/dev/null || exit 77
    git init -q -b main "$scratch/upstream"
    export GIT_DIR="$scratch/upstream/.git" GIT_WORK_TREE="$source"
    git -C "$source" add CMakeLists.txt LICENSE blitzdb.pc.in include lib server
    git -c user.name=somebody -c user.email=somebody@example.com commit -q -m "Everything"
    unset GIT_DIR GIT_WORK_TREE
    set -- -DBLITZDB_REPOSITORY="file://$scratch/upstream" -DCMAKE_UNITY_BUILD=ON -DCMAKE_EXPORT_COMPILE_COMMANDS=ON
    configure "$@"
    grep '"command".* -DNDEBUG .* -O3 .*/Unity/unity_lib_table_' "$scratch/build/compile_commands.json" >/dev/null
    # The settings of the project around are as they were.
    if grep '"command".* -O.*consumer' "$scratch/build/compile_commands.json"; then
        exit 1
    fi
    grep -x 'CMAKE_BUILD_TYPE:STRING=' "$scratch/build/CMakeCache.txt"

    # A project that chooses a level of optimization gets that level. check_release runs an optimized build.
    use_cmake "$@" -DCMAKE_C_FLAGS=-O0
    if grep -q -e ' -O3 ' "$scratch/build/compile_commands.json"; then
        echo "the library ignores the project's level of optimization"
        exit 1
    fi
    if needs_library "$scratch/build/consumer_blitzdb"; then
        echo "the program needs a library that is not installed with it"
        exit 1
    fi
    use_installed
}

check_meson() {
    command -v meson >/dev/null || exit 77
    mkdir -p "$scratch/project/subprojects"
    ln -s "$source" "$scratch/project/subprojects/blitzdb"
    cp "$consumer/consumer.c" "$consumer/meson.build" "$scratch/project"
    # Without a level of optimization, the library would choose -O3, which takes twice as long to compile.
    CC=$cc CFLAGS=-O0 quietly meson setup "$scratch/build" "$scratch/project" --buildtype debug --prefix "$prefix"
    quietly meson install -C "$scratch/build"
    run "$prefix/bin/consumer"
}

# Copies the single-file build and two programs for it into the scratch folder, and goes there.
enter_single() {
    cp "$build/amalgamation/blitzdb.c" "$build/amalgamation/blitzdb.h" "$scratch"
    sed 's|<blitzdb/blitzdb.h>|"blitzdb.h"|' "$consumer/consumer.c" >"$scratch/app.c"
    sed 's|<blitzdb/blitzdb.h>|"blitzdb.h"|' "$consumer/consumer.cc" >"$scratch/app.cc"
    cd "$scratch"
}

check_single() {
    enter_single
    for compiler in gcc clang-22; do
        command -v "$compiler" >/dev/null || continue
        "$compiler" -std=c23 app.c blitzdb.c -pthread
        run ./a.out
        for assertions in -UBLITZDB_DEBUG -DBLITZDB_DEBUG; do
            # shellcheck disable=SC2086
            "$compiler" -std=c23 $warnings $assertions -fsyntax-only blitzdb.c
        done
    done
}

# regress/instructions.sh uses the object afterwards, because compiling it takes long.
check_optimized() {
    enter_single
    # What the optimiser finds, with all functions before its eyes, is a warning as well.
    # shellcheck disable=SC2086
    "$cc" -std=c23 $warnings -O2 -c blitzdb.c
    # shellcheck disable=SC2086
    [ -z "$cxx" ] || { "$cxx" -std=c++11 $warnings app.cc blitzdb.o -pthread && run ./a.out; }
    # It has the functions of the library, and all else has the prefix of what is private.
    nm --defined-only -g blitzdb.o | awk '$3 !~ /^bzd_/ { print $3 }' | diff "$source/tests/package/symbols.txt" -
    cp blitzdb.o "$build/amalgamation"
}

check_cplusplus() {
    [ -n "$cxx" ] || exit 77
    quietly "$cmake" --install "$build" --prefix "$prefix"
    libdir=$(dirname "$(dirname "$(find "$prefix" -name blitzdb.pc)")")
    export PKG_CONFIG_LIBDIR="$libdir/pkgconfig"
    for standard in 11 17 23; do
        # shellcheck disable=SC2086
        with_flags --cflags --libs -- "$cxx" -std=c++$standard $warnings "$consumer/consumer.cc" -o "$scratch/program"
        LD_LIBRARY_PATH=$libdir run "$scratch/program"
    done
}

check_release() {
    far="$scratch/far away"
    # shellcheck disable=SC2086
    quietly "$cmake" -S "$source" -B "$scratch/release" -DCMAKE_C_COMPILER="$cc" -DCMAKE_BUILD_TYPE=Release \
        $library_only -DCMAKE_INSTALL_PREFIX="$prefix" -DCMAKE_INSTALL_LIBDIR="$far/lib64" \
        -DCMAKE_INSTALL_INCLUDEDIR="$far/headers"
    quietly "$cmake" --build "$scratch/release" --parallel 2
    strip -o "$scratch/stripped" "$scratch/release/lib/libblitzdb.so"
    size=$(stat -c %s "$scratch/stripped")
    echo "libblitzdb.so: $size bytes, stripped"
    [ "$size" -le $((700 * 1024)) ]

    DESTDIR=$scratch/root quietly "$cmake" --install "$scratch/release"
    test -f "$scratch/root$far/headers/blitzdb/blitzdb.h"
    grep -x "libdir=$far/lib64" "$scratch/root$far/lib64/pkgconfig/blitzdb.pc"
    quietly "$cmake" --install "$scratch/release"
    export PKG_CONFIG_LIBDIR="$far/lib64/pkgconfig"
    use_pkgconfig "$far/lib64"
    # shellcheck disable=SC2086
    with_flags --cflags --libs -- "$cc" $warnings "$consumer/large_hash.c" -o "$scratch/large_hash"
    LD_LIBRARY_PATH=$far/lib64 "$scratch/large_hash"
    use_cmake -Dblitzdb_DIR="$far/lib64/cmake/blitzdb"
}

case $way in
pkgconfig | cmake | subdirectory | fetch | meson | single | optimized | cplusplus | release) "check_$way" ;;
*) sed -n '2,8p' "$0" && exit 2 ;;
esac
