//! Pure: camera cards (folders uploaded as a whole) and how their files are grouped.
//!
//! Besides recordings, a card holds sidecar files and camera proxies. A recording can span several
//! files, because the card's file system limits a file to 2 or 4 GiB. NLEs need the original folder
//! structure, so paths are preserved. Here they are plain strings; only the CLI command that writes
//! a card to a folder uses them as file system paths.

use std::collections::{BTreeMap, BTreeSet};

pub use super::card_rules::{Rules, camera_root, camera_root_in, is_camera_folder_name};
use crate::Record;
use crate::id::{BlobHash, CardId, ProjectId};

/// Maximum length of a path on a card in bytes.
pub const PATH_BYTES_MAX: usize = 1024;

/// Maximum number of files per card, so that one command can delete a card.
pub const FILES_MAX: usize = 10_000;

/// File extensions that are imported as videos at every format level.
pub(super) const VIDEO_EXTENSIONS: [&str; 20] = [
    "3gp", "avi", "flv", "insv", "m2t", "m2ts", "m4v", "mkv", "mov", "mp4", "mpeg", "mpg", "mts",
    "mxf", "ogv", "qt", "ts", "vob", "webm", "wmv",
];

/// File extensions that are imported as audio recordings, unless the file belongs to a camera clip.
pub(super) const AUDIO_EXTENSIONS: [&str; 14] = [
    "aac", "aif", "aifc", "aiff", "bwf", "flac", "m4a", "mka", "mp3", "oga", "ogg", "opus", "rf64",
    "wav",
];

/// Raw formats that cannot be rendered; they are grouped and stored like other files.
pub(super) const RAW: [&str; 6] = ["ari", "arx", "braw", "crm", "nev", "r3d"];

/// Raw formats that have one file for each frame.
const RAW_FRAMES: [&str; 2] = ["ari", "arx"];

/// Names of the folders in which cameras store their proxies.
const PROXY_FOLDERS: [&str; 6] = ["PROXY", "Proxy", "proxy", "SUB", "Sub", "sub"];

/// Names of clip folders whose proxy folder is a sibling rather than a subfolder.
const CLIP_FOLDERS: [&str; 2] = ["CLIP", "Clip"];

/// Folders in which cameras store a recording's sidecar files: separate audio, proxies and
/// thumbnails. [`Rules`] decides when a folder with such a name is an ordinary one.
const SIDECAR_FOLDERS: [&str; 7] = [
    "audio", "icon", "proxy", "sub", "subclip", "thmbnl", "voice",
];

/// The location of a file on a card.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct CardLocation {
    pub card: CardId,
    /// Name of the card, which is the name of its folder.
    pub name: String,
    /// Relative to the card's folder, separated by `/`.
    pub path: String,
    /// Number of files that the card must have before it is safe to erase. That is every file in
    /// the client's folder, also empty and skipped ones, plus the files that an earlier upload
    /// stored at other paths of this card.
    #[since(3)]
    pub files: Option<u32>,
    /// Hash of the file in the client's folder, if the client has compared it with the stored one.
    /// The card isn't safe to erase while it has other content at this path.
    #[since(3)]
    pub expected: Option<BlobHash>,
}

/// Why a path is not accepted.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum PathError {
    #[error("the path on the card is {bytes} bytes long; at most {PATH_BYTES_MAX} are allowed")]
    TooLong { bytes: usize },
    #[error("the path on the card must point to a file inside the card's folder")]
    Outside,
    #[error("the path on the card contains an unprintable character or a backslash")]
    Characters,
}

/// Checks that `path` stays inside its folder and can be written on every operating system.
///
/// # Errors
/// The path is absolute, leaves the folder, is too long, or contains unprintable characters.
pub fn check_path(path: &str) -> Result<(), PathError> {
    if path.len() > PATH_BYTES_MAX {
        return Err(PathError::TooLong { bytes: path.len() });
    }
    if path.chars().any(|c| c.is_control() || c == '\\') {
        return Err(PathError::Characters);
    }
    if path.split('/').any(|part| matches!(part, "" | "." | "..")) {
        return Err(PathError::Outside);
    }
    Ok(())
}

