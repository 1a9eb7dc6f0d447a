#!/bin/sh
# Measures BlitzDB beside its peers: sh tests/bench/run.sh FOLDER [--full | --sweep | --stock | --compression | --server | --matrix | --doors | --collections | --scripts | --jobs | --group | --queries | --text | --json | --vectors | --tls]
#
# Installs the peers that are missing: Debian's packages, which needs root or sudo, and where micromamba is, the
# newest Redis and Valkey in build/peers. Builds everything in build/bench, measures the stores in one process and
# then the servers, and leaves tables (.txt), figures (.csv) and pictures (.svg) in FOLDER. With --full the stores
# also hold 10 million items (some 13 GiB of memory; with less they are measured in groups). --server measures only
# the goals of the server, some ten minutes; --matrix all combinations of its load, some 40 minutes and up to
# 20 GiB; --doors the picture of docs/performance.md, two minutes; --collections the four of them, 20 minutes;
# --group three servers beside etcd and Redis, three minutes; --queries order and indexes beside LMDB and SQLite, one;
# --text ranked search beside Xapian and FTS5, one; --json documents beside SQLite 3.45 or later, one;
# --vectors approximate search beside hnswlib, three;
# --tls the encrypted port beside that of Redis, three; --jobs BullMQ and Sidekiq beside Redis, four;
# --sweep workloads of all command families beside Redis, five; --stock GET and SET under redis-benchmark, two;
# --compression compressed values beside plain ones, seven.
# Nothing else should run on the machine; the tables say how much of the processors the measured threads really got.
set -eu

items=100000,1000000
recovered=1000000
wanted=${2:-}
case $#$wanted in
1 | 2--sweep | 2--stock | 2--compression | 2--server | 2--matrix | 2--doors | 2--collections | 2--scripts | 2--jobs | 2--group | 2--queries | 2--text | 2--json | 2--vectors | 2--tls) ;;
2--full)
    items=$items,10000000
    recovered=10000000
    ;;
*)
    echo "usage: sh tests/bench/run.sh FOLDER [--full | --sweep | --stock | --server | --matrix | --doors | --collections | --scripts | --jobs | --group | --queries | --text | --json | --vectors | --tls]" >&2
    exit 2
    ;;
esac
results=$(realpath -m "$1")
cd "$(dirname "$0")/../.."

# What is asked for on the machine, and the Debian package that has it.
needed="
make command -v make
pkg-config command -v pkg-config
libsodium-dev pkg-config --exists libsodium
libluajit-5.1-dev pkg-config --exists luajit
libmd-dev pkg-config --exists libmd
libgnutls28-dev pkg-config --exists gnutls
libssl-dev pkg-config --exists libssl
openssl command -v openssl
util-linux command -v taskset
python3 test -x /usr/bin/python3
libtkrzw-dev test -e /usr/include/tkrzw_dbm_tiny.h
libcuckoo-dev test -e /usr/include/libcuckoo/cuckoohash_map.hh
liblmdb-dev test -e /usr/include/lmdb.h
librocksdb-dev test -e /usr/include/rocksdb/db.h
libsqlite3-dev test -e /usr/include/sqlite3.h
libxapian-dev test -e /usr/include/xapian.h
libhnswlib-dev test -e /usr/include/hnswlib/hnswlib.h
liburing-dev test -e /usr/include/liburing.h
python3-matplotlib /usr/bin/python3 -c 'import matplotlib'
redis-server command -v redis-server
python3-redis /usr/bin/python3 -c 'import redis'
memcached command -v memcached
"
# shellcheck source=tests/common.sh
. tests/common.sh
require_toolchain
install_missing "$needed"
install_bolt || echo "Without bolt-22, the server is slower than the one in docs/performance.md."
if [ "$wanted" = --group ]; then
    install_missing "etcd-server command -v etcd
nghttp2-client command -v h2load"
    install_libraft
fi
[ "$wanted" != --sweep ] || install_libraft # The cluster commands need a Raft group.

# The newest Redis and Valkey, which are faster than Debian's Redis.
peers=build/peers
if [ "$wanted" != --json ] && [ ! -x "$peers/valkey/bin/valkey-server" ] && command -v micromamba >/dev/null; then
    echo "== installing redis-server and valkey-server from conda-forge"
    micromamba create -y -q -p "$peers/redis" -c conda-forge redis-server
    micromamba create -y -q -p "$peers/valkey" -c conda-forge valkey-server
fi
redis=$peers/redis/bin/redis-server
valkey=$peers/valkey/bin/valkey-server
[ -x "$redis" ] || redis=$(command -v redis-server)

build=build/bench
echo "== building"
mkdir -p "$build" "$results"
target=all
[ "$wanted" != --json ] || target=bench_json
[ "$wanted" != --sweep ] || target=blitzdb-server
build_all() {
    cmake -S tests/bench -B "$build" -DCMAKE_BUILD_TYPE=Release &&
        cmake --build "$build" --parallel "$(nproc)" --target "$target"
}
if ! build_all >"$build/output.txt" 2>&1; then
    tail -n 60 "$build/output.txt"
    exit 1
fi

# tee would hide the status of what it copies.
measure() {
    name=$1
    shift
    echo "== $name"
    if ! "$@" --csv "$results/$name.csv" >"$results/$name.txt"; then
        cat "$results/$name.txt"
        exit 1
    fi
    cat "$results/$name.txt"
}

measure_servers() {
    set -- --server "$build/bin/blitzdb-server" --benchmark "$build/bin/blitzdb-benchmark" --dir "$build" \
        --redis "$redis" --floor "$build/bin/network_floor" "$@"
    [ ! -x "$valkey" ] || set -- "$@" --valkey "$valkey"
    measure server /usr/bin/python3 tests/bench/bench_server.py "$@"
}

