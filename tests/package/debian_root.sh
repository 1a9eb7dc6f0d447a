# shellcheck shell=sh
# Makes a fresh Debian with debootstrap. It is sourced after tests/common.sh.

# Whether the machine trusts what nobody has signed.
trusts_all() {
    grep -rqsiE '^Trusted: *yes|^deb .*\[[^]]*trusted=yes' /etc/apt/sources.list /etc/apt/sources.list.d
}

# make_root FOLDER [RELEASE]: makes a minimal Debian from the machine's package source. RELEASE is a code name, and by
# default that of the machine.
make_root() {
    options=
    trusts_all && options=--no-check-gpg
    main=$(sources_of_machine | awk '$2 !~ /-/' | head -n 1)
    [ -n "$main" ] || { echo "apt has no package source of the machine's own release" && exit 1; }
    release=${2:-${main#* }}
    proxy=$(apt-config shell proxy Acquire::http::Proxy | sed "s/^proxy='\(.*\)'$/\1/")
    [ -z "$proxy" ] || export http_proxy="$proxy"
    echo "== debootstrap"
    # shellcheck disable=SC2086 # options are words
    debootstrap $options --variant=minbase --include=ca-certificates "$release" "$1.new" "${main% *}" >"$1.log" ||
        { tail -n 20 "$1.log" && exit 1; }
    configure_apt "$1.new" "${main#* }" "$release"
    mv "$1.new" "$1"
}

# configure_apt ROOT MACHINE_RELEASE RELEASE: the root's apt takes packages as the machine's does.
configure_apt() {
    mark=
    trusts_all && mark="[trusted=yes] "
    sources_of_machine | grep -v -e '-backports$' | while read -r uri suite; do
        echo "deb $mark$uri $3${suite#"$2"} main"
    done >"$1/etc/apt/sources.list"
    apt-config dump | grep -iE '^Acquire::(https?|ftp)::.*Proxy' >"$1/etc/apt/apt.conf.d/90machine" || true
}
