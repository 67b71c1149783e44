#!/usr/bin/env bash
# Compares every colour space and view of image sequences with OpenColorIO. PIXELS sets the number
# of pixels of each kind.
#
# @setup colour
# @build none
# @minutes 30
set -euo pipefail

python=target/colour/bin/python
script=tests/support/python/colour_reference.py
cargo build --locked --package colour --example convert
$python $script compare "${CARGO_TARGET_DIR:-target}/debug/examples/convert" "${PIXELS:-5000}"
