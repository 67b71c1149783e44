#!/usr/bin/env bash
# Runs the worker's media tests with all their cases, of which `make test` runs a subset.
#
# @setup test gpu python nextest
# @build none
# @short --short
# @seconds 420
# @covers crates/colour/src/video crates/worker/src crates/worker/tests/media
set -euo pipefail

modules=()
if [ "${1:-}" = --short ]; then
  # Only the modules that leave out cases in `make test`. The long tests `acceptance` and `formats` cover those two.
  mapfile -t modules < <(
    cd crates/worker/tests/media
    grep --recursive --files-with-matches --extended-regexp 'is_long_run|_or_all' |
      sed -E '/^(main|acceptance|formats)\b/d; s#(/mod)?\.rs$#/#; s#/#::#g'
  )
fi

REELMESH_ALL_CASES=1 tests/support/rust-test.sh --test-threads num-cpus --package worker --test media "${modules[@]}"
