//! Pure: plans which files to write to a delivery folder, and which to remove.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use catalog::Catalog;
use media::archive::paths::distinct;
use node_base::config::NameConflicts;
use node_base::delivery_journal::record::{Delivered, File, Source, Subject};
use protocol::id::{CardId, VideoId};
use protocol::name::folded;

use super::desired::{Card, DesiredFile, DesiredFiles, OriginalState, Rules};
use super::names;

/// A file to write.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Write {
    pub subject: Subject,
    pub source: Source,
    /// Path without the extension, which is only known from the rendered file.
    pub path_stem: String,
}

/// The changes to make, most urgent first.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Plan {
    pub writes: Vec<Write>,
    /// The outdated files that were never delivered. They wait for their replacements.
    pub withheld: Vec<Write>,
    /// The outdated files among the writes, which only move a file that the folder has.
    pub outdated_copies: BTreeSet<Source>,
    /// Old copies of files that have been delivered at a new path.
    pub moved: Vec<String>,
    /// Files that no longer belong in the folder. They are removed if their source was deleted or
    /// restricted, and kept if only the settings have changed.
    pub unwanted: Vec<String>,
    /// Whether old copies can be removed after the writes, which needs another plan.
    pub is_moving: bool,
}

/// Compares the desired files with the delivered ones. `exists` tells whether a folder exists.
pub fn plan(
    desired: &DesiredFiles,
    delivered: &Delivered,
    conflicts: NameConflicts,
    exists: &dyn Fn(&str) -> bool,
) -> Plan {
    let mut existing_files: Copies<'_> = BTreeMap::new();
    for (path, file) in delivered.files() {
        existing_files
            .entry(&file.subject)
            .or_default()
            .push((path, file));
    }
    // An outdated file that the folder already has can still be moved.
    let sources: BTreeSet<Source> = delivered.files().map(|(_, file)| file.source).collect();
    let mut plan = Plan::default();
    // Collect the paths of the files that are up to date, and the files that still have to be
    // written.
    let mut current: BTreeMap<Subject, &str> = BTreeMap::new();
    let mut missing: BTreeSet<Subject> = BTreeSet::new();
    let mut somewhere: BTreeSet<Subject> = BTreeSet::new();
    let mut writes = Vec::new();
    for (subject, entry, target_stem) in
        assign_stems(desired, delivered, &existing_files, conflicts, exists)
    {
        let copies = existing_files.get(&subject).map_or(&[][..], Vec::as_slice);
        let mut there = copies
            .iter()
            .filter(|(path, _)| path_stem(path) == target_stem);
        somewhere.insert(subject.anywhere());
        if let Some((path, _)) = there.find(|(_, file)| file.source == entry.source) {
            current.insert(subject, path);
        } else {
            missing.insert(subject.anywhere());
            let write = Write {
                subject,
                source: entry.source,
                path_stem: target_stem,
            };
            if entry.is_outdated && !sources.contains(&entry.source) {
                plan.withheld.push(write);
            } else {
                plan.outdated_copies
                    .extend(entry.is_outdated.then_some(entry.source));
                writes.push((entry.since, write));
            }
        }
    }
    let targets: BTreeSet<&str> = writes.iter().map(|(_, write)| &*write.path_stem).collect();
    for (path, file) in delivered.files() {
        let subject = &file.subject;
        if targets.contains(path_stem(path)) {
            // A write replaces this file. Removing it too could remove the new file.
        } else if let Some(at) = current.get(subject) {
            if *at != path {
                plan.moved.push(path.to_owned());
            }
        } else if missing.contains(&subject.anywhere()) {
            // Keep the old file until its replacement has been written.
            plan.is_moving = true;
        } else if somewhere.contains(&subject.anywhere()) {
            plan.moved.push(path.to_owned());
        } else {
            plan.unwanted.push(path.to_owned());
        }
    }
    // Newest first, because editors are waiting for today's files. Checksum files go last, because
    // they are slow.
    writes.sort_by_key(|(since, write)| (kind(&write.subject), Reverse(*since)));
    plan.writes = writes.into_iter().map(|(_, write)| write).collect();
    plan
}

/// The delivered files of each subject, with their paths.
type Copies<'a> = BTreeMap<&'a Subject, Vec<(&'a str, &'a File)>>;

