//! Pure: decides which files are compared with which checksum files (MHL), and records the results.
//!
//! A mismatch only flags a file. A new checksum file is itself due until a node has read it and
//! has named the files that it lists, because its folder can have many others.

use std::collections::BTreeSet;

use protocol::Record;
use protocol::id::{BlobHash, NodeId, VideoId};
use protocol::upload::Detect;

use super::location::{self, Location, Root};
use super::{Comparison, Problem, SidecarFile};
use crate::Catalog;
use crate::context::Context;
use crate::library::video::Video;

/// A file that has to be compared, or a checksum file that has to be read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ChecksumTask {
    pub file: VideoId,
    pub revision: u64,
    pub blob: BlobHash,
    pub size_bytes: u64,
    pub is_sequence: bool,
    /// The paths of the file that have checksum files above them.
    pub own: Vec<Coverage>,
    /// For a checksum file, the files below it.
    pub below: Vec<Coverage>,
}

/// One path of a file, and checksum files that may list it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Coverage {
    pub file: VideoId,
    /// For an image sequence, it ends with the pattern.
    pub path: String,
    pub is_sequence: bool,
    /// Oldest first.
    pub lists: Vec<SidecarFile>,
}

/// The result of a [`ChecksumTask`].
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Verification {
    pub file: VideoId,
    pub revision: u64,
    pub blob: BlobHash,
    pub comparison: Comparison,
    pub problem: Option<Problem>,
}

impl Catalog {
    /// Whether a file, or a frame of a sequence, doesn't match its checksum file.
    pub fn fails_checksum(&self, video: VideoId) -> bool {
        let found = self
            .video(video)
            .and_then(|file| self.checksum_problem(file));
        found.is_some_and(|(comparison, ..)| comparison == Comparison::Mismatch)
    }

    /// Whether a node has yet to compare a file with its checksum files, or to read a checksum file.
    /// A file that is only in a cold archive doesn't count until it is restored.
    pub fn awaits_checksum(&self, file: &Video) -> bool {
        let is_at_hand = |file: &Video| file.in_place.is_some() || !self.holders(file).is_empty();

        self.index.sidecars.due_checksums.contains(&file.id)
            && file.has_content()
            && is_at_hand(file)
            && self
                .packs_of(file.id)
                .all(|pack| pack.blob.is_none() || is_at_hand(pack))
    }

    /// Whether a file has to be compared with a checksum file, but no node can read it.
    pub fn is_checksum_blocked(&self, file: &Video) -> bool {
        self.index.sidecars.due_checksums.contains(&file.id)
            && !self.awaits_checksum(file)
            && !self.coverage(file).is_empty()
    }

    fn checksum_problem<'a>(&'a self, file: &'a Video) -> Option<(Comparison, &'a Video, &'a str)> {
        let pairing = file.pairing.as_deref()?;
        let (blob, comparison) = pairing.compared?;
        let (list, clause) = self.open_problem(&pairing.checksum)?;

