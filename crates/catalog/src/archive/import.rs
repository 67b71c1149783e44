//! Pure: adds the files that an archive's indexes list to the library, as archived originals.
//!
//! An index is untrusted. An import removes no record: a file that a newer upload replaces on its card
//! stays in the library or goes to the trash.

use protocol::Record;
use protocol::archive_index::{CardInfo, FileInfo, FolderInfo, OwnerInfo, SequenceInfo};
use protocol::grade::Cdl;
use protocol::id::{ProjectId, VideoId};
use protocol::name::{folded, portable};
use protocol::sequence::name::Pattern;
use protocol::sequence::set::{FrameSet, RANGES_MAX};
use protocol::time::Timestamp;
use protocol::upload::card::{CardLocation, PATH_BYTES_MAX, Rules, check_path};
use protocol::upload::document::is_card_document;
use protocol::upload::{Destination, Detect, Intake};

use super::folder::storable;
use super::index::name_hash;
use super::restore::KEPT_FOR;
use super::{Archival, ArchiveCopy, CopyState, Folder, FolderId, Local, Owner};
use crate::Catalog;
use crate::access::caller::{Actor, Principal};
use crate::access::users::{ChangeProject, CreateProject, Project, UserCommand};
use crate::context::Context;
use crate::editing::grade::SetGrade;
use crate::library::trash::TrashCommand;
use crate::library::video::Video;
use crate::limits::{self, count};
use crate::outcome::{Rejection, Reply};
use crate::sequence::command::OpenSequence;
use crate::sequence::pack::{Pack, PackState};
use crate::sequence::source::SourceFolder;
use crate::sequence::{Origin, SequenceCommand};
use crate::upload::card::{AddFile, CardCommand, Slot};
use crate::upload::offline::{Held, HoldReason};

/// Number of files in one command, which then fits into a transaction with the longest paths.
pub const IMPORTED_AT_ONCE: usize = 40;
/// The logs of earlier releases have commands with this many.
const IMPORTED_MAX: usize = 50;
/// A file that has this many copies in archives gets no more, which bounds its record.
const COPIES_PER_FILE: usize = 64;
/// The project's name is cut to this length to make room for a suffix.
const RENAMED_CHARS: usize = 80;

/// Imports files of one index.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct ImportFiles {
    pub archive: String,
    pub folder: FolderInfo,
    pub recorded_at: Timestamp,
    pub files: Vec<FileInfo>,
    /// Empty files to add to the folder's card, if the card exists.
    pub empty: Vec<String>,
    /// The administrator that the audit log names if the cluster imports the files for them.
    #[since(5)]
    pub requested_by: Option<Principal>,
}

/// Why a file isn't imported.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Skip {
    #[error("the library already has it")]
    Known,
    #[error("you can't see its project")]
    Hidden,
    #[error("its entry in the index is not valid")]
    Invalid,
    #[error("another file has its ID, its folder, its path on the card or its sequence's name")]
    Conflict,
    #[error("the catalogue has another file with its name")]
    NameTaken,
    #[error(
        "it was deleted permanently; to keep it, run `reelmesh deletions resume --keep-files` and import again"
    )]
    Deleted,
}

/// The path in an archive's folder for a path on a card.
pub fn stored_path(path: &str) -> String {
    storable(portable(path))
}

impl ImportFiles {
    /// The path of the folder in the archive.
    pub fn folder_path(&self) -> String {
        self.record(self.folder.project).path()
    }

    /// The folder's record, without an ID.
    fn record(&self, project: ProjectId) -> Folder {
        Folder {
            id: 0,
            archive: self.archive.clone(),
            project,
            owner: match &self.folder.owner {
                OwnerInfo::Card(card) => Owner::Card(card.id),
                OwnerInfo::Sequence(sequence) => Owner::Sequence(sequence.id),
                OwnerInfo::Day(date) => Owner::Day(date.clone()),
            },
            base: self.folder.base.clone(),
            number: self.folder.number,
            is_used: true,
            is_closed: false,
        }
    }

    fn is_valid(&self) -> bool {
        let FolderInfo { base, owner, .. } = &self.folder;
        let is_line = |text: &str| text.len() <= PATH_BYTES_MAX && !text.contains(char::is_control);
        let is_owner_valid = match owner {
            OwnerInfo::Card(card) => is_line(&card.name),
            OwnerInfo::Sequence(it) => {
                let mut texts = [&it.prefix, &it.suffix, &it.folder].into_iter();
                texts.all(|text| is_line(text)) && it.settings.layer.as_deref().is_none_or(is_line)
            }
            OwnerInfo::Day(date) => is_line(date),
        };
        is_owner_valid
            && is_line(&self.folder.project_name)
            && self.folder.number > 0
            && check_path(base).is_ok()
            && base.matches('/').count() == 1
            && !base.starts_with('.')
    }

