//! Pure: compares the cards, storages and folders that two files come from.

use std::borrow::Cow;

use protocol::id::{CardId, VideoId};
use protocol::name::is_same;
use protocol::upload::Intake;

use super::Incoming;
use crate::Catalog;
use crate::library::video::Video;
use crate::sequence::Origin;

/// A folder that a file comes from: the name of a card or storage, if any, and a path below it.
#[derive(Debug, Clone, Copy)]
pub(super) struct Folder<'a>(&'a str, &'a str);

impl<'a> Folder<'a> {
    /// Its own name; `None` if the folder is unknown.
    pub(super) fn name(self) -> Option<&'a str> {
        self.upwards().next()
    }

    /// Whether one path ends with the other. Clients know different amounts of a folder's parents.
    fn agrees_with(self, other: Self) -> bool {
        let mut pairs = self.upwards().zip(other.upwards());
        pairs.all(|(ours, theirs)| is_same(ours, theirs))
    }

    /// The number of names that both paths end with.
    fn shared_depth(self, other: Self) -> usize {
        let pairs = self.upwards().zip(other.upwards());
        pairs
            .take_while(|(ours, theirs)| is_same(ours, theirs))
            .count()
    }

    fn upwards(self) -> impl Iterator<Item = &'a str> {
        [self.1, self.0]
            .into_iter()
            .flat_map(|path| path.rsplit(['/', '\\']))
            .filter(|name| !matches!(*name, "" | "."))
    }
}

impl<'a> Incoming<'a> {
    /// Its known folders.
    pub(super) fn folders(&self) -> Vec<Folder<'a>> {
        let mut folders = vec![Folder("", &self.intake.source_folder)];
        if let Some((_, card, path)) = self.card {
            folders.push(Folder(card, split(path).0));
        }
        if let Some((storage, path)) = self.in_place {
            folders.push(Folder(storage, split(path).0));
        }

        folders.retain(|folder| folder.name().is_some());
        folders
    }

    /// Whether `item` has its path on its card or storage.
    pub(super) fn is_at_path_of(&self, item: &Video) -> bool {
        self.compare_paths(item) == Some(true)
    }

    /// Whether `item` has its path; `None` if they share no card or storage.
    fn compare_paths(&self, item: &Video) -> Option<bool> {
        let on_card = self.card.and_then(|(card, _, path)| {
            let slots = item.slots.iter().filter(|slot| slot.card == card);
            slots.map(|slot| is_same(&slot.path, path)).max()
        });

        on_card.or_else(|| {
            let (storage, path) = self.in_place?;
            if let Some(sequence) = item.sequence() {
                return (sequence.origin.source_storage()? == storage)
                    .then(|| sequence.folder == split(path).0);
            }
            let location = item.in_place.as_deref()?;
            (location.folder == storage).then(|| location.path == path)
        })
    }
}

impl Catalog {
    /// Whether the sequence `video` comes from another path than the shot with `intake`. Such a shot
    /// can be its duplicate, but must never add or replace a frame.
    pub fn is_from_other_path(&self, video: VideoId, intake: &Intake) -> bool {
        let given = Folder("", &intake.source_folder);
        self.video(video).is_some_and(|item| {
            !folders(item, |_| "")
                .iter()
                .any(|known| known.agrees_with(given))
        })
    }

    /// Whether `item` and `file` can come from the same folder.
    pub(super) fn sources_agree(&self, item: &Video, file: &Incoming<'_>) -> bool {
        if let Some(is_same_path) = file.compare_paths(item) {
            return is_same_path;
        }

        let mut known = folders(item, |id| {
            self.card(id).map_or("", |card| card.name.as_str())
        });
        known.retain(|folder| folder.name().is_some());
        let given = file.folders();

        known.is_empty()
            || given.is_empty()
            || known
                .iter()
                .any(|folder| given.iter().any(|other| folder.agrees_with(*other)))
            || (item.sequence().is_some() && self.is_in_same_tree(item, &known, file))
    }

    /// Whether two shots have the same path from the top of an ingested folder, wherever that is
    /// mounted. A file has this path on its card. For a shot, it is the part of its source that its
    /// folder in the library mirrors.
    ///
    /// The name of a watch folder or an external storage isn't part of that path, so a shot in one of
    /// those also matches if only the top folder has another name.
    fn is_in_same_tree(&self, item: &Video, known: &[Folder<'_>], shot: &Incoming<'_>) -> bool {
        let in_library = self.folder_path(item.folder_id());
        let destination = Folder("", &shot.intake.destination.path);
        let origin = item.sequence().map(|sequence| &sequence.origin);

        shot.folders().into_iter().any(|given| {
            known.iter().any(|folder| {
                let shared = folder.shared_depth(given);
                let item_depth = folder.shared_depth(Folder("", &in_library));
                let shot_depth = given.shared_depth(destination);
                let is_shared = |depth: usize| (1..=shared).contains(&depth);

                let differs_at_top = |depth: usize| depth == shared + 1;
                let is_below_top =
                    |in_place: Folder<'_>| shared > 0 && differs_at_top(in_place.upwards().count());
                let has_other_top = match origin {
                    Some(Origin::Watched) if shot.in_place.is_some() => {
                        differs_at_top(item_depth) && is_below_top(given)
                    }
                    Some(Origin::Watched) => {
                        differs_at_top(item_depth) && differs_at_top(shot_depth)
                    }
                    Some(Origin::InPlace { .. }) => {
                        is_below_top(*folder) && differs_at_top(shot_depth)
                    }
                    _ => false,
                };

                is_shared(item_depth) || is_shared(shot_depth) || has_other_top
            })
        })
    }
}

/// The folders that `item` comes from, including unknown ones.
pub(super) fn folders<'a>(
    item: &'a Video,
    card_name: impl Fn(CardId) -> &'a str,
) -> Vec<Folder<'a>> {
    let sources = item.source_folders.iter();
    let mut folders: Vec<Folder<'a>> = sources.map(|path| Folder("", path)).collect();

    for slot in &item.slots {
        folders.push(Folder(card_name(slot.card), split(&slot.path).0));
    }
    if let Some(location) = item.in_place.as_deref() {
        folders.push(Folder(&location.folder, split(&location.path).0));
    }
    if let Some(sequence) = item.sequence() {
        folders.push(Folder(
            sequence.origin.source_storage().unwrap_or_default(),
            &sequence.folder,
        ));
    }
    folders
}

/// The name of `item`, and the names at its sources, which renaming it doesn't change.
pub(super) fn names(item: &Video) -> impl Iterator<Item = Cow<'_, str>> {
    let on_cards = item.slots.iter().map(|slot| split(&slot.path).1);
    let in_place = item.in_place.iter().map(|location| split(&location.path).1);
    let pattern = item.sequence().map(|sequence| sequence.pattern.to_string());

    std::iter::once(item.filename.as_str())
        .chain(on_cards)
        .chain(in_place)
        .map(Cow::Borrowed)
        .chain(pattern.map(Cow::Owned))
}

/// The directory and the file name of a path on a card or storage.
fn split(path: &str) -> (&str, &str) {
    path.rsplit_once('/').unwrap_or(("", path))
}
