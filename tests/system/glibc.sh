#!/usr/bin/env bash
# Checks that the binary runs with the glibc of Rocky Linux 9 and AlmaLinux 9.
set -euo pipefail

reason=$(scripts/check-glibc.sh --host 2>&1) || { echo "SKIPPED: $reason"; exit 3; }
scripts/check-glibc.sh "$REELMESH"
