//! Pure: finds the videos that a row of a table refers to.

use std::collections::{BTreeMap, BTreeSet};

use protocol::fields::Fields;
use protocol::fields::label::FieldLabels;
use protocol::id::VideoId;
use protocol::name::mentions::Mentions;

use super::super::columns::{Role, column};
use super::super::names::{normalised, shot_names, stem};
use super::super::place::{self, Place};
use super::super::rows::{HEADING_MAX_BYTES, heading};
use super::super::table::SHOTS;
use super::super::{Budget, Limit, parts};
use crate::interchange::sequence;
use crate::interchange::table::{Row, Table};

/// A video whose fields can be changed.
#[derive(Debug, Clone)]
pub struct Video {
    pub id: VideoId,
    pub filename: String,
    /// The paths of its file or frames, on cards, on external storage or on the uploader's machine.
    pub paths: Vec<String>,
    /// Its reel, and the names of its cards.
    pub reels: Vec<String>,
    pub fields: Fields,
    pub field_labels: FieldLabels,
}

/// How a column refers to a video. Earlier variants are tried first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Key {
    Id,
    File,
    Name,
    /// The first words of a name, as `sh010` is of `sh010_comp_v002`.
    Shot,
    /// A reel, card, volume or episode.
    Reel,
    Folder,
}

impl Key {
    pub(super) fn of(text: &str) -> Option<Self> {
        if text.len() > HEADING_MAX_BYTES {
            return None;
        }
        Some(match heading(text).as_str() {
            "videoid" | "id" => Self::Id,
            "path" | "filepath" | "sourcefilepath" | "sourcepath" | "unc" | "pathtoframes"
            | "pathtomovie" => Self::File,
            "versionname" => Self::Name,
            name if SHOTS.contains(&name) => Self::Shot,
            "episode" | "volume" => Self::Reel,
            "directory" | "clipdirectory" => Self::Folder,
            _ => match column(text).map(|it| (it.role, it.rank))? {
                (Role::File, 3..) => Self::File,
                (Role::File, 2) | (Role::Name, 1) => Self::Name,
                (Role::Reel | Role::Card, _) => Self::Reel,
                (Role::Folder, _) => Self::Folder,
                _ => return None,
            },
        })
    }
}

/// Finds videos by the key columns of one table.
#[derive(Debug)]
pub(super) struct Matcher {
    /// The key columns, in the order in which they are tried.
    keys: Vec<(Key, usize)>,
    /// The positions of the videos with each normalised value.
    index: BTreeMap<(Key, String), BTreeSet<usize>>,
    /// The headings of all columns.
    columns: Vec<String>,
    /// The place of each video.
    places: Vec<Place>,
}

impl Matcher {
    pub(super) fn new(table: &Table, videos: &[Video]) -> Self {
        let columns = table.columns.iter().enumerate();
        let mut keys: Vec<(Key, usize)> = columns
            .filter_map(|(column, text)| Some((Key::of(text)?, column)))
            .collect();
        keys.sort_unstable();
        // Beside a name, as in a camera report, `Shot` is a number from the slate.
        if keys.iter().any(|it| matches!(it.0, Key::File | Key::Name)) {
            keys.retain(|(key, _)| *key != Key::Shot);
        }
        let mut index: BTreeMap<(Key, String), BTreeSet<usize>> = BTreeMap::new();
        let mut places = Vec::new();
        for (position, video) in videos.iter().enumerate() {
            let mut add = |key: Key, value: String| {
                index.entry((key, value)).or_default().insert(position);
            };
            add(Key::Id, video.id.to_string());
            let mut own = Place::new(&video.reels, &video.fields);
            let mut names = names_of(&video.filename, &[]);
            for path in &video.paths {
                let (name, folders) = parts(path);
                names.extend(name.iter().flat_map(|name| names_of(name, &folders)));
                own.add_folders(&folders);
            }
            for name in names {
                for shot in shot_names(&name) {
                    add(Key::Shot, shot.to_owned());
                }
                add(Key::Name, name);
            }
            for folder in own.keys() {
                add(Key::Folder, folder.clone());
            }
            places.push(own);
        }
        Self {
            keys,
            index,
            columns: table.columns.clone(),
            places,
        }
    }

    /// Selects all videos that [`Self::find`] can return for `rows`.
    pub(super) fn mentions(&self, rows: &[Row]) -> Result<Mentions, Limit> {
        let mut mentions = Mentions::default();
        let mut budget = Budget::default();

        for row in rows {
            self.count_names(row, &mut budget)?;
            let mut is_named = false;
            for &(key, column) in &self.keys {
                let Some(text) = row.cell(column) else {
                    continue;
                };
                match key {
                    Key::Id => {
                        if let Ok(id) = text.parse::<VideoId>() {
                            mentions.ids.insert(id);
                            break;
                        }
                    }
                    Key::File => {
                        let (name, folders) = parts(text);
                        mentions
                            .names
                            .extend(names_of(&name.unwrap_or_default(), &folders));
                    }
                    Key::Name | Key::Shot => {
                        mentions.names.insert(text.to_owned());
                    }
                    Key::Reel | Key::Folder if is_named => {}
                    // Any folder or field of a video can match, and these have no index.
                    Key::Reel | Key::Folder => {
                        mentions.names.insert(String::new());
                    }
                }
                is_named |= key != Key::Id;
            }
        }
        Ok(mentions)
    }