    /// Whether `project` gets the index's restriction and lock. One that is older than the index has
    /// its own settings.
    pub(super) fn configures(&self, project: &Project) -> bool {
        project.id != ProjectId::LIBRARY && project.created_at >= self.recorded_at
    }

    /// Whether the index has a restriction that `project` lacks, and that wasn't removed later.
    pub(super) fn restricts(&self, project: &Project) -> bool {
        self.folder.is_restricted
            && !project.is_restricted
            && project.unrestricted_at < Some(self.recorded_at)
    }

    fn card(&self) -> Option<&CardInfo> {
        match &self.folder.owner {
            OwnerInfo::Card(card) => Some(card),
            OwnerInfo::Sequence(_) | OwnerInfo::Day(_) => None,
        }
    }

    fn sequence(&self) -> Option<&SequenceInfo> {
        match &self.folder.owner {
            OwnerInfo::Sequence(sequence) => Some(sequence),
            OwnerInfo::Card(_) | OwnerInfo::Day(_) => None,
        }
    }

    fn slot(&self, path: Option<&String>) -> Option<Slot> {
        let (card, path) = (self.card()?.id, path?.clone());
        Some(Slot { card, path })
    }

    fn location(&self, path: Option<&String>) -> Option<CardLocation> {
        let card = self.card()?;
        Some(CardLocation {
            card: card.id,
            name: card.name.clone(),
            path: path?.clone(),
            files: card.files,
            expected: None,
        })
    }
}

impl Catalog {
    /// Whether each file of `request` would be imported for `by`.
    pub fn check_import(&self, by: Option<Actor>, request: &ImportFiles) -> Vec<Result<(), Skip>> {
        let folder = self.folder_to_import(by, request);
        let check = |file| self.check_file_to_import(by, request, folder?, file);
        request.files.iter().map(check).collect()
    }

    /// Whether importing `request` creates a restricted project, or restricts an imported one.
    pub fn imports_as_restricted(&self, request: &ImportFiles) -> bool {
        self.has_users()
            && request.folder.is_restricted
            && self
                .project(request.folder.project)
                .is_none_or(|project| request.restricts(project) && request.configures(project))
    }

    /// The empty files of `request` that its card lacks.
    pub fn empty_files_to_import(&self, by: Option<Actor>, request: &ImportFiles) -> Vec<String> {
        let card = request.card().and_then(|card| self.card(card.id));
        let Some(card) = card.filter(|_| self.folder_to_import(by, request).is_ok()) else {
            return Vec::new();
        };
        let is_new = |path: &&String| check_path(path).is_ok() && !card.empty.contains(*path);
        request.empty.iter().filter(is_new).cloned().collect()
    }

    pub(super) fn import_from_archive(
        &mut self,
        context: &mut Context,
        request: &ImportFiles,
    ) -> Result<Reply, Rejection> {
        let is_cold = self.archive_or_refuse(&request.archive)?.details.is_cold;
        let given = count(request.files.len() + request.empty.len());
        limits::at_most("the number of files", given, count(IMPORTED_MAX))?;
        context.requested_by = request.requested_by;

        let mut reply = Reply::Already;
        if self.check_import(context.by, request).contains(&Ok(())) {
            let project = self.import_project(context, request)?;
            let folder = self.import_folder(context, request, project);
            if let Some(sequence) = request.sequence() {
                self.import_sequence(context, sequence, project, &request.files);
            }
            let verified_at = Some(request.recorded_at.min(context.at));
            for file in &request.files {
                // An earlier file of this command may have taken its name.
                if self
                    .check_file_to_import(context.by, request, Some(folder), file)
                    .is_err()
                {
                    continue;
                }
                if self.has_missed_move(request, Some(folder), file) {
                    self.repeat_move(context, file.video, project, request.recorded_at);
                    if self.recorded_copy(folder, file).is_some() {
                        continue;
                    }
                }

                let copy = ArchiveCopy {
                    archive: request.archive.clone(),
                    folder,
                    path: file.path.clone(),
                    number: file.number,
                    state: if is_cold {
                        CopyState::Cold
                    } else {
                        CopyState::Online
                    },
                    is_due: false,
                    epoch: self.archive.next_number(),
                    verified_at,
                    checked_at: verified_at,
                    ..Default::default()
                };
                self.import_original(context, request, project, file, copy);
            }
            reply = Reply::Done;
        }
        for path in self.empty_files_to_import(context.by, request) {
            if self.import_card_path(context, request, None, Some(&path)) {
                reply = Reply::Done;
            }
        }
        Ok(reply)
    }

