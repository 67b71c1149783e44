#!/usr/bin/env bash
# Measures a page of 50 out of 100,000 videos over HTTP, for members of 1, 20 and 100 projects.
# Target: a p99 of 2 ms.
#
# @build bench
set -euo pipefail

exec "$(dirname "$REELMESH")/examples/access_bench" "$@"
