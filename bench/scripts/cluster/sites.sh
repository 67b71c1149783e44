#!/usr/bin/env bash
# Measures uploads and replication on a long, lossy link, and the bandwidth limit of a site.
#
# @setup test
# @build bench
# @root
set -euo pipefail

links=$(dirname "$REELMESH")/links
status=0
"$links" throughput "$REELMESH" || status=1
"$links" limit "$REELMESH" near || status=1
"$links" limit "$REELMESH" far || status=1
exit $status
