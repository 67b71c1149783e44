#!/usr/bin/env bash
# Upgrades all nodes under heavy traffic, back and forth, and restores the older release's backups.
# Set OLDER to the binary of any release; the default is the latest.
#
# @setup clip older
# @build release
set -euo pipefail

exec node tests/system/long/cluster/upgrade-short.mjs "$REELMESH" "${OLDER:-target/older/release}" "${CLIP:-target/clip.mp4}" "$@"
