//! The requests of users and administrators, which the oracle records.

use catalog::Command;
use catalog::access::users::{ChangeProject, UserCommand};
use catalog::archive::{ArchiveCommand, ArchiveFiles};
use catalog::deletion::{DeletionCommand, Resume};
use catalog::library::trash::TrashCommand;
use protocol::id::{ProjectId, VideoId};
use protocol::time::Span;

use super::{BUCKET, Disaster, NAS, days};

impl Disaster {
    pub(super) fn act_as_user(&mut self) {
        let videos: Vec<VideoId> = self.cluster.files().map(|file| file.id).collect();
        let Some(video) = self.cluster.pick(videos) else {
            return self.upload();
        };

        match self.cluster.below(24) {
            0..7 => self.archive(video),
            7..12 => self.upload(),
            12..14 => {
                if self.cluster.apply(Command::DeleteVideo { video }) {
                    self.oracle.purge(video);
                }
            }
            14..17 => {
                if self
                    .cluster
                    .apply(Command::Trash(TrashCommand::Put { video }))
                {
                    self.oracle.set_trashed(video, true);
                }
            }
            17 => self.restore_from_trash(),
            18 => {
                let period = days(1 + self.cluster.below(8));
                self.lock(period);
            }
            19..22 => {
                self.cluster.send(ArchiveCommand::Restore(vec![video]));
            }
            22 => {
                self.cluster.send(ArchiveCommand::Cancel(vec![video]));
            }
            _ => {
                self.cluster.send(ArchiveCommand::Verify(vec![video], None));
            }
        }
    }

    pub(super) fn lock(&mut self, period: Span) {
        let change = UserCommand::ChangeProject(ChangeProject {
            project: ProjectId::LIBRARY,
            locked_until: Some(self.cluster.now + period),
            ..ChangeProject::default()
        });

        // It is refused only if a longer lock is running.
        self.cluster.apply(Command::Users(change));
        self.oracle.lock(period);
    }

    /// Ends all holds without reading what would be deleted, but confirms no time.
    pub(super) fn resume(&mut self) {
        self.send(DeletionCommand::Resume(Resume::default()));
    }

    /// Uploads and archives a file. On a card, it replaces the previous one, which leads to renames.
    fn upload(&mut self) {
        let card = self.cluster.below(3);
        let video = self.cluster.upload_as(card, "C0000.MP4".to_owned());

        self.oracle.add(video);
        self.archive(video);
    }

    fn archive(&mut self, video: VideoId) {
        let archive = if self.cluster.one_in(2) { NAS } else { BUCKET };
        let frees = !self.cluster.one_in(3);

        self.cluster.send(ArchiveCommand::Archive(ArchiveFiles {
            archive: archive.to_owned(),
            files: vec![(video, None)],
            frees,
        }));
    }

    fn restore_from_trash(&mut self) {
        let trash = self.cluster.catalog().trash();
        let videos: Vec<VideoId> = trash.map(|trashed| trashed.video.id).collect();

        if let Some(video) = self.cluster.pick(videos)
            && self
                .cluster
                .apply(Command::Trash(TrashCommand::Restore { video }))
        {
            self.oracle.set_trashed(video, false);
        }
    }
}
