#!/bin/sh
# The service of the Debian packages under systemd, hardened as its unit says: boot_debian.sh PACKAGE_FOLDER
#
# For machines without systemd as init, and for those that shall stay as they are: in an overlay of the machine the
# server's package is installed, and systemd becomes the first process of namespaces of its own. All it starts is the
# service and debian/tests/server, whose status is that of this script. Run by hand, as root: systemd makes folders in
# the machine's control groups, which are removed again.
# tests/integration/configuration/systemd_unit.sh tries the unit without packages, with kills and a bad configuration.
set -eu

# A device folder with what the unit's PrivateDevices= looks for, and nothing of the machine.
make_devices() {
    mount -t tmpfs -o mode=755 tmpfs "$1"
    for device in null zero full random urandom tty; do
        touch "$1/$device"
        mount --bind "/dev/$device" "$1/$device"
    done
    mkdir "$1/shm" "$1/pts"
    mount -t devpts -o newinstance,ptmxmode=0666 devpts "$1/pts"
    ln -s pts/ptmx "$1/ptmx"
}

# Units: nothing that a machine starts, and a look at the service that ends it all.
make_units() {
    printf '[Unit]\n' >"$1/sysinit.target"
    printf '[Unit]\n' >"$1/basic.target"
    cat >"$1/look.service" <<END
[Unit]
Wants=blitzdb-server.service
After=blitzdb-server.service
DefaultDependencies=no
SuccessAction=exit
FailureAction=exit
[Service]
Type=oneshot
ExecStart=/bin/sh -c "{ systemctl status --no-pager blitzdb-server && sh /srv/server; } >/srv/report 2>&1"
END
}

# The first process of its namespaces becomes systemd.
enter() {
    layers=$1
    packages=$2
    root=$layers/root
    touch "$layers.report"
    mount_picture "$layers"
    mount -t sysfs sysfs "$root/sys"
    make_devices "$root/dev"
    ip link set lo up

    cp "$packages"/blitzdb-server_*.deb "$root/tmp"
    chroot "$root" sh -c 'dpkg --install /tmp/*.deb' >"$layers/log" 2>&1 || { cat "$layers/log" && exit 1; }
    make_units "$root/etc/systemd/system"
    cp "$here/debian/tests/server" "$root/srv"
    touch "$root/srv/report"
    mount --bind "$layers.report" "$root/srv/report"

    cd "$root"
    mkdir old
    pivot_root . old
    cd /
    umount -l /old
    exec env -i container=lxc PATH=/usr/sbin:/usr/bin:/sbin:/bin \
        /lib/systemd/systemd --unit=look.service --log-target=null --show-status=false
}

# The control groups on this machine that have the names of what a systemd starts.
control_groups() {
    find /sys/fs/cgroup -mindepth 1 -type d | grep -E '/(init\.scope|system\.slice|[a-z-]+\.mount)(/|$)' | sort
}

# Removes those that were not there before; the kernel may need a moment to see that one is empty.
remove_control_groups() {
    control_groups | comm -13 "$1" - | sort -r | while read -r group; do
        # shellcheck disable=SC2016 # the inner shell's argument
        timeout 10 sh -c 'until rmdir "$1" 2>/dev/null; do :; done' sh "$group" || echo "left behind: $group"
    done
}

here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=tests/common.sh
. "$here/../../tests/common.sh"
if [ "${1:-}" = --enter ]; then
    enter "$2" "$3"
fi
packages=$(cd "${1:?"$(sed -n 2p "$0")"}" && pwd)
scratch=$(mktemp -d "${TMPDIR:-/tmp}/blitzdb-boot-XXXXXX")
trap 'rm -rf "$scratch"' EXIT
mkdir "$scratch/layers"
control_groups >"$scratch/before"

status=0
timeout --kill-after 5 120 unshare --mount --net --pid --ipc --uts --cgroup --fork --kill-child \
    sh "$0" --enter "$scratch/layers" "$packages" || status=$?
cat "$scratch/layers.report"
remove_control_groups "$scratch/before"
[ "$status" = 0 ] && echo "the service started under its unit, answered, and was restarted"
exit "$status"
