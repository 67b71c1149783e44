//! Reports the changes that a scan found to the catalogue.

use std::collections::{BTreeMap, BTreeSet};

use catalog::Command;
use catalog::access::caller::Caller;
use catalog::library::in_place::{AT_ONCE, FoundFile, FoundFiles, InPlaceCommand, incoming_file};
use catalog::library::relink::{NewFile, NewFiles};
use coordinator::raft;
use protocol::id::{ProjectId, VideoId};
use protocol::upload::FileState;
use protocol::upload::card::split;
use tracing::info;

use super::compare::{Changes, Deleted, Listing};
use super::{Error, PER_READ, Service, Source, remount};

/// Maximum total size of the files in one command. A Raft log entry is limited to 64 KiB.
const COMMAND_MAX_BYTES: usize = 48 << 10;
/// Upper bound for the encoded size of a file, without its path.
const FILE_BYTES: usize = 176;
/// Sidecar files up to this size are hashed ahead of the footage.
const SMALL_BYTES: u64 = 4 << 20;

impl Service {
    /// Holds back the new files that must be hashed before they are added: possible duplicates, and
    /// small sidecar files, which are read by their hash.
    pub(super) async fn hash_first(&self, changes: &mut Changes, listing: &Listing) {
        // Adding the files reports a missing project.
        let Ok(project) = project(&self.catalog, self.options.project.as_deref()) else {
            return;
        };
        let is_within_budget = match &self.options.source {
            Source::Folder(_) => true,
            Source::Bucket(bucket) => {
                let sizes = listing.files.values().map(|file| file.state.size_bytes);
                sizes.sum::<u64>() <= bucket.read_at_most_bytes
            }
        };
        if !is_within_budget {
            return;
        }

        let storage = self.options.name.as_str();
        let new = std::mem::take(&mut changes.new);
        for some in new.chunks(PER_READ) {
            self.catalog.read(|catalog| {
                for (path, state) in some.iter().cloned() {
                    let intake = self.plan.intake(&path);
                    let file = incoming_file(project, storage, &path, state, &intake);
                    let ignored = catalog.left_out(storage, &path);
                    let is_unread = listing.fingerprint(&path, state).is_none()
                        && ignored.is_none_or(|ignored| !ignored.matches(state));
                    let is_small_sidecar = intake.is_sidecar && state.size_bytes <= SMALL_BYTES;

                    if is_unread && (is_small_sidecar || catalog.may_be_duplicate(&file)) {
                        changes.unsure.push((path, state));
                    } else {
                        changes.new.push((path, state));
                    }
                }
            });
            tokio::task::yield_now().await;
        }
    }

    /// Reports `changes`, and returns whether any new files were among them.
    pub(super) async fn report_changes(
        &mut self,
        changes: Changes,
        listing: &Listing,
    ) -> Result<bool, Error> {
        let Changes {
            mut moved,
            new,
            lost,
            ..
        } = changes;
        let folder = self.options.name.clone();
        let new = self.select_new(new, listing, &mut moved).await;
        let new = self.open_files(new).await;
        let count = (moved.len(), new.len(), lost.len());
        // Report moved files first, because a new file may have taken the old path.
        let moved = moved
            .into_iter()
            .map(|(path, state, video)| FoundFile { video, path, state });
        for files in batches::<FoundFile>(moved.collect(), |file| &file.path) {
            let folder = folder.clone();
            self.propose_change(InPlaceCommand::Found(FoundFiles { folder, files }))
                .await?;
        }
        for videos in lost.chunks(AT_ONCE) {
            let (folder, videos) = (folder.clone(), videos.to_vec());
            self.propose_change(InPlaceCommand::Lost { folder, videos })
                .await?;
        }
        if !new.is_empty() {
            let project = project(&self.catalog, self.options.project.as_deref())?;
            for (project, files) in self.by_project(project, &new) {
                let caller = Caller::Node.in_project(self.catalog.node(), project);
                self.add(caller, &files, listing).await?;
            }
            self.record_refused(&new);
        }
        if count != (0, 0, 0) {
            let (moved, new, lost) = count;
            info!(folder, moved, new, lost, "in-place media has changed");
        }
        Ok(!new.is_empty())
    }

    /// A file goes to the storage's `own` project, unless it follows its shot to a restricted one.
    fn by_project(
        &self,
        own: ProjectId,
        files: &[(String, FileState)],
    ) -> BTreeMap<ProjectId, Vec<(String, FileState)>> {
        let storage = Some(self.options.name.as_str());
        let mut projects = BTreeMap::<_, Vec<_>>::new();
        for file in files {
            let (folder, name) = split(&file.0);
            let of_shot = self
                .catalog
                .read(|all| all.project_for_file(storage, folder, name));
            projects
                .entry(of_shot.unwrap_or(own))
                .or_default()
                .push(file.clone());
        }
        projects
    }

