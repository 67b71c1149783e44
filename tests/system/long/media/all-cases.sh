#!/usr/bin/env bash
# Runs the worker's media tests and some randomised tests with all their cases, of which `make test` runs a subset.
#
# @setup test gpu python nextest
# @build none
# @short --short
# @seconds 420
# @covers crates/colour/src/video crates/worker/src crates/container/src crates/worker/tests/media
# @covers node/ingest/src/in_place node/publish/src coordinator/tests/simulation
set -euo pipefail

SELECTS_CASES='(is_long_run|_or_all)[(]'

# Prints the tests in a file that select cases, themselves or through a helper in that file.
tests_with_cases() {
  # The first pass finds the helpers, and the second prints the tests.
  awk -v calls="$SELECTS_CASES" -v module="$(sed -E 's#(/mod)?\.rs$#/#; s#/#::#g' <<<"$1")" '
    /^#\[test\]/ { is_test = 1 }
    /^}/ { is_test = 0 }
    match($0, /fn [a-z0-9_]+/) { name = substr($0, RSTART + 3, RLENGTH - 3); next }
    $0 ~ calls && !is_test { calls = calls "|[^a-z_]" name "[(]" }
    $0 ~ calls && is_test && NR > FNR { print module name }
  ' "$1" "$1" | uniq
}

tests=()
if [ "${1:-}" = --short ]; then
  # Only the tests that leave out cases in `make test`. The long tests `acceptance` and `formats` cover those modules.
  # The sweeps of fields and audio time take minutes, so they run all their cases only at the full size.
  mapfile -t tests < <(
    cd crates/worker/tests/media
    grep --recursive --files-with-matches --extended-regexp "$SELECTS_CASES" |
      sed -E '/^(main|acceptance|formats|(fields|audio_time)\/sweep)\b/d' |
      while read -r file; do tests_with_cases "$file"; done
  )
fi

export REELMESH_ALL_CASES=1
tests/support/rust-test.sh --package node-ingest --lib in_place::tests::random
tests/support/rust-test.sh --package node-publish --lib publishing_continues_after_a_kill
tests/support/rust-test.sh --package coordinator --test simulation \
  whatever_breaks_nothing whatever_breaks_an_upgrade a_revoked_user listens_elsewhere names_no_leader
tests/support/rust-test.sh --test-threads num-cpus --package worker --test media "${tests[@]}"
