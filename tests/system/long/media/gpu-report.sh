#!/usr/bin/env bash
# Renders the samples of `doctor --gpu` on a stand-in GPU and in software; the results must match.
#
# @setup test gpu nextest
# @build none
# @seconds 45
# @alone
# @covers crates/worker/src/jobs/gpu crates/worker/tests/media/gpu tests/support/gpu
set -euo pipefail

tests/support/rust-test.sh --package worker --test media --run-ignored only the_report_finds
