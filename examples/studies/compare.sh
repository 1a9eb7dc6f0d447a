#!/bin/sh
# What a case study costs in process and on a server: sh examples/studies/compare.sh STUDY [OPTION...]
#
# STUDY is sessions, dashboard, readings or simulation; the options are the program's. The programs run in turn:
# the study in process, on redis-server, and on blitzdb-server. The output of the first round is shown, then the
# medians of all rounds and the median of the ratios within a round.
#
#   BIN=build/release/bin   where the programs are
#   REDIS=redis-server      which Redis
#   ROUNDS=3                how often
set -u
cd "$(dirname "$0")/../.." || exit 1
bin=${BIN:-build/release/bin}
rounds=${ROUNDS:-3}
study=${1:?which study: sessions, dashboard, readings or simulation}
shift

work=$(mktemp -d "${TMPDIR:-/tmp}/compare-XXXXXX") || exit 1
trap 'rm -rf "$work"' EXIT
trap 'exit 1' HUP INT TERM
stores="process redis"
[ ! -x "$bin/blitzdb-server" ] || stores="$stores blitzdb-server"

# run STORE OPTION...: the study with one of the stores.
run() {
    store=$1
    shift
    case $store in
    process) "$bin/$study" "$@" ;;
    redis) "$bin/${study}_redis" --server "${REDIS:-redis-server}" "$@" ;;
    *) "$bin/${study}_redis" --server "$bin/$store" "$@" ;;
    esac
}

round=1
while [ "$round" -le "$rounds" ]; do
    for store in $stores; do
        run "$store" "$@" >"$work/output" || exit 1
        [ "$round" -gt 1 ] || { echo "== $study, $store" && cat "$work/output" && echo; }
        awk -v round="$round" -v store="$store" \
            'NF == 6 && $3 ~ /^[0-9]+\.[0-9]+$/ && $6 ~ /^[0-9]+\.[0-9]+$/ { print round, store, $1, $3, $4 }' \
            "$work/output" >>"$work/rows"
    done
    round=$((round + 1))
done

echo "== $study: us for each, and how many times that of the process; median of $rounds, smallest and largest ratio"
awk '
    function sort(list, count,    i, j, held) {
        for (i = 2; i <= count; i++) {
            held = list[i]
            for (j = i - 1; j > 0 && list[j] > held; j--)
                list[j + 1] = list[j]
            list[j + 1] = held
        }
    }
    # The middle of what the rounds say about one piece of work with one store; `low` and `high` beside it.
    function middle(table, store, what, per,    i, list) {
        for (i = 1; i <= rounds; i++)
            list[i] = table[i, store, what] / (per ? table[i, "process", what] : 1)
        sort(list, rounds)
        low = list[1]
        high = list[rounds]
        return rounds % 2 ? list[(rounds + 1) / 2] : (list[rounds / 2] + list[rounds / 2 + 1]) / 2
    }
    {
        rounds = $1
        if (!(($2, $3) in seen)) {
            seen[$2, $3] = 1
            order[++rows] = $2 " " $3
        }
        wall[$1, $2, $3] = $4
        processor[$1, $2, $3] = $5
    }
    END {
        printf "%-12s %-15s %10s %8s %16s %10s %8s %16s\n", "work", "store", "processor", "ratio", "", "wall", "ratio", ""
        for (row = 1; row <= rows; row++) {
            split(order[row], name, " ")
            printf "%-12s %-15s %10.3f", name[2], name[1], middle(processor, name[1], name[2], 0)
            printf " %8.1f", middle(processor, name[1], name[2], 1)
            printf " %16s %10.3f", sprintf("(%.1f-%.1f)", low, high), middle(wall, name[1], name[2], 0)
            printf " %8.1f", middle(wall, name[1], name[2], 1)
            printf " %16s\n", sprintf("(%.1f-%.1f)", low, high)
        }
    }' "$work/rows"