    /// Counts the names that [`Self::find`] compares for `row`.
    pub(super) fn count_names(&self, row: &Row, budget: &mut Budget) -> Result<(), Limit> {
        for &(_, column) in &self.keys {
            if let Some(name) = row.cell(column) {
                // The heading is normalised again for each row.
                if !self.columns[column].is_ascii() {
                    budget.match_name(&self.columns[column])?;
                }
                budget.match_name(name)?;
            }
        }
        Ok(())
    }

    /// The text by which `row` refers to a video, and the positions of the nearest matches, or else
    /// the reason why there are none.
    pub(super) fn find<'a>(&self, row: &'a Row) -> (&'a str, Result<Vec<usize>, &'static str>) {
        let cells = self.keys.iter();
        let mut cells: Vec<(Key, &str, &str)> = cells
            .filter_map(|&(key, at)| Some((key, row.cell(at)?, self.columns[at].as_str())))
            .collect();
        // A shot tracker has IDs of its own.
        cells.retain(|(key, text, _)| *key != Key::Id || text.parse::<VideoId>().is_ok());
        let Some(&(first, name, _)) = cells.first() else {
            return ("", Err("the row has no video ID, name, reel or folder"));
        };
        if first == Key::Id {
            let found: Vec<usize> = self.with(Key::Id, normalised(name)).collect();
            let found = Some(found).filter(|found| !found.is_empty());
            return (name, found.ok_or("no video that you can edit has this ID"));
        }
        let mut listed = Place::default();
        let mut required: Vec<String> = Vec::new();
        let mut lookups: Vec<(Key, String)> = Vec::new();
        for &(key, text, head) in &cells {
            listed.add_field(head, text);
            match key {
                Key::Id => {}
                Key::Name | Key::Shot => {
                    lookups.push((key, normalised(text)));
                    lookups.extend(sequence_key(text, &[]).map(|name| (Key::Name, name)));
                }
                Key::File => {
                    let (file, folders) = parts(text);
                    let file = file.unwrap_or_default();
                    let names = names_of(&file, &folders).into_iter();
                    let names = names.chain(sequence_key(&file, &folders));
                    lookups.extend(names.map(|name| (Key::Name, name)));
                    listed.add_folders(&folders);
                }
                Key::Reel | Key::Folder => {
                    let last = text.rsplit(['/', '\\']).find(|name| !name.is_empty());
                    let last = last.map(place::key);
                    required.extend(last.clone().filter(|_| key == Key::Folder));
                    if first >= Key::Reel {
                        lookups.extend(last.map(|name| (Key::Folder, name)));
                    }
                    if heading(head) != "episode" {
                        listed.add_folders([text]);
                    }
                }
            }
        }
        let mut reason = "no video that you can edit matches";
        for (key, value) in lookups {
            let shared = |video: usize| listed.shared(&self.places[video]);
            let mut found: Vec<(usize, usize)> =
                self.with(key, value).map(|it| (shared(it), it)).collect();
            let Some(&(most, _)) = found.iter().max() else {
                continue;
            };
            found
                .retain(|&(count, it)| count == most && fits(&self.places[it], &listed, &required));
            if !found.is_empty() {
                return (name, Ok(found.into_iter().map(|(_, it)| it).collect()));
            }
            reason = "the matching videos are from another episode, folder, card or reel";
        }
        (name, Err(reason))
    }

    fn with(&self, key: Key, value: String) -> impl Iterator<Item = usize> {
        self.index.get(&(key, value)).into_iter().flatten().copied()
    }
}

/// The normalised forms of a file name, the most exact first.
fn names_of(name: &str, folders: &[String]) -> Vec<String> {
    let Some(pattern) = sequence::pattern(name) else {
        return vec![normalised(name), stem(name)];
    };
    // Frames with bare numbers are named after their folder.
    let shot = pattern.shot(folders.last().map_or("", String::as_str));
    let shot = (!shot.is_empty()).then(|| normalised(shot));
    sequence_key(name, folders)
        .into_iter()
        .chain(shot)
        .collect()
}

/// A name that is the same for every notation of a sequence, and for each of its frames.
fn sequence_key(name: &str, folders: &[String]) -> Option<String> {
    let pattern = sequence::referred_to(name)?;
    let shot = pattern.shot(folders.last().map_or("", String::as_str));
    (!shot.is_empty()).then(|| normalised(&format!("{shot}#{}", pattern.suffix)))
}

/// Whether a video from `own` can be the one that a row with the place `listed` means.
fn fits(own: &Place, listed: &Place, required: &[String]) -> bool {
    (!own.has_folders() || required.iter().all(|it| own.has(it))) && listed.conflict(own).is_none()
}
