#!/usr/bin/env bash
# Cuts the link between two sites, of which only one has the origin, an S3 bucket.
#
# @root
# @setup test moto
set -euo pipefail

exec node tests/system/sites.mjs "$REELMESH" "$@"
