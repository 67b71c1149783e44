//! Finds the image sequences in a pattern, a folder or a list of files.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use node_base::checksum_files;
use protocol::sequence::name::{Arrival, Pattern, Selection, group};
use protocol::sequence::set::FrameSet;
use protocol::sequence::{FRAMES_MAX, FrameNumber, NumberRange};
use protocol::upload::card;

use crate::library::sequence::frames::format_ranges;
use crate::{Error, Kind};

/// Folders that cameras create.
const CAMERA_FOLDERS: [&str; 6] = ["DCIM", "PRIVATE", "XDROOT", "BPAV", "AVCHD", "CONTENTS"];
/// Marks that make a missing file an invalid pattern. `take #2.mov` is an ordinary name.
const PLACEHOLDERS: [&str; 6] = ["##", ".#.", "@@", "%0", "%d", "$F"];
/// Number of ranges of absent frames that are named.
const RANGES_SHOWN: usize = 20;

/// The files of one sequence on this machine.
#[derive(Debug, Clone)]
pub(crate) struct Shot {
    /// As the user wrote it, so it is empty for the working directory.
    pub(crate) dir: PathBuf,
    pub(crate) pattern: Pattern,
    /// In ascending order.
    pub(super) numbers: Vec<FrameNumber>,
    /// The WAV file with the shot's name.
    pub(super) audio: Option<PathBuf>,
    /// The frame lists of the pattern and of `--frames`. A frame must be in each.
    pub(super) selections: Vec<FrameSet>,
}

impl Shot {
    /// The pattern with its folder.
    pub(crate) fn path(&self) -> PathBuf {
        self.dir.join(self.pattern.to_string())
    }

    pub(super) fn frame(&self, number: FrameNumber) -> PathBuf {
        self.dir.join(self.pattern.filename(number))
    }

    /// The paths of its frames and its audio file.
    pub(crate) fn files(&self) -> impl Iterator<Item = PathBuf> {
        let frames = self.numbers.iter().map(|number| self.frame(*number));
        frames.chain(self.audio.clone())
    }

    /// Fails if the first and the last frame are too far apart for one sequence.
    pub(super) fn check_length(&self) -> Result<(), Error> {
        match self.numbers[..] {
            [first, .., last] if first.abs_diff(last) >= FRAMES_MAX => {
                let message = format!(
                    "{} and {} are too far apart: a sequence can span at most {FRAMES_MAX} frames",
                    self.frame(first).display(),
                    self.frame(last).display()
                );
                Err(Error::new(Kind::Refused, message)
                    .hint("move the file that doesn't belong, or select frames with --frames"))
            }
            _ => Ok(()),
        }
    }

    /// Keeps only these `frames`; `None` if there are none.
    pub(super) fn select(mut self, frames: Option<&FrameSet>) -> Option<Self> {
        if let Some(frames) = frames {
            self.numbers.retain(|number| frames.contains(*number));
            self.selections.push(frames.clone());
        }
        (!self.numbers.is_empty()).then_some(self)
    }

    /// Lists the frames that are selected and `expected`, but have no file.
    pub(super) fn absent(&self, expected: Option<&FrameSet>) -> Option<String> {
        let selected = self.selections.first()?;
        let first = selected.range().first;
        let absent: Vec<FrameNumber> = selected
            .numbers()
            .take_while(|number| number.abs_diff(first) < FRAMES_MAX)
            .filter(|number| {
                let mut lists = self.selections.iter().chain(expected);
                lists.all(|it| it.contains(*number)) && self.numbers.binary_search(number).is_err()
            })
            .collect();
        let mut runs = absent.chunk_by(|one, next| one + 1 == *next);
        let shown = runs.by_ref().take(RANGES_SHOWN).map(|run| NumberRange {
            first: run[0],
            last: run[run.len() - 1],
        });
        let text = format_ranges(&shown.collect::<Vec<_>>());
        let more = runs.next().map_or("", |_| " and more");
        (!text.is_empty()).then(|| format!("{text}{more}"))
    }
}

