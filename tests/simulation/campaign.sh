#!/bin/sh
# Simulates groups on all processors: sh tests/simulation/campaign.sh PROGRAM SECONDS [RUNS [SEED]]
#
# PROGRAM is the built simulate. It ends after SECONDS or RUNS (a million), and adds the counts up. A process stops at
# its first failure, whose seed repeats it: simulate --seed SEED --trace
set -u

[ $# -ge 2 ] || {
    echo "usage: campaign.sh PROGRAM SECONDS [RUNS [SEED]]" >&2
    exit 2
}
jobs=$(nproc)
share=$(((${3:-1000000} + jobs - 1) / jobs))
seed=${4:-$(date +%s)000000}

# A failure message bypasses awk, which might buffer it until all processes have ended.
simulate() {
    said=$("$1" --seconds "$2" --runs "$share" --seed "$3") && echo "$said" && return
    echo "failed: exit status $?"
    echo "$said" >&2
}

for job in $(seq 0 $((jobs - 1))); do
    simulate "$1" "$2" $((seed + job * share)) &
done | awk '
    NF != 2 { print; failed += /failed/; next }
    !($1 in sums) { names[++count] = $1 }
    { sums[$1] += $2 }
    END { for (i = 1; i <= count; i++) printf "%s %.0f\n", names[i], sums[names[i]]
          exit failed > 0 }'
