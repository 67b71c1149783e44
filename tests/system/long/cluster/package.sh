#!/usr/bin/env bash
# Packages the release build, then installs, starts, upgrades and removes the package in an empty Debian 12 and 13.
#
# @setup package
# @build release
set -euo pipefail

packages=$(mktemp -d)
trap 'rm -rf "$packages"' EXIT
export PACKAGE_XZ_LEVEL=${PACKAGE_XZ_LEVEL:-6}
scripts/package.sh "$REELMESH" "$(sed -n 's/^version = "\(.*\)"/\1/p' Cargo.toml)" "$packages"
tests/support/package-test.sh "$packages"/*.deb "$@"
