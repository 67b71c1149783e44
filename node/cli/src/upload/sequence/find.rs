//! Finds the frames that a pattern selects.

use std::path::{Path, PathBuf};

use protocol::sequence::name::{Arrival, Pattern, Selection, group};
use protocol::sequence::set::FrameSet;
use protocol::sequence::{FRAMES_MAX, FrameNumber, NumberRange};

use crate::library::sequence::frames::format_ranges;
use crate::{Error, Kind};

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
    pub(crate) numbers: Vec<FrameNumber>,
    /// The frame lists of the pattern and of `--frames`. A frame must be in each.
    pub(crate) selections: Vec<FrameSet>,
}

impl Shot {
    pub(crate) fn new(dir: &Path, pattern: Pattern, numbers: Vec<FrameNumber>) -> Self {
        Self {
            dir: dir.to_owned(),
            pattern,
            numbers,
            selections: Vec::new(),
        }
    }

    /// The pattern with its folder.
    pub(crate) fn path(&self) -> PathBuf {
        self.dir.join(self.pattern.to_string())
    }

    pub(super) fn frame(&self, number: FrameNumber) -> PathBuf {
        self.dir.join(self.pattern.filename(number))
    }

    pub(crate) fn frames(&self) -> impl Iterator<Item = PathBuf> {
        self.numbers.iter().map(|number| self.frame(*number))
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
    pub(crate) fn select(mut self, frames: Option<&FrameSet>) -> Option<Self> {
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

/// The frames that `path` selects, and the WAV files beside them. `None` if it is not a pattern, or a
/// file has this name. Blocks on the disk.
pub(crate) fn of_pattern(path: &Path) -> Result<Option<(Shot, Vec<PathBuf>)>, Error> {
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

    let paths = names.iter().map(|name| dir.join(name));
    let audio: Vec<PathBuf> = paths
        .filter(|path| is_wav(path) && path.is_file())
        .collect();

    let names = names.iter().map(String::as_str);
    let explicit = std::slice::from_ref(&pattern);
    let shots = group(&folder_name(dir), names, explicit, Arrival::Finished).sequences;
    let found = shots.iter().find(|shot| shot.pattern == pattern);
    let shot = found
        .and_then(|found| Shot::new(dir, pattern, found.numbers.clone()).select(frames.as_ref()));
    shot.map(|shot| Some((shot, audio))).ok_or_else(|| {
        let error = Error::new(Kind::NotFound, format!("no files match {}", path.display()));
        shots.iter().take(3).fold(error, |error, shot| {
            let (first, last) = (shot.numbers[0], shot.numbers[shot.numbers.len() - 1]);
            let range = format_ranges(&[NumberRange { first, last }]);
            error.hint(format!("the folder has {} {range}", shot.pattern))
        })
    })
}

/// Whether the file can be the audio of an image sequence.
pub(in crate::upload) fn is_wav(path: &Path) -> bool {
    path.extension()
        .is_some_and(|it| it.eq_ignore_ascii_case("wav"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn exr_shot(numbers: &[FrameNumber]) -> Shot {
        Shot::new(
            Path::new(""),
            "a.####.exr".parse().unwrap(),
            numbers.to_vec(),
        )
    }

    #[test]
    fn a_pattern_finds_its_frames_and_audio_unless_a_file_has_its_name() {
        let dir = tempfile::tempdir().unwrap();
        let path = |name: &str| dir.path().join(name);
        for name in ["a.1001.png", "a.1003.png", "a.wav", "b.1002.png", "b.#.png"] {
            std::fs::write(path(name), "x").unwrap();
        }
        let (shot, audio) = of_pattern(&path("a.%04d.png")).unwrap().unwrap();
        let all = ["a.1001.png", "a.1003.png"].map(path);
        assert_eq!(audio, [path("a.wav")]);
        assert_eq!(shot.frames().collect::<Vec<_>>(), all);
        let (later, _) = of_pattern(&path("a.[1002-1009].png")).unwrap().unwrap();
        assert_eq!(later.frames().collect::<Vec<_>>(), all[1..]);
        assert!(of_pattern(&path("b.#.png")).unwrap().is_none());
        let listed = of_pattern(&path("a.####.png 1001-1005x4,1009")).unwrap();
        assert_eq!(listed.unwrap().0.numbers, [1001]);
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
        let shot = exr_shot(&[1011, 1012]);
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
    fn a_stray_frame_number_is_named() {
        let mut shot = exr_shot(&[1001, 1002]);
        assert!(shot.check_length().is_ok());
        shot.numbers.push(999_999_999);
        let message = shot.check_length().unwrap_err().to_string();
        assert!(message.contains("a.999999999.exr"), "{message}");
    }
}
