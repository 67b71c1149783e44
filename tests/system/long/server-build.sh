#!/usr/bin/env bash
# Checks the server without the extra dependency features of the tests, which can hide that it lacks one.
#
# @setup web
# @build none
set -euo pipefail

cargo check --locked --package reelmesh --no-default-features --features server
