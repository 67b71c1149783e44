#!/usr/bin/env bash
# Renders a two-minute video on three nodes, of which one has the original.
#
# @setup test
set -euo pipefail

exec node tests/system/parts.mjs "$REELMESH" "$@"
