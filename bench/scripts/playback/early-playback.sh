#!/usr/bin/env bash
# Measures the time to the first frame in a browser during the upload of an MP4 file.
#
# @setup bench
# @build release
set -euo pipefail

for _ in 1 2 3; do
  node tests/system/long/playback/early-playback.mjs "$REELMESH" --by command "$@"
done