impl CardId {
    /// Derives a card id from the client's `key`. The same folder always gives the same id.
    #[must_use]
    pub fn of_key(key: &str) -> Self {
        let mut hasher = blake3::Hasher::new_derive_key("reelmesh 2026 card id v1");
        hasher.update(key.as_bytes());
        let mut bytes = [0; 16];
        bytes.copy_from_slice(&hasher.finalize().as_bytes()[..16]);
        Self::from_uuid(uuid::Builder::from_custom_bytes(bytes).into_uuid())
    }

    /// Derives this card's id within `project`, so that two projects that upload the same card
    /// don't share it.
    #[must_use]
    pub fn in_project(self, project: ProjectId) -> Self {
        if project == ProjectId::LIBRARY {
            return self;
        }
        Self::of_key(&format!("{project}/{self}"))
    }
}

/// Builds a card's key from its name and its oldest file. The key stays the same when more clips
/// are recorded, and differs between two cards that are both named `Untitled`.
///
/// Each item of `files` is a path, a size in bytes and a modification time in milliseconds.
pub fn key<'a>(name: &str, files: impl IntoIterator<Item = (&'a str, u64, i64)>) -> String {
    let age = |&(path, _, modified_ms): &(&'a str, u64, i64)| (modified_ms, path);
    let (path, size_bytes, modified_ms) = files.into_iter().min_by_key(age).unwrap_or_default();
    format!("{name}/{path} {size_bytes} {modified_ms}")
}

/// Whether a card file is imported as a video. Standalone audio and images are imported too, but
/// aren't matched here; all other files are stored unprocessed.
pub fn is_video(path: &str) -> bool {
    Rules::Level3.is_video(path)
}

/// Whether a card file is an audio file, either standalone or belonging to a clip in its folder.
pub fn is_audio(path: &str) -> bool {
    Rules::Level3.is_audio(path)
}

/// Whether a card file is a photo, a graphic or an animation that is imported as a video. That
/// excludes thumbnails and the frames of image sequences.
pub fn is_image(path: &str) -> bool {
    Rules::Level3.is_image(path)
}

fn is_recording(path: &str) -> bool {
    Rules::Level3.is_recording(path)
}

/// Whether the file at `path` is camera raw: a clip or a single frame.
pub fn is_raw_footage(path: &str) -> bool {
    has_extension(path, &RAW) && !is_sidecar_path(path)
}

/// Whether `clip` is a camera raw file that holds a clip rather than a single frame.
pub fn is_raw(clip: &str) -> bool {
    is_raw_footage(clip) && !has_extension(clip, &RAW_FRAMES)
}

/// Whether `clip` is a continuation file of a spanned raw clip.
pub fn is_continuation_file(clip: &str) -> bool {
    is_raw(clip) && clip_name(clip).is_none()
}

/// Whether `file` continues the spanned raw clip whose first file is `clip`.
pub fn is_continuation_of(file: &str, clip: &str) -> bool {
    let recording = |path| chapter(path).map(|(recording, _)| recording);
    is_continuation_file(file) && recording(file) == recording(clip)
}

/// Whether `proxy` is the camera proxy of `clip`. It must be in a proxy folder or, for a raw clip,
/// in the clip's own folder.
pub fn is_proxy_of(proxy: &str, clip: &str) -> bool {
    let (folder, of_clip) = (split(proxy).0, split(clip).0);
    let is_near = if is_sidecar_path(proxy) {
        let above = split(folder).0;
        let (beside, name) = split(of_clip);
        above == of_clip || (CLIP_FOLDERS.contains(&name) && above == beside)
    } else {
        folder == of_clip && is_raw(clip)
    };
    let (stem, name) = (stem(proxy), clip_name(clip));
    is_near
        && has_extension(proxy, &VIDEO_EXTENSIONS)
        && name.is_some_and(|name| shortened(&stem).any(|stem| stem == name))
}

/// The path prefixes to search for proxies of `clip`. Every path that [`is_proxy_of`] accepts
/// starts with one of them.
pub fn proxy_path_prefixes(clip: &str) -> Vec<String> {
    let (folder, name) = split(clip);
    let Some(known) = clip_name(clip) else {
        return Vec::new();
    };
    // `known` is lower case, so take the same prefix in its original case.
    let name = name.get(..known.len()).unwrap_or(name);
    let (above, last) = split(folder);
    let beside = CLIP_FOLDERS.contains(&last).then_some(above);
    let parents = std::iter::once(folder).chain(beside);
    let folders = parents.flat_map(|parent| {
        let inside = PROXY_FOLDERS.iter();
        inside.map(move |folder| joined(parent, folder))
    });
    let folders = folders.chain([folder.to_owned()]);
    folders.map(|folder| joined(&folder, name)).collect()
}

/// The path prefixes to search for the clip that `proxy` belongs to, according to [`is_proxy_of`].
pub fn clip_path_prefixes(proxy: &str) -> Vec<String> {
    if !has_extension(proxy, &VIDEO_EXTENSIONS) {
        return Vec::new();
    }
    let (folder, name) = split(proxy);
    let mut folders = vec![folder.to_owned()];
    if is_sidecar_path(proxy) {
        let above = split(folder).0;
        let inside = CLIP_FOLDERS.iter().map(|inside| joined(above, inside));
        folders = inside.chain([above.to_owned()]).collect();
    }
    let stem = stem(proxy);
    let names = shortened(&stem).filter_map(|stem| name.get(..stem.len()));
    let paths = names.flat_map(|name| folders.iter().map(move |folder| joined(folder, name)));
    // Return two prefixes per name: `NAME.` matches a single file, and `NAME_0` the first part of a
    // spanned clip.
    paths
        .flat_map(|path| [format!("{path}."), format!("{path}_0")])
        .collect()
}

fn joined(folder: &str, name: &str) -> String {
    if folder.is_empty() {
        name.to_owned()
    } else {
        format!("{folder}/{name}")
    }
}

/// A clip's name in lower case, without the part number. Returns `None` for a continuation file of
/// a raw clip.
fn clip_name(path: &str) -> Option<String> {
    match chapter(path) {
        Some(((_, name), number)) if is_raw(path) => (number <= 1).then_some(name),
        _ => Some(stem(path)),
    }
}

/// The camera clips on a card, used to tell standalone audio from camera audio.
#[derive(Debug, Clone, Default)]
pub struct Clips {
    /// The folder and file stem of each clip.
    names: BTreeSet<(String, String)>,
}

impl Clips {
    /// Collects the clips among a card's file paths.
    pub fn of<'a>(paths: impl IntoIterator<Item = &'a str>) -> Self {
        let clips = paths.into_iter().filter(|path| is_recording(path));
        Self {
            names: clips
                .map(|path| (split(path).0.to_owned(), stem(path)))
                .collect(),
        }
    }

    /// Whether `path` is an audio file that belongs to none of the clips.
    pub fn is_standalone_audio(&self, path: &str) -> bool {
        let folder = split(path).0;
        let has_clip = |stem: &str| self.names.contains(&(folder.to_owned(), stem.to_owned()));
        is_audio(path) && !shortened(&stem(path)).any(has_clip)
    }
}

