#!/usr/bin/env bash
# Tests the web UI behind nginx, Caddy, HAProxy and keepalived, including the loss of a node.
#
# @setup test proxy
# @build release
set -euo pipefail

exec node tests/system/proxy.mjs "$REELMESH" "$@"
