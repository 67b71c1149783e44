//! Pure: the table of charges, by video.

use protocol::id::{BlobHash, VideoId};

use super::link::is_link_account;
use super::quota::Charge;
use crate::persistent::Map;

/// Each charge is stored once. An index by account would nearly double the table's size.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct ChargeTable {
    of_members: Map<VideoId, Charge>,
    /// Separate, because every list of upload links reads them.
    of_links: Map<VideoId, Charge>,
    /// The number of charges of each account that has any.
    counts: Map<BlobHash, usize>,
}

impl ChargeTable {
    pub(crate) fn get(&self, video: VideoId) -> Option<&Charge> {
        self.of_members
            .get(&video)
            .or_else(|| self.of_links.get(&video))
    }

    pub(crate) fn insert(&mut self, charge: Charge) {
        self.remove(charge.video);

        *self.counts.entry(charge.token).or_default() += 1;
        if is_link_account(&charge.token) {
            self.of_links.insert(charge.video, charge);
        } else {
            self.of_members.insert(charge.video, charge);
        }
    }

    pub(crate) fn remove(&mut self, video: VideoId) -> Option<Charge> {
        let charge = self
            .of_members
            .remove(&video)
            .or_else(|| self.of_links.remove(&video))?;

        if let Some(count) = self.counts.remove(&charge.token)
            && count > 1
        {
            self.counts.insert(charge.token, count - 1);
        }
        Some(charge)
    }

    /// All charges in the order of their videos, as snapshots store them.
    pub(crate) fn values(&self) -> impl Iterator<Item = &Charge> {
        let mut members = self.of_members.values().peekable();
        let mut links = self.of_links.values().peekable();

        std::iter::from_fn(move || {
            links
                .next_if(|link| members.peek().is_none_or(|other| link.video < other.video))
                .or_else(|| members.next())
        })
    }

    pub(crate) fn of_links(&self) -> impl Iterator<Item = &Charge> {
        self.of_links.values()
    }

    /// Scans until it has found the account's last charge.
    pub(crate) fn of_account(&self, account: BlobHash) -> Vec<Charge> {
        self.of_links
            .values()
            .chain(self.of_members.values())
            .filter(|charge| charge.token == account)
            .take(self.counts.get(&account).copied().unwrap_or(0))
            .copied()
            .collect()
    }
}
