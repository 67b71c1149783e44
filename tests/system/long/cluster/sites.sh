#!/usr/bin/env bash
# Cuts the link between two sites, of which only one has the origin, an S3 bucket. Then makes dailies at a site whose
# link and nodes fail at seeded points, and downloads across a long link. Repeat a run with ARGS="--seed N".
#
# @root
# @setup test moto
# @required
# @short --without-checksums
# @seconds 90
# @covers coordinator/src/offline crates/catalog/src/upload/offline crates/catalog/src/placement
# @covers node/storage/src/offline node/storage/src/renditions node/render/src/offline
# @covers node/api/src/access/offline_sign_in.rs node/api/src/playback/offline.rs node/api/src/cluster/connection.rs
# @covers node/publish/src/folder_delivery node/storage/src/edge crates/catalog/src/editing/proxy_rule
# @covers node/cli/src/client/quic.rs node/cli/src/client/endpoint.rs node/api/src/server/download.rs
set -euo pipefail

# The scripts mostly wait, and each has its own network, so the longest runs beside the others.
node tests/support/site-dailies/outage.mjs "$REELMESH" "$@" > >(sed -u 's/^/dailies: /') &
dailies=$!

status=0
node tests/system/sites.mjs "$REELMESH" "$@" || status=$?
node tests/support/site-dailies/downloads.mjs "$REELMESH" "$@" || status=$?
wait "$dailies"
exit "$status"
