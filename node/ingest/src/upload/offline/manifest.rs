//! Records the manifests of cards, in the catalogue or as pending items.

use catalog::Command;
use catalog::access::caller::Caller;
use catalog::upload::card::CardCommand;
use catalog::upload::manifest::{ManifestEntry, ManifestPart};
use catalog::upload::offline::{Item, PendingManifest};
use coordinator::raft;
use node_base::runtime::now;
use protocol::id::CardId;
use protocol::time::{Span, Timestamp};

use super::unless_offline;
use crate::upload::Error;

/// Adds `entries` to the manifest of the card with this stored id. Idempotent.
///
/// # Errors
/// The entries are rejected, or the catalogue or the disk fails.
pub async fn add_to_manifest(
    catalog: &raft::Handle,
    caller: Caller,
    card: CardId,
    mut entries: Vec<ManifestEntry>,
) -> Result<(), Error> {
    let catalog = &catalog.with_local_view();
    let checked = catalog.read(|all| {
        let checked = all.check_manifest(caller.by(), card, &entries);
        entries.retain(|entry| all.manifest_entry(card, &entry.path) != Some(entry));
        checked
    });
    checked.map_err(raft::Error::Rejected)?;

    let parts = ManifestPart::split(card, entries);
    let commands = parts.iter().cloned().map(CardCommand::Manifest);
    let proposal = catalog.propose_all(caller, commands.map(Command::Card).collect());
    if unless_offline(catalog, proposal).await?.is_some() {
        return Ok(());
    }

    // These entries must replace the known ones, even if this node's clock is behind.
    let at = catalog.read(|all| {
        all.manifest(card)
            .map(|record| record.reported_at + Span::from_millis(1))
            .fold(now(), Timestamp::max)
    });
    let node = catalog.node();
    for part in parts {
        let item = Item::Manifest(PendingManifest { part, at, node });
        catalog.pending().update(item.id(), |_| Some(item)).await?;
    }
    Ok(())
}
