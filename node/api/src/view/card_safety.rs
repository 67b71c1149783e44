//! Decides whether a camera card is safe to erase.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use api_types as body;
use catalog::Catalog;
use catalog::access::users::Permissions;
use catalog::library::video::Video;
use catalog::placement::Holding;
use catalog::upload::card::Card;
use catalog::upload::offline::ItemId;
use coordinator::offline::Pending;
use node_base::checksum_files::base;
use protocol::id::{CardId, NodeId};
use protocol::safety::{CopyShortfall, OriginalSafety, SafetyState};
use protocol::upload::Detect;
use protocol::upload::card::camera_root_in;

use super::card::shots;
use super::card_gaps::{Gaps, has_hidden_files, second_cards};

/// A card with its safety, and those of the `checksum_gaps` that the client can see. They are `None`
/// if its checksum files can't be read at the moment.
pub(crate) fn card(
    catalog: &Catalog,
    pending: &Pending,
    permissions: &Permissions,
    card: &Card,
    checksum_gaps: Option<&[String]>,
    is_online: &impl Fn(NodeId) -> bool,
) -> (body::upload::card::Card, Vec<String>) {
    let files: Vec<_> = catalog.files_of_card(card.id).collect();
    let mut tally = Tally::of(catalog, card, &files, is_online);
    tally.hides_counts = has_hidden_files(catalog, permissions, card.id);
    tally.unverified += u32::from(checksum_gaps.is_none());
    tally.unverified_offline = std::iter::once(card.id)
        .chain(second_cards(catalog, card.id))
        .map(|card| count_unverified_offline(catalog, pending, card))
        .sum();

    let mut warnings = checksum_gaps.unwrap_or_default().to_vec();
    if tally.hides_counts && !warnings.is_empty() {
        warnings =
            vec!["A checksum file lists files that are missing, or cannot be used.".to_owned()];
    }

    let count_max = if tally.hides_counts { 1 } else { u32::MAX };
    let is_stored = tally.obstacle().is_none();
    let (safe_to_erase, safety_detail) = tally.assess(warnings.first().map(String::as_str));
    let shots = shots(catalog, permissions, card.id);
    let mut shown = body::upload::card::Card {
        id: card.id,
        name: card.name.clone(),
        created_at: card.created_at,
        videos: 0,
        image_sequences: shots.len() as u64,
        other_files: card.empty.len() as u64,
        size_bytes: shots.iter().map(|shot| shot.size_bytes).sum(),
        safe_to_erase,
        shortfall: tally.shortfall.filter(|_| is_stored),
        is_single_copy: is_stored && tally.is_single_copy,
        is_partial: !safe_to_erase && tally.assess(None).0,
        safety_detail,
        archive: super::archive::of_card(catalog, permissions, card.id, &files),
        is_camera_card: false,
        verifying_files: tally.verifying_files().min(count_max),
        mismatched_files: tally.mismatched.min(count_max),
        progress: None,
    };
    for &(path, file) in files
        .iter()
        .filter(|(_, file)| permissions.sees(file.project))
    {
        shown.is_camera_card = shown.is_camera_card || camera_root_in(&card.name, path) == Some("");
        if file.is_media() {
            shown.videos += 1;
        } else {
            shown.other_files += 1;
        }
        shown.size_bytes += file.size_bytes;
    }
    (shown, warnings)
}

/// Number of a card's files that nothing has compared with its checksum files, because nodes do that
/// only after a sync. The CLI and watch folders compare files first, and only they send a file key.
fn count_unverified_offline(catalog: &Catalog, pending: &Pending, card: CardId) -> u32 {
    let is_unverified = |file: &Video| {
        catalog.is_waiting_to_sync(file.id)
            && pending
                .get(ItemId::File(file.id))
                .and_then(|item| item.as_file()?.key)
                .is_none()
    };
    let has_checksum_file = catalog
        .files_of_card(card)
        .any(|(path, file)| file.detects(Detect::CHECKSUMS) && base(Path::new(path)).is_some());

    catalog
        .files_of_card(card)
        .map(|(_, file)| u32::from(has_checksum_file && is_unverified(file)))
        .sum()
}

/// The files of a card by their safety, including those in projects that the client can't see.
#[derive(Debug, Default)]
struct Tally {
    /// Number of files that the card must have.
    expected: Option<u32>,
    complete: u32,
    uploading: u32,
    /// Whether the file count may include the shots, as it does below format level 5. It can't be
    /// lowered, because a count doesn't tell a shot from a file that was skipped or never sent.
    may_count_shots: bool,
    /// Complete files that lack a required copy, including the lost ones.
    at_risk: u32,
    lost: u32,
    /// Files and shots that differ from a checksum file.
    mismatched: u32,
    /// Files and shots that haven't been compared with their checksum files yet.
    unverified: u32,
    /// Files that will be compared only after they have synced.
    unverified_offline: u32,
    /// Files and shots that must be restored before they can be compared.
    unverifiable: u32,
    /// Files whose content has changed in the client's folder.
    outdated: u32,
    /// Files that went to another card because their paths were taken, and that aren't safe.
    displaced: u32,
    waiting_to_sync: u32,
    /// The fewest available copies that any file has.
    copies: Option<u32>,
    shortfall: Option<CopyShortfall>,
    is_single_copy: bool,
    /// Whether the client can't see all the files.
    hides_counts: bool,
}

