#!/usr/bin/env bash
# Checks the server and the client without the extra dependency features of the tests, which can hide a missing one.
#
# @setup web
# @build none
set -euo pipefail

cargo check --locked --package reelmesh --no-default-features --features server
cargo check --locked --package reelmesh --no-default-features
