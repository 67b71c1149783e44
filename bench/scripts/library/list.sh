#!/usr/bin/env bash
# Measures a filtered, sorted page of 50 out of 100,000 and 1,000,000 videos.
# Target: commits pause for at most 50 ms while the catalogue is copied for a snapshot.
#
# @build bench
set -euo pipefail

exec "$(dirname "$REELMESH")/examples/list_bench" "$@"
