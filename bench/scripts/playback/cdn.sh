#!/usr/bin/env bash
# Counts the requests that reach a node and its origin for 1000 viewers behind nginx and Varnish.
#
# @setup cdn moto
# @build release
set -euo pipefail

exec node tests/system/long/playback/cdn.mjs "$REELMESH" s3