    fn project_to_import(&self, request: &ImportFiles) -> ProjectId {
        if self.has_users() {
            request.folder.project
        } else {
            ProjectId::LIBRARY
        }
    }

    fn can_import_into(&self, by: Option<Actor>, id: ProjectId) -> bool {
        let permissions = self.permissions_of(by);
        // An API token can't be a member of the restricted project that its import has created.
        let is_new = self
            .project(id)
            .is_some_and(|it| it.is_restricted && it.members.is_empty());
        let is_forgotten = self.project(id).is_none() && self.was_restricted(id);
        (permissions.sees(id) || (is_new && permissions.user.is_none()))
            && !(is_forgotten && permissions.account.is_some())
    }

    /// The ID of the folder of `request`; `None` if it has no record yet.
    pub fn folder_to_import(
        &self,
        by: Option<Actor>,
        request: &ImportFiles,
    ) -> Result<Option<FolderId>, Skip> {
        let new = request.record(self.project_to_import(request));
        if !self.can_import_into(by, new.project) {
            return Err(Skip::Hidden);
        }
        if !request.is_valid() {
            return Err(Skip::Invalid);
        }
        if !self.archive.folder_paths.contains(&new.path_key()) {
            return Ok(None);
        }
        // Most folders are open, which saves the scan.
        let open = self.archive.open_folders.get(&new.owner_key());
        let open = open.and_then(|id| self.archive.folders.get(id));
        let found = open
            .into_iter()
            .chain(self.archive.folders.values())
            .find(|it| {
                (&it.owner, it.number, &it.base, &it.archive)
                    == (&new.owner, new.number, &new.base, &new.archive)
            });
        found.map(|it| Some(it.id)).ok_or(Skip::Conflict)
    }

    fn check_file_to_import(
        &self,
        by: Option<Actor>,
        request: &ImportFiles,
        folder: Option<FolderId>,
        file: &FileInfo,
    ) -> Result<(), Skip> {
        let is_valid = check_path(&file.path).is_ok()
            && file
                .card_path
                .as_deref()
                .is_none_or(|it| check_path(it).is_ok())
            && limits::check_filename(&file.filename, &self.settings).is_ok()
            && (file.number > 0 && file.size_bytes > 0 && file.xxh64.len() == 16)
            && file.pack.is_some() == request.sequence().is_some()
            && file.pack.is_none_or(|number| u32::try_from(number).is_ok());
        if !is_valid {
            return Err(Skip::Invalid);
        }
        let known = self.original(file.video);
        if known.is_some_and(|it| !self.can_import_into(by, it.project)) {
            return Err(Skip::Hidden);
        }
        let name = file.name();
        let reconciles = self.level.reconciles_archives();
        if let Some(id) = folder.filter(|_| reconciles) {
            if self.recorded_copy(id, file).is_some() && self.has_missed_move(request, folder, file)
            {
                return Ok(());
            }
            self.check_name_to_import(id, file)?;
        } else if let Some(id) = folder {
            // Two records of one file would delete each other's copy.
            let names = self.archive_index().names.get(&id);
            let is_deleted = self.archive.due_deletions.contains(&(id, folded(&name)));
            if is_deleted || names.is_some_and(|names| names.contains(&name_hash(&name))) {
                return Err(Skip::Known);
            }
        }
        let is_trashed = |id: VideoId| self.trashed(id).is_some();
        let is_in_trash =
            is_trashed(file.video) || request.sequence().is_some_and(|it| is_trashed(it.id));
        // The archive can have the only copy of a file that is in the trash of a restored catalogue.
        let gets_copy = reconciles && known.is_some();
        if is_in_trash && !gets_copy {
            return Err(Skip::Known);
        }
        let is_free = if let Some(known) = known {
            (known.blob, known.size_bytes) == (Some(file.blake3), file.size_bytes)
                && (known.in_place.is_none() && known.sequence.is_none())
                && known.archive_copies().count() < COPIES_PER_FILE
        } else if let Some(info) = request.sequence() {
            let project = self.project_to_import(request);
            match self.video(info.id) {
                Some(video) => {
                    self.can_import_into(by, video.project)
                        && self.project_for_pack(info.id).is_ok()
                }
                None => self
                    .find_sequence(project, &info.folder, &pattern(info))
                    .is_none(),
            }
        } else {
            let other = request
                .slot(file.card_path.as_ref())
                .and_then(|it| self.file_at(&it));
            let other = other.and_then(|id| self.video(id));
            // A file can change and change back. If the last version were skipped, the one in between
            // would take the path.
            let is_later_version = reconciles
                && file.number > 1
                && !file.is_replaced
                && other.is_some_and(|other| other.created_at < file.uploaded_at);
            if !is_later_version && other.is_some_and(|it| it.blob == Some(file.blake3)) {
                return Err(Skip::Known);
            }
            // A video can do without its card, but a replaced sidecar file has to go to the trash.
            other.is_none() || file.is_media || reconciles
        };
        is_free.then_some(()).ok_or(Skip::Conflict)
    }

