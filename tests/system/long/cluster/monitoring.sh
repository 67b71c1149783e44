#!/usr/bin/env bash
# Breaks a cluster in several ways and checks that Prometheus raises each alert.
#
# @setup test monitoring
set -euo pipefail

exec node tests/system/monitoring.mjs "$REELMESH" "$@"
