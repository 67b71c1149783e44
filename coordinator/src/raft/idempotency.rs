//! Attaches an HTTP request's idempotency key to the commands that its handler proposes.
//!
//! The key is stored in a task-local variable, so modules that propose commands need not pass it
//! on.

use std::cell::Cell;
use std::future::Future;

use protocol::id::BlobHash;

use catalog::idempotency::IdempotencyKey;

struct KeyScope {
    key: BlobHash,
    request: BlobHash,
    /// Number of commands proposed, and of ids generated, so far.
    commands: Cell<u16>,
    ids: Cell<u16>,
}

tokio::task_local! {
    static KEY_SCOPE: KeyScope;
static HAS_COMMITTED: Cell<bool>;
}

/// Runs `work` under the idempotency key `key`, so that its commands are applied only once. The key
/// is valid only for the request whose hash is `request`.
pub async fn served<T>(key: BlobHash, request: BlobHash, work: impl Future<Output = T>) -> T {
    let served = KeyScope {
        key,
        request,
        commands: Cell::new(0),
        ids: Cell::new(0),
    };
    KEY_SCOPE.scope(served, work).await
}

/// Runs `work`, and also returns whether a command that it proposed was accepted.
pub async fn track_commits<T>(work: impl Future<Output = T>) -> (T, bool) {
    let noted = async { (work.await, HAS_COMMITTED.with(Cell::get)) };
    HAS_COMMITTED.scope(Cell::new(false), noted).await
}

pub(super) fn record_commit() {
    // Ignore the error, which only means that this task is not running inside `track_commits`.
    HAS_COMMITTED
        .try_with(|flag| flag.set(true))
        .unwrap_or_default();
}

/// Returns deterministic bytes for a new id, so that every retry of the request generates the same
/// id. Returns `None` if the request has no idempotency key.
pub fn id_bytes() -> Option<[u8; 16]> {
    let found = KEY_SCOPE.try_with(|served| {
        let number = served.ids.replace(served.ids.get().saturating_add(1));
        let mut hasher = blake3::Hasher::new_derive_key("reelmesh 2026 ids of a keyed request v1");
        hasher.update(served.key.as_bytes());
        hasher.update(&number.to_be_bytes());
        let mut bytes = [0; 16];
        hasher.finalize_xof().fill(&mut bytes);
        bytes
    });
    found.ok()
}

/// The idempotency key for the next command.
pub(super) fn next() -> Option<IdempotencyKey> {
    let found = KEY_SCOPE.try_with(|served| IdempotencyKey {
        key: served.key,
        request: served.request,
        number: served
            .commands
            .replace(served.commands.get().saturating_add(1)),
    });
    found.ok()
}
