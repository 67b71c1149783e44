//! Pure: compares the folders of shots and of the files that go with them, such as audio.
//!
//! Shot names repeat across episodes, so a name alone doesn't identify a shot. Matching takes two
//! steps: [`claims`] finds the shots that a file can belong to, and [`nearest`] chooses among the
//! files that one shot has a claim to.

use std::cmp::Reverse;
use std::collections::BTreeSet;

const SEPARATORS: [char; 4] = ['.', '_', '-', ' '];

/// A folder, in lower case. The default is an unknown folder, which is equally far from all others.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Place {
    /// False for a path from a browser or a card, whose upper folders are unknown.
    is_absolute: bool,
    folders: Vec<String>,
}

/// How well a file fits a shot.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Claim {
    /// False if the file could equally belong to another shot.
    is_sure: bool,
    /// The number of shared folders, that of the file's other folders, and the length of its name.
    rank: (usize, Reverse<usize>, usize),
    /// The file's folders, without versions.
    folders: Vec<String>,
}

/// The file that a shot should use.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Nearest<T> {
    None,
    One(T),
    /// A user has to confirm one of these, which are sorted best first.
    Ambiguous(Vec<T>),
}

impl Claim {
    pub const fn is_sure(&self) -> bool {
        self.is_sure
    }
}

impl Place {
    /// Accepts the separators and drive letters of Windows too.
    pub fn new(path: &str) -> Self {
        let folders = path.split(['/', '\\']).filter(|it| !it.is_empty());
        let folders: Vec<String> = folders.map(str::to_lowercase).collect();
        let has_drive = folders.first().is_some_and(|it| it.ends_with(':'));
        Self {
            is_absolute: has_drive || path.starts_with(['/', '\\']),
            folders,
        }
    }

    /// Whether the path is too short to say which shot a version belongs to, as `v002/beauty` and
    /// `comp/v002` are. `name` is what the frames' names start with.
    pub fn lacks_shot(&self, name: &str) -> bool {
        let names = self.folders.iter().map(String::as_str).chain([name]);
        let mut words = names.flat_map(|it| it.split(SEPARATORS));
        let has_code = words.any(|word| has_digit(word) && !is_version(word));
        let starts_at_version = self.folders.first().is_some_and(|it| is_version(it));
        let has_version = self.versions().next().is_some();
        !self.is_absolute && (starts_at_version || (has_version && !has_code))
    }

    /// Whether both paths name a version, but not the same one.
    pub fn is_other_version(&self, other: &Self) -> bool {
        let both = self.versions().last().zip(other.versions().last());
        both.is_some_and(|(one, other)| one != other)
    }

    /// Whether both paths can be one folder, which two machines mount at different paths.
    pub fn is_same_folder(&self, other: &Self) -> bool {
        let is_sibling = self.shared(other) > 0 && self.folders.len() == other.folders.len();
        self == other
            || (self.folders.last() == other.folders.last()
                && !is_sibling
                && !self.contradicts(other))
    }

    /// Whether the paths have different numbers for one thing, as in `ep01` and `ep02`.
    pub fn contradicts(&self, other: &Self) -> bool {
        let shared = self.shared(other);
        let theirs = &other.folders[shared..];
        let own = self.folders[shared..].iter();
        let mut own = own.filter(|it| has_digit(it) && !has_version(it) && !theirs.contains(it));
        own.any(|name| theirs.iter().any(|it| is_numbered_alike(name, it)))
    }

    /// The number of folders that both paths start with.
    fn shared(&self, other: &Self) -> usize {
        let pairs = self.folders.iter().zip(&other.folders);
        pairs.take_while(|(one, other)| one == other).count()
    }

    /// The depth of the folder that is named after the shot `name`.
    fn shot_folder(&self, name: &str) -> Option<usize> {
        let has_name = |folder: &String| {
            let rest = folder.strip_prefix(name);
            rest.is_some_and(|it| it.is_empty() || it.starts_with(SEPARATORS))
        };
        let is_code = |it: &String| has_digit(it) && !is_version(it);
        let is_in_name = |it: &String| is_code(it) && name.split(SEPARATORS).any(|word| word == it);
        let named = self.folders.iter().position(has_name);
        named.or_else(|| self.folders.iter().rposition(is_in_name))
    }

