//! Pure: normalises the file and reel names that NLEs write, so that they can be compared.

use std::collections::BTreeSet;

use protocol::name::folded;
use protocol::name::mentions::Mentions;

use super::Cut;
use crate::interchange::reel::hashed_prefix;
use crate::interchange::{Reel, sequence};

/// Lengths to which NLEs truncate reel names in an EDL.
const REELS_CUT_TO: [usize; 5] = [7, 8, 16, 31, 32];

/// Suffixes that NLEs append to a clip name, optionally followed by a number.
const APPENDED: [&str; 7] = ["new", "copy", "sub", "sync", "proxy", "grp", "subclip"];

/// Extensions of audio-only files.
const AUDIO_EXTENSIONS: [&str; 12] = [
    "aac", "aif", "aiff", "bwf", "caf", "flac", "m4a", "mp3", "ogg", "opus", "wav", "wma",
];

/// Names that NLEs give to generated clips, normalised by [`key`].
const GENERATED: [&str; 12] = [
    "adjustmentlayer",
    "bars",
    "barsandtone",
    "black",
    "blackvideo",
    "bl",
    "colormatte",
    "colourmatte",
    "slug",
    "transparentvideo",
    "universalcountingleader",
    "solidcolor",
];

/// The file and reel names in an imported timeline, used to preselect the videos that it could
/// refer to.
#[derive(Debug)]
pub struct NameFilter {
    names: BTreeSet<String>,
    shots: BTreeSet<String>,
    reels: BTreeSet<String>,
    /// Lengths of the reel names that may be truncated.
    lengths: BTreeSet<usize>,
}

impl NameFilter {
    pub fn of(cuts: &[Cut]) -> Self {
        let mut filter = Self {
            names: BTreeSet::new(),
            shots: cuts
                .iter()
                .filter_map(|it| it.shot.as_deref().map(normalised))
                .collect(),
            reels: BTreeSet::new(),
            lengths: BTreeSet::new(),
        };
        for names in cuts.iter().map(Names::of) {
            filter.names.extend(names.keys().cloned());
            for reel in names.reels {
                if reel.is_cut {
                    filter.lengths.insert(reel.key.len());
                }
                filter.reels.insert(reel.key);
            }
        }
        filter
    }

    /// Selects all videos that can pass [`Self::has_name`] or [`Self::has_reel`].
    pub fn mentions(&self) -> Mentions {
        let mut mentions = Mentions {
            names: &self.names | &self.shots,
            cards: self.reels.clone(),
            ..Mentions::default()
        };

        for reel in &self.reels {
            let prefix = hashed_prefix(reel, self.lengths.contains(&reel.len()));
            mentions.has_hashed_reel |= prefix.is_some();
            mentions.names.insert(prefix.unwrap_or(reel).to_owned());
        }
        mentions
    }

    /// Whether the imported timeline mentions this file name, or its shot.
    pub fn has_name(&self, filename: &str) -> bool {
        self.names.contains(&key(filename))
            || (!self.shots.is_empty()
                && shot_names(&stem(filename)).any(|name| self.shots.contains(name)))
    }

    /// Whether a reel in the imported timeline could refer to this video.
    pub fn has_reel(&self, filename: &str, reel: &Reel, card: Option<&str>) -> bool {
        if self.reels.is_empty() {
            return false;
        }
        reels(filename, reel, card).any(|reel| {
            let mut beginnings = self.lengths.iter().filter_map(|length| reel.get(..*length));
            self.reels.contains(&reel) || beginnings.any(|reel| self.reels.contains(reel))
        })
    }
}

/// All reel names that a list could use for a video. Many NLEs use the file name or the camera
/// card's name as the reel.
pub(super) fn reels(
    filename: &str,
    reel: &Reel,
    card: Option<&str>,
) -> impl Iterator<Item = String> {
    let names = reel.names().into_iter();
    let names = names.chain([stem(filename)]);
    let names = names.chain(card.map(str::to_owned));
    names.map(|name| key_of_reel(&name))
}

