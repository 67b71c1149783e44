#!/usr/bin/env bash
# Re-edits real footage, and checks that comments carry over to the right frames.
#
# @setup test nextest footage-sources
# @build none
# @seconds 90
# @covers crates/pixels node/render/src/carry_comments.rs tests/support/footage.sh
set -euo pipefail

tests/support/rust-test.sh --package pixels --test recut --run-ignored only
