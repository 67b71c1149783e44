#!/usr/bin/env bash
# Tests publishing to real servers (s3s-fs, Azurite, moto), which are killed and restarted during
# the test. Installs them from their registries to target/tools; the first run takes some minutes.
#
#     tests/system/long/playback/store.sh [--only-install [s3s] [azurite] [moto]]
set -euo pipefail
cd "$(dirname "$0")/.."

tools=$PWD/target/tools
mkdir -p "$tools"
only=
[ "${1:-}" = --only-install ] && shift && only="${*:-s3s azurite moto}"
wants() { [ -z "$only" ] || [[ " $only " == *" $1 "* ]]; }
if wants s3s && [ ! -x "$tools/bin/s3s-fs" ]; then
  echo "Installing s3s-fs from crates.io"
  CARGO_TARGET_DIR="$tools/build" cargo install s3s-fs --version 0.14.1 --features binary --locked --root "$tools"
  rm -rf "$tools/build"
fi
if wants azurite && [ ! -d "$tools/azurite/node_modules/azurite" ]; then
  echo "Installing Azurite from npm"
  mkdir -p "$tools/azurite"
  (cd "$tools/azurite" && npm init --yes >/dev/null && npm install --silent --no-audit --no-fund azurite@3.35.0)
fi
if wants moto && [ ! -x "$tools/moto/bin/moto_server" ]; then
  echo "Installing moto from PyPI"
  python3 -m venv "$tools/moto"
  "$tools/moto/bin/pip" install --quiet 'moto[server]==5.2.5'
fi

[ -n "$only" ] && exit 0

export REELMESH_TEST_S3S=$tools/bin/s3s-fs
export REELMESH_TEST_AZURITE=$tools/azurite/node_modules/azurite/dist/src/blob/main.js
export REELMESH_TEST_MOTO=$tools/moto/bin/moto_server
# Run the tests one after another, because each needs the whole machine.
cargo test --locked --quiet --package reelmesh --lib -- publish::servers --ignored --nocapture --test-threads 1