/// Whether `path` has one of the lower-case `extensions`, in any case.
pub fn has_extension(path: &str, extensions: &[&str]) -> bool {
    let extension = extension(path);
    extensions
        .iter()
        .any(|known| known.eq_ignore_ascii_case(extension))
}

pub(super) fn is_sidecar_path(path: &str) -> bool {
    let (folder, name) = split(path);
    let folder = split(folder).1.to_ascii_lowercase();
    name.starts_with('.') || SIDECAR_FOLDERS.contains(&folder.as_str())
}

/// A file of a card.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct File<'a> {
    pub path: &'a str,
    pub size_bytes: u64,
}

/// One recording, which may consist of several files.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Recording {
    /// Indexes into the list of files, in playback order.
    pub parts: Vec<usize>,
    /// The recording's sidecar files: metadata, thumbnails and camera proxies.
    pub sidecars: Vec<usize>,
}

/// The files of a card, grouped by recording.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct GroupedFiles {
    pub recordings: Vec<Recording>,
    /// Files that belong to the card as a whole.
    pub others: Vec<usize>,
}

/// Groups files into recordings, using camera naming schemes and file sizes.
///
/// `files` must be sorted by path.
pub fn sort(files: &[File<'_>]) -> GroupedFiles {
    let clips = Clips::of(files.iter().map(|file| file.path));
    let is_recording = |path: &str| is_recording(path) || clips.is_standalone_audio(path);
    let limit = split_at(files);
    let mut sorted = GroupedFiles::default();
    let mut by_key: BTreeMap<(String, String), usize> = BTreeMap::new();
    let mut numbers: Vec<Vec<u32>> = Vec::new();
    let mut before: Option<(usize, usize)> = None;
    for (index, file) in files.iter().enumerate() {
        if !is_recording(file.path) {
            continue;
        }
        let chapter = chapter(file.path);
        let of = match &chapter {
            Some((key, _)) => by_key.get(key).copied(),
            None => before
                .filter(|&(last, _)| {
                    limit.is_some_and(|limit| continues_in(files[last], *file, limit))
                })
                .map(|(_, of)| of),
        };
        let of = of.unwrap_or_else(|| {
            sorted.recordings.push(Recording::default());
            numbers.push(Vec::new());
            sorted.recordings.len() - 1
        });
        let number = chapter.map_or(u32::MAX, |(key, number)| {
            by_key.insert(key, of);
            number
        });
        let parts = &mut sorted.recordings[of].parts;
        // Order the parts by number, because some cameras name them so that the first one sorts
        // last.
        let at = numbers[of].partition_point(|&known| known <= number);
        numbers[of].insert(at, number);
        parts.insert(at, index);
        before = Some((index, of));
    }
    // A sidecar can be named after the recording without the part number.
    let mut by_stem: BTreeMap<String, Vec<usize>> = by_key
        .into_iter()
        .map(|((_, name), of)| (name, vec![of]))
        .collect();
    for (of, recording) in sorted.recordings.iter().enumerate() {
        for &part in &recording.parts {
            let all = by_stem.entry(stem(files[part].path)).or_default();
            if all.last() != Some(&of) {
                all.push(of);
            }
        }
    }
    for (index, file) in files.iter().enumerate() {
        if is_recording(file.path) {
            continue;
        }
        let near = |&&of: &&usize| {
            let first = files[sorted.recordings[of].parts[0]].path;
            common_folders(first, file.path)
        };
        let owner = shortened(&stem(file.path))
            .find_map(|stem| by_stem.get(stem))
            .and_then(|all| all.iter().rev().max_by_key(near).copied());
        match owner {
            Some(of) => sorted.recordings[of].sidecars.push(index),
            None => sorted.others.push(index),
        }
    }
    sorted
}

/// Parses a file name into a recording key and a part number, if it contains them.
fn chapter(path: &str) -> Option<((String, String), u32)> {
    let (folder, _) = split(path);
    let stem = stem(path);
    let digits = |text: &str| text.bytes().all(|byte| byte.is_ascii_digit());
    let key = |name: &str| (folder.to_owned(), name.to_owned());
    // GoPro: GX010123, GX020123; before HERO6 GOPR0123, GP010123.
    if stem.len() == 8 && stem.is_ascii() && digits(&stem[4..]) {
        let number = &stem[4..];
        if &stem[..4] == "gopr" {
            return Some((key(&format!("gp{number}")), 0));
        }
        if matches!(&stem[..2], "gh" | "gx" | "gl" | "gp" | "gs") && digits(&stem[2..4]) {
            let of = format!("{}{number}", &stem[..2]);
            return Some((key(&of), stem[2..4].parse().ok()?));
        }
    }
    // Canon XF and RED use one folder per recording, and name each file after that folder plus a
    // part number.
    let parent = split(folder).1.to_ascii_lowercase();
    let parent = parent.strip_suffix(".rdc").unwrap_or(&parent);
    let number = stem.strip_prefix(parent)?.trim_start_matches('_');
    (parent.len() >= 3 && (2..=3).contains(&number.len()) && digits(number))
        .then(|| number.parse().ok().map(|number| (key(parent), number)))
        .flatten()
}

/// Returns the file size limit of the card's file system (2 or 4 GiB), if the largest file reaches
/// it.
fn split_at(files: &[File<'_>]) -> Option<u64> {
    let largest = files.iter().map(|file| file.size_bytes).max()?;
    [1_u64 << 31, 1 << 32]
        .into_iter()
        .find(|&limit| is_full(largest, limit))
}

/// Whether a file has reached the size limit. Cameras stop slightly below it.
const fn is_full(size_bytes: u64, limit: u64) -> bool {
    size_bytes <= limit && size_bytes > limit - (64 << 20)
}

/// Whether `next` continues `file`: `file` reached the size limit, and `next` has the next number.
fn continues_in(file: File<'_>, next: File<'_>, limit: u64) -> bool {
    let (before, after) = (stem(file.path), stem(next.path));
    let number = |stem: &str| {
        let digits = stem.bytes().rev().take_while(u8::is_ascii_digit).count();
        let (name, number) = stem.split_at(stem.len() - digits);
        Some((name.to_owned(), number.parse::<u64>().ok()?))
    };
    is_full(file.size_bytes, limit)
        && split(file.path).0 == split(next.path).0
        && extension(file.path) == extension(next.path)
        && number(&before)
            .zip(number(&after))
            .is_some_and(|(before, after)| before.0 == after.0 && after.1 == before.1 + 1)
}

/// Yields `stem` and the shorter recording names that it could belong to, longest first. For
/// example, `c0001m01` and `c0001_proxy` belong to `c0001`.
pub(super) fn shortened(stem: &str) -> impl Iterator<Item = &str> {
    let heads = (1..=stem.len())
        .rev()
        .filter_map(|length| stem.split_at_checked(length));
    heads
        .filter(|(head, tail)| is_camera_suffix(head, tail))
        .map(|(head, _)| head)
}

/// Whether `tail` is a suffix that cameras append to the name of a recording.
fn is_camera_suffix(head: &str, tail: &str) -> bool {
    match tail.as_bytes() {
        [] => true,
        // Sony: C0001M01.XML, C0001S03.MP4, C0001T01.JPG.
        [letter, tens, ones] if letter.is_ascii_alphabetic() => {
            tens.is_ascii_digit() && ones.is_ascii_digit()
        }
        // P2: the audio file 0001AB00.MXF of 0001AB.MXF.
        [tens, ones] if tens.is_ascii_digit() && ones.is_ascii_digit() => {
            !head.ends_with(|last: char| last.is_ascii_digit())
        }
        [first, ..] => first.is_ascii() && !first.is_ascii_alphanumeric(),
    }
}

fn common_folders(one: &str, other: &str) -> usize {
    let pairs = one.split('/').zip(other.split('/'));
    pairs.take_while(|(one, other)| one == other).count()
}

/// Splits a path into its directory and its name.
pub fn split(path: &str) -> (&str, &str) {
    path.rsplit_once('/').unwrap_or(("", path))
}

pub(super) fn extension(path: &str) -> &str {
    split(path)
        .1
        .rsplit_once('.')
        .map_or("", |(_, extension)| extension)
}

/// The file name without extension, in lower case.
pub(super) fn stem(path: &str) -> String {
    let name = split(path).1;
    let stem = name.rsplit_once('.').map_or(name, |(stem, _)| stem);
    stem.to_ascii_lowercase()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Checks the grouping. `files` lists paths, with a size in MiB where it matters; `recordings`
    /// lists the expected groups as `parts+sidecars`.
    #[track_caller]
    fn check(files: &str, recordings: &str, others: &str) {
        let mut files: Vec<File<'_>> = files
            .split_whitespace()
            .map(|word| {
                let (path, mib) = word.split_once(':').unwrap_or((word, "1"));
                let size_bytes = mib.parse::<u64>().expect("a size") << 20;
                File { path, size_bytes }
            })
            .collect();
        files.sort_by_key(|file| file.path);
        let sorted = sort(&files);
        let names = |all: &[usize]| {
            let names = all.iter().map(|&index| split(files[index].path).1);
            names.collect::<Vec<_>>().join(",")
        };
        let found: Vec<String> = sorted
            .recordings
            .iter()
            .map(|recording| {
                let (parts, sidecars) = (names(&recording.parts), names(&recording.sidecars));
                if sidecars.is_empty() {
                    parts
                } else {
                    format!("{parts}+{sidecars}")
                }
            })
            .collect();
        let expected: Vec<&str> = recordings.split_whitespace().collect();
        assert_eq!(found, expected);
        assert_eq!(names(&sorted.others), others);
    }

    #[test]
    fn sidecars_stay_with_their_recording() {
        // Sony XAVC.
        check(
            "M4ROOT/CLIP/C0001.MP4 M4ROOT/CLIP/C0001M01.XML M4ROOT/CLIP/C0002.MP4 \
             M4ROOT/SUB/C0001S03.MP4 M4ROOT/THMBNL/C0002T01.JPG M4ROOT/MEDIAPRO.XML",
            "C0001.MP4+C0001M01.XML,C0001S03.MP4 C0002.MP4+C0002T01.JPG",
            "MEDIAPRO.XML",
        );
        // Panasonic P2: audio in separate files.
        check(
            "CONTENTS/VIDEO/0001AB.MXF CONTENTS/AUDIO/0001AB00.MXF CONTENTS/AUDIO/0001AB01.MXF \
             CONTENTS/CLIP/0001AB.XML LASTCLIP.TXT",
            "0001AB.MXF+0001AB00.MXF,0001AB01.MXF,0001AB.XML",
            "LASTCLIP.TXT",
        );
        // A name with extra digits is a different recording.
        check(
            "clip1.mov clip12.mov clip123.xml",
            "clip1.mov clip12.mov",
            "clip123.xml",
        );
    }

    #[test]
    fn standalone_audio_is_a_recording() {
        // A field recorder, with one file per microphone or one polyphonic file.
        check(
            "12A-003.WAV 12A-004.WAV 12A-004.XML SOUND/ZOOM0001_Tr1.WAV SOUND/ZOOM0001_Tr2.WAV r.csv",
            "12A-003.WAV 12A-004.WAV+12A-004.XML ZOOM0001_Tr1.WAV ZOOM0001_Tr2.WAV",
            "r.csv",
        );
        // Cameras that record audio to a separate file.
        check(
            "DCIM/GX010001.MP4 DCIM/GX010001.WAV DCIM/DR01.WAV CONTENTS/VOICE/0001AB.WAV",
            "DR01.WAV GX010001.MP4+GX010001.WAV",
            "0001AB.WAV",
        );
        let is_audio_of = |audio, video| Rules::Level3.is_audio_of(audio, video);
        assert!(is_audio_of("A/C0001_S01.wav", "A/C0001.MP4"));
        assert!(!is_audio_of("A/C0001.wav", "B/C0001.MP4"));
        assert!(!is_audio_of("A/C0001.xml", "A/C0001.MP4"));
    }

    #[test]
    fn small_proxies_belong_to_their_clips() {
        #[track_caller]
        fn check(proxy: &str, clip: &str, is_one: bool) {
            assert_eq!(is_proxy_of(proxy, clip), is_one);
            if is_one {
                let begins = |all: Vec<String>, path: &str| {
                    assert!(all.iter().any(|start| path.starts_with(start)), "{all:?}");
                };
                begins(proxy_path_prefixes(clip), proxy);
                begins(clip_path_prefixes(proxy), clip);
            }
        }
        // Blackmagic, Nikon, RED, Sony.
        check("Proxy/A001_C001.mp4", "A001_C001.braw", true);
        check("A001/Proxy/A001_C001.mp4", "A001/A001_C001.braw", true);
        check("DCIM/100NZ8/DSC_0001.MP4", "DCIM/100NZ8/DSC_0001.NEV", true);
        check(
            "A1.RDM/A1_C1.RDC/A1_C1.mov",
            "A1.RDM/A1_C1.RDC/A1_C1_001.R3D",
            true,
        );
        check(
            "A1.RDM/A1_C1.RDC/A1_C1.mov",
            "A1.RDM/A1_C1.RDC/A1_C1_002.R3D",
            false,
        );
        check("XDROOT/Sub/C0001S01.MP4", "XDROOT/Clip/C0001.MXF", true);
        check("Proxy/A001_C002.mp4", "A001_C001.braw", false);
        check("Proxy/A001_C001.xml", "A001_C001.braw", false);
        check("B/Proxy/A001_C001.mp4", "A/A001_C001.braw", false);
        // Two clips with the same name, neither of which is raw.
        check("C0001.MP4", "C0001.MXF", false);
        // An `.ari` file is a single frame, not a clip.
        check("A001_0001.mov", "A001_0001.ari", false);
    }

    #[test]
    fn two_folders_may_have_the_same_names() {
        check(
            "A/00001.MTS A/00001.CPI B/00001.CPI B/00001.MTS",
            "00001.MTS+00001.CPI 00001.MTS+00001.CPI",
            "",
        );
    }

    #[test]
    fn recordings_in_several_files_are_one() {
        // GoPro file names sort all second parts after all first parts.
        check(
            "GX010001.MP4 GX010002.MP4 GX020001.MP4 GX010001.THM",
            "GX010001.MP4,GX020001.MP4+GX010001.THM GX010002.MP4",
            "",
        );
        check("GOPR0007.MP4 GP010007.MP4", "GOPR0007.MP4,GP010007.MP4", "");
        // Canon XF.
        check(
            "CLIPS001/AA0001/AA000101.MXF CLIPS001/AA0001/AA000102.MXF CLIPS001/AA0001/AA0001.XML",
            "AA000101.MXF,AA000102.MXF+AA0001.XML",
            "",
        );
        // RED.
        check(
            "A1.RDM/A1_C1.RDC/A1_C1_001.R3D A1.RDM/A1_C1.RDC/A1_C1_002.R3D",
            "A1_C1_001.R3D,A1_C1_002.R3D",
            "",
        );
    }

    #[test]
    fn a_file_at_the_size_limit_continues_in_the_next() {
        check(
            "00001.MTS:4092 00002.MTS:4092 00003.MTS:17 00004.MTS:3 00002.CPI",
            "00001.MTS,00002.MTS,00003.MTS+00002.CPI 00004.MTS",
            "",
        );
        check(
            "MVI_0001.MP4:2046 MVI_0003.MP4:2",
            "MVI_0001.MP4 MVI_0003.MP4",
            "",
        );
        // The card holds a file above the limit, so no recording was split.
        check("a1.mov:4092 a2.mov:9000", "a1.mov a2.mov", "");
    }

    #[test]
    fn a_card_keeps_its_key_after_more_recordings() {
        let first = ("CLIP/C0001.MP4", 5, 1000);
        let before = key("Untitled", [("MEDIAPRO.XML", 1, 1001), first]);
        let after = key(
            "Untitled",
            [
                ("CLIP/C0002.MP4", 9, 2000),
                first,
                ("MEDIAPRO.XML", 2, 2001),
            ],
        );
        assert_eq!(CardId::of_key(&before), CardId::of_key(&after));
        assert_eq!(before, "Untitled/CLIP/C0001.MP4 5 1000");
        let other = key("Untitled", [("CLIP/C0001.MP4", 5, 1001)]);
        assert_ne!(CardId::of_key(&before), CardId::of_key(&other));
    }

    #[test]
    fn paths_stay_below_their_folder() {
        for path in ["C0001.MP4", "PRIVATE/M4ROOT/CLIP/C 1 名.MP4", "a/..b"] {
            assert_eq!(check_path(path), Ok(()), "{path}");
        }
        for path in ["", "/a", "a//b", "../a", "a/../../b", "a/.", "a\\b", "a\nb"] {
            assert!(check_path(path).is_err(), "{path}");
        }
        assert!(check_path(&"a/".repeat(600)).is_err());
    }
}
