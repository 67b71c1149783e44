#!/usr/bin/env bash
# Plays a video during its upload, from the CLI and from the web UI.
#
# @setup test
set -euo pipefail

exec node tests/system/early-playback.mjs "$REELMESH" "$@"
