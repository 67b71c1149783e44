#!/usr/bin/env bash
# Compares the EXR and DPX decoders with OpenImageIO, on files that it writes in every variant.
# SAMPLES names a folder with more files, such as the valid images of the repositories
# AcademySoftwareFoundation/openexr-images and OpenImageIO-images.
#
# @setup oiio
# @build none
# @seconds 30
# @covers crates/frames tests/support/python/oiio-requirements.txt
set -euo pipefail

cargo build --locked --tests --workspace --no-default-features --features reelmesh/server --example decode
program=${CARGO_TARGET_DIR:-target}/debug/examples/decode
target/oiio/bin/python tests/support/python/frames_reference.py "$program" ${SAMPLES:+"$SAMPLES"}
