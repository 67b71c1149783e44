//! Attaches an HTTP request's idempotency key to the commands that its handler proposes.
//!
//! The key is stored in a task-local variable, so modules that propose commands need not pass it
//! on. A request makes its change with one proposal, and declares any other as a [`side_step`].

use std::cell::Cell;
use std::future::Future;

use protocol::id::BlobHash;

use catalog::idempotency::IdempotencyKey;

#[derive(Clone)]
struct KeyScope {
    key: BlobHash,
    request: BlobHash,
    /// Number of commands proposed, and of ids generated, so far.
    commands: Cell<u16>,
    ids: Cell<u16>,
}

tokio::task_local! {
    static KEY_SCOPE: Option<KeyScope>;
    static COMMITS: Cell<usize>;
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
    KEY_SCOPE.scope(Some(served), work).await
}

/// Runs `work`, which is not the request's own change but prepares it or tidies up after it. Its
/// proposals don't use the idempotency key and aren't counted, so they must be safe to repeat.
pub async fn side_step<T>(work: impl Future<Output = T>) -> T {
    KEY_SCOPE
        .scope(None, COMMITS.scope(Cell::new(0), work))
        .await
}

/// Passes the current request's idempotency key on to `work`, which will run in another task.
pub fn inherit<F: Future>(work: F) -> impl Future<Output = F::Output> {
    KEY_SCOPE.scope(with_key(KeyScope::clone), work)
}

/// Runs `work`, and also returns how many of its proposals were accepted.
pub async fn count_commits<T>(work: impl Future<Output = T>) -> (T, usize) {
    let counted = async { (work.await, COMMITS.with(Cell::get)) };
    COMMITS.scope(Cell::new(0), counted).await
}

pub(super) fn record_commit() {
    // Ignore the error, which only means that this task is not running inside `count_commits`.
    COMMITS
        .try_with(|commits| commits.set(commits.get() + 1))
        .unwrap_or_default();
}

/// Returns deterministic bytes for a new id, so that every retry of the request generates the same
/// id. Returns `None` if the request has no idempotency key.
pub fn id_bytes() -> Option<[u8; 16]> {
    with_key(|served| {
        let number = served.ids.replace(served.ids.get().saturating_add(1));
        let mut hasher = blake3::Hasher::new_derive_key("reelmesh 2026 ids of a keyed request v1");
        hasher.update(served.key.as_bytes());
        hasher.update(&number.to_be_bytes());
        let mut bytes = [0; 16];
        hasher.finalize_xof().fill(&mut bytes);
        bytes
    })
}

/// The idempotency key for the next command, without using it up.
pub(super) fn peek() -> Option<IdempotencyKey> {
    with_key(|served| IdempotencyKey {
        key: served.key,
        request: served.request,
        number: served.commands.get(),
    })
}

/// The idempotency key for the next command.
pub(super) fn next() -> Option<IdempotencyKey> {
    let next = peek()?;
    with_key(|served| {
        served.commands.set(next.number.saturating_add(1));
        next
    })
}

fn with_key<T>(read: impl FnOnce(&KeyScope) -> T) -> Option<T> {
    KEY_SCOPE
        .try_with(|served| served.as_ref().map(read))
        .ok()?
}
