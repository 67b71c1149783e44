//! Pure: in-place media, whose originals stay in folders on external storage.
//!
//! A file becomes a video as soon as it is found. Until the file has been read and hashed, the
//! video has a placeholder hash derived from its id, and only nodes that mount the storage can read
//! it.

use std::collections::{BTreeMap, BTreeSet};

use protocol::Record;
use protocol::id::{BlobHash, NodeId, ProjectId, VideoId};
use protocol::job::Priority;
use protocol::time::Timestamp;
use protocol::upload::card::check_path;
use protocol::upload::document::is_document;
use protocol::upload::{FileState, Intake};

use super::relink::{Duplicate, NewFiles};
use super::video::{Status, Video};
use crate::Catalog;
use crate::archive::CopyState;
use crate::context::Context;
use crate::limits::{self, count};
use crate::outcome::{Effect, Rejection, Reply};
use crate::persistent::Map;
use crate::render::job::{Job, Kind};
use crate::sequence::Sequence;
use crate::upload::duplicate::Incoming;

/// Maximum number of files in one command. A Raft log entry holds 64 KiB, so fewer fit if their
/// paths are long.
pub const AT_ONCE: usize = 250;
const FOLDERS_MAX: usize = 1_000;
const NAME_MAX_CHARS: usize = 200;

/// The location of an in-place original.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct InPlace {
    /// Name of the folder.
    pub folder: String,
    /// Path relative to the folder, separated by `/`.
    pub path: String,
    pub modified_ns: i64,
    /// Whether the video has its real content hash rather than the placeholder.
    pub is_hashed: bool,
    pub missing: Option<Missing>,
    /// Hash of the media data, which a metadata edit doesn't change.
    #[since(3)]
    pub essence: Option<BlobHash>,
    /// The video that owns the path, if two videos share the file.
    #[since(3)]
    pub follows: Option<VideoId>,
    /// Whether the file is an archived object, which can't be read until it is restored.
    #[since(3)]
    pub is_archived: bool,
}

/// When and why an in-place file went missing.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct Missing {
    pub since: Timestamp,
    pub why: Loss,
}

/// Why an in-place file is missing. Append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum Loss {
    /// The path no longer exists, and no matching file was found elsewhere.
    Gone = 0,
    /// A different file now has this path.
    Replaced = 1,
}

/// A folder on external storage whose files appear as videos in the library.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Folder {
    /// Unique in the cluster.
    pub name: String,
    /// Nodes that can currently read the folder.
    pub nodes: BTreeSet<NodeId>,
}

/// A file whose video was deleted, or that is a duplicate. Scans ignore the file until it changes.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct IgnoredFile {
    pub folder: String,
    pub path: String,
    pub state: FileState,
}

/// Changes to in-place media, reported by the nodes that mount its folders. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum InPlaceCommand {
    /// A node has gained or lost access to a folder.
    Mount(Mount) = 0,
    /// Files were added, were moved, or have reappeared.
    Found(FoundFiles) = 1,
    /// Files have disappeared.
    Lost {
        folder: String,
        videos: Vec<VideoId>,
    } = 2,
    /// Starts probing and rendering these videos.
    Render { videos: Vec<VideoId> } = 3,
    /// Files have been read and hashed.
    Hashed { files: Vec<HashedFile> } = 4,
    /// Files were added or changed. Each is linked to the video with its footage, or gets a new one.
    #[since(3)]
    Added(NewFiles) = 5,
    /// The unread object of this video is archived. Hashing it clears the mark.
    #[since(3)]
    Archived(VideoId) = 6,
    /// An image sequence is a duplicate. Its path is its folder, `/` and its pattern.
    #[since(5)]
    Ignore(IgnoredFile) = 7,
    /// Moves an in-place sequence to the trash, if an upload can replace it without any loss.
    #[since(5)]
    Replace(Box<EqualSequences>) = 8,
}

/// An in-place sequence and an uploaded one, with the frame lists that were found to be equal.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct EqualSequences {
    pub video: VideoId,
    pub list: BlobHash,
    pub upload: VideoId,
    pub upload_list: BlobHash,
}

/// Reports whether a node can read a folder.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Mount {
    pub folder: String,
    pub node: NodeId,
    pub is_mounted: bool,
}

#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct FoundFiles {
    pub folder: String,
    pub files: Vec<FoundFile>,
}

/// Reports that the original of `video` is at `path`. Creates the video if its id is new.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct FoundFile {
    pub video: VideoId,
    pub path: String,
    pub state: FileState,
}