/// The absolute path of `dir`, which identifies a sequence whatever the working directory is.
pub(crate) fn folder_name(dir: &Path) -> String {
    let dir = Path::new(".").join(dir);
    let whole = dir.canonicalize().unwrap_or(dir);
    let text = whole.to_string_lossy();
    if cfg!(windows) {
        text.trim_start_matches(r"\\?\").replace('\\', "/")
    } else {
        text.into_owned()
    }
}

/// Whether the files of a folder, given by their relative paths, come from a camera or an offload.
pub(crate) fn is_camera_card<'a>(mut files: impl Iterator<Item = &'a PathBuf>) -> bool {
    files.any(|path| {
        let mut folders = path.parent().into_iter().flat_map(Path::iter);
        folders.any(|name| CAMERA_FOLDERS.iter().any(|known| name == *known))
            || checksum_files::base(path).is_some()
            || path.to_str().is_some_and(card::is_raw)
    })
}

/// The sequences among `files`. The frames of a sequence are in one folder.
pub(crate) fn among(files: &[PathBuf], arrival: Arrival) -> Vec<Shot> {
    let mut folders: BTreeMap<&Path, BTreeSet<&str>> = BTreeMap::new();
    for path in files {
        if let Some(dir) = path.parent()
            && let Some(name) = path.file_name().and_then(|name| name.to_str())
        {
            folders.entry(dir).or_default().insert(name);
        }
    }
    let shots = folders.iter();
    let shots = shots.flat_map(|(dir, names)| in_folder(dir, names, &[], arrival));
    shots.collect()
}

fn in_folder(
    dir: &Path,
    names: &BTreeSet<&str>,
    explicit: &[Pattern],
    arrival: Arrival,
) -> Vec<Shot> {
    let folder = folder_name(dir);
    let grouped = group(&folder, names.iter().copied(), explicit, arrival);
    let others = grouped.others;
    let shots = grouped.sequences.into_iter().map(|found| {
        let matches = others
            .iter()
            .filter_map(|name| Some((found.pattern.audio_match(&folder, name)?, *name)));
        let audio = matches.max().map(|(_, name)| dir.join(name));
        Shot {
            dir: dir.to_owned(),
            pattern: found.pattern,
            numbers: found.numbers,
            audio,
            selections: Vec::new(),
        }
    });
    shots.collect()
}

