#!/usr/bin/env bash
# Opens the data of each release, and also compares it between the move to the newest format level and a restart.
#
# @setup test
# @required
# @seconds 70
# @covers tests/released protocol/src/format_level.rs protocol/src/legacy crates/catalog/src/legacy
# @covers crates/catalog/src/snapshot.rs crates/catalog/src/index coordinator/src/legacy
# @covers coordinator/src/raft/format_level.rs crates/catalog/src/lib.rs
set -euo pipefail

exec node tests/system/released.mjs "$REELMESH" "$@"
