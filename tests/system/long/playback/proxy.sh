#!/usr/bin/env bash
# Tests the web UI behind nginx, Caddy, HAProxy and keepalived, including the loss of a node.
#
# @setup test proxy
# @build release
# @alone
# @seconds 170
# @covers docs/proxy node/cli/src/cluster/address node/base/src/config/address node/api/src/server
# @covers node/api/src/cluster/health.rs
set -euo pipefail

exec node tests/system/proxy.mjs "$REELMESH" "$@"
