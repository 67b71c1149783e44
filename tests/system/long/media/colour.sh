#!/usr/bin/env bash
# Compares every colour space and view of image sequences with OpenColorIO, with and without a grade,
# and a view that `ociobakelut` has baked. PIXELS sets the number of pixels of each kind.
#
# @setup colour
# @build none
# @minutes 30
# @short --short
# @seconds 40
# @covers crates/colour crates/media/src/colour_transforms crates/media/examples
# @covers tests/support/python/colour-requirements.txt
set -euo pipefail

[ "${1:-}" != --short ] || PIXELS=${PIXELS:-500}

python=target/colour/bin/python
script=tests/support/python/colour_reference.py
cargo build --locked --tests --workspace --no-default-features --features reelmesh/server --example convert --example references
examples=${CARGO_TARGET_DIR:-target}/debug/examples
$python $script compare "$examples/convert" "${PIXELS:-5000}"
$python $script bake "$examples/convert" "$examples/references"
