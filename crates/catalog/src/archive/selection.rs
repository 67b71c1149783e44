//! Pure: finds the files that make up the originals of videos and cards.

use std::collections::BTreeSet;

use protocol::id::{CardId, VideoId};

use crate::Catalog;
use crate::library::video::Video;

/// Files, each with a card if it is a sidecar file that was selected only as part of that card.
pub type Selection = BTreeSet<(VideoId, Option<CardId>)>;

/// The videos and cards that a user or a policy has selected.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Scope {
    pub videos: BTreeSet<VideoId>,
    pub cards: BTreeSet<CardId>,
}

impl Catalog {
    /// The files of `scope`: originals, camera proxies that are rendered from, parts of spanned
    /// recordings, packs of frames and subtitle files. Frame lists are derived, and left out.
    ///
    /// A card's other files are included if each of its videos is selected or `is_done`.
    pub fn files_in(&self, scope: &Scope, is_done: impl Fn(&Video) -> bool) -> Selection {
        let mut files = Selection::new();
        let mut cards = BTreeSet::new();
        let on_cards = scope
            .cards
            .iter()
            .flat_map(|card| self.files_of_card(*card));
        let on_cards = on_cards.map(|(_, file)| file.as_ref());
        let shots = scope
            .cards
            .iter()
            .flat_map(|card| self.sequences_from_card(*card));
        let videos = scope.videos.iter().filter_map(|id| self.original(*id));
        for video in videos
            .chain(shots)
            .chain(on_cards.filter(|file| file.is_listed()))
        {
            cards.extend(video.slots.iter().map(|slot| slot.card));
            let all = self
                .sources(video)
                .chain(self.packs_of(video.id))
                .chain([video]);
            let is_list = |it: &Video| it.sequence().is_some_and(|it| it.storage().is_none());
            files.extend(
                all.filter(|file| !is_list(file))
                    .map(|file| (file.id, None)),
            );
            let subtitles = self.shown_files(video.id).into_iter().map(|(_, file)| file);
            let subtitles =
                subtitles.filter(|it| it.slots.is_empty() && it.project == video.project);
            files.extend(subtitles.map(|file| (file.id, None)));
        }
        cards.retain(|card| {
            let mut videos = self.files_of_card(*card).filter(|(_, it)| it.is_listed());
            videos.all(|(_, video)| files.contains(&(video.id, None)) || is_done(video))
        });
        for card in cards.union(&scope.cards) {
            for (_, file) in self.files_of_card(*card).filter(|(_, it)| !it.is_listed()) {
                if !files.contains(&(file.id, None)) {
                    files.insert((file.id, Some(*card)));
                }
            }
        }
        files
    }

    /// Like [`Self::shots_of_card`], but includes the shots whose frames were replaced later.
    pub fn sequences_from_card(&self, card: CardId) -> impl Iterator<Item = &Video> {
        self.manifest(card)
            .filter_map(|record| self.video(record.entry.sequence?))
            .map(AsRef::as_ref)
    }
}