case $wanted in
--sweep)
    PYTHONPATH=tests/bench /usr/bin/python3 -B -m sweep "$results" --server "$build/bin/blitzdb-server" \
        --redis "$redis" --dir "$build" >"$results/sweep.txt"
    cat "$results/sweep.txt"
    exit
    ;;
--compression)
    apt-cache dumpavail | /usr/bin/python3 tests/bench/bench_compression.py --server "$build/bin/blitzdb-server" \
        >"$results/compression.md"
    cat "$results/compression.md"
    exit
    ;;
--stock)
    set -- --server "$build/bin/blitzdb-server" --redis "$redis" --floor "$build/bin/network_floor" \
        --work-floor "$build/bin/work_floor"
    [ ! -x "$valkey" ] || set -- "$@" --valkey "$valkey"
    /usr/bin/python3 tests/bench/bench_stock.py "$@" >"$results/stock.md"
    cat "$results/stock.md"
    exit
    ;;
--server)
    measure_servers --parts goals --rounds 5 --seconds 2
    exit
    ;;
--doors)
    /usr/bin/python3 tests/bench/bench_doors.py "$results" --bin "$build/bin"
    exit
    ;;
--collections)
    measure collections "$build/bin/bench_events" collections
    set -- --server "$build/bin/blitzdb-server" --dir "$PWD/$build" --redis "$redis"
    [ ! -x "$valkey" ] || set -- "$@" --valkey "$valkey"
    /usr/bin/python3 tests/bench/bench_collections.py "$@" >"$results/collections.md"
    cat "$results/collections.md"
    exit
    ;;
--scripts)
    /usr/bin/python3 tests/bench/bench_scripts.py --server "$build/bin/blitzdb-server" --redis "$redis" \
        --floor "$build/bin/network_floor" --work-floor "$build/bin/work_floor" >"$results/scripts.md"
    cat "$results/scripts.md"
    exit
    ;;
--jobs)
    /usr/bin/python3 -B tests/bench/bench_jobs.py --server "$build/bin/blitzdb-server" --redis "$redis" \
        --queue-floor "$build/bin/queue_floor" >"$results/jobs.md"
    cat "$results/jobs.md"
    exit
    ;;
--group)
    /usr/bin/python3 tests/bench/bench_group.py --bin "$build/bin" --redis "$redis" --dir "$build" >"$results/group.md"
    cat "$results/group.md"
    exit
    ;;
--queries)
    "$build/bin/bench_queries" >"$results/queries.md"
    cat "$results/queries.md"
    exit
    ;;
--json)
    # JSONB came with SQLite 3.45, which is newer than that of Debian 12.
    if [ ! -e "$peers/sqlite/lib/libsqlite3.so.0" ] && command -v micromamba >/dev/null; then
        micromamba create -y -q -p "$peers/sqlite" -c conda-forge 'libsqlite>=3.45'
    fi
    apt-cache dumpavail |
        LD_LIBRARY_PATH="${LD_LIBRARY_PATH:+$LD_LIBRARY_PATH:}$PWD/$peers/sqlite/lib" "$build/bin/bench_json" >"$results/json.md"
    cat "$results/json.md"
    exit
    ;;
--text)
    apt-cache dumpavail | /usr/bin/python3 tests/bench/text_data.py "$build/text"
    "$build/bin/bench_text" --data "$build/text" >"$results/text.md"
    cat "$results/text.md"
    exit
    ;;
--vectors)
    install_missing "dataset-fashion-mnist test -d /usr/share/datasets/fashion-mnist"
    if [ ! -d "$peers/spacy" ] && command -v micromamba >/dev/null; then
        micromamba create -y -q -p "$peers/spacy" -c conda-forge --no-deps spacy-model-en_core_web_lg
    fi
    words=$(find "$peers/spacy" -path '*/vocab/vectors' 2>/dev/null | head -n 1)
    /usr/bin/python3 tests/bench/vector_data.py "$build/vectors" ${words:+"$words"}
    "$build/bin/bench_vectors" --data "$build/vectors/fashion.vectors" >"$results/vectors.md"
    [ -z "$words" ] ||
        "$build/bin/bench_vectors" --data "$build/vectors/words.vectors" --metric cosine >>"$results/vectors.md"
    cat "$results/vectors.md"
    exit
    ;;
--tls)
    /usr/bin/python3 tests/bench/bench_tls.py --bin "$build/bin" --redis "$redis" >"$results/tls.md"
    cat "$results/tls.md"
    exit
    ;;
--matrix)
    measure_servers --parts matrix
    /usr/bin/python3 tests/bench/plot_server.py "$results" "$results/server.csv"
    exit
    ;;
esac

measure store "$build/bin/bench_store" --items "$items"
measure memory "$build/bin/bench_memory"
measure events "$build/bin/bench_events" all
echo "== eviction"
"$build/bin/bench_eviction" >"$results/eviction.txt"
cat "$results/eviction.txt"
# On the disk of the build: TMPDIR may be memory.
measure durable "$build/bin/bench_durable" --dir "$build"
echo "== scaling"
(cd "$build" && bin/bench_scaling) >"$results/scaling.txt"
cat "$results/scaling.txt"
/usr/bin/python3 tests/bench/plot.py "$results" "$results/store.csv" "$results/memory.csv"

measure_servers --parts goals,durable --pipelines 1,16 --rounds 5 --seconds 2
measure recovery /usr/bin/python3 tests/bench/bench_recovery.py --server "$build/bin/blitzdb-server" \
    --benchmark "$build/bin/blitzdb-benchmark" --redis "$redis" --items "$recovered"
