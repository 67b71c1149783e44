#!/usr/bin/env bash
# Tests the package of the release build on Debian 12 and 13.
#
# @setup package
# @build release
set -euo pipefail

PACKAGE_XZ_LEVEL=6 tests/system/package.sh "$@"
