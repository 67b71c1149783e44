#!/usr/bin/env bash
# Measures a filtered, sorted page of 50 out of 100,000 and 1,000,000 videos.
#
# @build bench
set -euo pipefail

exec "$(dirname "$REELMESH")/examples/list_bench" "$@"
