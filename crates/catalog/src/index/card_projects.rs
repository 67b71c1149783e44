//! Pure: index of the projects in which each card has files.

use protocol::id::{CardId, ProjectId};

use crate::library::video::Video;
use crate::persistent::Map;

/// The number of paths of each card in each project.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct CardProjectIndex(Map<(CardId, ProjectId), usize>);

impl CardProjectIndex {
    pub(crate) fn of_card(&self, card: CardId) -> impl Iterator<Item = ProjectId> {
        self.0
            .range((card, ProjectId::LEAST)..)
            .map_while(move |(key, _)| (key.0 == card).then_some(key.1))
    }

    /// Updates the index when `old` is replaced by `new`.
    pub(super) fn updated(&mut self, old: Option<&Video>, new: Option<&Video>) {
        if keys(old).eq(keys(new)) {
            return;
        }

        for key in keys(old) {
            if let Some(paths) = self.0.remove(&key)
                && paths > 1
            {
                self.0.insert(key, paths - 1);
            }
        }
        for key in keys(new) {
            *self.0.entry(key).or_default() += 1;
        }
    }
}

fn keys(file: Option<&Video>) -> impl Iterator<Item = (CardId, ProjectId)> {
    file.into_iter()
        .flat_map(|file| file.slots.iter().map(move |slot| (slot.card, file.project)))
}
