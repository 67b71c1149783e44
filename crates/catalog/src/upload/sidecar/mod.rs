//! Pure: pairs grade files and checksum files with their media, in any order of arrival.
//!
//! `apply` can't read a file, so it only marks the media as due. A node then reads the files and
//! reports the result with the revision that it saw, so that an outdated report is ignored.

mod checksum;
mod grade;
pub(crate) mod index;
mod lifecycle;
pub(crate) mod location;

use protocol::Record;
use protocol::id::{BlobHash, VideoId};

pub use self::checksum::{ChecksumTask, Coverage, Verification};
pub use self::grade::{GradeTask, Grading};

use self::grade::GradeOrigin;
use crate::context::Context;
use crate::library::video::Video;
use crate::outcome::Reply;
use crate::{Catalog, Command};

/// A longer description of a problem is cut off, because it can quote a file.
const PROBLEM_BYTES: usize = 600;

/// Reports of the nodes that read sidecar files. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum SidecarCommand {
    /// A grade file has been read for a video.
    Graded(Box<Grading>) = 0,
    /// A new checksum file lists these files.
    Verify(Vec<VideoId>) = 1,
    /// Files have been compared with their checksum files.
    Verified(Vec<Verification>) = 2,
}

/// What a file has got from its sidecar files. Most files have no such record.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Pairing {
    grade: Check,
    grade_origin: GradeOrigin,
    checksum: Check,
    /// The original that was last compared, and the result.
    compared: Option<(BlobHash, Comparison)>,
}

/// The state of the work for one kind of sidecar file.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
struct Check {
    revision: u64,
    is_due: bool,
    problem: Option<Problem>,
}

/// The result of comparing an original with its checksum files. Append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum Comparison {
    /// The file, or one of its frames, has no checksum.
    Incomplete = 0,
    Intact = 1,
    Mismatch = 2,
}

/// Why a sidecar file couldn't be used, or doesn't match.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Problem {
    file: VideoId,
    clause: String,
}

/// A sidecar file that a node has to read.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct SidecarFile {
    pub id: VideoId,
    pub path: String,
    pub blob: BlobHash,
    pub size_bytes: u64,
}

impl From<SidecarCommand> for Command {
    fn from(command: SidecarCommand) -> Self {
        Self::Sidecar(command)
    }
}

impl Check {
    const fn request(&mut self) {
        self.revision = self.revision.wrapping_add(1);
        self.is_due = true;
    }

    const fn awaits(&self, revision: u64) -> bool {
        self.is_due && self.revision == revision
    }

    fn finish(&mut self, problem: Option<Problem>) {
        self.is_due = false;
        self.problem = problem;
    }
}

impl Problem {
    pub fn new(file: VideoId, clause: &str) -> Self {
        let kept = clause
            .char_indices()
            .take_while(|(at, _)| *at < PROBLEM_BYTES);
        let clause = kept.map(|(_, character)| character).collect();
        Self { file, clause }
    }
}

impl SidecarFile {
    fn new(file: &Video, path: &str) -> Option<Self> {
        Some(Self {
            id: file.id,
            path: path.to_owned(),
            blob: file.blob?,
            size_bytes: file.size_bytes,
        })
    }
}

impl Video {
    fn pairing_mut(&mut self) -> &mut Pairing {
        self.pairing.get_or_insert_default()
    }

    /// Whether the original is complete, hashed, and not missing from its external storage.
    /// A bucket's files are hashed only within its read budget.
    fn has_content(&self) -> bool {
        self.blob.is_some()
            && !self.is_unread()
            && (self.in_place.is_none() || self.state_in_place().is_some())
    }
}

impl Catalog {
    /// The warnings about the sidecar files of `video`.
    pub fn sidecar_warnings(&self, video: &Video) -> Vec<String> {
        let subtitles = self.unconfirmed_subtitles(video).into_iter().map(|file| {
            format!(
                "The subtitle file {:?} came through an upload link, so it isn't used yet. To use it, run `reelmesh transcripts attach {} {}`.",
                file.filename, video.id, file.id
            )
        });

        let problems = [self.checksum_warning(video), self.grade_warning(video)];
        problems.into_iter().flatten().chain(subtitles).collect()
    }

    /// The problem that `check` has found, for as long as its sidecar file exists.
    fn open_problem<'a>(&'a self, check: &'a Check) -> Option<(&'a Video, &'a str)> {
        let problem = check.problem.as_ref()?;
        let file = self.video(problem.file).filter(|file| file.has_content())?;
        Some((&**file, problem.clause.as_str()))
    }

    /// Queues `new` if it may pair with other files than `old` did.
    pub(crate) fn queue_pairing(&self, context: &mut Context, old: Option<&Video>, new: &Video) {
        let is_enabled = self.level.pairs_sidecars() && !self.is_local_view();
        if is_enabled && !old.is_some_and(|old| location::pairs_alike(old, new)) {
            context.files_to_pair.insert(new.id);
        }
    }

    /// Pairs the queued files. This runs after each command.
    pub(crate) fn pair_sidecars(&mut self, context: &mut Context) {
        for id in std::mem::take(&mut context.files_to_pair) {
            self.request_grades(context, id);
            self.request_verification(context, id);

            // A video is joined when its probe ends, but metadata and P2 audio files have no probe.
            let file = self.video(id);
            if file.is_some_and(|file| file.is_sidecar() && file.slots.is_empty()) {
                self.card_file_changed(context, id);
            }
        }
    }

    pub(crate) fn apply_sidecars(
        &mut self,
        context: &mut Context,
        command: SidecarCommand,
    ) -> Reply {
        let mut is_changed = false;
        match command {
            SidecarCommand::Graded(grading) => is_changed = self.finish_grading(context, *grading),
            SidecarCommand::Verify(files) => {
                for id in files {
                    is_changed |= self.request_verification(context, id);
                }
            }
            SidecarCommand::Verified(reports) => {
                for report in reports {
                    is_changed |= self.finish_verification(context, report);
                }
            }
        }

        if is_changed {
            Reply::Done
        } else {
            Reply::Already
        }
    }
}
