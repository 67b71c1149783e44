#!/usr/bin/env bash
# Runs Rust tests for a long test, without nextest's time limit. Unlike `cargo test`, it fails if no test matches.
# They run one at a time with their output shown, unless --test-threads is given.
# They use the build of `make test`. OPTIMISED=1 makes a release build instead, which pays off for hours of seeds.
set -euo pipefail

PATH=$PWD/target/tools/bin:$PATH

if [ -n "${OPTIMISED:-}" ]; then
  set -- --release "$@"
else
  # For a single package, cargo compiles some build dependencies differently, and then everything that uses them.
  # So the packages and targets become a filter on the whole workspace.
  packages="none()"
  targets="all()"
  others=()
  while [ $# -gt 0 ]; do
    case $1 in
      --package) packages+=" | package(=$2)" && shift ;;
      --package=*) packages+=" | package(=${1#*=})" ;;
      --test) targets="binary(=$2) & kind(test)" && shift ;;
      --lib) targets="kind(lib)" ;;
      --tests) ;;
      *) others+=("$1") ;;
    esac
    shift
  done
  set -- --tests --workspace --no-default-features --features reelmesh/server -E "($packages) & $targets" "${others[@]}"
fi
[[ " $* " == *" --test-threads "* ]] || set -- --no-capture "$@"

exec cargo nextest run --locked --profile "${NEXTEST_PROFILE:-long}" --no-tests fail "$@"
