#!/usr/bin/env bash
# Injects every kind of fault into three nodes, during writes and a render.
#
# @setup test faults footage-sources
# @build release
set -euo pipefail

exec node tests/system/fault.mjs "$REELMESH" --clip target/footage/bunny.mp4 "$@"
