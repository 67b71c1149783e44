//! Finds the files that a camera card lacks of its uploaded folder.

use std::collections::BTreeSet;
use std::sync::Arc;

use api_types::upload::card::MissingCardFile;
use catalog::Catalog;
use catalog::access::users::Permissions;
use catalog::library::video::Video;
use catalog::upload::card::Card;
use node_ingest::upload::card_identity::successor;
use protocol::id::CardId;

/// How a card differs from the folder that its clients have reported.
pub(super) struct Gaps<'a> {
    /// Number of files that the card must have.
    pub(super) expected: Option<u32>,
    /// The paths at which the folder has other content.
    pub(super) outdated: BTreeSet<&'a str>,
    /// The paths in its manifest that the card doesn't have.
    pub(super) missing: BTreeSet<&'a str>,
}

impl<'a> Gaps<'a> {
    pub(super) fn of(catalog: &'a Catalog, card: &Card, files: &[(&'a str, &Arc<Video>)]) -> Self {
        let unmet = catalog.unmet_paths(card.id, &second_cards(catalog, card.id));
        let (mut outdated, missing): (BTreeSet<&str>, BTreeSet<&str>) = unmet
            .into_iter()
            .partition(|path| catalog.has_card_path(card.id, path));

        for &(path, file) in files {
            if card.is_outdated(path, file) {
                outdated.insert(path);
            } else if file.blob.is_none() {
                outdated.remove(path);
            }
        }

        // The count also covers skipped files, and clients that send no manifest.
        let listed = u32::try_from(catalog.count_paths(card.id) + missing.len()).ok();
        let expected = card.files.max(listed.filter(|_| !missing.is_empty()));
        Self {
            expected,
            outdated,
            missing,
        }
    }
}

/// What a download of the card lacks of the uploaded folder.
pub(crate) fn missing_files(
    catalog: &Catalog,
    permissions: &Permissions,
    card: &Card,
) -> Vec<MissingCardFile> {
    let stored: Vec<_> = catalog.files_of_card(card.id).collect();
    let mut gaps = Gaps::of(catalog, card, &stored);
    if has_hidden_files(catalog, permissions, card.id) {
        gaps.missing.clear();
    }

    let mut unnamed = (gaps.expected.unwrap_or(0) as usize)
        .saturating_sub(catalog.count_paths(card.id) + gaps.missing.len());
    for (path, _) in stored
        .iter()
        .filter(|(_, file)| !permissions.sees(file.project))
    {
        gaps.outdated.remove(*path);
        unnamed += 1;
    }
    unnamed += catalog
        .shots_of_card(card.id)
        .filter(|shot| !permissions.sees(shot.project))
        .count();

    let mut missing = Vec::new();
    for (paths, reason) in [
        (
            gaps.missing,
            "It wasn't uploaded, or was deleted or replaced.",
        ),
        (gaps.outdated, "Its latest version hasn't been uploaded."),
    ] {
        missing.extend(paths.into_iter().map(|path| MissingCardFile {
            path: Some(path.to_owned()),
            reason: reason.to_owned(),
        }));
    }
    if unnamed > 0 {
        missing.push(MissingCardFile {
            path: None,
            reason: format!(
                "Other files ({unnamed}) were skipped or deleted, or are in a project that you can't see."
            ),
        });
    }
    missing
}

pub(super) fn has_hidden_files(catalog: &Catalog, permissions: &Permissions, card: CardId) -> bool {
    !permissions.sees_all()
        && second_cards(catalog, card)
            .into_iter()
            .chain([card])
            .flat_map(|id| catalog.projects_of_card(id))
            .chain(catalog.sequences_from_card(card).map(|shot| shot.project))
            .any(|project| !permissions.sees(project))
}

/// The cards that get the files whose paths are taken on `card`.
pub(super) fn second_cards(catalog: &Catalog, card: CardId) -> Vec<CardId> {
    let first = catalog.files_of_card(card).next();
    let next = first.map(|(_, file)| successor(card).in_project(file.project));
    catalog.overflow_cards(card).chain(next).collect()
}
