#!/bin/sh
# The Debian packages are built, looked at by lintian, installed, used and purged: check_debian.sh [FOLDER]
#
# FOLDER has packages that are built already. They are installed for real, with their maintainer scripts, but into a
# picture of this machine: an overlay that takes every write and goes away with the mount namespace it lives in. There
# is no init in it. So systemd-analyze looks at the unit, and its command is started by hand: as its user, in its
# folders, without any privilege. That needs root and overlayfs.
set -eu

here=$(cd "$(dirname "$0")" && pwd)
unit=/lib/systemd/system/blitzdb-server.service

fail() {
    echo "$*"
    exit 1
}

# -- On this machine -----------------------------------------------------------------------------------------

check() {
    scratch=$(mktemp -d "${TMPDIR:-/tmp}/blitzdb-debian-XXXXXX")
    trap 'rm -rf "$scratch"' EXIT
    packages=${1:-$scratch/packages}
    # What a debugger needs takes as long as the rest, and nobody looks at it here. Nor need the packages be small, or
    # the programs fast. A unity build halves the time for compiling them.
    echo 'set(CMAKE_UNITY_BUILD ON)' >"$scratch/unity.cmake"
    [ $# = 1 ] || DEB_BUILD_OPTIONS="noautodbgsym noopt" DEB_CFLAGS_STRIP=-g DPKG_DEB_COMPRESSOR_TYPE=gzip \
        CMAKE_TOOLCHAIN_FILE=$scratch/unity.cmake sh "$here/debian.sh" "$packages"
    # Formatting the library's 500 manual pages would take a minute. The test integration/manuals checks them instead.
    lintian --allow-root --fail-on error --dont-check-part documentation/manual "$packages"/*.changes
    lintian --allow-root --fail-on error --check-part documentation/manual "$packages"/blitzdb-server_*.deb \
        "$packages"/blitzdb-tools_*.deb
    mkdir "$scratch/layers"
    unshare --mount --net --pid --fork --kill-child sh "$0" --enter "$scratch/layers" "$packages"
}

# -- In namespaces of its own, before and after the packages are there ---------------------------------------

enter() {
    # shellcheck source=tests/common.sh
    . "$here/../../tests/common.sh"
    layers=$1
    packages=$2
    root=$layers/root
    mount_picture "$layers"
    mount --rbind /dev "$root/dev"
    for package in "$packages"/*.deb; do
        case $package in *-dbgsym_*) ;; *) cp "$package" "$root/tmp" ;; esac
    done
    cp -r "$here/debian/tests" "$0" "$root/tmp"
    ip link set lo up

    chroot "$root" sh "/tmp/$(basename "$0")" --inside
    left=$(find "$layers/written" -name '*blitzdb*')
    [ -z "$left" ] || fail "left behind by the purge: $left"
}

# -- In the picture of the machine ---------------------------------------------------------------------------

inside() {
    cd /tmp
    names=$(for package in *.deb; do dpkg-deb --field "$package" Package; done)
    rm -f /var/lib/man-db/auto-update # Indexing the manual pages is slow, and no check uses the index.
    install_all
    check_installed
    check_unit
    serve
    sh tests/library
    check_rotation

    # What the administrator wrote survives another version, and a removal; so does the database.
    echo "maxclients 77" >>/etc/blitzdb/blitzdb.conf
    install_all
    dpkg --remove blitzdb-server >/dev/null
    grep -qx "maxclients 77" /etc/blitzdb/blitzdb.conf
    blitzdb-check /var/lib/blitzdb >log || { cat log && exit 1; }
    # shellcheck disable=SC2086 # names are words
    dpkg --purge $names >/dev/null
    echo "installed, used and purged: $(echo "$names" | tr '\n' ' ')"
}

install_all() {
    dpkg --install ./*.deb >log 2>&1 || { cat log && exit 1; }
}

# is MODE OWNER:GROUP FILE
is() {
    [ "$(stat -c '%a %U:%G' "$3")" = "$1 $2" ] || fail "$(stat -c '%a %U:%G %n' "$3"), expected $1 $2"
}

check_installed() {
    is 770 root:blitzdb /etc/blitzdb
    is 660 root:blitzdb /etc/blitzdb/blitzdb.conf
    getent passwd blitzdb | grep -q ':/var/lib/blitzdb:.*nologin$'
    blitzdb-server /etc/blitzdb/blitzdb.conf --check-config
    version=$(dpkg-query --show --showformat '${Version}' blitzdb-server)
    for program in /usr/bin/blitzdb-*; do
        "$program" --version | grep -qF "$version" || fail "$program is not of version $version"
    done
}

check_unit() {
    systemd-analyze verify --man=no "$unit" "${unit%.service}.socket"
    [ -z "$(find /etc/systemd -name blitzdb-server.socket)" ] || fail "the optional socket unit is enabled"
    systemd-analyze security --offline=true --threshold=20 "$unit" >log || { cat log && exit 1; }
    tail -n 1 log
}

# As the unit does it: its user, its folders, no capability.
start() {
    # shellcheck disable=SC2046 # a command line of words
    setpriv --reuid blitzdb --regid blitzdb --clear-groups --no-new-privs --bounding-set=-all --inh-caps=-all \
        $(sed -n 's/^ExecStart=//p' "$unit") >messages 2>&1 &
    server=$!
    timeout 60 grep -m 1 "Ready to accept" <&3
}

stop() {
    kill -TERM "$server"
    wait "$server" || fail "the server ended with $?"
}

serve() {
    for folder in /var/lib /var/log /run; do
        install -d -o blitzdb -g blitzdb -m 700 "$folder/blitzdb"
    done
    mkfifo messages
    exec 3<>messages
    start
    sh tests/server before
    stop
    start
    sh tests/server after
    stop
}

# A log that was there is another file afterwards, and the new one is the server's.
check_rotation() {
    install -o blitzdb -g blitzdb -m 600 /dev/null /var/log/blitzdb/server.log
    echo "a line" >/var/log/blitzdb/server.log
    logrotate --force --state /tmp/logrotate.state /etc/logrotate.d/blitzdb-server
    is 600 blitzdb:blitzdb /var/log/blitzdb/server.log
    grep -qx "a line" /var/log/blitzdb/server.log.1
}

case ${1:-} in
--enter) enter "$2" "$3" ;;
--inside) inside ;;
--*) sed -n '2,7p' "$0" && exit 2 ;;
*) check "$@" ;;
esac
