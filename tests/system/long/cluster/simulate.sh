#!/usr/bin/env bash
# Simulates clusters with faults, for COUNT seeds starting at FIRST.
#
# @setup nextest
# @build none
# @minutes 1440
set -euo pipefail

first=${FIRST:-0}
export SIMULATION_SEEDS=$first..$((first + ${COUNT:-2000}))
tests/support/rust-test.sh --release --package coordinator --test simulation whatever

export SIMULATION_SEEDS=$first..$((first + ${COUNT:-1000}))
tests/support/rust-test.sh --release --package coordinator --test simulation disconnected_site

export SIMULATION_SEEDS=$first..$((first + ${COUNT:-100}))
tests/support/rust-test.sh --release --package coordinator --test simulation no_single_clock

export SIMULATION_SEEDS=$first..$((first + ${COUNT:-1000}))
tests/support/rust-test.sh --release --package node-storage --lib archive::simulation
