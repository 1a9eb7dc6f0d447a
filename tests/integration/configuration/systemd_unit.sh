#!/bin/sh
# Runs the installed unit under a real systemd, by hand: sh tests/integration/configuration/systemd_unit.sh SERVER UNITS
#
# SERVER is build/dev/bin/blitzdb-server, UNITS the folder of units of an installation with DESTDIR. A second systemd is
# process 1 of namespaces of its own and knows no units but ours; what it changes in /etc, /run and /var is in memory and gone
# afterwards. So it needs root and a control group that may be divided, and the machine need not run systemd itself.
#
# Shown: the service becomes ready by its own message, under all of the unit's restrictions; it runs as its user without
# capabilities, with a filter for system calls, in folders of the right modes; it keeps data over stop and start, and over
# a kill, after which it is started again; a reload keeps the process; what cannot listen is tried until it can, and
# leaves the socket of another instance alone; three instances make a group; and a bad configuration is not tried twice.
# The socket unit holds the port over a restart and a kill, but not over a stop.
# server/packaging/boot_debian.sh boots the same unit as the Debian packages install it.
set -u

# Inside: makes the room, and becomes process 1.
if [ "${1:-}" = --inside ]; then
    server=$2 units=$3 port=$4 room=$5
    mount --make-rprivate / && mount -t tmpfs tmpfs "$room" || exit 1
    folder=$(dirname "$(sed -n 's/^ExecStart=\([^ ]*\) .*/\1/p' "$units/blitzdb-server.service")")
    for path in /etc "$folder"; do
        mkdir -p "$room/upper$path" "$room/work$path"
        mount -t overlay overlay -o "lowerdir=$path,upperdir=$room/upper$path,workdir=$room/work$path" "$path" || exit 1
    done
    cp "$server" "$folder/blitzdb-server" || exit 1
    for path in /run /var/lib /var/log; do
        mount -t tmpfs tmpfs $path || exit 1
    done
    mount -t cgroup2 cgroup2 /sys/fs/cgroup || exit 1
    systemd-sysusers "$(dirname "$0")/../../../server/packaging/systemd/blitzdb.sysusers" || exit 1
    mkdir -p /etc/blitzdb /run/lock "$room/units"
    printf 'port %s\nbind 127.0.0.1\ndir /var/lib/blitzdb\nunixsocket /run/blitzdb/socket\n' "$port" >/etc/blitzdb/blitzdb.conf
    printf 'port %s\nbind 127.0.0.1\ndir /var/lib/blitzdb/second\nunixsocket /run/blitzdb/second/socket\n' "$port" \
        >/etc/blitzdb/second.conf
    cp "$units/blitzdb-server.service" "$units/blitzdb@.service" "$room/units"
    sed "s/:6379/:$port/" "$units/blitzdb-server.socket" >"$room/units/blitzdb-server.socket"
    for name in default basic sysinit shutdown network sockets multi-user; do
        printf '[Unit]\nDescription=%s\nDefaultDependencies=no\n' $name >"$room/units/$name.target"
    done
    : >/etc/machine-id
    export container=unshare SYSTEMD_UNIT_PATH="$room/units"
    exec /lib/systemd/systemd --system --show-status=no --log-target=null
fi

