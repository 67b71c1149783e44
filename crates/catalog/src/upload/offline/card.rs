//! Pure: adds a pending file to its card, which may have changed at another site.

use protocol::id::{BlobHash, CardId, ProjectId, VideoId};
use protocol::time::Timestamp;
use protocol::upload::card::{self, CardLocation};

use crate::Catalog;
use crate::access::caller::Actor;
use crate::command::Command;
use crate::context::Context;
use crate::outcome::Reply;
use crate::upload::card::{AddFile, CARD_NAME_MAX_CHARS, CardCommand, Slot};

/// Number of cards that are tried: the file's own, then `NAME (2)` and so on.
const CARDS_TRIED: u32 = 9;
/// A larger sidecar file may hold a recording, such as a raw frame or a camera proxy.
const METADATA_BYTES: u64 = 1 << 20;

impl Catalog {
    /// The cards `NAME (2)` and so on, which have the files whose paths were taken on `card`.
    pub fn overflow_cards(&self, card: CardId) -> impl Iterator<Item = CardId> {
        let ids = (2..=CARDS_TRIED).map(move |number| numbered_id(card, number));
        ids.filter(|id| self.card(*id).is_some())
    }

    /// Records the file count of `location`, and that the client's folder has the content `expected`
    /// there. The stored file isn't outdated if that content is on a second card.
    pub(super) fn apply_report(&mut self, location: &CardLocation, expected: Option<BlobHash>) {
        self.raise_file_count(location.card, location.files);
        let Some(hash) = expected else { return };
        let slot = Slot::of(location);
        let blob_on = |card: CardId| {
            let path = location.path.clone();
            self.video(self.file_at(&Slot { card, path })?)?.blob
        };
        let stored = blob_on(location.card);
        let is_displaced = self
            .overflow_cards(location.card)
            .any(|card| blob_on(card) == Some(hash));
        if !is_displaced {
            self.expect_content(&slot, expected);
        } else if self.expected_at(location) == expected {
            self.expect_content(&slot, stored);
        }
    }

    /// The content that a client has reported for `location`, if the card has other content.
    pub(super) fn expected_at(&self, location: &CardLocation) -> Option<BlobHash> {
        self.card(location.card)?
            .expected
            .get(&location.path)
            .copied()
    }

    /// Finds the file in `project` that has the content `blob` at the path that [`Self::put_on_card`]
    /// would use, or at one that it would skip. The file count of `location` then applies to its card.
    pub(super) fn match_on_card(
        &mut self,
        location: &CardLocation,
        blob: BlobHash,
        project: ProjectId,
        uploaded_at: Timestamp,
    ) -> Option<VideoId> {
        for number in 1..=CARDS_TRIED {
            let tried = on_numbered_card(location, number);
            let stored = self.file_at(&Slot::of(&tried)).filter(|id| {
                self.video(*id)
                    .is_some_and(|it| it.blob == Some(blob) && it.project == project)
            });
            if stored.is_some() {
                self.raise_file_count(location.card, location.files);
                self.raise_file_count(tried.card, location.files);
                return stored;
            }
            if self.is_path_free(&tried, Some(uploaded_at)) {
                break;
            }
        }
        None
    }

    /// Adds a video, or an empty file, to its card. If its path is taken, a video gets the same path
    /// on a second card, so that both files are kept. If no card accepts it, it stays in the library
    /// without one.
    ///
    /// Like an ordinary upload, it replaces a small sidecar file that was there at `uploaded_at`.
    pub(super) fn put_on_card(
        &mut self,
        context: &mut Context,
        by: Option<Actor>,
        video: Option<VideoId>,
        location: &CardLocation,
        uploaded_at: Option<Timestamp>,
    ) {
        // The count applies even if the card already has this path.
        self.raise_file_count(location.card, location.files);
        let known = video.and_then(|id| self.video(id));
        if known.is_some_and(|video| video.slots.iter().any(|slot| slot.path == location.path)) {
            return;
        }
        let cards = if video.is_some() { CARDS_TRIED } else { 1 };
        for number in 1..=cards {
            let location = on_numbered_card(location, number);
            if !self.is_path_free(&location, uploaded_at) {
                continue;
            }
            let add = CardCommand::File(AddFile { video, location });
            let command = Command::Card(add.clone());
            let Ok(authorization) = self.authorize(by, &command) else {
                continue;
            };
            let Ok(reply) = self.change_cards(context, add) else {
                continue;
            };
            if let Some((by, authorization)) = by.zip(authorization)
                && reply != Reply::Already
            {
                self.write_audit_log(context, by.who, authorization);
            }
            return;
        }
    }

    fn is_path_free(&self, location: &CardLocation, uploaded_at: Option<Timestamp>) -> bool {
        let other = self
            .file_at(&Slot::of(location))
            .and_then(|id| self.video(id));
        other.is_none_or(|other| {
            let is_recording = !other.is_sidecar()
                || other.size_bytes > METADATA_BYTES
                || card::is_raw(&location.path)
                || card::is_audio(&location.path);
            Some(other.created_at) <= uploaded_at && (other.blob.is_none() || !is_recording)
        })
    }
}

fn numbered_id(card: CardId, number: u32) -> CardId {
    CardId::of_key(&format!("{card} ({number})"))
}

fn on_numbered_card(location: &CardLocation, number: u32) -> CardLocation {
    if number == 1 {
        return location.clone();
    }
    let suffix = format!(" ({number})");
    let name = location
        .name
        .chars()
        .take(CARD_NAME_MAX_CHARS - suffix.len());
    CardLocation {
        card: numbered_id(location.card, number),
        name: name.chain(suffix.chars()).collect(),
        ..location.clone()
    }
}