    /// Creates the project if needed. Projects are matched by ID, because one with the same name
    /// can have other members.
    fn import_project(
        &mut self,
        context: &mut Context,
        request: &ImportFiles,
    ) -> Result<ProjectId, Rejection> {
        let (project, info) = (self.project_to_import(request), &request.folder);
        if project == ProjectId::LIBRARY {
            return Ok(project);
        }
        if self.project(project).is_none() {
            let start: String = info.project_name.chars().take(RENAMED_CHARS).collect();
            let mut create = |name| {
                let create = UserCommand::CreateProject(CreateProject { project, name });
                self.change_users(context, create)
            };
            create(info.project_name.clone())
                .or_else(|_| create(format!("{start} (imported)")))
                .or_else(|_| create(project.to_string()))?;
        }
        let imported = self.project(project).filter(|it| request.configures(it));
        if let Some(imported) = imported {
            let change = ChangeProject {
                project,
                is_restricted: request.restricts(imported).then_some(true),
                locked_until: info.locked_until.max(imported.locked_until),
                is_imported: true,
                ..Default::default()
            };
            // Sealing, and extending a lock, can't fail.
            drop(self.change_users(context, UserCommand::ChangeProject(change)));
        }
        Ok(project)
    }

    fn import_folder(
        &mut self,
        context: &Context,
        request: &ImportFiles,
        project: ProjectId,
    ) -> FolderId {
        let known = self.folder_to_import(context.by, request).ok().flatten();
        let known = known.and_then(|id| self.archive_folder(id)).cloned();
        let mut folder = known.unwrap_or_else(|| {
            let mut folder = request.record(project);
            folder.id = self.archive.next_number();
            folder.is_closed = self.archive.open_folders.contains_key(&folder.owner_key());
            folder
        });
        folder.is_used = true;
        let id = folder.id;
        self.archive.put_folder(folder);
        if let Some(archive) = self.archive.archives.get_mut(&request.archive) {
            archive.is_used = true;
        }
        id
    }

    fn import_sequence(
        &mut self,
        context: &mut Context,
        info: &SequenceInfo,
        project: ProjectId,
        packs: &[FileInfo],
    ) {
        let pattern = pattern(info);
        let same_name = self.find_sequence(project, &info.folder, &pattern);
        if self.original(info.id).or(same_name).is_some() {
            return;
        }

        let folder = packs
            .iter()
            .find_map(|pack| self.folder_from_index(context, project, pack));
        let intake = folder.map(|folder| Intake {
            destination: Destination {
                into: Some(folder),
                path: String::new(),
            },
            detect: Detect::FILE,
            ..Intake::default()
        });
        let open = SequenceCommand::Open(Box::new(OpenSequence {
            video: info.id,
            pattern,
            folder: info.folder.clone(),
            origin: Origin::Uploaded,
            expected: info.expected,
            expected_frames: expected_frames(info),
            settings: info.settings.clone(),
            intake: intake.map(Box::new),
            compared: None,
        }));
        let by = context.by;
        let who = by.map_or(Principal::CLUSTER, |by| by.who);
        context.by = Some(Actor { who, project });
        // If the sequence isn't valid, its packs are skipped.
        drop(self.change_sequence(context, open));
        context.by = by;
        let video = info.id;
        if let Some((folder, frames)) = info.source.clone() {
            let source = SourceFolder::new(folder, frames);
            drop(self.change_sequence(context, SequenceCommand::SetSource { video, source }));
        }
        self.import_grade(context, video, info.grade);
    }

    /// An invalid grade is left out, so that the file is still imported.
    fn import_grade(&mut self, context: &mut Context, video: VideoId, grade: Option<Cdl>) {
        let grade = grade.and_then(|grade| grade.checked().ok());
        drop(self.set_grade(context, SetGrade { video, grade }));
    }

