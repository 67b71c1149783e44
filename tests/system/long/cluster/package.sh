#!/usr/bin/env bash
# Packages the binary, then installs, starts, upgrades and removes the package in an empty Debian 12 and 13.
#
# @setup package
# @build release
# @required
# @short --short
# @seconds 480
# @covers packaging node/cli/src/man_pages.rs node/src/app/binary_upgrade.rs node/src/app/data_folder.rs
# @covers node/render/src/sandbox cluster.toml
set -euo pipefail

if [ "${1:-}" = --short ]; then
  shift
  export PACKAGE_XZ_LEVEL=0
  # The package is built on Debian 12, so its dependencies are most likely to be wrong on 13.
  [ $# -gt 0 ] || set -- trixie
fi

packages=$(mktemp -d)
trap 'rm -rf "$packages"' EXIT
scripts/package.sh "$REELMESH" "$(sed -n 's/^version = "\(.*\)"/\1/p' Cargo.toml)" "$packages"
tests/support/package-test.sh "$packages"/*.deb "$@"
