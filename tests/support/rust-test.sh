#!/usr/bin/env bash
# Runs Rust tests for a long test, without nextest's time limit. Unlike `cargo test`, it fails if no test matches.
# They run one at a time with their output shown, unless --test-threads is given.
# They use the build of `make test`. OPTIMISED=1 makes a release build instead, which pays off for hours of seeds.
set -euo pipefail

PATH=$PWD/target/tools/bin:$PATH

if [ -n "${OPTIMISED:-}" ]; then
  set -- --release "$@"
else
  set -- --package workspace-features "$@"
fi
[[ " $* " == *" --test-threads "* ]] || set -- --no-capture "$@"

exec cargo nextest run --locked --profile long --no-tests fail "$@"
