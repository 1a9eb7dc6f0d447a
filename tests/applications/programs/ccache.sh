# ccache (Debian: ccache gcc): compiler cache: a second machine reuses the results of the first
set -eu
export CCACHE_REMOTE_STORAGE="redis://127.0.0.1:$PORT|connect-timeout=10000"
echo 'int answer(void) { return 42; }' >answer.c
for machine in first second; do
    export CCACHE_DIR="$PWD/$machine"
    ccache gcc -c answer.c -o $machine.o
done
cmp first.o second.o
ccache --print-stats | grep '^remote_storage_hit.[1-9]'
