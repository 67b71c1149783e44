//! Incrementally updates the set of desired files from changes in the catalogue.

use std::collections::BTreeSet;

use catalog::Effect;
use coordinator::raft::Handle;
use node_base::config::FileKind;
use protocol::id::{CardId, VideoId};
use tokio::sync::broadcast;
use tokio::sync::broadcast::error::TryRecvError;

use super::desired::{DesiredFiles, Rules};

/// Videos read per batch. It is limited because reading blocks changes to the catalogue.
const VIDEOS_AT_ONCE: usize = 500;

/// Tracks changes to the catalogue since the last update.
#[derive(Debug)]
pub(super) struct ChangeTracker {
    effects: broadcast::Receiver<Effect>,
    /// Whether the next update must scan the whole catalogue.
    is_unknown: bool,
}

impl ChangeTracker {
    pub(super) fn new(catalog: &Handle) -> Self {
        Self {
            effects: catalog.effects(),
            is_unknown: true,
        }
    }

    /// Makes the next update scan the whole catalogue.
    pub(super) fn forget(&mut self) {
        self.is_unknown = true;
    }

    /// Updates `desired`. Returns whether the folder has to be compared with it again.
    pub(super) async fn update(
        &mut self,
        catalog: &Handle,
        rules: &Rules,
        desired: &mut DesiredFiles,
    ) -> bool {
        let mut videos = BTreeSet::new();
        let (mut proxies, mut subclips) = (BTreeSet::new(), BTreeSet::new());
        let mut generations = BTreeSet::new();
        let mut has_deletions = false;
        loop {
            match self.effects.try_recv() {
                Ok(Effect::VideoChanged(video)) => drop(videos.insert(video)),
                Ok(Effect::ProxyChanged(proxy)) => drop(proxies.insert(proxy)),
                Ok(Effect::GenerationChanged(id)) => drop(generations.insert(id)),
                Ok(Effect::SubclipChanged(subclip)) => drop(subclips.insert(subclip)),
                Ok(
                    Effect::VideoDeleted { video, .. }
                    | Effect::ProxyDeleted { video, .. }
                    | Effect::SubclipDeleted { video, .. },
                ) => {
                    has_deletions = true;
                    videos.insert(video);
                }
                Ok(Effect::TrashChanged) => has_deletions = true,
                Ok(_) => {}
                Err(TryRecvError::Lagged(_)) => self.is_unknown = true,
                Err(TryRecvError::Empty | TryRecvError::Closed) => break,
            }
        }
        if self.is_unknown {
            *desired = DesiredFiles::default();
            self.is_unknown = false;
            let mut after = None;
            loop {
                let ids = catalog.read(|all| {
                    let ids = all.videos_after(after).take(VIDEOS_AT_ONCE);
                    ids.map(|video| video.id).collect::<Vec<_>>()
                });
                let Some(last) = ids.last() else {
                    break;
                };
                after = Some(*last);
                update_videos(catalog, rules, desired, &ids);
                tokio::task::yield_now().await;
            }
            update_lists(catalog, rules, desired, None);
            return true;
        }
        catalog.read(|all| {
            let files = generations.into_iter();
            videos.extend(files.filter_map(|id| Some(all.spec_of(id)?.video)));
            videos.extend(
                proxies
                    .into_iter()
                    .filter_map(|id| Some(all.proxy(id)?.video)),
            );
            videos.extend(
                subclips
                    .into_iter()
                    .filter_map(|id| Some(all.subclip(id)?.video)),
            );
        });
        if videos.is_empty() && !has_deletions {
            return false;
        }
        let videos: Vec<VideoId> = videos.into_iter().collect();
        let is_changed = update_videos(catalog, rules, desired, &videos);
        // The cards of deleted videos can no longer be looked up, so a deletion updates all cards.
        let cards = (!has_deletions).then(|| {
            catalog.read(|all| {
                let videos = videos.iter().filter_map(|id| all.video(*id));
                let slots = videos.flat_map(|video| &video.slots);
                slots.map(|slot| slot.card).collect()
            })
        });
        update_lists(catalog, rules, desired, cards) || is_changed || has_deletions
    }
}

fn update_videos(
    catalog: &Handle,
    rules: &Rules,
    desired: &mut DesiredFiles,
    ids: &[VideoId],
) -> bool {
    let mut is_changed = false;
    for ids in ids.chunks(VIDEOS_AT_ONCE) {
        catalog.read(|all| {
            for id in ids {
                is_changed |= desired.update(all, rules, *id);
            }
        });
    }
    is_changed
}

/// Updates the checksum files of `cards`, or of all cards if it is `None`.
fn update_lists(
    catalog: &Handle,
    rules: &Rules,
    desired: &mut DesiredFiles,
    cards: Option<BTreeSet<CardId>>,
) -> bool {
    if !rules.files.contains(&FileKind::ChecksumFiles) {
        return false;
    }
    let cards = cards.unwrap_or_else(|| {
        let mut cards: BTreeSet<CardId> = desired.lists.keys().copied().collect();
        catalog.read(|all| cards.extend(all.cards().map(|card| card.id)));
        cards
    });
    let mut is_changed = false;
    for card in cards {
        is_changed |= catalog.read(|all| desired.update_list(all, rules, card));
    }
    is_changed
}
