#!/usr/bin/env bash
# Tests the package of the release build on Debian 12 and 13.
#
# @setup package
# @build release
set -euo pipefail

tests/system/package.sh "$@"
