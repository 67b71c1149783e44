#!/usr/bin/env bash
# Kills the node that receives an upload; the CLI and the web UI must continue at another node.
#
# @setup test
# @build release
set -euo pipefail

exec node tests/system/upload-failover.mjs "$REELMESH" "$@"