/// The normalised names of an event.
#[derive(Debug)]
pub(super) struct Names {
    pub(super) files: Vec<Name>,
    /// The keys of the image sequences that the files may be frames of.
    sequences: Vec<String>,
    pub(super) reels: Vec<ReelName>,
    /// The folders in the file's path.
    pub(super) folders: BTreeSet<String>,
}

#[derive(Debug)]
pub(super) struct Name {
    pub(super) full: String,
    pub(super) stem: String,
    pub(super) key: String,
}

#[derive(Debug)]
pub(super) struct ReelName {
    pub(super) key: String,
    /// Whether the name may be truncated.
    pub(super) is_cut: bool,
}

impl Names {
    pub(super) fn of(cut: &Cut) -> Self {
        let files = cut.files.iter().map(|name| Name {
            full: normalised(name),
            stem: stem(name),
            key: key(name),
        });
        let is_whole = cut.short_reel.is_some();
        let reels = cut.reel.iter().chain(&cut.short_reel);
        let reels = reels.map(|reel| ReelName {
            key: key_of_reel(reel),
            is_cut: !is_whole && REELS_CUT_TO.contains(&reel.chars().count()),
        });
        Self {
            files: files.collect(),
            sequences: cut
                .files
                .iter()
                .filter_map(|name| Some(key(&sequence::referred_to(name)?.to_string())))
                .collect(),
            reels: reels.filter(|reel| !reel.key.is_empty()).collect(),
            folders: cut
                .folders
                .iter()
                .map(|folder| normalised(folder))
                .collect(),
        }
    }

    pub(super) fn keys(&self) -> impl Iterator<Item = &String> {
        let files = self.files.iter().map(|name| &name.key);
        files.chain(&self.sequences)
    }
}

/// Case-folds a name, and makes all kinds of spaces equal. Text from a web page has no-break
/// spaces, and so do the names of macOS screen recordings.
pub(super) fn normalised(name: &str) -> String {
    let name = folded(name);
    if name.is_ascii() {
        return name;
    }
    name.replace(|c: char| c.is_whitespace() && !c.is_ascii(), " ")
}

/// Normalises a file name for comparison: no folder, no extension, no frame range, lower case.
pub fn stem(path: &str) -> String {
    let name = without_folder(path);
    match sequence::pattern(name).filter(|it| !it.shot("").is_empty()) {
        Some(it) => normalised(without_extension(&format!("{}{}", it.shot(""), it.suffix))),
        None => normalised(without_extension(name)),
    }
}

fn without_folder(path: &str) -> &str {
    path.rsplit(['/', '\\']).next().unwrap_or(path)
}

/// Whether the video `filename` is an image sequence, and `path` names it or one of its frames.
pub(super) fn is_same_sequence(path: &str, filename: &str) -> bool {
    sequence::pattern(filename).is_some_and(|own| {
        sequence::referred_to(without_folder(path)).is_some_and(|it| {
            normalised(&it.prefix) == normalised(&own.prefix)
                && it.suffix.eq_ignore_ascii_case(&own.suffix)
        })
    })
}

/// Whether `path` names the video `filename` or its proxy.
pub(super) fn is_same_media(path: &str, filename: &str) -> bool {
    stem(path) == stem(filename) || is_same_sequence(path, filename)
}

/// Whether `name` has a file extension, unlike a label such as `take 3`.
pub(super) fn is_file(name: &str) -> bool {
    without_extension(name).len() < name.len()
}

pub(super) fn is_audio(name: &str) -> bool {
    let extension = name.rsplit_once('.').map(|(_, extension)| extension);
    extension.is_some_and(|extension| {
        AUDIO_EXTENSIONS
            .iter()
            .any(|audio| extension.eq_ignore_ascii_case(audio))
    })
}

pub(super) fn is_generated(name: &str) -> bool {
    /// Longer names needn't be normalised to rule them out.
    const GENERATED_MAX_BYTES: usize = 128;

    name.len() <= GENERATED_MAX_BYTES && !is_file(name) && GENERATED.contains(&key(name).as_str())
}

