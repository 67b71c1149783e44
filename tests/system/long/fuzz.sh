#!/usr/bin/env bash
# Sends PROPTEST_CASES random inputs to every decoder that a client can reach, and applies random commands to the catalogue.
#
# @setup nextest
# @build none
set -euo pipefail

export PROPTEST_CASES=${PROPTEST_CASES:-1000000}
export PROPTEST_RNG_SEED=${PROPTEST_RNG_SEED:-$RANDOM}
echo "PROPTEST_RNG_SEED=$PROPTEST_RNG_SEED"
tests/support/rust-test.sh --release --package protocol --lib fuzz
tests/support/rust-test.sh --release --package node-api --lib fuzz
tests/support/rust-test.sh --release --package prores --lib fuzz
tests/support/rust-test.sh --release --package frames --lib fuzz
tests/support/rust-test.sh --release --package worker --lib fuzz
# Each of these cases is a history of hundreds of commands.
histories=$((PROPTEST_CASES / 1000 + 40))
MODEL_SEEDS=$histories PROPTEST_CASES=$histories tests/support/rust-test.sh --package catalog --test catalog
