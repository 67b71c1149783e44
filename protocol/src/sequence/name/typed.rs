//! Pure: parses the patterns that users type, such as `sh010.%04d.exr 1001-1058`.

use std::str::FromStr;

use super::{DIGITS, Pattern, format_of, parse_number};
use crate::sequence::set::FrameSet;
use crate::sequence::{FRAMES_MAX, NumberRange};

/// Longest file name that common file systems allow.
const NAME_BYTES: usize = 255;

/// A pattern with an optional selection of frames.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Selection {
    pub pattern: Pattern,
    pub frames: Option<FrameSet>,
}

/// Why a text is not a pattern.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    #[error("the pattern has no frame number; write it like sh010.####.exr or sh010.%04d.exr")]
    NoPlaceholder,
    #[error("the pattern must end in .exr, .dpx, .png, .tif, .tiff, .jpg or .jpeg")]
    Format,
    #[error("the pattern must be a file name of at most {NAME_BYTES} bytes, without a folder")]
    Name,
    #[error("a frame number can have at most {DIGITS} digits")]
    Padding,
    #[error("the range must go from the first frame to the last, with at most {FRAMES_MAX} frames")]
    Range,
}

/// Accepts `####`, `@@@@`, `%04d`, `%d`, `$F4`, `$F` and `[1001-1058]`. A [`FrameSet`] can follow
/// after a space. If there are several placeholders, the last one is the frame number.
impl FromStr for Selection {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        let trailing = text
            .rsplit_once(' ')
            .filter(|(name, _)| format_of(name).is_some() && format_of(text).is_none());
        let name = trailing.map_or(text, |it| it.0);
        let (start, found) = last_placeholder(name).ok_or(Error::NoPlaceholder)?;
        let (prefix, suffix) = (&name[..start], &name[start + found.length..]);
        format_of(suffix).ok_or(Error::Format)?;
        if !is_literal(prefix, suffix) {
            return Err(Error::Name);
        }
        let padding = u8::try_from(found.padding.max(1)).ok();
        // One more character for a minus sign.
        let padding = padding.filter(|it| usize::from(*it) <= DIGITS + 1);
        let listed = trailing.map(|(_, list)| list.trim_matches(['[', ']']).parse::<FrameSet>());
        let listed = listed.transpose().map_err(|_| Error::Range)?;
        let frames = listed.or_else(|| found.range.map(FrameSet::from));
        let range = frames.as_ref().map(FrameSet::range);
        if range.is_some_and(|it| it.first > it.last || it.first.abs_diff(it.last) >= FRAMES_MAX) {
            return Err(Error::Range);
        }
        let pattern = Pattern {
            prefix: prefix.to_owned(),
            padding: padding.ok_or(Error::Padding)?,
            suffix: suffix.to_owned(),
        };
        Ok(Self { pattern, frames })
    }
}

/// Parses a [`Selection`] and ignores its frames.
impl FromStr for Pattern {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        text.parse().map(|it: Selection| it.pattern)
    }
}

/// Whether these are parts of a plain file name that [`Pattern`] can write and read back.
pub(super) fn is_literal(prefix: &str, suffix: &str) -> bool {
    let is_plain = |text: &str| !text.contains(|it: char| it.is_control() || "/\\".contains(it));
    prefix.len() + suffix.len() < NAME_BYTES
        && is_plain(prefix)
        && is_plain(suffix)
        && last_placeholder(suffix).is_none()
}

struct Placeholder {
    length: usize,
    padding: usize,
    range: Option<NumberRange>,
}

fn last_placeholder(name: &str) -> Option<(usize, Placeholder)> {
    let mut starts = name.rmatch_indices(['#', '@', '%', '$', '[']);
    starts.find_map(|(at, mark)| {
        let rest = &name[at + 1..];
        let found = |length, padding, range| Placeholder {
            length,
            padding,
            range,
        };
        match mark {
            "%" => {
                let (count, padding) = leading_number(rest);
                let is_valid = rest[count..].starts_with('d');
                is_valid.then(|| (at, found(count + 2, padding, None)))
            }
            "$" => {
                let (count, padding) = leading_number(rest.strip_prefix('F')?);
                Some((at, found(count + 2, padding, None)))
            }
            "[" => {
                let (inside, _) = rest.split_once(']')?;
                let (range, padding) = parse_range(inside)?;
                Some((at, found(inside.len() + 2, padding, Some(range))))
            }
            // `icon@2x.png` is an ordinary name.
            "@" if leading_number(rest).0 > 0 => None,
            _ => {
                let start = name[..at].trim_end_matches(mark).len();
                Some((start, found(at + 1 - start, at + 1 - start, None)))
            }
        }
    })
}

/// The number of digits that the text starts with, and their value.
fn leading_number(text: &str) -> (usize, usize) {
    let digits = text.bytes().take_while(u8::is_ascii_digit);
    digits.fold((0, 0), |(count, value), digit| {
        let value = value.saturating_mul(10);
        (count + 1, value.saturating_add(usize::from(digit - b'0')))
    })
}

/// Parses `1001-1058` or `-5--1`, and returns the padding that it implies.
fn parse_range(text: &str) -> Option<(NumberRange, usize)> {
    let (dash, _) = text.match_indices('-').find(|(at, _)| *at > 0)?;
    let (first, last) = (&text[..dash], &text[dash + 1..]);
    let range = NumberRange {
        first: parse_number(first)?,
        last: parse_number(last)?,
    };
    let crosses_zero = range.first < 0 && range.last >= 0;
    let padding = match [first, last].into_iter().find(|it| super::is_padded(it)) {
        Some(padded) => padded.len(),
        None if crosses_zero => 1,
        None => first.len().min(last.len()),
    };
    Some((range, padding))
}
