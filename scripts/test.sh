#!/usr/bin/env bash
# Runs the checks that a change needs, fastest first. `make system-test` has those with the real program.
set -euo pipefail
cd "$(dirname "$0")/.."

# With the time since the start, so that a slow step is seen.
step() { printf '\n== %d:%02d %s\n' $((SECONDS / 60)) $((SECONDS % 60)) "$*"; }

step "Formatting"
cargo fmt --all --check

step "Python: formatting, lints"
target/python/bin/ruff format --check scripts/python
target/python/bin/ruff check scripts/python

step "Web: types, tests, build, size"
make --no-print-directory target/web-checked

step "Rust: lints, and compile everything"
source scripts/compile-tests.sh

step "Rust: tests"
node scripts/rust-tests.mjs

step "Done"
