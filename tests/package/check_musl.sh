#!/bin/sh
# Builds the library and the server with musl, and uses both: check_musl.sh SOURCE_DIR CMAKE
#
# Everything is linked statically. The server is built without HTTP, whose library is left out. libsodium is Debian's
# archive, which was compiled for glibc and calls one function that has another name in musl. The exit status is 77 if
# musl-gcc or libsodium.a is missing.
set -eu

source=$1
cmake=$2
sodium=$(pkg-config --variable=libdir libsodium)/libsodium.a
headers=$(pkg-config --variable=includedir libsodium)
command -v musl-gcc >/dev/null && test -f "$sodium" || exit 77

scratch=$(mktemp -d "${TMPDIR:-/tmp}/blitzdb-musl-XXXXXX")
trap 'rm -rf "$scratch"' EXIT

# The wrapper musl-gcc would otherwise call the compiler that Debian has built it with.
export REALGCC=gcc

# Ninja needs less time for each file than make.
! command -v ninja >/dev/null || export CMAKE_GENERATOR=Ninja

# quietly COMMAND...: prints the output of the command only if it fails.
quietly() {
    "$@" >"$scratch/log" 2>&1 && return
    tail -n 40 "$scratch/log"
    return 1
}

# A folder with libsodium alone: the one it comes from has the headers and libraries of glibc as well.
mkdir "$scratch/sodium"
ln -s "$sodium" "$headers/sodium.h" "$headers/sodium" "$scratch/sodium"
cat >"$scratch/sodium/libsodium.pc" <<END
Name: libsodium
Description: as the system has it
Version: 1
Cflags: -I$scratch/sodium
Libs: -L$scratch/sodium -lsodium
END

PKG_CONFIG_LIBDIR=$scratch/sodium quietly "$cmake" -S "$source" -B "$scratch/build" -DCMAKE_C_COMPILER=musl-gcc \
    -DCMAKE_BUILD_TYPE=Debug -DCMAKE_C_FLAGS_DEBUG= -DBUILD_SHARED_LIBS=OFF -DBLITZDB_BUILD_TESTS=OFF \
    -DCMAKE_EXE_LINKER_FLAGS="-static -Wl,-u,explicit_bzero,--defsym=__explicit_bzero_chk=explicit_bzero" \
    -DBLITZDB_BUILD_EXAMPLES=OFF -DBLITZDB_BUILD_DOCS=OFF -DCMAKE_UNITY_BUILD=ON
quietly "$cmake" --build "$scratch/build" --parallel 2 --target blitzdb_static blitzdb-server

for program in package/consumer/musl stress/lock_stress; do
    musl-gcc -static -D_GNU_SOURCE -I "$source/include" -I "$scratch/build/include" -I "$source/lib" \
        -I "$source/tests/support" "$source/tests/$program.c" "$scratch/build/lib/libblitzdb.a" -o "$scratch/program"
    "$scratch/program" "$scratch/data"
done

# The server still has its data after a restart.
PYTHONPATH=$source/tests/integration/support python3 - "$scratch/build/bin/blitzdb-server" <<'END'
import socket
import sys

from server_process import ServerProcess, stopped_at_end

with stopped_at_end(ServerProcess(sys.argv[1], "--dir", "DATA", "--requirepass", "secret")) as server:
    for run in b"1", b"2":
        with socket.create_connection(("127.0.0.1", server.port)) as link:
            link.sendall(b"AUTH secret\r\nINCR runs\r\nMEMORY PURGE\r\nSHUTDOWN\r\n")
            answer = link.makefile("rb").read()
        assert answer == b"+OK\r\n:%s\r\n+OK\r\n" % run, answer
        assert server.wait() == 0, server.said()
        server.start()
END
echo "library and server work with musl"
