#!/usr/bin/env bash
# Injects every kind of fault into three nodes, during writes and a render.
#
# @setup test faults footage-sources
# @build release
# @required
# @short --rounds 2
# @seconds 240
# @covers coordinator/src node/cluster/src crates/transport/src crates/durable/src node/ingest/src/upload
# @covers node/render/src/runner node/publish/src/origin_marker.rs tests/support/footage.sh
set -euo pipefail

exec node tests/system/fault.mjs "$REELMESH" --clip target/footage/bunny.mp4 "$@"
