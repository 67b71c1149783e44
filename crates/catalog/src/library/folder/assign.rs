//! Pure: puts each file into a folder, whichever way it came.
//!
//! Nothing here can fail. At a limit, a file goes into the deepest folder that can exist.

use std::collections::BTreeMap;
use std::sync::Arc;

use protocol::id::{FolderId, ProjectId, VideoId};
use protocol::name::is_same;
use protocol::upload::card::camera_root;

use super::{Creator, Folder, candidate_ids, origin};
use crate::Catalog;
use crate::context::Context;
use crate::index::Facet;
use crate::library::video::Video;

impl Catalog {
    /// Sets the folder of a file that is about to be stored, and creates that folder if necessary.
    pub(crate) fn assign_folder(&mut self, context: &mut Context, file: &mut Video) {
        // An upload from a disconnected site can name a project that has been removed.
        let top = FolderId::top(file.project);
        if !self.level.has_folders()
            || !file.belongs_in_folder()
            || self.project_of_folder(top).is_none()
        {
            return;
        }

        if self.follows_its_file(file) {
            file.folder = None;
        }
        let has_new_origin = file.folder.is_none()
            || self
                .video(file.id)
                .is_some_and(|old| old.slots != file.slots);

        file.folder = match file.folder {
            Some(id) => Some(self.revive_folder(context, file.project, id)),
            None => self.first_folder_of(context, file),
        };

        if file.folder.is_some() {
            file.destination = None;
            if has_new_origin {
                self.label_camera_card(context, file);
            }
        }
    }

    /// Puts a version that has no folder into that of the version before it.
    pub(crate) fn inherit_folder(&mut self, context: &mut Context, id: VideoId) {
        let Some(file) = self.video(id).filter(|file| lacks_folder(file)) else {
            return;
        };

        let folder = self
            .versions(id)
            .into_iter()
            .take_while(|version| *version != id)
            .filter_map(|version| self.listed_file(version))
            .filter(|version| version.project == file.project)
            .filter_map(|version| version.folder)
            .last();

        if folder.is_some() {
            let file = Video {
                folder,
                ..(**file).clone()
            };
            self.put_video(context, file);
            self.reindex_items([id].into());
        }
    }

    /// Puts the files of a lower format level into the folders that they came from.
    pub(crate) fn assign_all_folders(&mut self, context: &mut Context) {
        let files = self.videos().filter(|file| lacks_folder(file));
        let ids: Vec<VideoId> = files.map(|file| file.id).collect();
        let mut remaining = Vec::new();

        for id in ids {
            let file = self
                .video(id)
                .filter(|file| self.project_of_folder(file.folder_id()).is_some());
            let Some(file) = file.cloned() else {
                continue;
            };

            match self.first_folder_of(context, &file) {
                Some(folder) => self.set_first_folder(context, &file, folder),
                None => remaining.push(id),
            }
        }

        self.assign_absolute_sources(context, &remaining);
        for id in remaining {
            self.inherit_folder(context, id);
        }
    }

    /// Creates folders for absolute paths, from the last directory that all in a project share.
    fn assign_absolute_sources(&mut self, context: &mut Context, ids: &[VideoId]) {
        let mut projects: BTreeMap<ProjectId, Vec<(VideoId, Vec<String>)>> = BTreeMap::new();
        for file in ids.iter().filter_map(|id| self.video(*id)) {
            if let Some(source) = origin::source(file).filter(|path| origin::is_absolute(path)) {
                let files = projects.entry(file.project).or_default();
                files.push((file.id, origin::names(source)));
            }
        }

        for (project, files) in projects {
            let shared = files.iter().map(|(_, names)| {
                let pairs = names.iter().zip(&files[0].1);
                pairs.take_while(|(one, other)| one == other).count()
            });
            let start = shared.min().unwrap_or(0).saturating_sub(1);
            let top = FolderId::top(project);

            for (id, names) in files {
                if let Some(file) = self.video(id).cloned() {
                    let folder = self.ensure_folders(context, project, top, &names[start..]);
                    self.set_first_folder(context, &file, folder);
                }
            }
        }
    }

    /// Updates only the index of folders, because one command does this for the whole library.
    /// Clients reload after `BinsChanged`, so no video needs an effect of its own.
    fn set_first_folder(&mut self, context: &mut Context, old: &Video, folder: FolderId) {
        let new = Video {
            folder: Some(folder),
            ..old.clone()
        };

        self.label_camera_card(context, &new);
        self.index.videos.by_text.replace_facet(
            (old.created_at, old.id),
            &Facet::ProjectFolder(old.folder_id()),
            Facet::ProjectFolder(folder),
        );
        self.videos.insert(old.id, Arc::new(new));
    }

    /// Whether an in-place file has moved on its storage, and no user has moved its item.
    fn follows_its_file(&self, file: &Video) -> bool {
        let before = self.video(file.id).and_then(|old| origin::in_place(old));
        let Some((before, now)) = before.zip(origin::in_place(file)) else {
            return false;
        };
        if before == now {
            return false;
        }

        let names = origin::joined(before);
        let automatic = names
            .iter()
            .try_fold(FolderId::top(file.project), |parent, name| {
                self.ingested_folder(parent, name)
            });
        automatic == file.folder
    }