impl Tally {
    fn of(
        catalog: &Catalog,
        card: &Card,
        files: &[(&str, &Arc<Video>)],
        is_online: &impl Fn(NodeId) -> bool,
    ) -> Self {
        let gaps = Gaps::of(catalog, card, files);
        let mut tally = Self {
            expected: gaps.expected,
            outdated: u32::try_from(gaps.outdated.len()).unwrap_or(u32::MAX),
            complete: u32::try_from(card.empty.len()).unwrap_or(u32::MAX),
            ..Self::default()
        };
        // The files of a card have only a few different holdings, so each is assessed once.
        let mut assessed = BTreeMap::new();
        for &(_, file) in files {
            let safety = Holding::of(file).and_then(|holding| {
                let known = assessed.entry(holding);
                known
                    .or_insert_with(|| catalog.safety(file, is_online))
                    .as_ref()
            });
            tally.add(catalog, file, safety);
        }
        // A shot counts as one file, which is as safe as its least safe pack.
        for shot in catalog.shots_of_card(card.id) {
            tally.may_count_shots = gaps.missing.is_empty();
            tally.expected = tally.expected.map(|files| files.saturating_add(1));
            tally.add(catalog, shot, catalog.safety(shot, is_online).as_ref());
        }
        for other in second_cards(catalog, card.id) {
            for (_, file) in catalog.files_of_card(other) {
                let safety = catalog.safety(file, is_online);
                let safety = safety.filter(|safety| safety.state == SafetyState::Safe);
                tally.mismatched += u32::from(catalog.fails_checksum(file.id));
                tally.unverified += u32::from(catalog.awaits_checksum(file));
                tally.unverifiable += u32::from(catalog.is_checksum_blocked(file));
                tally.displaced += u32::from(safety.is_none());
                tally.is_single_copy |= safety.as_ref().is_some_and(|safety| safety.is_single_copy);
                let shortfall = safety.and_then(|safety| safety.shortfall);
                tally.shortfall = CopyShortfall::worst(tally.shortfall, shortfall);
            }
        }
        tally
    }

    fn add(&mut self, catalog: &Catalog, file: &Video, safety: Option<&OriginalSafety>) {
        let Some(safety) = safety else {
            self.uploading += 1;
            return;
        };

        let (state, copies) = (safety.state, safety.available_copies);
        self.shortfall = CopyShortfall::worst(self.shortfall, safety.shortfall);
        self.is_single_copy |= safety.is_single_copy;
        self.complete += 1;
        self.at_risk += u32::from(state != SafetyState::Safe);
        self.lost += u32::from(state == SafetyState::Lost);
        self.waiting_to_sync += u32::from(catalog.is_waiting_to_sync(file.id));
        self.copies = Some(self.copies.map_or(copies, |fewest| fewest.min(copies)));
        self.mismatched += u32::from(catalog.fails_checksum(file.id));
        self.unverified += u32::from(catalog.awaits_checksum(file));
        self.unverifiable += u32::from(catalog.is_checksum_blocked(file));
    }

    /// Number of unverified files, if the card is otherwise stored.
    fn verifying_files(&self) -> u32 {
        let verified = Self {
            unverified: 0,
            ..*self
        };
        if verified.obstacle().is_none() {
            self.unverified
        } else {
            0
        }
    }

    /// Whether the card is safe to erase, and the reason in full sentences. They avoid the word
    /// "card", because they are also shown for ordinary folders.
    fn assess(&self, checksum_gap: Option<&str>) -> (bool, String) {
        let problem = self.obstacle().or_else(|| self.too_few_copies());
        let problems: Vec<&str> = checksum_gap.into_iter().chain(problem.as_deref()).collect();

        let mut detail = if !problems.is_empty() {
            problems.join(" ")
        } else if self.copies.is_none() {
            "It has only empty files.".to_owned()
        } else {
            format!(
                "Every file is stored, with at least {}.",
                self.fewest_copies()
            )
        };
        if self.waiting_to_sync > 0 && self.obstacle().is_none() {
            detail.push_str(" The upload is waiting to sync.");
        }
        (problems.is_empty(), detail)
    }

    fn fewest_copies(&self) -> String {
        match self.copies.unwrap_or(0) {
            1 => "1 verified copy".to_owned(),
            copies => format!("{copies} verified copies"),
        }
    }

    /// Says so if the files have all the copies that they will get, but fewer than configured.
    fn too_few_copies(&self) -> Option<String> {
        let single = || self.is_single_copy.then(|| "only 1 copy".to_owned());
        let copies = self
            .shortfall
            .map(CopyShortfall::with_reason)
            .or_else(single)?;
        Some(format!(
            "Every uploaded file is stored, but with {copies}. Keep the source or another backup."
        ))
    }