/// Assigns each desired file its path, without the extension.
///
/// A delivered file keeps its name when other files are added or deleted, because NLE projects
/// refer to it. The exception is in-place media: NLEs link proxies by name, so the plain name
/// belongs to the file that is on the storage now.
fn assign_stems<'a>(
    desired: &'a DesiredFiles,
    delivered: &Delivered,
    copies: &Copies<'_>,
    conflicts: NameConflicts,
    exists: &dyn Fn(&str) -> bool,
) -> Vec<(Subject, &'a DesiredFile, String)> {
    let mut files: Vec<(Subject, &DesiredFile)> = desired.files().collect();
    files.sort_by(|(one, a), (other, b)| (a.since, one).cmp(&(b.since, other)));
    let cards = files.iter().filter_map(|(subject, _)| subject.card());
    let cards = card_folders(cards.collect(), desired, delivered, exists);
    // The plain names of the in-place files that are present, and of those that are missing.
    let (mut present, mut vacated) = (BTreeSet::new(), BTreeSet::new());
    let mut missing = BTreeSet::new();
    let mut located = Vec::new();
    for (subject, file) in files {
        let card = subject.card().and_then(|card| cards.get(&card));
        let mut base = card.map_or_else(String::new, |card| format!("{card}/"));
        for name in file.folder.split('/').filter(|name| !name.is_empty()) {
            base = format!("{base}{}/", names::subfolder(&base, name, exists));
        }
        let key = folded(&format!("{base}{}", file.stem));
        match file.original {
            OriginalState::Uploaded => {}
            OriginalState::InPlace => drop(present.insert(key.clone())),
            OriginalState::Gone | OriginalState::Replaced => {
                vacated.insert(key.clone());
                missing.insert(subject.clone());
            }
        }
        located.push((subject, file, base, key));
    }
    let mut taken: BTreeMap<String, Subject> = BTreeMap::new();
    for (path, file) in delivered.files() {
        let key = folded(path_stem(path));
        let is_obsolete = missing.contains(&file.subject)
            || matches!(&file.subject, Subject::Proxy { video, .. } if desired.trashed.contains(video));
        if is_obsolete && present.contains(&key) {
            vacated.insert(key);
        } else if !matches!(&file.subject, Subject::Proxy { video, .. } if desired.vanished.contains(video))
        {
            taken.insert(key, file.subject.clone());
        }
    }
    let assign = |(subject, file, base, key): (Subject, &'a DesiredFile, String, String)| {
        let own = format!("{base}{}", file.stem);
        let copies = copies.get(&subject).map_or(&[][..], Vec::as_slice);
        let is_at = |target: &str| copies.iter().any(|(path, _)| path_stem(path) == target);

        let (must_yield, inherits) = match file.original {
            OriginalState::Uploaded => (false, false),
            OriginalState::InPlace => (false, vacated.contains(&key)),
            OriginalState::Gone => (present.contains(&key), false),
            OriginalState::Replaced => (true, false),
        };

        let suffixed = format!("{base}{}", distinct(&file.stem, &id(&subject)));
        let in_folder = format!("{suffixed}/{}", file.stem);
        // An obsolete proxy must lose its name, because NLEs search subfolders too.
        let prefers_folder = conflicts == NameConflicts::Folder
            && matches!(subject, Subject::Proxy { .. })
            && !must_yield;
        // A change of the setting moves no delivered file.
        let other = if is_at(&in_folder) || (prefers_folder && !is_at(&suffixed)) {
            in_folder
        } else {
            suffixed
        };

        let is_plain = !must_yield
            && (is_at(&own)
                || ((inherits || !is_at(&other))
                    && *taken.entry(key).or_insert_with(|| subject.clone()) == subject));
        (subject, file, if is_plain { own } else { other })
    };
    located.into_iter().map(assign).collect()
}

/// The write by which an empty delivery folder with these `rules` would get the proxy of `video`.
/// Assumes that the folders of in-place originals exist there.
pub fn expected_proxy(catalog: &Catalog, rules: &Rules, video: VideoId) -> Option<Write> {
    let mut desired = DesiredFiles::default();
    desired.update(catalog, rules, video);
    let is_in_place = catalog.video(video)?.in_place.is_some();
    let (delivered, conflicts) = (Delivered::default(), NameConflicts::default());
    let plan = plan(&desired, &delivered, conflicts, &|_| is_in_place);
    plan.writes
        .into_iter()
        .chain(plan.withheld)
        .find(|write| matches!(write.subject, Subject::Proxy { .. }))
}

