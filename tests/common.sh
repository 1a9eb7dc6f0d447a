# shellcheck shell=sh
# What the scripts of this folder share; sourced, not run.

# missing_packages LIST: prints the Debian packages that are not there. A line of the list is a package and a
# command that succeeds when its contents are on the machine.
missing_packages() {
    printf '%s\n' "$1" | while read -r package probe; do
        [ -z "$package" ] || sh -c "$probe" >/dev/null 2>&1 </dev/null || printf '%s ' "$package"
    done
}

# as_root COMMAND...: runs it as root or with sudo, and shows what it has said only if it fails.
as_root() {
    if [ "$(id -u)" = 0 ]; then
        sudo=
    elif sudo -n true 2>/dev/null || { [ -t 0 ] && command -v sudo >/dev/null; }; then
        sudo=sudo
    else
        echo "Neither root nor sudo for: $*" >&2
        return 1
    fi
    said=$($sudo env DEBIAN_FRONTEND=noninteractive "$@" 2>&1 </dev/null) || { echo "$said" && return 1; }
}

# install_missing LIST: installs what missing_packages prints.
install_missing() {
    packages=$(missing_packages "$1")
    [ -n "$packages" ] || return 0
    echo "== installing $packages"
    # shellcheck disable=SC2086 # words are wanted
    as_root apt-get update -q && as_root apt-get install -y -q --no-install-recommends $packages || return 1
    packages=$(missing_packages "$1")
    [ -z "$packages" ] || { echo "Still missing after the installation: $packages" >&2 && return 1; }
}

# The machine's Debian: lines "URI SUITE" of its release, of its updates and of its security fixes.
sources_of_machine() {
    # shellcheck disable=SC1091
    codename=$(. /etc/os-release && echo "$VERSION_CODENAME")
    # shellcheck disable=SC2016 # apt fills it in
    apt-get indextargets --format '$(REPO_URI) $(RELEASE) $(COMPONENT)' 'Created-By: Packages' |
        awk -v name="$codename" '$3 == "main" && ($2 == name || index($2, name "-") == 1) { print $1, $2 }' | sort -u
}

# Installs a libraft that is new enough: from the backports, at the address of the machine's release, if that has none.
install_libraft() {
    has_libraft="pkg-config --atleast-version=0.22.1 raft"
    ! $has_libraft || return 0
    as_root apt-get update -q || return 1
    offered=$(LC_ALL=C apt-cache policy libraft-dev | sed -n 's/^ *Candidate: \([0-9]\)/\1/p')
    if dpkg --compare-versions "$offered" ge 0.22.1; then
        install_missing "libraft-dev $has_libraft"
        return
    fi
    release=$(sources_of_machine | awk '$2 !~ /-/' | head -n 1)
    [ -n "$release" ] || { echo "apt has no package source of the machine's own release" >&2 && return 1; }
    if ! sources_of_machine | grep -q -e '-backports$'; then
        list=/etc/apt/sources.list.d/blitzdb-backports.list
        echo "== adding $list, for libraft"
        # shellcheck disable=SC2016 # the inner shell fills them in
        as_root sh -c 'echo "$1" >"$2"' sh "deb $release-backports main" "$list" || return 1
        as_root apt-get update -q || { as_root rm "$list"; return 1; }
    fi
    install_missing "libraft-dev/${release#* }-backports $has_libraft"
}

# attribute NAME FILE: a number from the first line of a JUnit report that has it.
attribute() {
    sed -n "s/.*[[:space:]]$1=\"\([0-9]*\)\".*/\1/p" "$2" | head -n 1
}

# copy_tree FROM TO: the sources of the tree, without what is built of them.
copy_tree() {
    tar -C "$1" --exclude=./build --exclude=./.git --exclude=node_modules --exclude=__pycache__ -cf - . |
        tar -C "$2" -xf -
}

# mount_picture LAYERS: in a mount namespace, makes LAYERS/root a picture of this machine with /proc and an empty /run
# and /tmp. What is written there lands in LAYERS/written, in memory, and goes with the namespace.
mount_picture() {
    mount -t tmpfs tmpfs "$1"
    mkdir "$1/written" "$1/work" "$1/root"
    mount -t overlay -o "lowerdir=/,upperdir=$1/written,workdir=$1/work" overlay "$1/root"
    mount -t proc proc "$1/root/proc"
    mount -t tmpfs tmpfs "$1/root/run"
    mount -t tmpfs tmpfs "$1/root/tmp"
}