[ $# = 2 ] || { sed -n '2s/^# //p' "$0"; exit 2; }
[ "$(id -u)" = 0 ] || { echo "needs root"; exit 77; }
server=$(realpath "$1") units=$(realpath "$2") port=7411
tree=$(awk '$3 == "cgroup2" { print $2; exit }' /proc/mounts)
[ -n "$tree" ] || { echo "needs a mounted cgroup2"; exit 77; }
room=$(mktemp -d) group=$tree/blitzdb-test-$$
mkdir "$group" || exit 77
sh -c 'echo $$ >"$1/cgroup.procs"; shift; exec "$@"' - "$group" \
    unshare --mount --pid --fork --kill-child --mount-proc --cgroup --uts --ipc \
    sh "$(realpath "$0")" --inside "$server" "$units" $port "$room" &
outer=$!

clean_up() {
    [ -z "$init" ] || kill -9 "$init" 2>/dev/null # everything in the namespace ends with it
    wait "$outer" 2>/dev/null
    rmdir "$room"
    for child in $(find "$group" -mindepth 1 -depth -type d) "$group"; do
        rmdir "$child" 2>/dev/null
    done
}
init=
trap clean_up EXIT

# until_true WHAT COMMAND...: looks again and again, for a minute at most.
until_true() {
    what=$1
    shift
    end=$(($(date +%s) + 60))
    until "$@" >/dev/null 2>&1; do
        [ "$(date +%s)" -lt $end ] || { echo "not in a minute: $what"; inside systemctl status --no-pager blitzdb-server; exit 1; }
    done
    echo "ok: $what"
}

check() {
    what=$1
    shift
    "$@" >/dev/null || { echo "failed: $what"; exit 1; }
    echo "ok: $what"
}

inside() { nsenter -t "$init" -m -p -- "$@"; }
property() { inside systemctl show --value -p "$1" blitzdb-server; }
is() { [ "$(property "$1")" = "$2" ]; }
ask() { redis-cli -p $port "$@"; }
answers() { [ "$(ask "$@" 2>&1)" = "$expected" ]; }
is_systemd() {
    init=$(pgrep -P $outer)
    [ -n "$init" ] && [ "$(cat "/proc/$init/comm")" = systemd ] && inside systemctl is-active default.target
}
mode_is() { [ "$(inside stat -c '%a %U' "$2")" = "$1" ]; }
has_status() { inside grep -q "^$1:[[:space:]]*$2" "/proc/$(property MainPID)/status"; }
was_started_more_than() { [ "$(inside systemctl show --value -p NRestarts "$2")" -gt "$1" ]; }
socket_invocation() { inside systemctl show --value -p InvocationID blitzdb-server.socket; }
reconnect_until_refused() { until ask PING 2>&1 | grep -q refused; do :; done; }
is_another() { pid=$(property MainPID); [ "$pid" != 0 ] && [ "$pid" != "$1" ] && is SubState running; }

until_true "a systemd of our own runs" is_systemd
check "systemctl start returns when the server is ready" inside systemctl start blitzdb-server
check "the service is active" is ActiveState active
check "its status is its own" is StatusText "ready to accept connections"
expected=PONG
check "it answers over TCP" answers PING
check "and over the socket in /run" inside redis-cli -s /run/blitzdb/socket PING
check "the data folder is its own" mode_is "700 blitzdb" /var/lib/blitzdb
check "the log folder is its own" mode_is "750 blitzdb" /var/log/blitzdb
check "it has no capabilities" has_status CapEff 0000000000000000
check "it cannot gain any" has_status NoNewPrivs 1
check "its system calls are filtered" has_status Seccomp 2
expected=OK
check "it takes data" answers SET key value
before=$(property MainPID)
check "it reloads" inside systemctl reload blitzdb-server
check "and is the same process" is MainPID "$before"
check "it stops" inside systemctl stop blitzdb-server
check "well" is Result success
check "it starts again" inside systemctl start blitzdb-server
expected=value
check "with its data" answers GET key
before=$(property MainPID)
check "it is killed" inside kill -9 "$before"
until_true "and started again" is_another "$before"
until_true "with its data" answers GET key
check "a second one cannot have the same port" inside sh -c '! systemctl start blitzdb@second'
until_true "and is tried again and again" was_started_more_than 5 blitzdb@second
check "until the first one" inside systemctl stop blitzdb-server
until_true "has gone" inside redis-cli -s /run/blitzdb/second/socket PING
check "the first one cannot come back" inside sh -c '! systemctl start blitzdb-server'
check "and leaves the socket of the second one" inside redis-cli -s /run/blitzdb/second/socket PING
check "until that one stops" inside systemctl stop blitzdb@second
until_true "then it has its port" is SubState running
check "the socket unit is added" inside sh -c "mkdir $room/units/blitzdb-server.service.wants &&
    ln -s ../blitzdb-server.socket $room/units/blitzdb-server.service.wants && systemctl daemon-reload"
check "and the restarted server" inside sh -c 'echo "bind 127.0.0.1 -::1" >>/etc/blitzdb/blitzdb.conf; systemctl restart blitzdb-server'
check "has inherited its port" inside grep -qz LISTEN_FDS "/proc/$(property MainPID)/environ"
before=$(socket_invocation)
check "it restarts" inside systemctl restart blitzdb-server
check "it is killed" inside kill -9 "$(property MainPID)"
until_true "and before it is back" is SubState auto-restart
check "a client is not refused" answers GET key
check "because the socket stayed open" [ "$(socket_invocation)" = "$before" ]
reconnect_until_refused &
check "a stop of the service" inside systemctl stop blitzdb-server
until_true "closes the socket" inside sh -c '! systemctl is-active blitzdb-server.socket'
wait $!
check "and waiting clients do not start it again" is ActiveState inactive
check "and a start opens it" inside sh -c 'systemctl start blitzdb-server && systemctl is-active blitzdb-server.socket'
for number in 7412 7413 7414; do
    printf 'port %s\ndir /var/lib/blitzdb/%s\ngroup-address localhost:%s\ngroup localhost:7412,localhost:7413,localhost:7414\n' \
        $number $number $number | inside tee /etc/blitzdb/$number.conf >/dev/null
    check "a member is ready without waiting for its group" inside systemctl start blitzdb@$number
done
port=7412 expected=OK
until_true "the group takes data" answers -c SET key shared
expected=shared
for number in 7412 7413 7414; do
    check "a member restarts" inside systemctl restart blitzdb@$number
    until_true "and the group has its data" answers -c GET key
done
port=7411
reconnect_until_refused &
check "a bad setting" inside sh -c 'echo "port nonsense" >>/etc/blitzdb/blitzdb.conf; ! systemctl restart blitzdb-server'
check "is told by the exit status" is ExecMainStatus 1
check "and not tried again" is ActiveState failed
until_true "and no client waits for it" inside sh -c '! systemctl is-active blitzdb-server.socket'
wait $!
echo "the unit works under $(/lib/systemd/systemd --version | head -n 1)"
