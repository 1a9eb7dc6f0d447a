# shellcheck shell=sh
# What the scripts of this folder and examples/quickstart.sh share; sourced, not run.

# A server takes settings from its environment. With the user's BLITZDB_DIR, a test would flush the user's database.
for inherited in $(env | sed -n 's/^\(BLITZDB_[A-Z0-9_]*\)=.*/\1/p') NOTIFY_SOCKET; do
    unset "$inherited"
done

# Debian has two LuaJITs, and installing one removes the other together with what depends on it, such as nginx's Lua
# module. This prints the name of the one that the machine has already, or of the original one.
luajit_package() {
    if dpkg-query -W -f '${Status}' libluajit2-5.1-2 2>/dev/null | grep -q 'ok installed'; then
        echo luajit2
    else
        echo luajit
    fi
}

# require_version NAME OLDEST FOUND: fails with a message unless the version FOUND is at least OLDEST.
require_version() {
    printf '%s\n' "$2" "$3" | sort -C -V && return
    echo "BlitzDB needs $1 $2 or later in the PATH, and has found ${3:-none}. See docs/packaging.md." >&2
    return 1
}

# Debian's compiler and CMake may be too old, so they are not installed with the other packages.
require_toolchain() {
    case $(${CC:-cc} --version) in
    *clang*) require_version Clang 22 "$(${CC:-cc} -dumpversion)" ;;
    *) require_version GCC 16 "$(${CC:-cc} -dumpfullversion)" ;;
    esac && require_cmake
}

require_cmake() {
    require_version CMake 4.4 "$(cmake --version | sed -n 's/^cmake version //p')"
}

# What a build with every feature needs beside the toolchain and libraft, as a list for missing_packages.
build_packages() {
    cat <<END
binutils command -v ar
libc6-dev echo '#include <stdio.h>' | cc -E -
make command -v make
pkg-config command -v pkg-config
libsodium-dev pkg-config --exists libsodium
lib$(luajit_package)-5.1-dev pkg-config --exists luajit
libmd-dev pkg-config --exists libmd
libgnutls28-dev pkg-config --exists gnutls
libssl-dev pkg-config --exists libcrypto
libmicrohttpd-dev pkg-config --exists libmicrohttpd
libxxhash-dev pkg-config --exists libxxhash
liblz4-1 dpkg -s liblz4-1
libzstd1 dpkg -s libzstd1
libstemmer-dev echo '#include <libstemmer.h>' | cc -E -
liburing-dev pkg-config --exists liburing
libedit-dev pkg-config --exists libedit
libncurses-dev pkg-config --exists ncursesw
python3 test -x /usr/bin/python3
doxygen command -v doxygen
END
}

# missing_packages LIST: prints the Debian packages that are not there. A line of the list is a package and a
# command that succeeds when its contents are on the machine.
missing_packages() {
    printf '%s\n' "$1" | while read -r package probe; do
        [ -z "$package" ] || sh -c "$probe" >/dev/null 2>&1 </dev/null || printf '%s ' "$package"
    done
}

can_be_root() {
    [ "$(id -u)" = 0 ] || sudo -n true 2>/dev/null || { [ -t 0 ] && command -v sudo >/dev/null; }
}

# as_root COMMAND...: runs it as root or with sudo, and shows what it has said only if it fails.
as_root() {
    can_be_root || { echo "Neither root nor sudo for: $*" >&2 && return 1; }
    [ "$(id -u)" = 0 ] && sudo= || sudo=sudo
    said=$($sudo env DEBIAN_FRONTEND=noninteractive "$@" 2>&1 </dev/null) || { echo "$said" && return 1; }
}

# install_missing LIST [APT_OPTION...]: installs what missing_packages prints. It never removes a package.
install_missing() {
    list=$1
    shift
    packages=$(missing_packages "$list")
    [ -n "$packages" ] || return 0
    echo "== installing $packages"
    as_root apt-get "$@" update -q || return 1
    # shellcheck disable=SC2086 # words are wanted
    as_root apt-get "$@" install -y -q --no-install-recommends --no-remove $packages || return 1
    packages=$(missing_packages "$list")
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

has_bolt="command -v llvm-bolt-22"

# Installs BOLT, which the preset release uses on x86-64 (server/pgo.cmake).
install_bolt() {
    [ "$(uname -m)" != x86_64 ] || install_missing "bolt-22 $has_bolt"
}

has_libraft="pkg-config --atleast-version=0.22.1 raft"

# Installs a libraft that is new enough. If the machine's release has none, it comes from the backports at the same
# address. apt learns of that suite from a temporary folder only, so the machine's sources and lists stay as they are.
install_libraft() (
    ! $has_libraft 2>/dev/null || return 0
    as_root apt-get update -q || return 1
    offered=$(LC_ALL=C apt-cache policy libraft-dev | sed -n 's/^ *Candidate: \([0-9]\)/\1/p')
    if dpkg --compare-versions "$offered" ge 0.22.1; then
        install_missing "libraft-dev $has_libraft"
        return
    fi
    release=$(sources_of_machine | awk '$2 !~ /-/' | head -n 1)
    [ -n "$release" ] || { echo "apt has no package source of the machine's own release" >&2 && return 1; }
    backport="libraft-dev/${release#* }-backports $has_libraft"
    if sources_of_machine | grep -q -e '-backports$'; then
        install_missing "$backport"
        return
    fi
    apt=$(mktemp -d "${TMPDIR:-/tmp}/blitzdb-apt-XXXXXX") || return 1
    trap 'as_root rm -rf "$apt"' EXIT
    trap 'exit 1' HUP INT TERM
    chmod 755 "$apt"
    mkdir -p "$apt/lists/partial"
    { cat /etc/apt/sources.list 2>/dev/null || true; printf '\ndeb %s-backports main\n' "$release"; } >"$apt/sources.list"
    install_missing "$backport" -o "Dir::Etc::SourceList=$apt/sources.list" -o "Dir::State::Lists=$apt/lists" \
        -o Dir::Cache::pkgcache= -o Dir::Cache::srcpkgcache=
)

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
