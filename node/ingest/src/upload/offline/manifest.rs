//! Records the manifests of cards, in the catalogue or as pending items.

use std::collections::{BTreeMap, BTreeSet};

use catalog::access::caller::Caller;
use catalog::upload::card::CardCommand;
use catalog::upload::manifest::{ManifestEntry, ManifestPart};
use catalog::upload::offline::{Item, PendingManifest};
use catalog::{Catalog, Command};
use coordinator::raft;
use node_base::listing::frames::split;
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
        let superseded = superseded_paths(all, card);
        entries.retain(|entry| {
            all.manifest_entry(card, &entry.path) != Some(entry)
                || superseded.contains(entry.path.as_str())
        });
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

/// Of each shot and a file that has the path of one of its frames, the one that was reported first.
/// Downloads take the other, so this entry must be recorded again even if it is unchanged.
fn superseded_paths(catalog: &Catalog, card: CardId) -> BTreeSet<&str> {
    let mut shots: BTreeMap<&str, Vec<_>> = BTreeMap::new();
    for record in catalog.manifest(card) {
        if let Some(pattern) = record.entry.pattern() {
            let in_folder = shots.entry(split(&record.entry.path).0).or_default();
            in_folder.push((pattern, record));
        }
    }

    let mut paths = BTreeSet::new();
    for file in catalog.manifest(card) {
        let (folder, name) = split(&file.entry.path);
        for (pattern, shot) in shots.get(folder).into_iter().flatten() {
            if pattern.number_of(name).is_some() {
                let is_file_earlier = file.reported_at <= shot.reported_at;
                let earlier = if is_file_earlier { file } else { *shot };
                paths.insert(earlier.entry.path.as_str());
            }
        }
    }
    paths
}
