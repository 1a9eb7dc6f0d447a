#!/bin/sh
# Installs what the tests need, builds, and passes all tests: sh tests/run.sh [PRESET...]
#
# PRESET is dev (the default), asan, tsan, release, clang (builds only) or docs (doxygen without a warning). Each is
# tested while the next ones are built. A second run installs and builds nothing twice. Behind the tests of a preset
# stands what each failed one printed, with the command that repeats it alone. The last lines are a digest of all
# failures, and say for each preset how many tests passed. If dev is named after asan, it leaves out most tests that
# asan has just passed with the same arguments.
#
# `sh tests/run.sh quick` is for the inner loop: it builds preset dev and leaves out the tests with the label "long".
# Where the variable CI is set, a skipped test counts as a failure.
set -u
cd "$(dirname "$0")/.." || exit 1

# shellcheck source=tests/common.sh
. tests/common.sh

# Each line names a Debian package, and a command that succeeds if it is installed. The first list has what the builds
# need or look for. The second list is installed while the first preset is built.
needed_to_build="
$(build_packages)
git command -v git
libcriterion-dev pkg-config --exists criterion
libhiredis-dev pkg-config --exists hiredis
redis-server command -v redis-server
$(luajit_package) command -v luajit
clang-22 command -v clang-22
libclang-rt-22-dev test -f \"\$(clang-22 -print-file-name=libclang_rt.tsan-\$(uname -m).a)\"
lld command -v ld.lld
ninja-build command -v ninja
doxygen-awesome-css test -f /usr/share/doxygen-awesome-css/doxygen-awesome.css
"
needed_to_test="
musl-tools command -v musl-gcc
meson command -v meson
openssl command -v openssl
prometheus command -v promtool
prometheus-redis-exporter command -v prometheus-redis-exporter
python3-redis /usr/bin/python3 -c 'import redis'
python3-rq /usr/bin/python3 -c 'import rq'
python3-pip /usr/bin/python3 -m pip --version
python3-cffi /usr/bin/python3 -c 'import cffi, pycparser'
php-redis command -v php && php -r 'new Redis;'
php-cli command -v php
ruby-redis command -v ruby && ruby -r redis -e 1
libredis-perl perl -MRedis -e 1
lua-redis command -v lua5.1 && lua5.1 -l redis -e ''
lua5.1 command -v lua5.1
haproxy test -x /usr/sbin/haproxy
memcached command -v memcached
redis-redisearch test -f /usr/lib/redis/modules/redisearch.so
redis-tools command -v redis-cli && command -v redis-benchmark
mandoc command -v mandoc
systemd command -v systemd-analyze
strace command -v strace
valgrind command -v valgrind
tmux command -v tmux
util-linux command -v unshare && command -v setpriv
mount command -v mount
llvm-22 command -v llvm-symbolizer-22
clang-format command -v clang-format
clang-tidy-22 test -x /usr/bin/clang-tidy-22
shellcheck test -x /usr/bin/shellcheck
flake8 test -x /usr/bin/flake8
mypy test -x /usr/bin/mypy
node-typescript test -x /usr/bin/tsc
chromium command -v chromium
chromium-driver command -v chromedriver
python3-selenium /usr/bin/python3 -c 'import selenium'
luarocks command -v luarocks
spin command -v spin
debhelper command -v dh
dpkg-dev command -v dpkg-buildpackage
lintian command -v lintian
abigail-tools command -v abidiff
logrotate command -v logrotate
iproute2 command -v ip
python3-yaml /usr/bin/python3 -c 'import yaml'
locales test -f /usr/share/i18n/locales/de_DE
"

jobs=$(nproc 2>/dev/null || echo 2)
scratch=$(mktemp -d "${TMPDIR:-/tmp}/blitzdb-run-XXXXXX") || exit 1
trap 'rm -rf "$scratch"' EXIT

# install_server NAME VERSION: installs a Redis or Valkey that Debian lacks. Tests that need a missing one are skipped.
install_server() {
    [ ! -x "build/$1-$2/bin/$1-server" ] && command -v micromamba >/dev/null || return 0
    echo "== installing $1-server $2 from conda-forge"
    micromamba create -y -q -p "$PWD/build/$1-$2" -c conda-forge "$1-server=$2" </dev/null
}

# Kvrocks has the JSON commands, which the builds of Redis in Debian and conda-forge lack.
install_kvrocks() {
    [ ! -x build/kvrocks-2.14/bin/kvrocks ] && command -v micromamba >/dev/null || return 0
    echo "== installing Kvrocks 2.14 from conda-forge"
    micromamba create -y -q -p "$PWD/build/kvrocks-2.14" -c conda-forge kvrocks=2.14 </dev/null
}

