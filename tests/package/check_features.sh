#!/bin/sh
# Checks that the build reports which features it has and lacks: check_features.sh SOURCE_DIR BUILD_DIR CMAKE
set -eu

source=$1
build=$2
cmake=$3
scratch=$(mktemp -d "${TMPDIR:-/tmp}/blitzdb-features-XXXXXX")
trap 'rm -rf "$scratch"' EXIT

# expect PATTERN FILE
expect() {
    grep -qE -e "$1" "$2" || { cat "$2" && echo "expected: $1" && exit 1; }
}

# configure OPTION...: pkg-config finds only the modules in the scratch folder.
configure() {
    PKG_CONFIG_LIBDIR=$scratch/modules PKG_CONFIG_PATH='' "$cmake" -S "$source" -B "$scratch/build" \
        -DBLITZDB_BUILD_TESTS=OFF -DBLITZDB_BUILD_EXAMPLES=OFF -DBLITZDB_BUILD_DOCS=OFF "$@" >"$scratch/log" 2>&1
}

mkdir "$scratch/modules"
for module in libsodium luajit libmd; do
    printf 'Name: %s\nDescription: a stand-in\nVersion: 2.1\n' $module >"$scratch/modules/$module.pc"
done

# The table names the package of each missing feature.
configure
expect '^  scripts +yes ' "$scratch/log"
for row in tls:libgnutls28 groups:libraft http:libmicrohttpd digest:libxxhash io_uring:liburing blitzdb-cli:libedit \
    blitzdb-top:libncurses; do
    expect "^  ${row%:*} +MISSING .*: install ${row#*:}-dev" "$scratch/log"
done

# A package that is removed after the first configuration is noticed, and is an error if the features are required.
rm "$scratch/modules/luajit.pc"
! configure -DBLITZDB_REQUIRE_FEATURES=ON || { echo "a missing feature was no error" && exit 1; }
expect 'scripts needs libluajit-5.1-dev' "$scratch/log"

# A feature that was switched off is not missing.
configure -DBLITZDB_SCRIPTS=OFF || true
expect '^  scripts +off ' "$scratch/log"
! grep 'scripts needs' "$scratch/log" || exit 1

# The version and the first line of the log agree with the table of the real build.
"$build/bin/blitzdb-server" --version >"$scratch/version"
"$build/bin/blitzdb-server" --port 0 --unixsocket "$scratch/absent/socket" 2>&1 | head -n 1 >"$scratch/first"
for feature in scripts tls groups http digest stemming io_uring; do
    grep -qE "^  $feature +yes " "$build/features.txt" && sign='[+]' || sign=-
    expect "features:.* $sign$feature\\b" "$scratch/version"
    expect "features:.* $sign$feature\\b" "$scratch/first"
done

# The licence of libraft is installed with a server that contains it.
if grep -q '+groups' "$scratch/version"; then
    "$cmake" --install "$build" --prefix "$scratch/prefix" >"$scratch/log"
    cd "$scratch/prefix/share/doc/blitzdb/licenses"
    expect 'Canonical' libraft
    expect 'LESSER GENERAL PUBLIC LICENSE' LGPL-3
    expect 'GNU GENERAL PUBLIC LICENSE' GPL-3
fi