const fn kind(subject: &Subject) -> u8 {
    match subject {
        Subject::Proxy { .. } => 0,
        Subject::Subclip { .. } => 1,
        Subject::ChecksumFile { .. } => 2,
    }
}

/// Assigns a folder to each card. Cards with the same name get different folders.
fn card_folders(
    cards: BTreeSet<CardId>,
    desired: &DesiredFiles,
    delivered: &Delivered,
    exists: &dyn Fn(&str) -> bool,
) -> BTreeMap<CardId, String> {
    let name_of = |card: &Card| names::subfolder("", &card.name, exists);
    let other = |id: CardId, name: &str| distinct(name, &id.to_string());
    let mut folders: BTreeMap<CardId, String> = BTreeMap::new();
    // These folders are reserved for videos that are not on a card.
    let mut taken: BTreeSet<String> = ["proxy", "subclips"].map(str::to_owned).into();
    for (path, file) in delivered.files() {
        let Some(id) = file.subject.card() else {
            continue;
        };
        let first = path.split('/').next().unwrap_or_default();
        taken.insert(folded(first));
        let name = desired.card(id).map(name_of);
        if name.is_some_and(|name| first == name || first == other(id, &name)) {
            folders.entry(id).or_insert_with(|| first.to_owned());
        }
    }
    let cards = cards
        .into_iter()
        .filter_map(|id| Some((desired.card(id)?, id)));
    let mut cards: Vec<_> = cards.collect();
    cards.sort_by_key(|(card, id)| (card.since, *id));
    for (card, id) in cards {
        folders.entry(id).or_insert_with(|| {
            let name = name_of(card);
            if taken.insert(folded(&name)) {
                name
            } else {
                other(id, &name)
            }
        });
    }
    folders
}

fn id(subject: &Subject) -> String {
    let (id, on) = match subject {
        Subject::Proxy { video, on } => (video.to_string(), on),
        Subject::Subclip { subclip, on, .. } => (subclip.to_string(), on),
        Subject::ChecksumFile { card } => return card.to_string(),
    };
    let on = on.as_ref();
    on.map_or_else(|| id.clone(), |on| format!("{id} {} {}", on.card, on.path))
}

/// `path` without the extension.
pub(super) fn path_stem(path: &str) -> &str {
    path.rsplit_once('.').map_or(path, |(stem, _)| stem)
}

#[cfg(test)]
mod tests {
    use node_base::delivery_journal::record::{Change, OnCard};
    use protocol::id::{BlobHash, GenerationId, ProxyId, VideoId};
    use protocol::time::Timestamp;
    use uuid::Uuid;

    use super::*;

    const fn uuid(number: u128) -> Uuid {
        Uuid::from_u128(number)
    }

    /// Test state: desired and delivered proxies. Videos and cards are identified by number.
    struct World {
        desired: DesiredFiles,
        delivered: Delivered,
        conflicts: NameConflicts,
    }

    impl World {
        fn new() -> Self {
            Self {
                desired: DesiredFiles::default(),
                delivered: Delivered::default(),
                conflicts: NameConflicts::Suffix,
            }
        }

        fn card(&mut self, number: u128, name: &str) {
            let card = Card {
                name: name.to_owned(),
                since: Timestamp::from_millis(i64::try_from(number).unwrap()),
            };
            self.desired
                .cards
                .insert(CardId::from_uuid(uuid(number)), card);
        }

        /// Adds version `version` of a video's proxy to the desired files.
        fn add_file(&mut self, number: u128, card: Option<u128>, stem: &str, version: u128) {
            let video = VideoId::from_uuid(uuid(number));
            let on = card.map(|card| OnCard {
                card: CardId::from_uuid(uuid(card)),
                path: format!("CLIP/{number}"),
            });
            let file = DesiredFile {
                source: Source::Proxy {
                    proxy: ProxyId::from_uuid(uuid(version)),
                    generation: GenerationId::from_uuid(uuid(version)),
                },
                folder: if card.is_some() {
                    "CLIP/Proxy"
                } else {
                    "Proxy"
                }
                .to_owned(),
                stem: stem.to_owned(),
                since: Timestamp::from_millis(i64::try_from(number).unwrap()),
                original: OriginalState::Uploaded,
                is_outdated: false,
            };
            let files = vec![(Subject::Proxy { video, on }, file)];
            self.desired.videos.insert(video, files);
        }