/// The frames that `path` selects; `None` if it is not a pattern, or a file has this name. Blocks on
/// the disk.
pub(crate) fn of_pattern(path: &Path) -> Result<Option<Shot>, Error> {
    let text = path.file_name().and_then(|name| name.to_str());
    let Some(text) = text.filter(|_| !path.exists()) else {
        return Ok(None);
    };
    let Selection { pattern, frames } = match text.parse::<Selection>() {
        Ok(selection) => selection,
        Err(error) if PLACEHOLDERS.iter().any(|it| text.contains(*it)) => {
            let message = format!("cannot upload {}: {error}", path.display());
            return Err(Error::new(Kind::NotFound, message));
        }
        Err(_) => return Ok(None),
    };
    let dir = path.parent().unwrap_or_else(|| Path::new(""));
    let unreadable = |error: std::io::Error| {
        let kind = match error.kind() {
            std::io::ErrorKind::NotFound => Kind::NotFound,
            _ => Kind::Failed,
        };
        let message = format!("cannot read the folder of {}: {error}", path.display());
        Error::new(kind, message)
    };
    let mut names: Vec<String> = Vec::new();
    for entry in Path::new(".").join(dir).read_dir().map_err(unreadable)? {
        names.extend(entry.map_err(unreadable)?.file_name().into_string().ok());
    }
    let names: BTreeSet<&str> = names.iter().map(String::as_str).collect();
    let shots = in_folder(
        dir,
        &names,
        std::slice::from_ref(&pattern),
        Arrival::Finished,
    );
    let shot = shots.iter().find(|shot| shot.pattern == pattern);
    let shot = shot.cloned().and_then(|shot| shot.select(frames.as_ref()));
    shot.map(Some).ok_or_else(|| {
        let error = Error::new(Kind::NotFound, format!("no files match {}", path.display()));
        shots.iter().take(3).fold(error, |error, shot| {
            let (first, last) = (shot.numbers[0], shot.numbers[shot.numbers.len() - 1]);
            let range = format_ranges(&[NumberRange { first, last }]);
            error.hint(format!("the folder has {} {range}", shot.pattern))
        })
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn paths(names: &[&str]) -> Vec<PathBuf> {
        names.iter().map(PathBuf::from).collect()
    }

    #[test]
    fn a_pattern_finds_its_frames_and_audio_unless_a_file_has_its_name() {
        let dir = tempfile::tempdir().unwrap();
        let path = |name: &str| dir.path().join(name);
        for name in ["a.1001.png", "a.1003.png", "a.wav", "b.1002.png", "b.#.png"] {
            std::fs::write(path(name), "x").unwrap();
        }
        let shot = of_pattern(&path("a.%04d.png")).unwrap().unwrap();
        let all = ["a.1001.png", "a.1003.png", "a.wav"].map(path);
        assert_eq!(shot.files().collect::<Vec<_>>(), all);
        let later = of_pattern(&path("a.[1002-1009].png")).unwrap().unwrap();
        assert_eq!(later.files().collect::<Vec<_>>(), all[1..]);
        assert!(of_pattern(&path("b.#.png")).unwrap().is_none());
        let listed = of_pattern(&path("a.####.png 1001-1005x4,1009")).unwrap();
        assert_eq!(listed.unwrap().numbers, [1001]);
        let unsupported = of_pattern(&path("a.####.tga")).unwrap_err().to_string();
        assert!(unsupported.contains(".exr, .dpx, .png"), "{unsupported}");
        assert!(of_pattern(&path("take #2.mov")).unwrap().is_none());
        assert!(of_pattern(&path("typo.mov")).unwrap().is_none());
        let error = of_pattern(&path("c.####.png")).unwrap_err();
        assert_eq!(error.kind(), Kind::NotFound);
        assert!(error.has_hint("the folder has a.####.png 1001-1003"));
    }

    #[test]
    fn selected_frames_without_a_file_are_listed() {
        let files = paths(&["a.1011.exr", "a.1012.exr"]);
        let shot = among(&files, Arrival::Finished).remove(0);
        let set = |text: &str| text.parse::<FrameSet>().unwrap();
        let absent = |frames: &str, expected: Option<&str>| {
            let shot = shot.clone().select(Some(&set(frames))).unwrap();
            shot.absent(expected.map(set).as_ref()).unwrap_or_default()
        };
        assert_eq!(absent("1010-1014", None), "1010, 1013-1014");
        assert_eq!(absent("1011-1014", Some("1001-1099x2")), "1013");
        assert_eq!(absent("1011-1012", None), "");
        assert_eq!(shot.absent(Some(&set("1001-1100"))), None);
    }

    #[test]
    fn each_folder_has_its_own_sequences() {
        let files = paths(&["v1/a.1001.exr", "v2/a.1001.exr", "v2/IMG_0001.jpg"]);
        let shots = among(&files, Arrival::Finished);
        let found: Vec<_> = shots.iter().map(Shot::path).collect();
        assert_eq!(found, paths(&["v1/a.####.exr", "v2/a.####.exr"]));
    }

    #[test]
    fn a_stray_frame_number_is_named() {
        let files = paths(&["a.1001.exr", "a.1002.exr"]);
        let mut shot = among(&files, Arrival::Finished).remove(0);
        assert!(shot.check_length().is_ok());
        shot.numbers.push(999_999_999);
        let message = shot.check_length().unwrap_err().to_string();
        assert!(message.contains("a.999999999.exr"), "{message}");
    }

    #[test]
    fn camera_cards_are_recognised() {
        let is_card = |name| is_camera_card(paths(&["a.1001.dpx", name]).iter());
        for name in ["DCIM/100/A.JPG", "ascmhl/0001.mhl", "A001/A001.R3D"] {
            assert!(is_card(name), "{name}");
        }
        assert!(!is_card("preview.mov"));
    }
}
