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

for job in $(seq 0 $((jobs - 1))); do
    { "$1" --seconds "$2" --runs "$share" --seed $((seed + job * share)) || echo "failed: exit status $?"; } &
done | awk '
    NF != 2 { print; fflush(); failed += /failed/; next }
    !($1 in sums) { names[++count] = $1 }
    { sums[$1] += $2 }
    END { for (i = 1; i <= count; i++) printf "%s %.0f\n", names[i], sums[names[i]]
          exit failed > 0 }'