    /// The folders that all versions and layers of the shot `name` have in common.
    fn home(&self, name: &str) -> Vec<&String> {
        let depth = self.shot_folder(name).unwrap_or(self.folders.len());
        without_versions(&self.folders[..depth]).collect()
    }

    fn versions(&self) -> impl Iterator<Item = &str> {
        let words = self.folders.iter().flat_map(|it| it.split(SEPARATORS));
        let versions = words.filter(|it| is_version(it));
        versions.map(|it| it.trim_start_matches(['v', '0']))
    }
}

/// The shots that a file in the folder `file` can belong to: the nearest one, with all its versions
/// and layers. `name` is the file's name in lower case, without its extension. `shots` must be all
/// sequences that match it.
pub fn claims<T: Copy>(file: &Place, name: &str, shots: &[(Place, T)]) -> Vec<(T, Claim)> {
    let nearness = |shot: &Place| (file.shared(shot), shot == file && !file.folders.is_empty());
    let possible = shots.iter().map(|(place, _)| place);
    let possible: Vec<&Place> = possible.filter(|it| !file.contradicts(it)).collect();
    let best = possible.iter().copied().map(nearness).max();
    let owners = possible.into_iter().filter(|it| Some(nearness(it)) == best);
    let homes: BTreeSet<Vec<&String>> = owners.map(|it| it.home(name)).collect();
    let shots = shots.iter();
    let shots = shots.filter(|(place, _)| homes.is_empty() || homes.contains(&place.home(name)));
    let found = shots.map(|(place, shot)| {
        let shared = file.shared(place);
        // Each is in a folder with the shot's name, so the file's own frames may still arrive.
        let is_apart = |it: &Place| it.shot_folder(name).is_some_and(|depth| depth > shared);
        let claim = Claim {
            is_sure: homes.len() == 1 && !(is_apart(file) && is_apart(place)),
            rank: (shared, Reverse(file.folders.len() - shared), name.len()),
            folders: without_versions(&file.folders).cloned().collect(),
        };
        (*shot, claim)
    });
    found.collect()
}

/// Chooses among the files that one shot has a claim to: the nearest, then the one with the longest
/// name. Of such files in one folder or its versions, the greatest `T`, which is the newest, wins.
pub fn nearest<T: Copy + Ord>(files: &[(T, Claim)]) -> Nearest<T> {
    let mut sorted: Vec<&(T, Claim)> = files.iter().collect();
    sorted.sort_by_key(|(file, claim)| Reverse((claim.is_sure, claim.rank, *file)));
    let Some((first, best)) = sorted.first().copied() else {
        return Nearest::None;
    };
    if best.is_sure {
        sorted.retain(|(_, it)| it.is_sure && it.rank == best.rank);
        if sorted
            .iter()
            .all(|(file, it)| file == first || it.folders == best.folders)
        {
            return Nearest::One(*first);
        }
    }
    let mut seen = BTreeSet::new();
    let files = sorted.into_iter().map(|(file, _)| *file);
    Nearest::Ambiguous(files.filter(|file| seen.insert(*file)).collect())
}

fn without_versions(folders: &[String]) -> impl Iterator<Item = &String> {
    folders.iter().filter(|it| !is_version(it))
}

fn is_version(word: &str) -> bool {
    let digits = word.strip_prefix(['v', 'V']).unwrap_or_default();
    !digits.is_empty() && digits.bytes().all(|it| it.is_ascii_digit())
}

fn has_version(name: &str) -> bool {
    name.split(SEPARATORS).any(is_version)
}

fn has_digit(name: &str) -> bool {
    name.contains(|it: char| it.is_ascii_digit())
}

/// Whether two names differ only in their numbers. Bare numbers must be equally long, because a date
/// and an episode's number say nothing about each other.
fn is_numbered_alike(one: &str, other: &str) -> bool {
    let letters = |name: &str| name.replace(|it: char| it.is_ascii_digit(), "");
    let own = letters(one);
    has_digit(other) && own == letters(other) && (!own.is_empty() || one.len() == other.len())
}
