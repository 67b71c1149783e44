#!/usr/bin/env bash
# Opens the data of each release, and also compares it between the move to the newest format level and a restart.
#
# @setup test
set -euo pipefail

exec node tests/system/released.mjs "$REELMESH" "$@"
