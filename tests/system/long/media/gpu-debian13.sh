#!/usr/bin/env bash
# Runs the GPU test on GStreamer 1.26, in a Debian 13 root. Needs root, and exits with 3 if it is skipped.
#
# @setup gstreamer
# @minutes 30
# @seconds 150
# @covers crates/worker/src/jobs/gpu node/render/src/gpu node/render/src/sandbox tests/support/gpu
set -euo pipefail

# The root shares /tmp, but not every folder that the binary can be in.
folder=$(mktemp -d -p /tmp)
trap 'rm -rf "$folder"' EXIT
chmod 755 "$folder"
cp "$REELMESH" "$folder/reelmesh"

tests/support/with-gstreamer.sh 1.26 node tests/system/long/media/gpu.mjs "$folder/reelmesh" --decode no --report yes
