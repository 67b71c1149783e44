#!/usr/bin/env bash
# Compares what we write and read with OpenTimelineIO, ascmhl and OpenColorIO, which are installed from
# PyPI into target/references.
#
# @setup references
# @build none
# @seconds 20
# @covers crates/media/src/interchange crates/media/src/checksum crates/media/src/colour_transforms
# @covers crates/media/examples
set -euo pipefail

packages=(
  OpenTimelineIO otio-ale-adapter otio-cmx3600-adapter otio-fcp-adapter otio-fcpx-xml-adapter ascmhl opencolorio
)
folder=target/references
if [ "$(cat $folder/packages 2>/dev/null)" != "${packages[*]}" ]; then
  echo "Installing from PyPI: ${packages[*]}"
  python3 -m venv $folder
  $folder/bin/pip install --quiet --disable-pip-version-check "${packages[@]}"
  echo "${packages[*]}" >$folder/packages
fi
cargo build --locked --tests --workspace --no-default-features --features reelmesh/server --example references
$folder/bin/python tests/support/python/references.py "${CARGO_TARGET_DIR:-target}/debug/examples/references"