        /// Adds the proxy of the in-place video `sh010`.
        fn in_place(&mut self, number: u128, original: OriginalState) -> &mut DesiredFile {
            self.add_file(number, None, "sh010", number);
            let files = self
                .desired
                .videos
                .get_mut(&VideoId::from_uuid(uuid(number)));
            let file = &mut files.unwrap()[0].1;
            file.original = original;
            file
        }

        /// Delivers until nothing changes, and returns each path with the number of its video.
        fn settle(&mut self) -> Vec<(String, u128)> {
            self.deliver();
            self.deliver();
            self.check(&[], &[]);
            let number = |file: &File| {
                (1..10).find(|number| matches!(file.subject, Subject::Proxy { video, .. } if video == VideoId::from_uuid(uuid(*number))))
            };
            let files = self.delivered.files();
            files
                .map(|(path, file)| (path.to_owned(), number(file).unwrap()))
                .collect()
        }

        fn forget(&mut self, number: u128) {
            self.desired
                .videos
                .remove(&VideoId::from_uuid(uuid(number)));
        }

        fn change(
            &mut self,
            path: &str,
            entry: Option<node_base::delivery_journal::record::Entry>,
        ) {
            let (at, path) = (self.delivered.next(), path.to_owned());
            self.delivered.apply(Change { at, path, entry });
        }

        /// Carries out the plan, and returns the paths that were written and removed.
        fn deliver(&mut self) -> (Vec<String>, Vec<String>) {
            let plan = plan(&self.desired, &self.delivered, self.conflicts, &|path| {
                path == "Day 4: ext."
            });
            let mut written = Vec::new();
            for write in plan.writes {
                let path = format!("{}.mov", write.path_stem);
                let file = File {
                    subject: write.subject,
                    source: write.source,
                    size_bytes: 1,
                    blake3: BlobHash::of(b"x"),
                    modified_ns: 0,
                    was_there: false,
                };
                self.change(
                    &path,
                    Some(node_base::delivery_journal::record::Entry::File(file)),
                );
                written.push(path);
            }
            let mut removed = plan.moved;
            removed.extend(plan.unwanted);
            for path in &removed {
                self.change(path, None);
            }
            (written, removed)
        }

        fn check(&mut self, written: &[&str], removed: &[&str]) {
            let (new, gone) = self.deliver();
            assert_eq!((new, gone), (owned(written), owned(removed)));
        }
    }

    fn owned(paths: &[&str]) -> Vec<String> {
        paths.iter().map(|path| (*path).to_owned()).collect()
    }

    #[test]
    fn the_current_file_gets_the_plain_name() {
        let plain = |number: u128| ("Proxy/sh010.mov".to_owned(), number);
        for loss in [OriginalState::Replaced, OriginalState::Gone] {
            let mut world = World::new();
            world.in_place(1, OriginalState::InPlace);
            world.settle();
            // The new proxy can be delivered before the old file is reported as missing.
            world.in_place(2, OriginalState::InPlace);
            assert_eq!(world.settle()[1], plain(1));
            world.in_place(1, loss);
            let files = world.settle();
            assert_eq!((files.len(), files[0].1, &files[1]), (2, 1, &plain(2)));
            // The old file is restored.
            world.in_place(1, OriginalState::InPlace);
            world.in_place(2, loss);
            assert_eq!(world.settle()[1], plain(1));
        }
    }

    #[test]
    fn a_replaced_or_trashed_video_gives_up_the_plain_name() {
        let mut world = World::new();
        world.in_place(1, OriginalState::InPlace);
        world.settle();
        world.in_place(1, OriginalState::Replaced);
        let files = world.settle();
        assert!(
            files.len() == 1 && files[0].0.starts_with("Proxy/sh010-"),
            "{files:?}"
        );

        let mut world = World::new();
        world.in_place(1, OriginalState::InPlace);
        world.settle();
        world.forget(1);
        world.desired.trashed.insert(VideoId::from_uuid(uuid(1)));
        world.in_place(2, OriginalState::InPlace);
        world.check(&["Proxy/sh010.mov"], &[]);
    }

    #[test]
    fn existing_folders_are_used_as_they_are() {
        let mut world = World::new();
        world.in_place(1, OriginalState::InPlace).folder = "Day 4: ext./B?/Proxy".to_owned();
        world.check(&["Day 4: ext./B_/Proxy/sh010.mov"], &[]);
        world.card(1, "Day 4: ext.");
        world.add_file(2, Some(1), "C1", 2);
        world.check(&["Day 4: ext./CLIP/Proxy/C1.mov"], &[]);
    }

