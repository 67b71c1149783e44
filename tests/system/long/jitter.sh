#!/usr/bin/env bash
# Runs tests with random delays in file, socket and lock calls, to find those that depend on timing.
#
#     jitter.sh [rust|browser|system] [ROUNDS] [ARGUMENTS OF NEXTEST, PLAYWRIGHT OR tests/run.mjs]
#
# @setup test gpu python nextest
# @build none
set -euo pipefail
source scripts/steps.sh
suite=${1:-rust} rounds=${2:-3}
shift $(($# < 2 ? $# : 2))
export REELMESH_TEST_SHARED_MACHINE=1

folder=$PWD/target/jitter
mkdir -p "$folder"
"${CC:-cc}" -O2 -Wall -Wextra -Werror -D_GNU_SOURCE -shared -fPIC -o "$folder/jitter.so" tests/support/jitter.c

# Delays only the binary, not the browser or the test script.
wrap_binary() {
  printf '#!/bin/sh\nLD_PRELOAD="%s" exec "%s" "$@"\n' "$folder/jitter.so" "$(scripts/build.sh debug)" >"$folder/reelmesh"
  chmod +x "$folder/reelmesh"
  export REELMESH=$folder/reelmesh
}

case $suite in
  rust)
    # The other crates' tests are synchronous, simulated or mostly media processing.
    [ $# -gt 0 ] || set -- --filterset 'package(/^node-/) | package(transport) | package(durable)'
    # The tests mostly sleep, so many can run at once.
    command=(cargo nextest run --locked --tests --workspace "${server[@]}" --test-threads 16
      --config "target.'cfg(unix)'.runner = ['env', 'LD_PRELOAD=$folder/jitter.so']")
    ;;
  browser) wrap_binary && command=(scripts/browser-test.sh) ;;
  system) wrap_binary && command=(node tests/run.mjs tests/system --jobs 2) ;;
  *)
    echo "There is no suite \"$suite\". Valid names: rust browser system" >&2
    exit 2
    ;;
esac

failed=0
for _ in $(seq "$rounds"); do
  "${command[@]}" "$@" || failed=$((failed + 1))
done
echo "$failed of $rounds rounds failed"
[ "$failed" -eq 0 ]
