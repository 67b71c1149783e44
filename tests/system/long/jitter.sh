#!/usr/bin/env bash
# Runs tests with random delays in file, socket and lock calls, to find those that depend on timing.
#
#     jitter.sh [rust|browser|system] [ROUNDS] [ARGUMENTS OF NEXTEST, PLAYWRIGHT OR tests/run.mjs]
#
# @setup test gpu python nextest
# @build none
# @short rust 1 --partition count:1/4
# @alone
# @seconds 60
# @covers crates/durable/src crates/transport/src node/base/src/runtime.rs crates/testkit crates/testkit-base
set -euo pipefail
source scripts/steps.sh
suite=${1:-rust} rounds=${2:-3}
shift $(($# < 2 ? $# : 2))
export REELMESH_TEST_SHARED_MACHINE=1

library=$PWD/target/jitter.so
"${CC:-cc}" -O2 -Wall -Wextra -Werror -D_GNU_SOURCE -shared -fPIC -o "$library" tests/support/jitter.c

case $suite in
  rust)
    # The other crates' tests are synchronous, simulated or mostly media processing.
    if [ $# -eq 0 ] || [ "$1" = --partition ]; then
      set -- --filterset 'package(/^node-/) | package(transport) | package(durable)' "$@"
    fi
    # The tests mostly sleep, so many can run at once.
    command=(cargo nextest run --locked --tests --workspace "${server[@]}" --test-threads 16
      --config "target.'cfg(unix)'.runner = ['env', 'LD_PRELOAD=$library']")
    ;;
  browser) command=(env "LD_PRELOAD=$library" scripts/browser-test.sh) ;;
  system) command=(env "LD_PRELOAD=$library" node tests/run.mjs tests/system --jobs 2) ;;
  *)
    echo "There is no suite \"$suite\". Valid names: rust browser system" >&2
    exit 2
    ;;
esac
# Build first, so that the compiler isn't delayed.
[ "$suite" = rust ] || REELMESH=$(scripts/build.sh debug)
export REELMESH

failed=0
for _ in $(seq "$rounds"); do
  "${command[@]}" "$@" || failed=$((failed + 1))
done
echo "$failed of $rounds rounds failed"
[ "$failed" -eq 0 ]