    fn import_original(
        &mut self,
        context: &mut Context,
        request: &ImportFiles,
        project: ProjectId,
        file: &FileInfo,
        copy: ArchiveCopy,
    ) {
        let id = file.video;
        let card_path = file.card_path.as_ref().filter(|_| !file.is_replaced);
        let slot = request.slot(card_path);
        if let Some(mut known) = self.original(id).cloned() {
            known.archival.get_or_insert_default().copies.push(copy);
            self.put_original(context, known);
            if let Some(slot) = &slot {
                self.restore_shared_sidecar(context, id, slot);
            }
            self.import_card_path(context, request, Some(id), card_path);
            return;
        }
        let created_at = file.uploaded_at.min(context.at);
        let mut video = Video::new(id, file.filename.clone(), project, created_at);
        let reconciles = self.level.reconciles_archives();
        let mut archival = Archival {
            project_as_of: copy.verified_at.filter(|_| reconciles),
            copies: vec![copy],
            local: Local::Free,
            ..Default::default()
        };
        video.size_bytes = file.size_bytes;
        video.annotation.first_frame_number = file.first_frame_number;
        if let Some((info, number)) = request.sequence().zip(file.pack) {
            let Ok(project) = self.project_for_pack(info.id) else {
                return;
            };
            self.make_room_for_pack(context, info.id, number, request.recorded_at);
            // Only a node that has a pack can add its frames to the frame list.
            (archival.local, archival.is_restoring) = (Local::Until(context.at + KEPT_FOR), true);
            (video.project, video.blob, video.is_stored_only) = (project, Some(file.blake3), true);
            video.archival = Some(Box::new(archival));
            video.pack = Some(Box::new(Pack {
                sequence: info.id,
                number,
                state: PackState::Pending,
            }));
            self.put_video(context, video);
            return;
        }
        if self.stores_only(&video.filename) {
            (archival.local, archival.is_restoring) = (Local::Keep, true);
            video.is_stored_only = true;
        }
        video.folder = self.folder_from_index(context, project, file);

        // As in an upload, the card decides what kind of file it is before it has an original.
        self.put_video(context, video);
        if !file.is_held {
            self.import_card_path(context, request, Some(id), card_path);
        }
        self.record_arrival(id, file.blake3);

        let current = slot.and_then(|slot| self.file_at(&slot));
        let is_replaced = file.is_replaced || current.is_some_and(|current| current != id);
        let goes_to_trash = is_replaced && !file.is_held && self.is_only_for_its_card(file);
        if !goes_to_trash {
            self.detect_document(context, id);
        }

        if let Ok(mut video) = self.video_or_refuse(id) {
            video.is_stored_only |= goes_to_trash;
            video.archival = Some(Box::new(archival));
            self.store_original(context, video, file.blake3, Vec::new());

            if goes_to_trash {
                // This can't fail for a new sidecar file.
                drop(self.change_trash(context, TrashCommand::Put { video: id }));
                return;
            }
        }
        self.import_grade(context, id, file.grade);
        for folder in file.source_folders.iter().rev().cloned() {
            drop(self.change_sequence(context, SequenceCommand::AddFolder { video: id, folder }));
        }
        if file.is_held {
            let held = Held::new(HoldReason::Imported, request.location(card_path));
            self.hold_in_trash(context, id, held);
        }
    }

    /// Whether `file` is of no use without its card, unlike a part of a spanned recording, a document
    /// or a subtitle file. Its name alone would make a camera's XML file a document.
    fn is_only_for_its_card(&self, file: &FileInfo) -> bool {
        let path = file.card_path.as_ref().unwrap_or(&file.path);

        !(file.is_media
            || Rules::at(self.level()).is_video(path)
            || is_card_document(path)
            || self.stores_only(&file.filename))
    }

    /// Adds a file or an empty file to the folder's card, unless a newer upload has its path.
    fn import_card_path(
        &mut self,
        context: &mut Context,
        request: &ImportFiles,
        video: Option<VideoId>,
        path: Option<&String>,
    ) -> bool {
        let slot = request
            .slot(path)
            .filter(|slot| self.can_take_slot(slot, video));
        let Some(location) = slot.and_then(|slot| request.location(Some(&slot.path))) else {
            return false;
        };
        let add = CardCommand::File(AddFile { video, location });
        self.change_cards(context, add) == Ok(Reply::Done)
    }
}

/// `None` if the list is invalid, so that all frames of the range are expected.
fn expected_frames(info: &SequenceInfo) -> Option<FrameSet> {
    let set: FrameSet = info.expected_frames.as_ref()?.parse().ok()?;
    (Some(set.range()) == info.expected && set.runs().len() <= RANGES_MAX).then_some(set)
}

fn pattern(info: &SequenceInfo) -> Pattern {
    Pattern {
        prefix: info.prefix.clone(),
        padding: info.padding,
        suffix: info.suffix.clone(),
    }
}