/// The content hash of a file. The file had `state` both before and after it was read.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct HashedFile {
    pub video: VideoId,
    pub state: FileState,
    pub hash: BlobHash,
    #[since(3)]
    pub essence: Option<BlobHash>,
}

/// One record of a snapshot. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum InPlaceRecord {
    Folder(Folder) = 0,
    IgnoredFile(IgnoredFile) = 1,
}

/// The folders on external storage, and the files in them that scans ignore.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct InPlaceTables {
    folders: BTreeMap<String, Folder>,
    /// Ignored files, keyed by folder and path.
    left_out: Map<String, Map<String, FileState>>,
}

impl InPlaceTables {
    pub(crate) fn records(&self) -> impl Iterator<Item = InPlaceRecord> {
        let folders = self.folders.values().cloned();
        let left_out = self.left_out.iter().flat_map(|(folder, files)| {
            files.iter().map(|(path, state)| {
                InPlaceRecord::IgnoredFile(IgnoredFile {
                    folder: folder.clone(),
                    path: path.clone(),
                    state: *state,
                })
            })
        });
        folders.map(InPlaceRecord::Folder).chain(left_out)
    }

    pub(crate) fn load(&mut self, record: InPlaceRecord) {
        match record {
            InPlaceRecord::Folder(folder) => {
                self.folders.insert(folder.name.clone(), folder);
            }
            InPlaceRecord::IgnoredFile(file) => {
                let files = self.left_out.entry(file.folder).or_default();
                files.insert(file.path, file.state);
            }
        }
    }

    /// Clears a folder's nodes after a restore. The new nodes report their own mounts.
    pub(crate) fn without_nodes(record: InPlaceRecord) -> InPlaceRecord {
        match record {
            InPlaceRecord::Folder(folder) => InPlaceRecord::Folder(Folder {
                nodes: BTreeSet::new(),
                ..folder
            }),
            other @ InPlaceRecord::IgnoredFile(_) => other,
        }
    }
}

impl Video {
    /// The state of the in-place file, if it was present at the last scan.
    pub fn state_in_place(&self) -> Option<FileState> {
        let location = self.in_place.as_deref()?;
        location.missing.is_none().then_some(FileState {
            size_bytes: self.size_bytes,
            modified_ns: location.modified_ns,
        })
    }

    /// Whether the original is an in-place file that has not been hashed yet.
    pub fn is_unread(&self) -> bool {
        let location = self.in_place.as_deref();
        location.is_some_and(|location| !location.is_hashed)
    }

    /// Whether the original is in-place media that its bucket has moved to cold storage.
    pub fn is_archived(&self) -> bool {
        let location = self.in_place.as_deref();
        location.is_some_and(|location| location.is_archived && location.missing.is_none())
    }

    /// Whether the original is an in-place file without an essence hash.
    pub fn lacks_essence(&self) -> bool {
        let location = self.in_place.as_deref();
        location.is_some_and(|location| location.essence.is_none())
    }
}

impl Catalog {
    /// The folders on external storage.
    pub fn folders(&self) -> impl Iterator<Item = &Folder> {
        self.in_place.folders.values()
    }

    pub fn folder(&self, name: &str) -> Option<&Folder> {
        self.in_place.folders.get(name)
    }

