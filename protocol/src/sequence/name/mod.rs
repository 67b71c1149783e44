//! Pure: the file names of image sequences.

mod group;
mod shot;
mod subframes;
#[cfg(test)]
mod tests;
mod typed;

use std::fmt;
use std::ops::Range;

pub use self::group::{Arrival, Group, Grouped, group};
pub use self::shot::Version;
pub use self::typed::{Error, Selection};
use super::{Format, FrameNumber};

use crate::Record;

/// Most digits in a frame number. Longer numbers are timestamps or IDs.
const DIGITS: usize = 9;
const SEPARATORS: [char; 4] = ['.', '_', '-', ' '];
const VIEWS: [&str; 4] = ["l", "r", "left", "right"];

/// What the file names of one sequence have in common, such as `sh010.####.exr`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Record)]
pub struct Pattern {
    pub prefix: String,
    /// Minimum number of characters of the frame number, including a minus sign.
    pub padding: u8,
    /// Includes the extension.
    pub suffix: String,
}

impl Pattern {
    /// Splits the name of a frame into its pattern and number. Use [`group`] to decide whether a
    /// file is a frame at all.
    ///
    /// A number without leading zeros doesn't show its padding. It gets the one that most likely
    /// fits the frames still to come: none below four digits, and otherwise four.
    pub fn of(name: &str) -> Option<(Self, FrameNumber)> {
        let parts = Parts::of(name)?;
        Some((parts.pattern(parts.likely_padding()), parts.number))
    }

    pub fn filename(&self, number: FrameNumber) -> String {
        let width = usize::from(self.padding);
        format!("{}{number:0width$}{}", self.prefix, self.suffix)
    }

    /// Whether `other` gives the same names to all frames from `first` on.
    pub fn agrees_from(&self, first: FrameNumber, other: &Self) -> bool {
        first >= 0 && self.filename(first) == other.filename(first)
    }

    /// The inverse of [`Self::filename`].
    pub fn number_of(&self, name: &str) -> Option<FrameNumber> {
        let text = name.strip_prefix(&self.prefix)?;
        let text = text.strip_suffix(&self.suffix)?;
        let number = parse_number(text)?;
        let width = usize::from(self.padding);
        let fits = text.len() == width || (text.len() > width && !is_padded(text));
        // `sh-1.exr` is frame 1 of `sh-#.exr`, not frame -1 of `sh#.exr`.
        (fits && (number >= 0 || allows_sign(&self.prefix))).then_some(number)
    }

    /// `None` if the extension is not that of a supported format.
    pub fn format(&self) -> Option<Format> {
        format_of(&self.suffix)
    }
}

/// Writes a text that parses to the same pattern.
impl fmt::Display for Pattern {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { prefix, suffix, .. } = self;
        if prefix.ends_with('#') {
            return write!(f, "{prefix}%0{}d{suffix}", self.padding);
        }
        write!(f, "{prefix}{}{suffix}", "#".repeat(self.padding.into()))
    }
}

/// The format that the extension of a file name stands for.
pub fn format_of(name: &str) -> Option<Format> {
    let (_, extension) = name.rsplit_once('.')?;
    match extension.to_ascii_lowercase().as_str() {
        "exr" => Some(Format::Exr),
        "dpx" => Some(Format::Dpx),
        "png" => Some(Format::Png),
        "tif" | "tiff" => Some(Format::Tiff),
        "jpg" | "jpeg" => Some(Format::Jpeg),
        _ => None,
    }
}

/// A file name, split at its frame number.
#[derive(Clone, Copy)]
struct Parts<'a> {
    prefix: &'a str,
    /// The number as it is written.
    text: &'a str,
    suffix: &'a str,
    number: FrameNumber,
}

impl<'a> Parts<'a> {
    fn of(name: &'a str) -> Option<Self> {
        format_of(name)?;
        let (stem, _) = name.rsplit_once('.')?;
        let Range { mut start, end } = find_digits(stem)?;
        let is_zero = stem[start..end].bytes().all(|it| it == b'0');
        if !is_zero && stem[..start].strip_suffix('-').is_some_and(allows_sign) {
            start -= 1;
        }
        let (prefix, text, suffix) = (&name[..start], &name[start..end], &name[end..]);
        let number = parse_number(text)?;
        typed::is_literal(prefix, suffix).then_some(Self {
            prefix,
            text,
            suffix,
            number,
        })
    }

    fn likely_padding(&self) -> u8 {
        match u8::try_from(self.text.len()) {
            Ok(width) if is_padded(self.text) => width,
            Ok(..4) => 1,
            _ => 4,
        }
    }

    fn pattern(&self, padding: u8) -> Pattern {
        Pattern {
            prefix: self.prefix.to_owned(),
            padding,
            suffix: self.suffix.to_owned(),
        }
    }
}

/// Finds the digits of the frame number in a name without its extension.
fn find_digits(stem: &str) -> Option<Range<usize>> {
    let head = stem.trim_end_matches(|it: char| it.is_ascii_digit());
    let last = (head.len() < stem.len()).then_some(head.len()..stem.len());
    if last.is_some() && (head.is_empty() || head.ends_with(SEPARATORS)) {
        return last;
    }
    // A layer can follow the number, as in `sh010.1001.crypto00.exr`.
    let mut end = stem.len();
    for (dot, _) in stem.rmatch_indices('.') {
        let field = &stem[dot + 1..end];
        let digits = field.strip_prefix('-').unwrap_or(field);
        if field.len() >= 4 && digits.bytes().all(|it| it.is_ascii_digit()) {
            return Some(end - digits.len()..end);
        }
        end = dot;
    }
    match last {
        Some(digits) if shot::ends_with_version_mark(head) => after_version(stem, digits),
        Some(digits) => Some(digits),
        None => before_view(stem),
    }
}

/// 3ds Max appends four digits without a separator, also to a version: `sh010_v0020001`. Other
/// long versions are usually dates, such as `v240131`.
fn after_version(stem: &str, digits: Range<usize>) -> Option<Range<usize>> {
    let end = digits.end;
    let has_frame = match stem[digits].as_bytes() {
        [b'0', b'1'..=b'9', frame @ ..] if frame.len() == 4 => true,
        all => all.len() == 7,
    };
    has_frame.then(|| end - 4..end)
}

/// Blender appends the eye of a stereo render to the number: `sh010_0001_L`.
fn before_view(stem: &str) -> Option<Range<usize>> {
    let (rest, view) = stem.rsplit_once('_')?;
    let head = rest.trim_end_matches(|it: char| it.is_ascii_digit());
    let is_view = VIEWS.iter().any(|it| view.eq_ignore_ascii_case(it));
    let is_separate = head.is_empty() || head.ends_with(SEPARATORS);
    (is_view && is_separate && rest.len() - head.len() >= 4).then_some(head.len()..rest.len())
}

fn parse_number(text: &str) -> Option<FrameNumber> {
    let digits = text.strip_prefix('-').unwrap_or(text);
    if digits.len() > DIGITS || !digits.bytes().all(|it| it.is_ascii_digit()) {
        return None;
    }
    let number = text.parse().ok()?;
    (number != 0 || digits == text).then_some(number)
}

fn is_padded(text: &str) -> bool {
    text.len() > 1 && text.trim_start_matches('-').starts_with('0')
}

/// Whether a `-` after this prefix is a minus sign rather than a separator.
fn allows_sign(prefix: &str) -> bool {
    prefix.is_empty() || prefix.ends_with(['.', '_'])
}
