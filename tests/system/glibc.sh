#!/usr/bin/env bash
# Checks that the binary runs with the glibc of Rocky Linux 9 and AlmaLinux 9.
set -euo pipefail

scripts/check-glibc.sh "$REELMESH"
