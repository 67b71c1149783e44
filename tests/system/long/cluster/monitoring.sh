#!/usr/bin/env bash
# Breaks a cluster in several ways and checks that Prometheus raises each alert.
#
# @setup test monitoring
# @required
# @seconds 110
# @covers monitoring node/telemetry/src node/api/src/cluster/alerts node/api/src/cluster/metrics.rs
set -euo pipefail

exec node tests/system/monitoring.mjs "$REELMESH" "$@"
