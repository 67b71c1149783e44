#!/usr/bin/env bash
# Simulates 300 workers and a million queued jobs; an urgent video must get a slot within a second.
#
# @setup nextest
# @build none
set -euo pipefail

tests/support/rust-test.sh --package coordinator --test simulation --run-ignored only a_million_jobs
