//! Verifies the audit log's hash chain, across the archive files and this node's catalogue.

use std::sync::Arc;

use catalog::access::audit_chain::{Checkpoint, Report, Verifier};
use catalog::access::audit_log::Entry;
use coordinator::raft::Handle;
use node_base::runtime::blocking;
use node_storage::origin::{Error, Origin};

/// Checks every entry that still exists, one file at a time.
///
/// # Errors
/// The origin cannot be read.
pub async fn run(
    handle: &Handle,
    origin: &Origin,
    checkpoint: Option<Checkpoint>,
) -> Result<Report, Error> {
    // Read the catalogue first: an entry leaves it only after its file has been written.
    let recent: Vec<Arc<Entry>> =
        handle.read(|catalog| catalog.audit_entries_after(0).cloned().collect());
    let first_recent = recent.first().map_or(1, |entry| entry.number);

    let mut files = if first_recent > 1 {
        super::files(origin).await?
    } else {
        Vec::new()
    };
    files.retain(|file| file.first < first_recent);

    let first = files.first().map_or(first_recent, |file| file.first);
    let mut verifier = Verifier::new(first, checkpoint);
    for file in &files {
        let entries = super::read(origin, file).await?;
        verifier = check(verifier, entries.into_iter().map(Arc::new).collect()).await;
    }
    Ok(check(verifier, recent).await.finish())
}

async fn check(mut verifier: Verifier, entries: Vec<Arc<Entry>>) -> Verifier {
    blocking(move || {
        for entry in &entries {
            verifier.check(entry);
        }
        verifier
    })
    .await
}
