#!/usr/bin/env bash
# Renders a string-out of 26 clips in mixed formats, and checks every frame and click.
#
# @setup test
set -euo pipefail

exec node tests/system/stringouts.mjs "$REELMESH" "$@"
