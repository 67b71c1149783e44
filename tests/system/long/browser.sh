#!/usr/bin/env bash
# Runs the long browser tests in web/e2e.
#
# @setup test browsers
# @build release
set -euo pipefail

LONG=1 exec scripts/browser-test.sh "$@"