    /// Why the uploaded folder isn't stored and verified yet.
    fn obstacle(&self) -> Option<String> {
        let (complete, stored) = (self.complete, self.complete + self.uploading);
        let total = self.expected.map_or(stored, |files| files.max(stored));
        let copies = self.fewest_copies();
        let share = |files: u32| {
            if self.hides_counts {
                "some of its files".to_owned()
            } else {
                format!("{files} of its {total} files")
            }
        };

        let problem = if self.lost > 0 {
            format!(
                "No node has a copy of {}. Upload it again to repair them.",
                share(self.lost)
            )
        } else if self.mismatched > 0 {
            format!(
                "A checksum file doesn't match {}. Copy them from their source again, and repeat the upload.",
                share(self.mismatched)
            )
        } else if total > stored {
            let hint = if self.may_count_shots {
                " An upload before format level 5 also counted image sequences as missing. To reset the count, run `reelmesh cards rm` and upload all its files again."
            } else {
                ""
            };
            format!(
                "Only {} are stored. The others haven't been uploaded, were skipped or were deleted.{hint}",
                share(complete)
            )
        } else if self.uploading > 0 {
            format!("Only {} have finished uploading.", share(complete))
        } else if self.outdated > 0 {
            format!(
                "The latest version of {} hasn't been uploaded. Repeat the upload.",
                share(self.outdated)
            )
        } else if self.displaced > 0 {
            format!(
                "Some files were stored separately because their paths were taken. Required copies are missing for {} of them.",
                if self.hides_counts {
                    "some".to_owned()
                } else {
                    self.displaced.to_string()
                }
            )
        } else if self.at_risk > 0 {
            format!(
                "Required copies are missing for {}. The least protected file has {copies} online.",
                share(self.at_risk)
            )
        } else if self.expected.is_none() {
            "Files may be missing, because it was recovered or its uploader didn't report a file count. If you still have the source, upload it again to check it.".to_owned()
        } else if self.unverifiable > 0 {
            format!(
                "Restore its originals from the archive, so that {} can be verified with a checksum file.",
                share(self.unverifiable)
            )
        } else if self.unverified_offline > 0 {
            "Its files will be verified with a checksum file once the upload has synced. Keep the source until then.".to_owned()
        } else if self.unverified > 0 {
            "Its files are still being verified with a checksum file.".to_owned()
        } else {
            return None;
        };
        Some(problem)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn assess(change: impl FnOnce(&mut Tally)) -> (bool, String) {
        let mut tally = Tally {
            expected: Some(3),
            complete: 3,
            copies: Some(2),
            ..Tally::default()
        };
        change(&mut tally);
        tally.assess(None)
    }

    #[test]
    fn a_safe_card_states_its_number_of_copies() {
        let detail = |copies| format!("Every file is stored, with at least {copies}.");
        assert_eq!(assess(|_| ()), (true, detail("2 verified copies")));
        let single = assess(|tally| tally.copies = Some(1));
        assert_eq!(single, (true, detail("1 verified copy")));
    }

    #[test]
    fn a_card_with_fewer_copies_than_configured_is_unsafe() {
        let shortfall = Some(CopyShortfall {
            copies: 1,
            configured_copies: 2,
        });
        let detail = "Every uploaded file is stored, but with only 1 copy, because the cluster has too few nodes for the configured 2. Keep the source or another backup.";
        let found = assess(|tally| tally.shortfall = shortfall);
        assert_eq!(found, (false, detail.to_owned()));
    }

    #[test]
    fn a_card_with_one_copy_in_an_archive_is_unsafe() {
        let detail = "Every uploaded file is stored, but with only 1 copy. Keep the source or another backup.";
        let found = assess(|tally| tally.is_single_copy = true);
        assert_eq!(found, (false, detail.to_owned()));
    }

    #[test]
    fn any_missing_file_or_copy_makes_a_card_unsafe() {
        let check = |change: fn(&mut Tally), start: &str| {
            let (is_safe, detail) = assess(change);
            assert!(!is_safe && detail.starts_with(start), "{detail}");
            assert!(!detail.contains("card"), "{detail}");
        };
        check(|it| it.expected = None, "Files may be missing");
        check(
            |it| it.expected = Some(4),
            "Only 3 of its 4 files are stored",
        );
        check(|it| it.uploading = 1, "Only 3 of its 4 files have finished");
        check(|it| it.mismatched = 1, "A checksum file doesn't match 1 of");
        check(|it| it.unverified = 1, "Its files are still being verified");
        check(|it| it.unverifiable = 1, "Restore its originals");
        check(
            |it| (it.mismatched, it.hides_counts) = (1, true),
            "A checksum file doesn't match some of its files.",
        );
        check(|it| it.outdated = 1, "The latest version of 1 of");
        check(|it| it.displaced = 1, "Some files were stored separately");
        check(|it| it.at_risk = 1, "Required copies are missing for 1 of");
        check(
            |it| (it.at_risk, it.lost) = (1, 1),
            "No node has a copy of 1",
        );
    }
}
