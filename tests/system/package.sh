#!/usr/bin/env bash
# Packages the binary, then installs, starts, upgrades and removes the package in an empty Debian 12.
#
# @setup package
# @args bookworm
# @minutes 20
set -euo pipefail

packages=$(mktemp -d)
trap 'rm -rf "$packages"' EXIT
# At the level of a release, compressing a debug binary takes minutes.
export PACKAGE_XZ_LEVEL=${PACKAGE_XZ_LEVEL:-0}
scripts/package.sh "$REELMESH" "$(sed -n 's/^version = "\(.*\)"/\1/p' Cargo.toml)" "$packages"
tests/support/package-test.sh "$packages"/*.deb "$@"