    #[test]
    fn proxies_are_written_once_beside_their_originals() {
        let mut world = World::new();
        world.card(1, "A001");
        world.add_file(10, Some(1), "C0001", 100);
        world.add_file(11, None, "harbour", 101);
        // The newest comes first.
        world.check(&["Proxy/harbour.mov", "A001/CLIP/Proxy/C0001.mov"], &[]);
        world.check(&[], &[]);
        world.add_file(10, Some(1), "C0001", 102);
        world.check(&["A001/CLIP/Proxy/C0001.mov"], &[]);
        world.forget(10);
        world.check(&[], &["A001/CLIP/Proxy/C0001.mov"]);
    }

    #[test]
    fn names_that_are_taken_stay_with_the_file_that_has_them() {
        let mut world = World::new();
        world.card(1, "A001");
        world.card(2, "a001");
        world.card(3, "Proxy");
        world.add_file(10, Some(1), "C1", 100);
        world.add_file(11, Some(1), "c1", 101);
        world.add_file(12, Some(2), "C1", 102);
        world.add_file(13, Some(3), "C1", 103);
        let (mut written, _) = world.deliver();
        written.sort();
        assert_eq!(written[0], "A001/CLIP/Proxy/C1.mov");
        assert!(written[1].starts_with("A001/CLIP/Proxy/c1-"), "{written:?}");
        assert!(written[2].starts_with("Proxy-"), "{written:?}");
        assert!(written[3].starts_with("a001-"), "{written:?}");
        // Deleting the first file, or adding an older one with its name, does not rename any other
        // file.
        world.forget(10);
        world.check(&[], &["A001/CLIP/Proxy/C1.mov"]);
        world.add_file(5, Some(1), "C1", 104);
        world.check(&["A001/CLIP/Proxy/C1.mov"], &[]);
        world.check(&[], &[]);
    }

    #[test]
    fn equal_names_get_folders_by_default_and_delivered_files_stay() {
        let mut world = World::new();
        world.add_file(1, None, "C1", 1);
        world.add_file(2, None, "C1", 2);
        world.settle();

        world.conflicts = NameConflicts::default();
        world.check(&[], &[]);
        world.add_file(3, None, "C1", 3);
        let folder = distinct("C1", &VideoId::from_uuid(uuid(3)).to_string());
        let path = format!("Proxy/{folder}/C1.mov");
        world.check(&[&path], &[]);

        world.conflicts = NameConflicts::Suffix;
        world.forget(1);
        world.check(&[], &["Proxy/C1.mov"]);
        world.add_file(3, None, "C1", 4);
        world.check(&[&path], &[]);
    }

    #[test]
    fn an_outdated_file_is_kept_and_moved_but_never_newly_delivered() {
        let mut world = World::new();
        let outdate = |world: &mut World| {
            for (_, file) in world.desired.videos.values_mut().flatten() {
                file.is_outdated = true;
            }
        };
        world.add_file(10, None, "a", 100);
        world.check(&["Proxy/a.mov"], &[]);

        world.add_file(10, None, "renamed", 100);
        world.add_file(11, None, "b", 101);
        outdate(&mut world);
        world.check(&["Proxy/renamed.mov"], &[]);
        world.check(&[], &["Proxy/a.mov"]);

        // The first replacement is outdated too.
        world.add_file(10, None, "renamed", 102);
        outdate(&mut world);
        world.check(&[], &[]);

        world.add_file(10, None, "renamed", 103);
        world.add_file(11, None, "b", 104);
        world.check(&["Proxy/b.mov", "Proxy/renamed.mov"], &[]);
    }

    #[test]
    fn a_file_that_moves_is_written_before_the_old_one_is_removed() {
        let mut world = World::new();
        world.add_file(10, None, "old", 100);
        world.check(&["Proxy/old.mov"], &[]);
        world.add_file(10, None, "new", 100);
        world.check(&["Proxy/new.mov"], &[]);
        world.check(&[], &["Proxy/old.mov"]);
        // The video was added to a card.
        world.card(1, "A001");
        world.add_file(10, Some(1), "new", 100);
        world.check(&["A001/CLIP/Proxy/new.mov"], &[]);
        world.check(&[], &["Proxy/new.mov"]);
    }
}
