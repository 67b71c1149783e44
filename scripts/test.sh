#!/usr/bin/env bash
# Runs the unit and integration tests, or only one group of them or the tests of one crate.
#
#     scripts/test.sh [web|runner|openapi|rust|CRATE]
set -euo pipefail
cd "$(dirname "$0")/.."
source scripts/steps.sh
# Many tests wait more than they compute.
export NEXTEST_TEST_THREADS=${NEXTEST_TEST_THREADS:-$((2 * $(nproc)))}

test_runner() {
  step "Test runner's tests" node --test --test-reporter spec tests/run.test.mjs
}

test_openapi() {
  step "Compatibility of the API description" node --test --test-reporter spec tests/openapi.test.mjs
}

test_web() {
  step "Set-up for the web tests" scripts/setup.sh web
  step "Web unit tests" npm --prefix web run --silent test
}

# `--tests` leaves out the examples, which only benchmarks and long tests run.
test_rust() {
  step "Set-up for the Rust tests" scripts/setup.sh run web media gpu nextest
  step "Rust build" cargo test --locked --no-run --tests "$@"
  step "Rust tests" cargo nextest run --locked --tests "$@"
  # nextest counts a test that skips itself as passed, and hides its reason.
  tests/support/gpu/with-gpu.sh --check || true
}

scripts/setup.sh node
case ${1:-all} in
  all)
    test_runner
    test_openapi
    test_web
    test_rust --workspace "${server[@]}"
    ;;
  runner | openapi | web) "test_$1" ;;
  lint) scripts/lint.sh ;;
  rust) test_rust --workspace "${server[@]}" ;;
  reelmesh) test_rust --package reelmesh --package workspace-features "${server[@]}" ;;
  *)
    crates=$(cargo tree --workspace --edges normal --depth 0 --format '{p}' | cut -d' ' -f1 | xargs)
    if [[ " $crates " != *" $1 "* ]]; then
      echo "There is no test group or crate \"$1\". Valid names: web runner openapi rust $crates" >&2
      exit 2
    fi
    test_rust --package "$1" --package workspace-features
    ;;
esac
