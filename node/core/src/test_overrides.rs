//! Environment variables with which system and browser tests make a real node wait less.
//!
//! They are not settings: they have no compatibility promise, and only `CONTRIBUTING.md` lists them.

use std::env;
use std::sync::LazyLock;

use protocol::time::Span;

/// Replaces the time after which a silent node counts as offline.
pub(crate) fn offline_after() -> Option<Span> {
    static VALUE: LazyLock<Option<Span>> = LazyLock::new(|| {
        let text = env::var("REELMESH_TEST_OFFLINE_AFTER_MS").ok()?;
        text.parse().ok().map(Span::from_millis)
    });
    *VALUE
}

/// Whether the node shares a small machine with other tests. Its workers then keep its CPU priority,
/// fewer of them wait as spares, and Raft tolerates longer delays.
pub fn shares_machine() -> bool {
    env::var_os("REELMESH_TEST_SHARED_MACHINE").is_some_and(|value| value == "1")
}
