//! Pure: decides which files a storage policy archives.
//!
//! It selects the same files for a video as [`Catalog::files_in`], but decides for one file at a
//! time. The library can therefore be split into batches anywhere, and a card's other file or a
//! pack is found even if it arrives after its video was archived.

use std::collections::{BTreeMap, BTreeSet};

use protocol::id::{CardId, VideoId};
use protocol::time::{Span, Timestamp};

use super::{Policy, PolicyCommand};
use crate::archive::{Archive, FILES_AT_ONCE, Refusal};
use crate::library::video::{FileKind, Video};
use crate::sequence::pack::PackState;
use crate::{Catalog, Command};

/// The number of files that are inspected in one read, which blocks a thread.
pub const SCAN_AT_ONCE: usize = 1_000;
/// An image sequence counts as growing for this long after its frames changed.
const SEQUENCE_GROWS_FOR: Span = Span::from_secs(24 * 3600);
/// An incomplete card counts as unfinished for this long after its newest file. There must be a
/// limit, because a card from which a video was deleted never becomes complete.
const CARD_UNFINISHED_FOR: Span = Span::from_secs(7 * 24 * 3600);

/// A file that meets a policy's conditions, and that isn't yet where the policy wants it.
#[derive(Debug)]
pub struct Planned<'a> {
    pub file: &'a Video,
    /// The cards to archive it for, as in [`crate::archive::Selection`].
    pub outcome: Result<Vec<Option<CardId>>, Skip>,
}

/// Why a policy doesn't archive a file that meets its conditions.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Skip {
    #[error("{0}")]
    Refused(Refusal),
    #[error("a user recently restored it, or cancelled archiving it")]
    UserChoice,
    #[error("it was restored for a job")]
    RestoredForJob,
    #[error("its card is not completely uploaded")]
    UnfinishedCard,
    #[error("its image sequence is still growing")]
    GrowingSequence,
}

struct Planner<'a> {
    catalog: &'a Catalog,
    policy: &'a Policy,
    archive: &'a Archive,
    now: Timestamp,
    /// The results of [`Self::is_card_due`].
    due_cards: BTreeMap<CardId, bool>,
    /// The results of [`Self::is_card_unfinished`].
    unfinished_cards: BTreeMap<CardId, bool>,
}

impl Catalog {
    /// The next files to inspect, and the position after them; `None` at the end of the library.
    pub fn scan_batch(&self, after: Option<VideoId>) -> (Vec<VideoId>, Option<VideoId>) {
        let files = self.originals_after(after).take(SCAN_AT_ONCE);
        let ids: Vec<VideoId> = files.map(|file| file.id).collect();
        let next = ids.get(SCAN_AT_ONCE - 1).copied();
        (ids, next)
    }

    /// What `policy` would do with these files if it were enabled. Ignores deleted files.
    pub fn plan_policy(
        &self,
        policy: &Policy,
        ids: &[VideoId],
        now: Timestamp,
    ) -> Vec<Planned<'_>> {
        let Some(archive) = self.archive(&policy.archive) else {
            return Vec::new();
        };
        let mut planner = Planner {
            catalog: self,
            policy,
            archive,
            now,
            due_cards: BTreeMap::new(),
            unfinished_cards: BTreeMap::new(),
        };
        let planned = ids.iter().filter_map(|id| {
            let file = self.file_for_policy(policy, *id)?;
            let outcome = planner.outcome(file)?;
            Some(Planned { file, outcome })
        });
        planned.collect()
    }

    /// The commands that apply `policy` to these files.
    pub fn policy_commands(
        &self,
        policy: &Policy,
        ids: &[VideoId],
        now: Timestamp,
    ) -> Vec<Command> {
        let mut files = Vec::new();
        for Planned { file, outcome } in self.plan_policy(policy, ids, now) {
            files.extend(outcome.into_iter().flatten().map(|card| (file.id, card)));
        }
        let batches = files.chunks(FILES_AT_ONCE);
        let commands =
            batches.map(|it| PolicyCommand::Apply(Box::new(policy.clone()), it.to_vec()));
        commands.map(Command::Policy).collect()
    }
}

