#!/usr/bin/env bash
# Measures the time from the end of an upload to the first frame in a browser.
#
# @setup bench footage
# @build release
set -euo pipefail

clip=target/footage/clip-60s-1080p30.mp4
for extension in mkv ts; do
  ffmpeg -v error -y -i "$clip" -c copy "${clip%.mp4}.$extension"
  node bench/support/first-frame.mjs "$REELMESH" "${clip%.mp4}.$extension" "$@"
done