/// Removes the file extension, such as `.mov` from `A001.mov`. The `.2` of `take 1.2` is not an
/// extension.
fn without_extension(name: &str) -> &str {
    let is_extension = |text: &str| {
        (2..=5).contains(&text.len())
            && text.bytes().all(|byte| byte.is_ascii_alphanumeric())
            && text.bytes().any(|byte| byte.is_ascii_alphabetic())
    };
    // `key` calls this repeatedly, so it must not search the whole name.
    let length = name.bytes().rev().take(6).position(|byte| byte == b'.');
    match length.map(|length| name.len() - length - 1) {
        Some(dot @ 1..) if is_extension(&name[dot + 1..]) => &name[..dot],
        _ => name,
    }
}

/// A key that survives renaming by NLEs: the letters and digits of the stem, without the suffixes
/// for copies, proxies and layers.
pub(super) fn key(name: &str) -> String {
    let stem = stem(name);
    let mut rest = stem.as_str();
    loop {
        let shorter = without_appended(without_extension(rest));
        if shorter.len() == rest.len() {
            break;
        }
        rest = shorter;
    }
    let key = letters(rest);
    if key.is_empty() { stem } else { key }
}

/// A key for a reel name that ignores case, punctuation and spaces.
pub(super) fn key_of_reel(reel: &str) -> String {
    let key = letters(&normalised(reel));
    if key.is_empty() {
        normalised(reel)
    } else {
        key
    }
}

/// Whether two names belong to one series of cards or folders, such as `A001` and `B002`, or
/// `Day 9` and `Day 10`.
pub(super) fn is_sibling(one: &str, other: &str) -> bool {
    let series = |name: &str| {
        let key = key_of_reel(name);
        let mut letters: Vec<char> = key.chars().collect();
        // The first letter of a roll such as `A001` is the camera.
        if let [camera @ 'a'..='z', '0'..='9', '0'..='9', '0'..='9', ..] = letters.as_mut_slice() {
            *camera = 'a';
        }
        letters.retain(|c| !c.is_ascii_digit());
        // Names without letters, such as dates, must have the same length.
        let length = letters.is_empty().then_some(key.len());
        (letters.len() < key.chars().count()).then_some((letters, length))
    };
    series(one).is_some_and(|one| Some(one) == series(other))
}

/// The names that the shot of a video can have, longest first. For the `stem` `sh010_comp`, they
/// are `sh010_comp` and `sh010`.
pub fn shot_names(stem: &str) -> impl Iterator<Item = &str> {
    let ends = stem.rmatch_indices(['_', '.', '-', ' ']).map(|(at, _)| at);
    let names = std::iter::once(stem).chain(ends.map(move |end| &stem[..end]));
    names.filter(|name| !name.is_empty())
}

/// Whether the video `filename` is named after the shot of `cut`.
pub(super) fn is_of_shot(cut: &Cut, filename: &str) -> bool {
    let shot = cut.shot.as_deref().map(normalised);
    shot.is_some_and(|shot| shot_names(&stem(filename)).any(|name| name == shot))
}

fn letters(text: &str) -> String {
    text.chars().filter(|c| c.is_alphanumeric()).collect()
}

/// Removes ` copy 01`, `.new.01`, `_proxy` or ` (LAY3)` from the end.
fn without_appended(name: &str) -> &str {
    const MARKS: [char; 4] = ['.', ' ', '_', '-'];

    let name = name.trim_end();
    if let Some((before, _)) = name
        .strip_suffix(')')
        .and_then(|name| name.rsplit_once('('))
        && !before.trim_end().is_empty()
    {
        return before.trim_end();
    }
    let before_number = name.trim_end_matches(|c: char| c.is_ascii_digit());
    let word = if before_number.len() < name.len() {
        before_number.trim_end_matches(MARKS)
    } else {
        name
    };
    for appended in APPENDED {
        let before = word.strip_suffix(appended);
        let before = before.filter(|before| before.ends_with(MARKS));
        if let Some(before) = before.map(|before| before.trim_end_matches(MARKS))
            && !before.is_empty()
        {
            return before;
        }
    }
    name
}
