#!/usr/bin/env bash
# Injects every kind of fault into three nodes, during writes and a render.
#
# @setup test faults footage-sources
# @build release
# @required
# @short --short
# @alone
# @seconds 250
# @covers coordinator/src node/cluster/src crates/transport/src crates/durable/src node/ingest/src/upload
# @covers node/render/src/runner node/publish/src/origin_marker.rs tests/support/footage.sh
# @covers protocol/src/cluster/raft.rs
set -euo pipefail

clip=target/footage/bunny.mp4
if [ "${1:-}" = --short ]; then
  shift
  ffmpeg -v error -y -i $clip -t 10 -c copy target/footage/bunny-10s.mp4
  clip=target/footage/bunny-10s.mp4
  set -- --rounds 2 --pause-ms 100 "$@"
fi

exec node tests/system/fault.mjs "$REELMESH" --clip $clip "$@"