        // A sequence that gets more frames stays flagged until it has been compared again.
        (file.blob == Some(blob) || pairing.checksum.is_due).then_some((comparison, list, clause))
    }

    /// Covers the parts of `video` too, because no list shows them.
    pub(super) fn checksum_warning(&self, video: &Video) -> Option<String> {
        let (file, (comparison, list, clause)) = std::iter::once(video)
            .chain(self.sources(video))
            .filter_map(|file| Some((file, self.checksum_problem(file)?)))
            .min_by_key(|(_, (comparison, ..))| *comparison != Comparison::Mismatch)?;

        Some(if comparison == Comparison::Mismatch {
            format!(
                "{:?} doesn't match the checksum file {:?}: {clause}. Upload it again from an intact copy. If the checksum file is outdated, delete it with `reelmesh rm {}`.",
                file.filename, list.filename, list.id
            )
        } else {
            format!(
                "The original wasn't verified, because {:?} can't be read as MHL: {clause}.",
                list.filename
            )
        })
    }

    /// The files that are due, each with the node that has it and should read it. With `None`, the
    /// leader reads it over the network.
    pub fn due_checksums<'a>(
        &'a self,
        offline: &'a BTreeSet<NodeId>,
    ) -> impl Iterator<Item = (VideoId, Option<NodeId>)> {
        let can_read = move |node: &NodeId| {
            self.index.voters_and_learners.contains(node) && !offline.contains(node)
        };

        self.index
            .sidecars
            .due_checksums
            .iter()
            .filter_map(move |id| {
                let file = self.video(*id).filter(|file| self.awaits_checksum(file))?;
                Some((*id, self.media_holders(file).into_iter().find(can_read)))
            })
    }

    /// `None` unless the file is due.
    pub fn checksum_task(&self, id: VideoId) -> Option<ChecksumTask> {
        let file = self.video(id)?;
        let pairing = file
            .pairing
            .as_deref()
            .filter(|state| state.checksum.is_due)?;
        let places = location::all(file);
        let below = places
            .iter()
            .filter_map(|place| self.files_below(file, place, needs_comparing));

        Some(ChecksumTask {
            file: id,
            revision: pairing.checksum.revision,
            blob: file.blob?,
            size_bytes: file.size_bytes,
            is_sequence: file.sequence.is_some(),
            own: self.coverage(file),
            below: below.flatten().collect(),
        })
    }

    /// Marks a file as due if it is a checksum file or is below one. Returns whether it did.
    pub(super) fn request_verification(&mut self, context: &mut Context, id: VideoId) -> bool {
        let file = self.video(id).filter(|file| {
            !self.index.sidecars.checksums.is_empty()
                && (is_checksum_file(file) || !self.coverage(file).is_empty())
        });
        let Some(mut file) = file.map(|file| (**file).clone()) else {
            return false;
        };

        file.pairing_mut().checksum.request();
        self.put_video(context, file);
        true
    }

    /// Returns whether the report was still awaited.
    pub(super) fn finish_verification(
        &mut self,
        context: &mut Context,
        report: Verification,
    ) -> bool {
        let Ok(mut file) = self.video_or_refuse(report.file) else {
            return false;
        };
        let pairing = file.pairing_mut();
        if !pairing.checksum.awaits(report.revision) {
            return false;
        }

        // Renaming or moving a damaged file doesn't repair it.
        let stays_flagged = report.comparison == Comparison::Incomplete
            && pairing.compared == Some((report.blob, Comparison::Mismatch))
            && self
                .video(report.file)
                .is_some_and(|file| file.sequence.is_none());
        if stays_flagged {
            pairing.checksum.is_due = false;
        } else {
            pairing.checksum.finish(report.problem);
            pairing.compared = Some((report.blob, report.comparison));
        }

        self.put_video(context, file);
        true
    }

    fn coverage(&self, file: &Video) -> Vec<Coverage> {
        if needs_comparing(file) {
            self.checksum_files_above(file)
        } else {
            Vec::new()
        }
    }

    pub(super) fn checksum_files_above(&self, file: &Video) -> Vec<Coverage> {
        let mut found = Vec::new();
        for place in self.current_locations(file) {
            let mut lists: Vec<_> = std::iter::successors(place.parent(), Location::parent)
                .filter_map(|folder| self.index.sidecars.checksums.get(&folder))
                .flatten()
                .filter_map(|(id, path)| Some((self.video(*id)?, path)))
                .filter(|(list, _)| place.root.relates(list, file) && !self.is_from_guest(list.id))
                .collect();
            lists.sort_by_key(|(list, _)| list.created_at);

            if !lists.is_empty() {
                let lists = lists
                    .into_iter()
                    .filter_map(|(list, path)| SidecarFile::new(list, path));
                found.push(Coverage {
                    file: file.id,
                    path: place.path,
                    is_sequence: file.sequence.is_some(),
                    lists: lists.collect(),
                });
            }
        }
        found
    }

    /// The wanted files in the folder that `list` describes, if it is a checksum file at `place`.
    pub(super) fn files_below(
        &self,
        list: &Video,
        place: &Location,
        is_wanted: fn(&Video) -> bool,
    ) -> Option<Vec<Coverage>> {
        let folder = base(list, place)?;
        let prefix = Location::new(folder.root.clone(), &folder.path, "");
        let sidecar = SidecarFile::new(list, &place.path)?;

        // All earlier cards can have this source folder, and `Root::relates` rejects their files.
        let only_sequences = matches!(folder.root, Root::Source(_)) && !list.slots.is_empty();
        let entries = self.index.sidecars.below(&prefix, only_sequences);
        let mut files: Vec<(&str, VideoId)> = entries
            .map(|(place, id)| (place.path.as_str(), *id))
            .collect();
        match &folder.root {
            Root::Card(card) => files.extend(
                self.files_of_card(*card)
                    .map(|(path, file)| (path, file.id)),
            ),
            Root::Storage(storage) => {
                let ids = self.index.in_place.below(storage, &folder.path);
                files.extend(ids.filter_map(|id| {
                    Some((self.video(id)?.in_place.as_deref()?.path.as_str(), id))
                }));
            }
            Root::Source(_) | Root::Unknown(_) => {}
        }

        let found = files.into_iter().filter_map(|(path, id)| {
            let file = self.video(id).filter(|_| path.starts_with(&prefix.path))?;
            (folder.root.relates(list, file) && is_wanted(file)).then(|| Coverage {
                file: id,
                path: path.to_owned(),
                is_sequence: file.sequence.is_some(),
                lists: vec![sidecar.clone()],
            })
        });
        Some(found.collect())
    }
}

/// The folder that `file` describes, if it is a checksum file at `place`.
pub(super) fn base(file: &Video, place: &Location) -> Option<Location> {
    if !(place.has_extension("mhl") && file.detects(Detect::CHECKSUMS) && file.has_content()) {
        return None;
    }

    // ASC MHL keeps its checksum files in a subfolder.
    let folder = place.parent()?;
    if folder.name() == "ascmhl" {
        folder.parent()
    } else {
        Some(folder)
    }
}

fn is_checksum_file(file: &Video) -> bool {
    location::all(file)
        .iter()
        .any(|place| base(file, place).is_some())
}

/// Content that has matched once is intact, whatever a later delivery lists for its path.
fn needs_comparing(file: &Video) -> bool {
    let compared = file.pairing.as_deref().and_then(|state| state.compared);
    file.has_content()
        && compared != file.blob.zip(Some(Comparison::Intact))
        && !is_checksum_file(file)
}
