#!/usr/bin/env bash
# Cuts the link between two sites, of which only one has the origin, an S3 bucket.
#
# @root
# @setup test moto
# @required
# @seconds 90
# @covers coordinator/src/offline crates/catalog/src/upload/offline crates/catalog/src/placement
# @covers node/storage/src/offline node/storage/src/renditions node/render/src/offline
# @covers node/api/src/access/offline_sign_in.rs node/api/src/playback/offline.rs node/api/src/cluster/connection.rs
set -euo pipefail

exec node tests/system/sites.mjs "$REELMESH" "$@"
