#!/usr/bin/env bash
# Checks that the set-up works on a system without apt, and names the libraries that are missing there.
#
# @build none
set -euo pipefail

bin=$(mktemp -d)
trap 'rm -rf "$bin"' EXIT
for program in bash cargo cc curl dirname npm pkg-config; do ln -s "$(command -v $program)" "$bin/"; done
ln -s "$(node --print process.execPath)" "$bin/node"

env PATH="$bin" scripts/setup.sh run

if output=$(env PATH="$bin" PKG_CONFIG_PATH= PKG_CONFIG_LIBDIR="$bin" scripts/setup.sh run 2>&1); then
  echo "FAILED: the set-up passed without GStreamer's development files"
  exit 1
fi
grep 'the development files of gstreamer-1.0' <<<"$output"
