//! Moves imported checksum files (MHL) away, once no file or frame is left for them to verify.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use node_base::checksum_files;
use node_base::listing::skipped::Reason;
use node_base::listing::stable_files::FileStamp;
use protocol::time::Timestamp;

use super::Service;
use super::journal::Journal;

impl Service {
    /// `all` is the listing from the start of this poll, so it can have files that are now moved.
    pub(super) async fn put_away_checksum_files(
        &self,
        journal: &mut Journal,
        all: &BTreeMap<PathBuf, FileStamp>,
        now: Timestamp,
    ) {
        if !self.options.put_away {
            return;
        }

        for (path, stamp) in all {
            let known = journal.known();
            let Some((base, file)) = checksum_files::base(path).zip(known.get(path)) else {
                continue;
            };
            // A checksum file outside a card stays, because the files that it lists can arrive later.
            let is_on_card = file.card.is_some();
            let can_move = is_on_card || self.options.pattern.is_match(path);
            if !can_move || file.is_deferred || !known.has(path, stamp) {
                continue;
            }

            let has_files = all
                .range(base.to_owned()..)
                .take_while(|(other, _)| other.starts_with(base))
                .filter(|(other, listed)| listed.size_bytes > 0 && self.options.moves(other))
                .filter(|(other, listed)| {
                    is_on_card || self.plan.selects(&self.options, other, listed)
                })
                .any(|(other, listed)| {
                    known.get(other).is_none_or(|imported| {
                        imported.aside.is_none() || imported.stamp != *listed
                    })
                });
            if !has_files && !self.has_frames_in(base) {
                let file = file.clone();
                let whole = self.options.path.join(path);
                self.put_away(journal, path.clone(), whole, file, now).await;
            }
        }
    }

    fn has_frames_in(&self, folder: &Path) -> bool {
        self.skipped
            .range(folder.to_owned()..)
            .take_while(|(path, _)| path.starts_with(folder))
            .any(|(_, reason)| *reason == Reason::Sequence)
    }
}
