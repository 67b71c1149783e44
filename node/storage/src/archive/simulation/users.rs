//! The requests of the simulated users, and changes to the archives from outside the cluster.

use catalog::Command;
use catalog::archive::{ArchiveCommand, ArchiveCopy, ArchiveFiles};
use catalog::library::trash::TrashCommand;
use catalog::upload::card::{AddFile, CardCommand};
use futures::FutureExt as _;
use object_store::ObjectStoreExt as _;
use object_store::path::Path;
use protocol::id::{BlobHash, VideoId};
use testkit::world::{card_id, upload_id, video_id};
use testkit::{commands, samples};

use super::{BUCKET, Event, Expected, NAS, Simulation, contents};

impl Simulation {
    pub(super) fn act_as_user(&mut self) {
        let videos: Vec<VideoId> = self.expected.keys().copied().collect();
        let video = self.pick(videos).expect("a purge is followed by an upload");
        let command = match self.below(20) {
            0..9 => return self.archive(video),
            9..11 => return self.purge(video),
            11..14 => {
                self.expected.entry(video).or_default().leaves_nodes = Some(false);
                Command::Archive(ArchiveCommand::Restore(vec![video]))
            }
            14 => {
                self.expected.insert(video, Expected::default());
                Command::Archive(ArchiveCommand::Cancel(vec![video]))
            }
            15 => Command::Trash(TrashCommand::Put { video }),
            16 => Command::Trash(TrashCommand::Restore { video }),
            _ => Command::Archive(ArchiveCommand::Verify(vec![video], None)),
        };
        self.apply(command);
    }

    /// Adds a loose file, or one on a card. The loose files have one name, and so do both cards.
    pub(super) fn upload(&mut self) {
        let number = self.uploads + 1;
        let card = number % 3;
        let name = if card == 0 {
            "a.mov".to_owned()
        } else {
            format!("C{:04}.MP4", number / 3)
        };
        self.upload_as(card, name);
    }

    /// Adds a file to a card, or a loose file if `card` is 0.
    pub(super) fn upload_as(&mut self, card: u64, name: String) -> VideoId {
        self.uploads += 1;
        let number = self.uploads;
        let node = self.pick(self.live_nodes()).unwrap();
        let video = video_id(number);
        let bytes = contents(video);

        assert!(self.apply(commands::open(
            number,
            name.as_str(),
            bytes.len() as u64,
            node
        )));
        if card != 0 {
            self.apply(Command::Card(CardCommand::File(AddFile {
                video: Some(video),
                location: samples::location(card_id(card), name),
            })));
        }
        assert!(self.apply(commands::complete_upload(
            upload_id(number),
            BlobHash::of(&bytes),
            node
        )));
        self.expected.insert(video, Expected::default());
        self.disks.insert((video, node));
        video
    }

    fn archive(&mut self, video: VideoId) {
        let (archive, frees) = (if self.one_in(2) { NAS } else { BUCKET }, self.one_in(2));
        let expected = self.expected.entry(video).or_default();
        expected.archives.insert(archive);
        if frees {
            expected.leaves_nodes = Some(true);
        }
        let before = self.copies_of(video).len();
        self.send(ArchiveCommand::Archive(ArchiveFiles {
            archive: archive.to_owned(),
            files: vec![(video, None)],
            frees,
        }));
        // Some of the new names turn out to belong to foreign files.
        for copy in self.copies_of(video).split_off(before) {
            let key = self.catalog().archive_key(&copy).unwrap();
            if self.one_in(3) && self.read(archive, &key).is_none() {
                let version = self.write_other_file(video, &copy);
                let hash = BlobHash::of(&self.read(archive, &key).unwrap().1);
                self.foreign.push((archive, key, version, hash));
            }
        }
    }

    /// Deletes a video permanently, and uploads another.
    ///
    /// Two leaks aren't checked, because the cluster can't rule them out: a stalled node writes the
    /// file after its deletion and fails before it removes the file again, or the deletion falls
    /// into an unmount between two marker checks.
    fn purge(&mut self, video: VideoId) {
        for copy in self
            .copies_of(video)
            .into_iter()
            .filter(|it| it.archive != NAS)
        {
            if let Some(version) = self.intact_version(video, &copy) {
                self.purged.push((copy, version));
                self.reached.insert(Event::Deletion);
            }
        }
        self.apply(Command::Trash(TrashCommand::Put { video }));
        assert!(self.apply(Command::Trash(TrashCommand::Delete { video })));
        self.expected.remove(&video);
        self.upload();
    }

    /// Requests the verification of the originals that have a matching copy.
    pub(super) fn verify(&mut self, matches: fn(&ArchiveCopy) -> bool) {
        let files = self
            .files()
            .filter(|file| file.archive_copies().any(matches));
        let videos: Vec<VideoId> = files.map(|file| file.id).collect();
        if !videos.is_empty() {
            self.send(ArchiveCommand::Verify(videos, None));
        }
    }

    /// Loses or corrupts a stored copy of an original that the nodes keep.
    pub(super) fn damage_copy(&mut self) {
        let kept = self
            .files()
            .filter(|it| !it.leaves_nodes() && !it.copies.is_empty());
        let copies =
            kept.flat_map(|file| file.archive_copies().map(move |it| (file.id, it.clone())));
        let stored = copies.filter(|(video, copy)| self.intact_version(*video, copy).is_some());
        let stored: Vec<_> = stored.collect();
        let Some((video, copy)) = self.pick(stored) else {
            return;
        };
        if self.one_in(2) {
            self.write_other_file(video, &copy);
        } else {
            let path = self.path_of(&copy);
            self.stores[&copy.archive]
                .delete(&path)
                .now_or_never()
                .unwrap()
                .unwrap();
        }
    }

    /// Writes a file with the name and size of `copy`, and returns its version.
    fn write_other_file(&self, video: VideoId, copy: &ArchiveCopy) -> String {
        self.overwrite(copy, vec![b'?'; contents(video).len()])
    }

    /// Returns the new version.
    pub(super) fn overwrite(&self, copy: &ArchiveCopy, bytes: Vec<u8>) -> String {
        let path = self.path_of(copy);
        let put = self.stores[&copy.archive]
            .put(&path, bytes.into())
            .now_or_never();
        put.unwrap().unwrap().e_tag.unwrap()
    }

    fn path_of(&self, copy: &ArchiveCopy) -> Path {
        Path::parse(self.catalog().archive_key(copy).unwrap()).unwrap()
    }

    /// Includes cancelled copies.
    fn copies_of(&self, video: VideoId) -> Vec<ArchiveCopy> {
        let archival = self
            .catalog()
            .original(video)
            .and_then(|it| it.archival.as_deref());
        archival.map(|it| it.copies.clone()).unwrap_or_default()
    }
}
