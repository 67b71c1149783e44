#!/usr/bin/env bash
# Simulates 300 workers and a million queued jobs; an urgent video must get a slot within a second.
#
# @setup nextest
# @build none
# @short --short
# @seconds 60
# @covers crates/catalog/src/render coordinator/src/raft/scheduling.rs coordinator/tests/simulation/farm.rs
set -euo pipefail

[ "${1:-}" != --short ] || export SIMULATION_JOBS=100000
tests/support/rust-test.sh --package coordinator --test simulation --run-ignored only a_million_jobs
