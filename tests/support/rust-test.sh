#!/usr/bin/env bash
# Runs Rust tests for a long test: one at a time, with their output shown and without nextest's time limit.
# Unlike `cargo test`, it fails if the filter matches no test.
set -euo pipefail

PATH=$PWD/target/tools/bin:$PATH
# In the development profile, this package lets the test reuse the build of `make test`.
[[ " $* " == *" --release "* ]] || set -- --package workspace-features "$@"
exec cargo nextest run --locked --profile long --no-capture --no-tests fail "$@"
