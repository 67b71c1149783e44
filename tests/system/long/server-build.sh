#!/usr/bin/env bash
# Checks the server and the client without the extra dependency features of the tests, which can hide a missing one.
#
# @setup web
# @build none
# @seconds 120
# @covers **/Cargo.toml Cargo.lock node/src/lib.rs crates/workspace-features
set -euo pipefail

# In the release check, the release binary already shows that the server builds.
if [ "${TEST_HAS_RELEASE_BUILD:-}" != 1 ]; then
  cargo check --locked --package reelmesh --no-default-features --features server
fi
cargo check --locked --package reelmesh --no-default-features
