#!/usr/bin/env bash
# Simulates clusters with faults, for COUNT seeds starting at FIRST.
# The short size takes its first seed from the commit, so that each commit tries new seeds, and a failure repeats.
#
# @setup nextest
# @build none
# @minutes 1440
# @short --short
# @seconds 120
# @covers coordinator/src coordinator/tests/simulation crates/catalog/src/cluster crates/catalog/src/render
# @covers crates/catalog/src/upload crates/catalog/src/archive node/storage/src/archive
# @covers crates/catalog/src/lib.rs protocol/src/cluster/raft.rs crates/catalog/src/deletion node/storage/src/deletion_guard
set -euo pipefail

first=0
scale=50
if [ "${1:-}" = --short ]; then
  first=$((16#$(git rev-parse HEAD | cut -c1-6)))
  scale=1
fi
first=${FIRST:-$first}
export REELMESH_ALL_CASES=1

# The first argument is the number of seeds at the short size.
simulate() {
  export SIMULATION_SEEDS=$first..$((first + ${COUNT:-$(($1 * scale))}))
  echo "SIMULATION_SEEDS=$SIMULATION_SEEDS"
  tests/support/rust-test.sh "${@:2}"
}

simulate 4 --package coordinator --test simulation whatever -- --skip their_own_work
# It asserts an average of rendered units, which a few seeds can miss by chance.
simulate 12 --package coordinator --test simulation their_own_work
simulate 8 --package coordinator --test simulation disconnected_site
simulate 2 --package coordinator --test simulation no_single_clock
tests/support/rust-test.sh --package coordinator --test simulation --run-ignored only a_disk_that_acknowledges
simulate 20 --package node-storage --lib archive::simulation::the_

# These run 1,000 seeds at the full size.
[ "$scale" = 1 ] || scale=250
simulate 4 --package coordinator --test simulation only_confirmed_time
simulate 4 --package node-storage --lib archive::simulation::disaster
