#!/usr/bin/env bash
# Opens the data of each release. Unlike CI, it kills the node during its migration, compares the data before and
# after the upgrade is finalised, and checks the uploads, backups and archives of every release.
#
# @setup test faults
# @required
# @final
# @seconds 70
# @covers tests/released protocol/src/format_level.rs protocol/src/legacy crates/catalog/src/legacy
# @covers crates/catalog/src/snapshot.rs crates/catalog/src/index coordinator/src/legacy
# @covers coordinator/src/raft/format_level.rs coordinator/src/raft/format_level/migration.rs crates/catalog/src/lib.rs
# @covers node/src/backups node/ingest/src/upload/spool node/storage/src/offline coordinator/src/offline
# @covers node/storage/src/archive/manifest node/api/src/storage/import.rs crates/catalog/src/archive/import.rs
set -euo pipefail

exec node tests/system/released.mjs "$REELMESH" "$@"