impl Planner<'_> {
    fn outcome(&mut self, file: &Video) -> Option<Result<Vec<Option<CardId>>, Skip>> {
        let (catalog, archive, frees) = (self.catalog, self.archive, !self.policy.keep_local);
        let is_frame_list = file.sequence().is_some_and(|it| it.storage().is_none());
        if is_frame_list || !catalog.policy_covers(self.policy, file.project) {
            return None;
        }
        let slots = file.slots.iter().filter(|_| file.is_sidecar());
        let mut cards: BTreeSet<Option<CardId>> = slots.map(|slot| Some(slot.card)).collect();
        if cards.is_empty() {
            cards.insert(None);
        }
        let needs = |card| catalog.needs_archiving(file, card, archive, frees);
        cards.retain(|card| needs(*card) != Ok(false));
        if cards.is_empty() || !self.is_due(file) {
            return None;
        }
        cards.retain(|card| card.is_none_or(|card| self.is_card_due(card)));
        let refusal = needs(*cards.first()?).err();
        let skip = refusal.map(Skip::Refused).or_else(|| self.hold(file));
        Some(skip.map_or_else(|| Ok(cards.into_iter().collect()), Err))
    }

    /// Whether `file` meets the conditions. A pack or a part follows its video.
    fn is_due(&self, file: &Video) -> bool {
        let video = |id: &VideoId| self.catalog.video(*id);
        match file.kind() {
            FileKind::Media | FileKind::Document | FileKind::Sidecar => self.is_old(file),
            FileKind::FramePack(pack) => {
                matches!(pack.state, PackState::Pending | PackState::Listed)
                    && video(&pack.sequence).is_some_and(|it| self.is_old(it))
            }
            FileKind::SpanPart => {
                let mut owners = file.span().owners.iter().filter_map(video).peekable();
                owners.peek().is_some() && owners.all(|it| self.is_old(it)) && self.is_old(file)
            }
        }
    }

    fn is_old(&self, video: &Video) -> bool {
        let is_unused = |age: Span| !self.catalog.is_used_after(video, self.now - age);
        self.policy
            .older_than
            .is_none_or(|age| self.now.since(video.uploaded_at()) >= age)
            && self.policy.unused_for.is_none_or(is_unused)
    }

    /// Why the policy leaves `file` alone for now.
    fn hold(&mut self, file: &Video) -> Option<Skip> {
        let undone = self.policy.would_undo(file, self.now);
        if undone.is_some() || self.policy.keep_local {
            return undone;
        }
        if let Some(pack) = file.pack() {
            let changed_at = self.catalog.video(pack.sequence)?.uploaded_at();
            let is_growing = self.now.since(changed_at) < SEQUENCE_GROWS_FOR
                || self
                    .catalog
                    .pending_packs_of(pack.sequence)
                    .next()
                    .is_some();
            return is_growing.then_some(Skip::GrowingSequence);
        }
        let is_unfinished = file
            .slots
            .iter()
            .any(|slot| self.is_card_unfinished(slot.card));
        is_unfinished.then_some(Skip::UnfinishedCard)
    }

    /// Whether a card's other files are due. They wait for its last video, unless the policy
    /// copies everything.
    fn is_card_due(&mut self, card: CardId) -> bool {
        if let Some(is_due) = self.due_cards.get(&card) {
            return *is_due;
        }
        let (catalog, policy) = (self.catalog, self.policy);
        let mut videos = catalog.files_of_card(card).filter(|(_, it)| it.is_media());
        let is_due = (policy.keep_local && !policy.has_age())
            || videos.all(|(_, video)| {
                video.leaves_nodes()
                    || (catalog.policy_covers(policy, video.project)
                        && policy.would_undo(video, self.now).is_none()
                        && self.is_old(video))
            });
        self.due_cards.insert(card, is_due);
        is_due
    }

    fn is_card_unfinished(&mut self, id: CardId) -> bool {
        let (catalog, now) = (self.catalog, self.now);
        *self.unfinished_cards.entry(id).or_insert_with(|| {
            let Some(card) = catalog.card(id) else {
                return false;
            };
            let (mut stored, mut is_waiting, mut newest) =
                (card.empty.len(), false, card.created_at);
            for (path, file) in catalog.files_of_card(id) {
                stored += 1;
                is_waiting |= file.blob.is_none() || card.is_outdated(path, file);
                newest = newest.max(file.created_at);
            }
            let lacks_files = card.files.is_some_and(|all| stored < all as usize);
            (is_waiting || lacks_files) && now.since(newest) < CARD_UNFINISHED_FOR
        })
    }
}