    /// The folder for a file that has none; `None` if nothing chooses one yet.
    fn first_folder_of(&mut self, context: &mut Context, file: &Video) -> Option<FolderId> {
        let destination = file.destination.as_deref();
        let names = match destination {
            Some(destination) => origin::names(&destination.path),
            None => self.names_of_origin(file)?,
        };

        // An upload can still become a sidecar file of a card, which must not create folders.
        let is_undecided = file.blob.is_none() && file.sequence.is_none() && file.slots.is_empty();
        if is_undecided && !names.is_empty() {
            return None;
        }

        let into = destination
            .and_then(|destination| self.folder_table.by_id.get(&destination.into?))
            .filter(|folder| folder.project == file.project)
            .map_or_else(|| FolderId::top(file.project), |folder| folder.id);
        let into = self.revive_folder(context, file.project, into);

        Some(self.ensure_folders(context, file.project, into, &names))
    }

    fn names_of_origin(&self, file: &Video) -> Option<Vec<String>> {
        let relative = || origin::source(file).filter(|path| !origin::is_absolute(path));

        origin::in_place(file)
            .or_else(|| origin::on_cards(self, file).next())
            .map(origin::joined)
            .or_else(|| relative().map(origin::names))
    }

    /// Finds or creates the folders `names` below `parent`, and returns the last.
    pub(super) fn ensure_folders(
        &mut self,
        context: &mut Context,
        project: ProjectId,
        mut parent: FolderId,
        names: &[String],
    ) -> FolderId {
        for name in names {
            parent = match self.ingested_folder(parent, name) {
                Some(known) => known,
                None if self.check_folder_room(parent, 1).is_err() => break,
                None => self
                    .folder_table
                    .create(context, Creator::Ingest, project, parent, name),
            };
        }
        parent
    }

    /// The folder that has `name`, or else the one that an ingest created with it. The names of
    /// camera cards repeat, so a new card never joins one that was renamed or moved.
    fn ingested_folder(&self, parent: FolderId, name: &str) -> Option<FolderId> {
        self.folder_table.child(parent, name).or_else(|| {
            candidate_ids(Creator::Ingest, parent, name)
                .map_while(|id| self.folder_table.by_id.get(&id))
                .find(|folder| !folder.is_deleted && !folder.is_camera_card)
                .map(|folder| folder.id)
        })
    }

    /// Returns `id` if `project` has that folder. If it is deleted or in another project, this finds
    /// or creates its path.
    fn revive_folder(
        &mut self,
        context: &mut Context,
        project: ProjectId,
        id: FolderId,
    ) -> FolderId {
        if self.project_of_folder(id) == Some(project) {
            return id;
        }

        let chain: Vec<Folder> = self.folder_chain(id).cloned().collect();
        let mut parent = FolderId::top(project);

        for old in chain.into_iter().rev() {
            if let Some(known) = self.folder_table.child(parent, &old.name) {
                parent = known;
                continue;
            }
            if self.check_folder_room(parent, 1).is_err() {
                break;
            }

            let id = if old.project == project {
                old.id
            } else {
                self.folder_table
                    .create(context, Creator::Ingest, project, parent, &old.name)
            };
            let folder = Folder {
                id,
                project,
                parent,
                is_deleted: false,
                ..old
            };
            self.folder_table.put(context, folder);
            parent = id;
        }
        parent
    }

    fn label_camera_card(&mut self, context: &mut Context, file: &Video) {
        let card = origin::on_cards(self, file)
            .chain(origin::in_place(file))
            .map(origin::joined)
            .chain(origin::source(file).map(origin::names))
            .find_map(|names| self.camera_card_above(file, &names))
            .filter(|folder| !folder.is_camera_card)
            .cloned();

        if let Some(mut card) = card {
            card.is_camera_card = true;
            self.folder_table.put(context, card);
        }
    }

    /// The folder that is the camera card of `file`. Only folders that mirror the end of its `source`
    /// count, so that a user's own folder never becomes a card.
    fn camera_card_above(&self, file: &Video, source: &[String]) -> Option<&Folder> {
        let mirrored: Vec<&Folder> = self
            .folder_chain(file.folder?)
            .zip(source.iter().rev())
            .take_while(|(folder, name)| is_same(&folder.name, name))
            .map(|(folder, _)| folder)
            .collect();

        let directory = source[source.len() - mirrored.len()..].join("/");
        let path = format!("{directory}/{}", file.filename);
        let depth = super::names_in(camera_root(&path)?).count();

        mirrored.get(mirrored.len().checked_sub(depth)?).copied()
    }
}

fn lacks_folder(file: &Video) -> bool {
    file.folder.is_none() && file.destination.is_none() && file.belongs_in_folder()
}
