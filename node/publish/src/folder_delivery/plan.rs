//! Pure: plans which files to write to a delivery folder, and which to remove.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::cmp::Reverse;
use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};

use node_base::delivery_journal::record::{Delivered, File, Source, Subject};
use protocol::id::CardId;
use protocol::name::folded;

use super::desired::{DesiredFile, DesiredFiles};
use super::names;

/// A file to write.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Write {
    pub subject: Subject,
    pub source: Source,
    /// Path without the extension, which is only known from the rendered file.
    pub place: String,
}

/// The changes to make, most urgent first.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Plan {
    pub writes: Vec<Write>,
    /// Old copies of files that have been delivered at a new path.
    pub moved: Vec<String>,
    /// Files that no longer belong in the folder. They are removed if their source was deleted, and
    /// kept if only the settings have changed.
    pub unwanted: Vec<String>,
}

/// Compares the desired files with the delivered ones.
///
/// A delivered file keeps its name when other files are added or deleted, because NLE projects
/// refer to it.
pub fn plan(wanted: &DesiredFiles, delivered: &Delivered) -> Plan {
    let mut existing_files: BTreeMap<&Subject, Vec<(&str, &File)>> = BTreeMap::new();
    let mut taken: BTreeMap<String, Subject> = BTreeMap::new();
    for (path, file) in delivered.files() {
        existing_files
            .entry(&file.subject)
            .or_default()
            .push((path, file));
        taken.insert(folded(place(path)), file.subject.clone());
    }
    let mut files: Vec<(Subject, &DesiredFile)> = wanted.files().collect();
    files.sort_by(|(one, a), (other, b)| (a.since, one).cmp(&(b.since, other)));
    let cards = files.iter().filter_map(|(subject, _)| subject.card());
    let cards = card_folders(cards.collect(), wanted, delivered);

    let mut plan = Plan::default();
    // Collect the paths of the files that are up to date, and the files that still have to be
    // written.
    let mut current: BTreeMap<Subject, &str> = BTreeMap::new();
    let mut missing: BTreeSet<Subject> = BTreeSet::new();
    let mut somewhere: BTreeSet<Subject> = BTreeSet::new();
    let mut writes = Vec::new();
    for (subject, want) in files {
        let card = subject.card().and_then(|card| cards.get(&card));
        let folders = [card.map_or("", String::as_str), &want.folder];
        let folders = folders.into_iter().filter(|folder| !folder.is_empty());
        let base: String = folders.flat_map(|folder| [folder, "/"]).collect();
        let own = format!("{base}{}", want.stem);
        let copies = existing_files.get(&subject).map_or(&[][..], Vec::as_slice);
        let is_at = |wanted: &String| copies.iter().any(|(path, _)| place(path) == wanted);
        let place_of = if is_at(&own) {
            own
        } else {
            let other = names::distinct(&want.stem, &id(&subject));
            let other = format!("{base}{other}");
            match taken.entry(folded(&own)) {
                _ if is_at(&other) => other,
                Entry::Occupied(taken) if *taken.get() != subject => other,
                Entry::Occupied(_) => own,
                Entry::Vacant(free) => {
                    free.insert(subject.clone());
                    own
                }
            }
        };
        let mut there = copies.iter().filter(|(path, _)| place(path) == place_of);
        somewhere.insert(subject.anywhere());
        if let Some((path, _)) = there.find(|(_, file)| file.source == want.source) {
            current.insert(subject, path);
        } else {
            missing.insert(subject.anywhere());
            let write = Write {
                subject,
                source: want.source,
                place: place_of,
            };
            writes.push((want.since, write));
        }
    }
    for (path, file) in delivered.files() {
        let subject = &file.subject;
        if let Some(at) = current.get(subject) {
            if *at != path {
                plan.moved.push(path.to_owned());
            }
        } else if missing.contains(&subject.anywhere()) {
            // Keep the old file until its replacement has been written.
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

const fn kind(subject: &Subject) -> u8 {
    match subject {
        Subject::Proxy { .. } => 0,
        Subject::Subclip { .. } => 1,
        Subject::HashList { .. } => 2,
    }
}

/// Assigns a folder to each card. Cards with the same name get different folders.
fn card_folders(
    cards: BTreeSet<CardId>,
    wanted: &DesiredFiles,
    delivered: &Delivered,
) -> BTreeMap<CardId, String> {
    let other = |id: CardId, name: &str| names::distinct(name, &id.to_string());
    let mut folders: BTreeMap<CardId, String> = BTreeMap::new();
    // These folders are reserved for videos that are not on a card.
    let mut taken: BTreeSet<String> = ["proxy", "subclips"].map(str::to_owned).into();
    for (path, file) in delivered.files() {
        let Some(id) = file.subject.card() else {
            continue;
        };
        let first = path.split('/').next().unwrap_or_default();
        taken.insert(folded(first));
        let card = wanted.card(id);
        if card.is_some_and(|card| first == card.name || first == other(id, &card.name)) {
            folders.entry(id).or_insert_with(|| first.to_owned());
        }
    }
    let cards = cards
        .into_iter()
        .filter_map(|id| Some((wanted.card(id)?, id)));
    let mut cards: Vec<_> = cards.collect();
    cards.sort_by_key(|(card, id)| (card.since, *id));
    for (card, id) in cards {
        folders.entry(id).or_insert_with(|| {
            let is_free = taken.insert(folded(&card.name));
            if is_free {
                card.name.clone()
            } else {
                other(id, &card.name)
            }
        });
    }
    folders
}

fn id(subject: &Subject) -> String {
    let (id, on) = match subject {
        Subject::Proxy { video, on } => (video.to_string(), on),
        Subject::Subclip { clip, on, .. } => (clip.to_string(), on),
        Subject::HashList { card } => return card.to_string(),
    };
    let on = on.as_ref();
    on.map_or_else(|| id.clone(), |on| format!("{id} {} {}", on.card, on.path))
}

/// `path` without the extension.
fn place(path: &str) -> &str {
    path.rsplit_once('.').map_or(path, |(place, _)| place)
}

#[cfg(test)]
mod tests {
    use node_base::delivery_journal::record::{Change, OnCard};
    use protocol::id::{BlobHash, GenerationId, ProxyId, VideoId};
    use protocol::time::Timestamp;
    use uuid::Uuid;

    use super::*;
    use crate::folder_delivery::desired::Card;

    const fn uuid(number: u128) -> Uuid {
        Uuid::from_u128(number)
    }

    /// Test state: desired and delivered proxies. Videos and cards are identified by number.
    struct World {
        wanted: DesiredFiles,
        delivered: Delivered,
    }

    impl World {
        fn new() -> Self {
            Self {
                wanted: DesiredFiles::default(),
                delivered: Delivered::default(),
            }
        }

        fn card(&mut self, number: u128, name: &str) {
            let card = Card {
                name: names::folder(name),
                since: Timestamp::from_millis(i64::try_from(number).unwrap()),
            };
            self.wanted
                .cards
                .insert(CardId::from_uuid(uuid(number)), card);
        }

        /// Adds version `version` of a video's proxy to the desired files.
        fn want(&mut self, number: u128, card: Option<u128>, stem: &str, version: u128) {
            let video = VideoId::from_uuid(uuid(number));
            let on = card.map(|card| OnCard {
                card: CardId::from_uuid(uuid(card)),
                path: format!("CLIP/{number}"),
            });
            let want = DesiredFile {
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
            };
            let files = vec![(Subject::Proxy { video, on }, want)];
            self.wanted.videos.insert(video, files);
        }

        fn forget(&mut self, number: u128) {
            self.wanted.videos.remove(&VideoId::from_uuid(uuid(number)));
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
            let plan = plan(&self.wanted, &self.delivered);
            let mut written = Vec::new();
            for write in plan.writes {
                let path = format!("{}.mov", write.place);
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
    fn proxies_are_written_once_beside_their_originals() {
        let mut world = World::new();
        world.card(1, "A001");
        world.want(10, Some(1), "C0001", 100);
        world.want(11, None, "harbour", 101);
        // The newest comes first.
        world.check(&["Proxy/harbour.mov", "A001/CLIP/Proxy/C0001.mov"], &[]);
        world.check(&[], &[]);
        world.want(10, Some(1), "C0001", 102);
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
        world.want(10, Some(1), "C1", 100);
        world.want(11, Some(1), "c1", 101);
        world.want(12, Some(2), "C1", 102);
        world.want(13, Some(3), "C1", 103);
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
        world.want(5, Some(1), "C1", 104);
        world.check(&["A001/CLIP/Proxy/C1.mov"], &[]);
        world.check(&[], &[]);
    }

    #[test]
    fn a_file_that_moves_is_written_before_the_old_one_is_removed() {
        let mut world = World::new();
        world.want(10, None, "old", 100);
        world.check(&["Proxy/old.mov"], &[]);
        world.want(10, None, "new", 100);
        world.check(&["Proxy/new.mov"], &[]);
        world.check(&[], &["Proxy/old.mov"]);
        // The video was added to a card.
        world.card(1, "A001");
        world.want(10, Some(1), "new", 100);
        world.check(&["A001/CLIP/Proxy/new.mov"], &[]);
        world.check(&[], &["Proxy/new.mov"]);
    }
}
