//! Renames a card when its folder is renamed.

use std::collections::{BTreeMap, BTreeSet};

use catalog::Command;
use catalog::access::caller::Caller;
use catalog::upload::card::CardCommand;
use node_base::listing::stable_files;
use protocol::id::{CardId, ProjectId};
use tracing::warn;

use super::Service;
use super::imported_files::ImportedFiles;
use crate::upload::card_identity::stored_id;

/// The names of the folders that contain each card's files.
pub(super) type CardFolders = BTreeMap<CardId, BTreeSet<String>>;

pub(super) fn folders(known: &ImportedFiles) -> CardFolders {
    let mut folders = CardFolders::new();
    for (path, file) in known.files().filter(|(_, file)| file.gone_since.is_none()) {
        let folder = stable_files::card(path).and_then(|folder| folder.to_str());
        if let Some((card, folder)) = file.card.zip(folder) {
            folders.entry(card).or_default().insert(folder.to_owned());
        }
    }
    folders
}

impl Service {
    /// Renames the cards whose files have all moved from the folder with their name to a new folder.
    pub(super) async fn rename_cards(
        &self,
        project: ProjectId,
        before: &CardFolders,
        after: CardFolders,
    ) {
        let catalogue = self.handle.catalogue();
        for (card, mut names) in after {
            let (Some(old), Some(name)) = (before.get(&card), names.pop_first()) else {
                continue;
            };
            if !names.is_empty() || old.contains(&name) {
                continue;
            }
            let card = catalogue.read(|all| {
                let card = all.card(stored_id(all, card, project))?;
                old.contains(&card.name).then_some(card.id)
            });
            let Some(card) = card else { continue };
            let rename = Command::Card(CardCommand::Rename(card, name));
            if let Err(error) = catalogue.propose(Caller::Node, rename).await {
                warn!(%card, %error, "cannot rename a card after its folder");
            }
        }
    }
}
