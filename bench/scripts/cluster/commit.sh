#!/usr/bin/env bash
# Measures Raft commits on one voter, with fdatasync.
#
# @build bench
set -euo pipefail

exec "$(dirname "$REELMESH")/examples/commit_bench" "$@"