    /// The videos in a folder, sorted by path and starting after `path`.
    pub fn videos_in_folder<'a>(
        &'a self,
        folder: &str,
        path: Option<&str>,
    ) -> impl Iterator<Item = &'a Video> {
        let found = self.index.in_place.after(folder, path);
        found.filter_map(|id| self.video(id).map(AsRef::as_ref))
    }

    /// The video whose original is at `path` in a folder.
    pub fn video_in_folder(&self, folder: &str, path: &str) -> Option<&Video> {
        let id = self.index.in_place.find(folder, path)?;
        self.video(id).map(AsRef::as_ref)
    }

    /// If scans ignore this file, returns the state it had when its video was deleted.
    pub fn left_out(&self, folder: &str, path: &str) -> Option<FileState> {
        self.in_place.left_out.get(folder)?.get(path).copied()
    }

    /// All files that scans of a folder ignore, by path.
    pub fn ignored_files(&self, folder: &str) -> impl Iterator<Item = (&str, FileState)> {
        let files = self.in_place.left_out.get(folder).into_iter().flatten();
        files.map(|(path, state)| (path.as_str(), *state))
    }

    /// The nodes that store a copy of the original, or can read it from external storage or an
    /// online archive.
    pub fn holders(&self, video: &Video) -> Vec<NodeId> {
        let mut holders = video.copies.clone();
        if let Some(location) = video.in_place.as_deref().filter(|it| it.missing.is_none())
            && let Some(folder) = self.folder(&location.folder)
        {
            let others = folder
                .nodes
                .iter()
                .filter(|node| !video.copies.contains(node));
            holders.extend(others);
        }
        self.add_archive_readers(&mut holders, video, CopyState::Online);
        holders
    }

    /// Number of copies of the original that the cluster should store. In-place media is copied
    /// only if its project sets a number of copies or requires a site.
    pub fn copies_required(&self, video: &Video) -> u32 {
        self.copies_for(video.project, video.source())
    }

    pub(crate) fn change_in_place(
        &mut self,
        context: &mut Context,
        command: InPlaceCommand,
    ) -> Result<Reply, Rejection> {
        let mut is_changed = false;
        // Relink after the whole batch, because its later files may also have moved or disappeared.
        let mut affected = Vec::new();
        let mut hashed = Vec::new();
        match command {
            InPlaceCommand::Mount(command) => return self.mount_folder(context, command),
            InPlaceCommand::Found(FoundFiles { folder, files }) => {
                check_number(files.len())?;
                self.folder_or_refuse(&folder)?;
                for file in files {
                    let (id, there) = (file.video, self.index.in_place.find(&folder, &file.path));
                    is_changed |= self.file_found(context, &folder, file, None);
                    affected.extend(there.into_iter().chain([id]));
                }
            }
            InPlaceCommand::Added(NewFiles { folder, files }) => {
                check_number(files.len())?;
                self.folder_or_refuse(&folder)?;
                for file in files {
                    is_changed |= self.file_added(context, &folder, file);
                }
            }
            InPlaceCommand::Lost { folder, videos } => {
                check_number(videos.len())?;
                for id in &videos {
                    is_changed |= self.file_lost(context, &folder, *id, Loss::Gone);
                }
                affected = videos;
            }
            InPlaceCommand::Render { videos } => {
                check_number(videos.len())?;
                for id in videos {
                    self.begin_render(context, id);
                }
                is_changed = true;
            }
            InPlaceCommand::Archived(id) => return self.file_archived(context, id),
            InPlaceCommand::Ignore(file) => {
                self.folder_or_refuse(&file.folder)?;
                is_changed = self.left_out(&file.folder, &file.path) != Some(file.state);
                self.in_place.load(InPlaceRecord::IgnoredFile(file));
            }
            InPlaceCommand::Replace(equal) => is_changed = self.replace_sequence(context, &equal),
            InPlaceCommand::Hashed { files } => {
                check_number(files.len())?;
                for file in files {
                    let was_unread = self
                        .video(file.video)
                        .is_some_and(|video| video.is_unread());
                    if self.file_hashed(context, file) {
                        is_changed = true;
                        hashed.extend(was_unread.then_some(file.video));
                    }
                    affected.push(file.video);
                }
            }
        }
        if !is_changed {
            return Ok(Reply::Already);
        }
        for id in affected {
            self.relink(context, id, Duplicate::Trash);
        }
        for id in hashed {
            self.replace_hashed(context, id);
        }
        Ok(Reply::Done)
    }

    fn file_archived(&mut self, context: &mut Context, id: VideoId) -> Result<Reply, Rejection> {
        let mut video = self.video_or_refuse(id)?;
        let location = video.in_place.as_deref_mut();
        let Some(location) =
            location.filter(|location| !location.is_hashed && !location.is_archived)
        else {
            return Ok(Reply::Already);
        };
        location.is_archived = true;
        self.put_video(context, video);
        Ok(Reply::Done)
    }

    fn mount_folder(&mut self, context: &mut Context, command: Mount) -> Result<Reply, Rejection> {
        let Mount {
            folder: name,
            node,
            is_mounted,
        } = command;
        limits::check_line("the folder name", &name, NAME_MAX_CHARS)?;
        if is_mounted {
            self.permanent_member_or_refuse(node)?;
        }
        let known = self.in_place.folders.len() + usize::from(self.folder(&name).is_none());
        limits::at_most("the number of folders", count(known), count(FOLDERS_MAX))?;
        let folder = self.in_place.folders.entry(name.clone());
        let nodes = &mut folder
            .or_insert_with(|| Folder {
                name,
                nodes: BTreeSet::new(),
            })
            .nodes;
        let is_changed = if is_mounted {
            nodes.insert(node)
        } else {
            nodes.remove(&node)
        };
        if !is_changed {
            return Ok(Reply::Already);
        }
        context.wake(Effect::NodeChanged(node));
        Ok(Reply::Done)
    }

    /// Removes a node that has left the cluster from all folders.
    pub(crate) fn unmount_all(&mut self, node: NodeId) {
        for folder in self.in_place.folders.values_mut() {
            folder.nodes.remove(&node);
        }
    }

    /// Records a file that a scan found. Returns whether anything changed.
    pub(super) fn file_found(
        &mut self,
        context: &mut Context,
        folder: &str,
        file: FoundFile,
        intake: Option<&Intake>,
    ) -> bool {
        let FoundFile {
            video: id,
            path,
            state,
        } = file;
        if check_path(&path).is_err() {
            return false;
        }
        let there = self.index.in_place.find(folder, &path);
        if let Some(there) = there.filter(|there| *there != id) {
            let known = self.video(there).and_then(|video| video.state_in_place());
            if known == Some(state) {
                // Another node has already reported this file.
                return false;
            }
            self.file_lost(context, folder, there, Loss::Replaced);
        }
        let mut location = InPlace {
            folder: folder.to_owned(),
            path,
            modified_ns: state.modified_ns,
            ..Default::default()
        };
        if let Ok(mut video) = self.video_or_refuse(id) {
            let Some(known) = video.in_place.as_deref() else {
                return false;
            };
            location.is_hashed = known.is_hashed;
            location.essence = known.essence;
            location.is_archived = known.is_archived;
            if *known == location || video.size_bytes != state.size_bytes {
                return false;
            }
            video.in_place = Some(Box::new(location));
            self.put_with_followers(context, video);
            return true;
        }
        if self.original(id).is_some() || self.left_out(folder, &location.path) == Some(state) {
            return false;
        }
        self.add_in_place(context, id, location, state.size_bytes, intake)
    }

    /// Makes scans ignore a new file if its project has it as an intact upload. Returns whether it did.
    ///
    /// A copy of another in-place file gets an item, so that either file can be deleted later.
    pub(super) fn ignore_duplicate(
        &mut self,
        project: ProjectId,
        folder: &str,
        file: &FoundFile,
        intake: &Intake,
        hash: BlobHash,
    ) -> bool {
        let incoming = incoming_file(project, folder, &file.path, file.state, intake);
        let is_stored = self
            .duplicate_of(&incoming, hash)
            .and_then(|id| self.video(id))
            .is_some_and(|video| video.in_place.is_none() && !self.lacks_original(video));

        if is_stored {
            let files = self.in_place.left_out.entry(folder.to_owned());
            files.or_default().insert(file.path.clone(), file.state);
        }
        is_stored
    }

    fn add_in_place(
        &mut self,
        context: &mut Context,
        id: VideoId,
        location: InPlace,
        size_bytes: u64,
        intake: Option<&Intake>,
    ) -> bool {
        let filename = location
            .path
            .rsplit('/')
            .next()
            .unwrap_or_default()
            .to_owned();
        let project = context.project();
        let is_there = project == ProjectId::LIBRARY || self.project(project).is_some();
        if !is_there || limits::check_filename(&filename, &self.settings).is_err() {
            return false;
        }
        let mut video = Video {
            size_bytes,
            blob: Some(placeholder_hash(id)),
            status: Status::Probing,
            is_stored_only: self.stores_only(&filename),
            in_place: Some(Box::new(location)),
            ..Video::new(id, filename, project, context.at)
        };
        if let Some(intake) = intake {
            video.take_in(intake);
            if !video.is_stored_only && is_document(&video.filename) {
                video.is_stored_only = true;
                video.is_listed_as_document = true;
            }
        }

        self.put_video(context, video);
        true
    }

    pub(super) fn file_lost(
        &mut self,
        context: &mut Context,
        folder: &str,
        id: VideoId,
        why: Loss,
    ) -> bool {
        let Ok(mut video) = self.video_or_refuse(id) else {
            return false;
        };
        let Some(location) = video.in_place.as_deref_mut() else {
            return false;
        };
        // Never change `Replaced` back to `Gone`: the path now belongs to another file.
        let is_recorded = |missing: Missing| missing.why == why || missing.why == Loss::Replaced;
        if location.folder != folder
            || location.follows.is_some()
            || location.missing.is_some_and(is_recorded)
        {
            return false;
        }
        let since = location.missing.map_or(context.at, |missing| missing.since);
        location.missing = Some(Missing { since, why });
        self.put_with_followers(context, video);
        true
    }

    /// Queues the probe of a video at low priority, so that uploads go first.
    pub(super) fn begin_render(&mut self, context: &mut Context, id: VideoId) {
        let Some(video) = self.media_file(id) else {
            return;
        };
        let is_new = video.in_place.is_some() && video.probe.is_none() && video.failure.is_none();
        if !is_new || self.jobs_of_video(id).next().is_some() {
            return;
        }
        let job = context.job_id();
        let job = Job {
            priority: Priority::Low,
            ..Job::new(job, id, Kind::Probe, context.at)
        };
        self.put_job(context, job);
    }

    pub(super) fn file_hashed(&mut self, context: &mut Context, file: HashedFile) -> bool {
        let HashedFile {
            video,
            state,
            hash,
            essence,
        } = file;
        let Ok(mut video) = self.video_or_refuse(video) else {
            return false;
        };
        let adds_essence = essence.is_some() && video.lacks_essence();
        // The file may have changed since it was hashed.
        if video.state_in_place() != Some(state) || !(video.is_unread() || adds_essence) {
            return false;
        }
        if let Some(location) = video.in_place.as_deref()
            && location.is_hashed
            && video.blob != Some(hash)
        {
            // The file was overwritten without a change to its size or time.
            return self.file_lost(context, &location.folder, video.id, Loss::Replaced);
        }
        if let Some(location) = video.in_place.as_deref_mut() {
            location.is_hashed = true;
            location.essence = essence;
            location.is_archived = false;
        }
        video.blob = Some(hash);
        self.put_with_followers(context, video);
        true
    }

    /// Makes scans ignore the file of a deleted video. The file stays on external storage, and the
    /// next scan must not import it again.
    pub(crate) fn ignore_file(&mut self, video: &Video) {
        if let Some((storage, path)) = video.sequence().and_then(Sequence::location)
            && let Some(contents) = video.sequence().and_then(|it| it.contents.as_ref())
        {
            let files = self.in_place.left_out.entry(storage.to_owned());
            files.or_default().insert(path, contents.state());
        }
        let location = video.in_place.as_deref();
        let location = location.filter(|location| location.follows.is_none());
        if let (Some(state), Some(location)) = (video.state_in_place(), location) {
            let files = self.in_place.left_out.entry(location.folder.clone());
            files.or_default().insert(location.path.clone(), state);
        }
        self.promote_follower(video.id);
    }

    /// Stops ignoring a file once it has a video again.
    pub(crate) fn stop_ignoring(&mut self, video: &Video) {
        let location = video.in_place.as_deref();
        let location = location.filter(|location| location.missing.is_none());
        let location = location.map(|location| (location.folder.as_str(), location.path.clone()));
        let Some((folder, path)) = location.or_else(|| video.sequence()?.location()) else {
            return;
        };
        let Some(files) = self.in_place.left_out.get_mut(folder) else {
            return;
        };
        files.remove(&path);
        if files.is_empty() {
            self.in_place.left_out.remove(folder);
        }
    }

    /// Marks a restored video as replaced if another file took its path while it was in the trash.
    pub(crate) fn settle_in_place(&self, video: &mut Video) {
        let Some(location) = video.in_place.as_deref_mut() else {
            return;
        };
        location.follows = None;
        let taken = self.index.in_place.find(&location.folder, &location.path);
        if taken.is_some() {
            let since = location.missing.map_or(self.at, |missing| missing.since);
            let why = Loss::Replaced;
            location.missing = Some(Missing { since, why });
        }
    }

    pub(crate) fn folder_or_refuse(&self, name: &str) -> Result<&Folder, Rejection> {
        self.folder(name)
            .ok_or_else(|| Rejection::not_found(format!("external storage folder called {name:?}")))
    }
}

/// Describes the file at `path` on `storage` to the rule for duplicates.
pub fn incoming_file<'a>(
    project: ProjectId,
    storage: &'a str,
    path: &'a str,
    state: FileState,
    intake: &'a Intake,
) -> Incoming<'a> {
    Incoming {
        project,
        filename: path.rsplit('/').next().unwrap_or(path),
        size_bytes: state.size_bytes,
        card: None,
        in_place: Some((storage, path)),
        intake,
    }
}

fn check_number(files: usize) -> Result<(), Rejection> {
    limits::at_most("the number of files", count(files), count(AT_ONCE))
}

/// The placeholder hash of a file that has not been read yet.
fn placeholder_hash(video: VideoId) -> BlobHash {
    BlobHash::of(format!("reelmesh unread original of video {video}").as_bytes())
}
