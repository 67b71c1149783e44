#!/usr/bin/env bash
# Builds the binary and prints its path. If REELMESH is set, prints that path and builds nothing.
#
#     scripts/build.sh debug|release|bench
set -euo pipefail
cd "$(dirname "$0")/.."

if [ -n "${REELMESH:-}" ]; then
  realpath --canonicalize-existing "$REELMESH"
  exit
fi
case ${1:-} in
  # With the tests, cargo selects the same dependency features as `make test`, so nothing is compiled twice.
  debug) cargo build --locked --workspace --no-default-features --features reelmesh/server --bins --tests ;;
  release) cargo build --release --locked --package reelmesh ;;
  bench) cargo build --release --locked --package reelmesh --package bench --bins --examples ;;
  *) echo "usage: scripts/build.sh debug|release|bench" >&2 && exit 2 ;;
esac
realpath "${CARGO_TARGET_DIR:-target}/${1/bench/release}/reelmesh"
