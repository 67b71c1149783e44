#!/usr/bin/env bash
# Tests publishing to real servers (s3s-fs, Azurite, moto), which are killed and restarted during the test.
#
# @setup nextest s3s azurite moto
# @build none
# @required
# @seconds 60
# @covers node/publish/src node/storage/src/origin node/base/src/config/store
set -euo pipefail

tools=$PWD/target/tools
export REELMESH_TEST_S3S=$tools/bin/s3s-fs
export REELMESH_TEST_AZURITE=$tools/azurite/node_modules/azurite/dist/src/blob/main.js
export REELMESH_TEST_MOTO=$tools/moto/bin/moto_server
tests/support/rust-test.sh --package node-publish --tests --run-ignored only servers::
