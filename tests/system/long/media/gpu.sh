#!/usr/bin/env bash
# Renders on all the stand-in GPUs, including those with a low session limit or a size limit.
#
# @setup test gpu
set -euo pipefail

exec node tests/system/gpu.mjs "$REELMESH" "$@"
