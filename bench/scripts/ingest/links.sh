#!/usr/bin/env bash
# Compares uploads with TCP over emulated links, and with bare QUIC on loopback.
#
# @setup test
# @build bench
# @root
set -euo pipefail

links=$(dirname "$REELMESH")/links
"$links" "$@"
"$links" loopback "$REELMESH"
