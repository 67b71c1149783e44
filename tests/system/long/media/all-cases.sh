#!/usr/bin/env bash
# Runs the worker's media tests with all their cases, of which `make test` runs a subset.
#
# @setup test gpu python nextest
# @build none
set -euo pipefail

REELMESH_ALL_CASES=1 tests/support/rust-test.sh --package worker --test media
