#!/usr/bin/env bash
# Uploads a thousand corrupted files of every format; the node must stay responsive.
#
# @setup test nextest
# @build release
# @short --files 80
# @seconds 90
# @covers crates/container/src crates/worker/src/jobs/probe crates/worker/src/source node/render/src/process
# @covers node/render/src/runner
set -euo pipefail

# These tests generate the intact files.
tests/support/rust-test.sh --package worker --test media every_kind_of_file
exec node tests/support/media-fuzz.mjs "$REELMESH" "${CARGO_TARGET_DIR:-target}/tmp/media" "$@"