# A newer redis-py than Debian's, as a client of groups.
install_redis_py() {
    [ ! -d build/redis-py/redis ] && command -v micromamba >/dev/null || return 0
    echo "== installing redis-py 7.4 from conda-forge"
    micromamba create -y -q -p "$PWD/build/redis-py" -c conda-forge --no-deps redis-py=7.4 </dev/null
}

install_test_tools() {
    install_missing "$needed_to_test" &&
        install_server redis 6.2 && # the oldest source of an import
        install_server redis 7.4 && # the version that the server reports
        install_server redis 8.8 &&
        install_server valkey 9.1 &&
        install_kvrocks &&
        install_redis_py
}

# The server of release 0.1.1, for the tests of an upgrade. They are off where the history lacks its commit.
build_released_server() (
    folder=build/released-0.1.1
    [ ! -x $folder/bin/blitzdb-server ] && git cat-file -e 'b03ebc2^{commit}' 2>/dev/null || return 0
    echo "== building the server of release 0.1.1" >&2
    mkdir -p $folder/source && git archive b03ebc2 | tar -x -C $folder/source || return 1
    {
        cmake -S $folder/source -B $folder -G Ninja -DCMAKE_BUILD_TYPE=Debug -DCMAKE_C_FLAGS_DEBUG=-O0 \
            -DBLITZDB_BUILD_TESTS=OFF -DBLITZDB_BUILD_EXAMPLES=OFF -DBLITZDB_BUILD_DOCS=OFF \
            -DBLITZDB_INSTALL=OFF -DBLITZDB_SCRIPTS=OFF -DBLITZDB_TLS=OFF -DCMAKE_EXE_LINKER_FLAGS=-fuse-ld=lld &&
            cmake --build $folder --target blitzdb-server --parallel "$jobs"
    } >"$scratch/released.log" 2>&1 </dev/null || { tail -n 80 "$scratch/released.log" >&2 && return 1; }
)

# note PRESET PASSED FAILED [TEXT]: one line of the summary.
note() {
    echo "$1: $2 passed, $3 failed${4:-}" >>"$scratch/summary"
}

# configure PRESET: if the compiler of a folder changes, CMake succeeds but drops all other variables, such as the flags
# of a sanitizer. A second run sets them. The processors are busy anyway, so more threads only slow the linker down.
configure() {
    for _ in first second; do
        cmake --preset "$1" -DBLITZDB_REQUIRE_FEATURES=ON "-DCMAKE_EXE_LINKER_FLAGS=-fuse-ld=lld -Wl,--threads=1" || return 1
        ! grep -q '^BLITZDB_REQUIRE_FEATURES:[A-Z]*=ON$' "build/$1/CMakeCache.txt" || return 0
    done
    return 1
}

# build PRESET NICENESS: the documentation has a folder of its own, because dev is tested while it is made.
build() {
    case $1 in
    docs) cmake --preset dev -B build/docs && nice -n "$2" cmake --build build/docs --target docs ;;
    *) configure "$1" && nice -n "$2" cmake --build --preset "$1" --parallel "$jobs" ;;
    esac
}

# Builds presets one after the other, new folders with Ninja, and says of each when it is done: PRESET STATUS.
# The released server is built beside the first one. The later builds have the lowest priority, so that they fill the
# time in which the tests of the earlier presets leave a processor idle.
build_all() {
    build_released_server &
    released=$!
    niceness=0
    for preset; do
        CMAKE_GENERATOR=Ninja build "$preset" "$niceness" >"$scratch/$preset.log" 2>&1 </dev/null
        status=$?
        [ -z "$released" ] || wait "$released" || note released-0.1.1 0 1 " (build)"
        released=
        niceness=19
        echo "$preset $status"
    done
}

# test_commands PRESET: prints the name and the command of each test, without the folder of the preset.
test_commands() {
    find "build/$1" -name CTestTestfile.cmake -exec sed -n "s|/build/$1\b||g; s|^add_test(||p" {} + | sort
}

# These tests check more without a sanitizer: LuaJIT's own allocator, small stacks, and the memory of a process.
needs_plain_build='/(script|interpreter|function|embedding|end_to_end|bad_files)'

