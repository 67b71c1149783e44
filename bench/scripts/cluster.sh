#!/usr/bin/env bash
# Compares commits and reads on three nodes with a three-node etcd, and measures leadership transfers.
#
# @setup bench
# @build bench
set -euo pipefail

exec "$(dirname "$REELMESH")/examples/cluster_bench" --etcd "${ETCD:-target/etcd/usr/bin/etcd}" "$@"
