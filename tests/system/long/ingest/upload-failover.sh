#!/usr/bin/env bash
# Kills the node that receives an upload; the CLI and the web UI must continue at another node.
#
# @setup test
# @build release
# @required
# @seconds 50
# @covers node/ingest/src/upload node/base/src/upload_client node/api/src/upload node/cli/src/upload web/src/upload
set -euo pipefail

exec node tests/system/upload-failover.mjs "$REELMESH" "$@"
