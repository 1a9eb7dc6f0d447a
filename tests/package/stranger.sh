#!/bin/sh
# The stranger's path: the commands of README.md in a fresh Debian: sh tests/package/stranger.sh [FOLDER]
#
# debootstrap makes the Debian in FOLDER/root, from the package source of this machine; a root that is there already is
# used again. It is never changed: the commands run in an overlay of it, with a copy of this tree, as root, in
# namespaces that end with them. docs/contributing.md says which blocks of the README are run. Without FOLDER
# everything is in a temporary folder. Afterwards every program and feature must be there, and the sources of apt must
# be unchanged. With LUAJIT=luajit2 the root has nginx's Lua module, and with it the other LuaJIT, from the start.
# The root gets GCC and CMake from conda-forge. This needs root, debootstrap, micromamba and the network, and takes minutes.
set -eu

source=$(cd "$(dirname "$0")/../.." && pwd)
# shellcheck source=tests/common.sh
. "$source/tests/common.sh"
# shellcheck source=tests/package/debian_root.sh
. "$source/tests/package/debian_root.sh"

# Prints the text of all sh blocks.
commands_of() {
    awk '/^```sh$/ { on = 1; next } /^```/ { on = 0; next } on' "$1"
}

# The script that runs in the root: the commands of the README, and what must hold after them.
script_of() {
    printf 'set -eux\nexport DEBIAN_FRONTEND=noninteractive\ncd /srv/blitzdb\ncp -a /etc/apt /srv/apt\n'
    [ "${LUAJIT:-}" != luajit2 ] ||
        echo 'apt-get update -qq && apt-get install -y -qq --no-install-recommends libnginx-mod-http-lua >/dev/null'
    commands_of "$1"
    cat <<'END'
diff -r -x apt.conf.d /srv/apt /etc/apt
test -z "$(find /var/lib/apt/lists -name '*backports*')" || grep -rq backports /srv/apt
for program in server cli top check benchmark crashtest; do
    blitzdb-$program --version
done
for feature in scripts tls libcrypto groups http digest stemming io_uring pgo; do
    blitzdb-server --version | grep -qw -e "+$feature"
done
test "$(blitzdb-cli --dir build/served EVAL "return redis.call('DIGEST', 'absent') or 'ran'" 0)" = ran
test -f /usr/local/share/man/man3/libblitzdb.3
END
    [ "${LUAJIT:-}" != luajit2 ] || echo "dpkg -s libnginx-mod-http-lua | grep -q 'ok installed'"
}

# add_toolchain ROOT: installs the tools that the README asks for. The compiler uses the root's headers and libraries.
add_toolchain() {
    micromamba create -y -q -p "$1/opt/toolchain" --relocate-prefix /opt/toolchain -c conda-forge gcc=16 cmake=4.4 </dev/null
    printf '#!/bin/sh\nexec /opt/toolchain/bin/gcc --sysroot=/ "$@"\n' >"$1/usr/local/bin/cc"
    chmod +x "$1/usr/local/bin/cc"
    ln -s /opt/toolchain/bin/cmake /opt/toolchain/bin/gcc-ar /opt/toolchain/bin/gcc-ranlib "$1/usr/local/bin"
}

enter() {
    folder=$1
    root=$folder/run/root
    mount -t tmpfs -o size=75% tmpfs "$folder/run"
    mkdir "$folder/run/written" "$folder/run/work" "$root"
    mount -t overlay -o "lowerdir=$folder/root,upperdir=$folder/run/written,workdir=$folder/run/work" overlay "$root"
    mount -t proc proc "$root/proc"
    mount --rbind /dev "$root/dev"
    mount --rbind /sys "$root/sys"
    mkdir "$root/srv/blitzdb"
    copy_tree "$source" "$root/srv/blitzdb"
    cp /etc/resolv.conf /etc/hosts "$root/etc"
    script_of "$source/README.md" >"$root/srv/path.sh"
    chroot "$root" env -i HOME=/root LANG=C.UTF-8 PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
        sh /srv/path.sh </dev/null
}

if [ "${1:-}" = --enter ]; then
    enter "$2"
    exit
fi
count=$(commands_of "$source/README.md" | grep -c .) || { echo "README.md has no sh block" && exit 1; }
if [ $# -gt 0 ]; then
    mkdir -p "$1"
    folder=$(cd "$1" && pwd)
else
    folder=$(mktemp -d "${TMPDIR:-/tmp}/blitzdb-stranger-XXXXXX")
    trap 'rm -rf "$folder"' EXIT
fi
mkdir -p "$folder/run"
[ -d "$folder/root" ] || make_root "$folder/root"
[ -d "$folder/root/opt/toolchain" ] || add_toolchain "$folder/root"
echo "== $count lines of README.md"
unshare --mount --pid --fork --kill-child sh "$0" --enter "$folder"
echo "== the stranger arrived"
