#!/usr/bin/env bash
# Compares commits and reads on three nodes with a three-node etcd, and measures leadership transfers.
# Targets, as ratios to etcd: 5 for reads and 4 for writes with 64 clients, and 0.9 for the latency of one client.
#
# @setup bench
# @build bench
set -euo pipefail

exec "$(dirname "$REELMESH")/examples/cluster_bench" --etcd "${ETCD:-target/etcd/usr/bin/etcd}" "$@"
