#!/bin/sh
# Runs all cases of the tests that usually run only a part: sh tests/crash/whole_sweeps.sh FOLDER [TSAN_FOLDER]
#
# FOLDER has the built programs (build/dev/bin), and TSAN_FOLDER has those of the preset tsan. The script takes half an
# hour, and stops at the first program that fails.
set -eu

[ $# = 1 ] || [ $# = 2 ] || {
    sed -n '2,5p' "$0"
    exit 2
}
tests=$(dirname "$0")/..
"$1/power_loss" gate 2 4
"$1/backup_loss" 12
"$1/fault_sweep" --all
"$1/growth_sweep"
"$1/corruption_sweep" --all
"$1/linearizability" 400000
"$1/collection_stress" 1000
python3 "$tests/crash/sync_mutants.py" --program "$1/sync_mutants" --library "$1/../lib/libblitzdb.so" --source "$tests/.."
sh "$tests/models/run.sh"
[ $# = 1 ] || for name in history_stress linearizability scan_stress backup_stress; do
    TSAN_OPTIONS=detect_deadlocks=0 setarch "$(uname -m)" -R "$2/$name"
done
