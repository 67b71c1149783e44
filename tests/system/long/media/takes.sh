#!/usr/bin/env bash
# Measures the accuracy of audio sync on 100 takes made from real speech and music.
#
# @setup test nextest takes
# @build none
# @seconds 120
# @covers crates/audio-sync tests/support/takes.sh
set -euo pipefail

tests/support/rust-test.sh --package audio-sync --test takes --run-ignored only