# Prints a pattern of the tests that dev need not repeat. Preset asan has the same assertions and invariants as dev.
covered_by_asan() {
    test_commands asan >"$scratch/asan_commands"
    sed -n 's/.*<testcase name="\([^"]*\)".* status="run".*/\1/p' build/asan/junit.xml >"$scratch/asan_passed"
    test_commands dev | comm -12 - "$scratch/asan_commands" | cut -d '"' -f 2 |
        grep -Fx -f "$scratch/asan_passed" | grep -Ev "$needs_plain_build" | paste -s -d '|' - | sed 's/.*/^(&)$/'
}

# Runs the tests of a preset. Where address randomisation is too strong for ThreadSanitizer, it is turned off. Many
# tests wait for timers or for other processes, so CTest runs two more tests at once than there are processors.
run_tests() {
    report=build/$1/junit.xml
    rm -f "$report"
    repeated='^$'
    if [ "$1" = dev ] && grep -qs '^asan: [1-9]' "$scratch/summary"; then
        repeated=$(covered_by_asan)
    fi
    fixed_addresses=
    if [ "$1" = tsan ] && setarch "$(uname -m)" -R true 2>/dev/null; then
        fixed_addresses="setarch $(uname -m) -R"
    fi
    # shellcheck disable=SC2086 # both are lists of words, or empty
    $fixed_addresses ctest --test-dir "build/$1" --parallel $((jobs + 2)) $selection --exclude-regex "$repeated" \
        --output-junit junit.xml </dev/null
    status=$?
    if [ ! -f "$report" ]; then
        note "$1" 0 1 " (ctest made no report)"
        return
    fi
    all=$(attribute tests "$report")
    bad=$(attribute failures "$report")
    left_out=$(($(attribute skipped "$report") + $(attribute disabled "$report")))
    if [ -n "${CI:-}" ]; then
        bad=$((bad + left_out))
        left_out=0
    fi
    [ "$status" = 0 ] || [ "$bad" != 0 ] || bad=1
    [ "$left_out" = 0 ] && text= || text=", $left_out skipped"
    note "$1" $((all - bad - left_out)) "$bad" "$text"
    [ "$bad" != 0 ] || return 0
    # shellcheck disable=SC2086
    /usr/bin/python3 tests/failures.py "$1" $fixed_addresses
    /usr/bin/python3 tests/failures.py --digest "$1" >>"$scratch/digest"
}

# finish PRESET STATUS: what is left to do when the build has ended.
finish() {
    if [ "$2" != 0 ]; then
        tail -n 80 "$scratch/$1.log"
        note "$1" 0 1 " (build)"
        echo "$1: the build failed" >>"$scratch/digest"
        grep -E 'error:|Error|warning:' "$scratch/$1.log" | head -n 3 | cut -c 1-300 | sed 's/^/    /' >>"$scratch/digest"
        return
    fi
    case $1 in
    docs) note docs 1 0 ;;
    clang) note clang 1 0 " (build only)" ;;
    *)
        echo "== $1: test"
        run_tests "$1"
        ;;
    esac
}

selection=
if [ "$*" = quick ]; then
    selection="--label-exclude long"
    set -- dev
fi
[ $# -gt 0 ] || set -- dev
for name; do
    case $name in
    dev | asan | tsan | release | clang | docs) ;;
    *)
        echo "usage: sh tests/run.sh [dev|asan|tsan|release|clang|docs]... or sh tests/run.sh quick" >&2
        exit 2
        ;;
    esac
done
require_toolchain || exit 1
require_version G++ 16 "$(c++ -dumpfullversion -dumpversion)" || exit 1
require_version Node.js 26 "$(node -p process.versions.node)" || exit 1
install_missing "$needed_to_build" || exit 1
install_libraft || exit 1
install_bolt || exit 1
echo "== building $*"
# The installation reads the terminal instead of the pipe, because sudo may have to ask for a password.
[ -t 0 ] && input=/dev/tty || input=/dev/null
build_all "$@" | {
    if ! install_test_tools <"$input"; then
        echo "The installation has failed. The script ends when the current build has ended." >&2
        note tools 0 1 " (installation)"
        exit 1
    fi
    while read -r preset status; do
        finish "$preset" "$status"
    done
}
for name; do
    grep -q "^$name: " "$scratch/summary" || note "$name" 0 1 " (no result)"
done
if [ -s "$scratch/digest" ]; then
    echo "== failures at commit $(git rev-parse --short HEAD 2>/dev/null)${TEST_SEED:+ with TEST_SEED=$TEST_SEED}"
    cat "$scratch/digest"
fi
echo "== summary"
cat "$scratch/summary"
! grep -qv ", 0 failed" "$scratch/summary"
