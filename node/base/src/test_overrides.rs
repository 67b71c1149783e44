//! The environment variable with which tests adapt a real node to a busy machine.
//!
//! It is not a setting: it has no compatibility promise, and only `CONTRIBUTING.md` describes it.

use std::env;

/// Whether the node shares a small machine with other tests. Its workers then keep its CPU priority,
/// fewer of them wait as spares, and Raft tolerates longer delays.
pub fn shares_machine() -> bool {
    env::var_os("REELMESH_TEST_SHARED_MACHINE").is_some_and(|value| value == "1")
}
