#!/usr/bin/env bash
# Re-edits real footage, and checks that comments carry over to the right frames.
#
# @setup test nextest footage-sources
# @build none
set -euo pipefail

tests/support/rust-test.sh --package pixels --test recut --run-ignored only
