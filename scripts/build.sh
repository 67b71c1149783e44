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
  # There are no such examples, but the flag makes cargo select the dependency features of `make test`.
  debug)
    cargo build --locked --package reelmesh --package workspace-features --bins --examples \
      --no-default-features --features reelmesh/server
    ;;
  release) cargo build --release --locked --package reelmesh ;;
  bench) cargo build --release --locked --package reelmesh --package bench --bins --examples ;;
  *) echo "usage: scripts/build.sh debug|release|bench" >&2 && exit 2 ;;
esac
realpath "${CARGO_TARGET_DIR:-target}/${1/bench/release}/reelmesh"
