#!/usr/bin/env bash
# Measures the accuracy of audio sync on 100 takes made from real speech and music.
#
# @setup test nextest takes
# @build none
# @short --short
# @seconds 120
# @covers crates/audio-sync tests/support/takes.sh
set -euo pipefail

filter=()
if [ "${1:-}" = --short ]; then
  # Generating the takes needs most of the time, so this size uses ten takes of the first set.
  export REELMESH_TEST_SHORT=1
  filter=(measured::takes_are_found measured::edited_videos)
fi

tests/support/rust-test.sh --package audio-sync --test takes --run-ignored only "${filter[@]}"
