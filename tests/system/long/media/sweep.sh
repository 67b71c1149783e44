#!/usr/bin/env bash
# Compares the colours of every pixel format and every kind of colour tag with what ffmpeg decodes.
# REELMESH_CASE=text selects cases by name.
#
# @setup test nextest
# @build none
# @seconds 200
# @covers crates/worker/src/decode crates/worker/src/stage crates/worker/src/jobs/probe crates/container/src/image_metadata crates/worker/tests/media/sweep
set -euo pipefail

REELMESH_FULL_SWEEP=1 tests/support/rust-test.sh --package worker --test media sweep::