    async fn add(
        &self,
        caller: Caller,
        files: &[(String, FileState)],
        listing: &Listing,
    ) -> Result<(), raft::Error> {
        let files = files.iter().map(|(path, state)| NewFile {
            file: FoundFile {
                video: VideoId::from_uuid(uuid::Uuid::now_v7()),
                path: path.clone(),
                state: *state,
            },
            fingerprint: listing.fingerprint(path, *state),
            intake: Some(Box::new(self.plan.intake(path))),
        });
        for files in batches::<NewFile>(files.collect(), |new| &new.file.path) {
            let folder = self.options.name.clone();
            let command = Command::InPlace(InPlaceCommand::Added(NewFiles { folder, files }));
            self.catalog.propose(caller, command).await?;
        }
        Ok(())
    }

    /// Filters out files whose videos were deleted, and files with invalid names. Files that have a
    /// video under a former name of this storage are added to `moved` instead.
    async fn select_new(
        &self,
        mut files: Vec<(String, FileState)>,
        listing: &Listing,
        moved: &mut Vec<(String, FileState, VideoId)>,
    ) -> Vec<(String, FileState)> {
        if files.is_empty() {
            return files;
        }
        let deleted = self
            .catalog
            .read(|catalog| Deleted::new(catalog.ignored_files(&self.options.name), listing));
        files.retain(|(path, state)| !deleted.has_moved_to(path, *state));
        let mut selected = Vec::new();
        while !files.is_empty() {
            let some: Vec<_> = files.drain(..files.len().min(PER_READ)).collect();
            self.catalog.read(|catalog| {
                let former = remount::unconfigured(catalog, &self.options.configured);
                for (path, state) in some {
                    let mut names = former.iter().copied().chain([self.options.name.as_str()]);
                    let is_deleted = names.any(|name| {
                        let ignored = catalog.left_out(name, &path);
                        ignored.is_some_and(|ignored| ignored.matches(state))
                    });
                    let is_refused = self.refused.contains(&path);
                    if is_deleted || is_refused {
                        continue;
                    }
                    match remount::video(catalog, &former, &path, state) {
                        Some(video) => moved.push((path, state, video)),
                        None => selected.push((path, state)),
                    }
                }
            });
            tokio::task::yield_now().await;
        }
        selected
    }

    /// Returns the files that can be opened and are still in their listed state. Records the
    /// unreadable ones, which the next scan tries again.
    pub(super) async fn open_files(
        &mut self,
        files: Vec<(String, FileState)>,
    ) -> Vec<(String, FileState)> {
        let (ready, unreadable): (_, BTreeSet<String>) = self.options.source.open(files).await;
        self.unreadable.extend(unreadable);
        ready
    }

    /// Remembers the files that the catalogue skipped because their names are invalid.
    fn record_refused(&mut self, files: &[(String, FileState)]) {
        for some in files.chunks(PER_READ) {
            let refused: Vec<String> = self.catalog.read(|catalog| {
                let name = &self.options.name;
                let refused = some.iter().filter(|(path, state)| {
                    catalog.video_in_folder(name, path).is_none()
                        && catalog.left_out(name, path) != Some(*state)
                });
                refused.map(|(path, _)| path.clone()).collect()
            });
            self.refused.extend(refused);
        }
    }
}

/// The project with this name, by default the library.
pub(super) fn project(catalog: &raft::Handle, name: Option<&str>) -> Result<ProjectId, Error> {
    let Some(name) = name else {
        return Ok(ProjectId::LIBRARY);
    };
    let found = catalog.read(|all| all.configured_project(name));
    found.ok_or_else(|| Error::NoProject(name.to_owned()))
}

/// Splits `files` into groups that each fit into one command.
fn batches<T>(files: Vec<T>, path: fn(&T) -> &String) -> Vec<Vec<T>> {
    let mut batches: Vec<Vec<T>> = Vec::new();
    let mut bytes = 0;
    for file in files {
        let size = FILE_BYTES + path(&file).len();
        bytes += size;
        match batches.last_mut() {
            Some(last) if last.len() < AT_ONCE && bytes <= COMMAND_MAX_BYTES => last.push(file),
            _ => {
                batches.push(vec![file]);
                bytes = size;
            }
        }
    }
    batches
}
