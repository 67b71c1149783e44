//! Pure: parses SRT and WebVTT files, including the irregular ones that people and tools save.
//!
//! Numbers and blank lines are often missing, so a cue starts at its line of times. Any other text
//! belongs to the cue before it, or is an error. Only WebVTT has blocks without times, which are
//! ignored.

use std::collections::BTreeSet;
use std::mem;
use std::ops::Range;

use protocol::transcript::Cue;

use super::{legacy, markup};
use crate::text;

/// Word processors and translation services replace the hyphens of `-->`.
const DASHES: [char; 4] = ['-', '–', '—', '−'];

/// Maximum duration of the cue that repeats a line between two rolling cues.
const TRANSITION_MAX_MS: u64 = 50;

/// Maximum number of cues in a file. Each speaker's part of a cue counts as one.
const CUES_MAX: usize = 250_000;

/// Maximum length of a cue with its markup.
const CUE_MAX_BYTES: usize = 256 << 10;

/// Maximum number of words with their own times.
const TIMED_WORDS_MAX: usize = 300_000;

const LINES_MAX: usize = 2_000_000;
const TAGS_MAX: usize = 2_000_000;

/// Maximum size of a file as UTF-8. A code page can expand to three times its size.
const DECODED_MAX_BYTES: usize = 20 << 20;

/// Why a subtitle file can't be read. Lines count from 1.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    #[error(transparent)]
    Text(#[from] text::Error),
    #[error("it has no subtitles")]
    Empty,
    #[error("line {0} has invalid times; use the form 00:01:02,500 --> 00:01:04,000")]
    InvalidTimes(usize),
    #[error("the subtitle on line {0} ends before it starts")]
    EndsBeforeStart(usize),
    #[error(
        "the text on line {0} has no times; an SRT or WebVTT subtitle needs a line such as 00:01:02,500 --> 00:01:04,000"
    )]
    MissingTimes(usize),
    #[error("its format is {0}; convert it to SRT or WebVTT")]
    OtherFormat(&'static str),
    #[error("it has more than {0} {1}; split it")]
    TooMany(usize, &'static str),
}

/// A cue whose text still has its markup.
#[derive(Debug)]
struct Block<'a> {
    range_ms: Range<u64>,
    lines: Vec<&'a str>,
}

impl Block<'_> {
    const fn is_brief(&self) -> bool {
        self.range_ms.end - self.range_ms.start <= TRANSITION_MAX_MS
    }

    /// Whether this briefly repeats the last line of `previous`. Rolling automatic captions have
    /// these transitions. In a file without one, a repetition is intended.
    fn is_transition_from(&self, previous: &Self) -> bool {
        self.is_brief()
            && self.lines.len() == 1
            && self.range_ms.start == previous.range_ms.end
            && previous
                .lines
                .last()
                .is_some_and(|last| markup::plain(last) == markup::plain(self.lines[0]))
    }

    /// Removes the repeated line of a rolling cue, which starts with the last line of the one
    /// before. `previous` holds that line.
    fn unroll(&mut self, previous: &mut Option<String>) {
        let Some(first) = self.lines.first().copied().map(markup::plain) else {
            return;
        };
        let is_repeated = previous.as_ref() == Some(&first);
        *previous = Some(self.lines[1..].last().copied().map_or(first, markup::plain));
        if is_repeated && (self.lines.len() > 1 || self.is_brief()) {
            self.lines.remove(0);
        }
    }

    fn cues(&self) -> Vec<Cue> {
        if let [line] = self.lines[..]
            && !line.contains('\\')
        {
            return markup::read(line, &self.range_ms);
        }

        let lines: Vec<String> = self.lines.iter().copied().map(markup::unescape).collect();
        markup::read(&lines.join("\n"), &self.range_ms)
    }
}

/// A line that isn't blank, without the spaces around it.
#[derive(Debug, Clone, Copy)]
struct Line<'a> {
    number: usize,
    text: &'a str,
    is_after_blank: bool,
    /// The number of lines right before it that don't even have spaces.
    empty_lines: usize,
    is_times: bool,
}

/// Parses a stored SRT or WebVTT file. `language` helps to detect a code page.
///
/// It has no limits, because a file that an earlier release has accepted must stay readable.
pub fn parse(bytes: &[u8], language: Option<&str>) -> Result<Vec<Cue>, Error> {
    File::scan(&decode(&legacy::to_utf8(bytes, language))?, false)?.cues()
}

/// Like [`parse`], with the limits that bound its time and memory.
pub fn parse_limited(bytes: Vec<u8>, language: Option<&str>) -> Result<Vec<Cue>, Error> {
    let text = decode(&legacy::to_utf8(&bytes, language))?;
    // Make room for the cues.
    drop(bytes);

    File::scan(&text, true)?.cues()
}

/// Checks a new file, without keeping the cues in memory.
pub fn check_file(bytes: &[u8]) -> Result<(), Error> {
    File::scan(&decode(bytes)?, true)?.for_each_cue(&mut drop)
}

fn decode(bytes: &[u8]) -> Result<String, Error> {
    // The disk format code follows the code page number (EBU Tech 3264).
    if matches!(bytes, [_, _, _, b'S', b'T', b'L', _, _, b'.', b'0', ..]) {
        return Err(Error::OtherFormat("EBU STL"));
    }
    Ok(text::decode(bytes)?.text)
}

/// A decoded file whose structure is valid.
#[derive(Debug)]
struct File<'a> {
    text: &'a str,
    has_limits: bool,
    blocks: usize,
    is_rolling: bool,
}

impl<'a> File<'a> {
    fn scan(text: &'a str, has_limits: bool) -> Result<Self, Error> {
        if has_limits {
            text::check_size(text, DECODED_MAX_BYTES)?;
            text::check_lines(text, LINES_MAX)?;
            check(text.matches('<').count(), TAGS_MAX, "tags")?;
        }

        let mut previous: Option<Block<'a>> = None;
        let mut blocks = 0;
        let mut is_rolling = false;
        let scanned = for_each_block(text, &mut |block| {
            blocks += 1;
            if has_limits {
                let bytes = block.lines.iter().map(|line| line.len() + 1).sum();
                check(bytes, CUE_MAX_BYTES, "bytes in one subtitle")?;
                check(blocks, CUES_MAX, "subtitles")?;
            }
            is_rolling = is_rolling
                || previous
                    .as_ref()
                    .is_some_and(|it| block.is_transition_from(it));
            previous = Some(block);
            Ok(())
        });
        scanned.map_err(|error| other_format(text).map_or(error, Error::OtherFormat))?;

        Ok(Self {
            text,
            has_limits,
            blocks,
            is_rolling,
        })
    }

    fn cues(&self) -> Result<Vec<Cue>, Error> {
        let mut cues = Vec::with_capacity(self.blocks);
        self.for_each_cue(&mut |cue| cues.push(cue))?;
        Ok(merge(cues))
    }

    fn for_each_cue(&self, visit: &mut dyn FnMut(Cue)) -> Result<(), Error> {
        let (mut cues, mut words) = (0, 0);
        let mut last_line = None;
        for_each_block(self.text, &mut |mut block| {
            if self.is_rolling {
                block.unroll(&mut last_line);
            }
            for cue in block.cues() {
                cues += 1;
                words += cue.words.len();
                if self.has_limits {
                    check(cues, CUES_MAX, "subtitles")?;
                    check(words, TIMED_WORDS_MAX, "words with their own times")?;
                }
                visit(cue);
            }
            Ok(())
        })?;

        if cues == 0 {
            return Err(Error::Empty);
        }
        Ok(())
    }
}

const fn check(count: usize, most: usize, what: &'static str) -> Result<(), Error> {
    if count > most {
        return Err(Error::TooMany(most, what));
    }
    Ok(())
}

/// Parses the HLS segments of one track. A cue that spans several segments is returned once.
pub fn parse_segments<'a>(segments: impl IntoIterator<Item = &'a [u8]>) -> Result<Vec<Cue>, Error> {
    let mut cues = Vec::new();
    for segment in segments {
        let text = text::decode_unicode(segment)?;
        for_each_block(&text, &mut |block| {
            cues.extend(block.cues());
            Ok(())
        })?;
    }
    Ok(merge(cues))
}

/// Recognises other subtitle formats by their first lines.
fn other_format(text: &str) -> Option<&'static str> {
    const SIGNATURES: [(&str, &str); 8] = [
        ("[script info]", "SubStation Alpha (SSA or ASS)"),
        ("scenarist_scc", "Scenarist SCC"),
        ("maccaption_mcc", "MacCaption MCC"),
        ("w3.org/ns/ttml", "TTML"),
        ("/ttaf1", "TTML"),
        ("<tt ", "TTML"),
        ("<sami>", "SAMI"),
        ("$fontname", "Spruce STL"),
    ];
    let head = text[..text.floor_char_boundary(4096)].to_ascii_lowercase();
    SIGNATURES
        .into_iter()
        .find_map(|(signature, name)| head.contains(signature).then_some(name))
}

fn lines(text: &str) -> impl Iterator<Item = Line<'_>> {
    let (mut is_after_blank, mut is_times) = (true, false);
    let mut empty_lines = 0;
    text.lines().enumerate().filter_map(move |(index, raw)| {
        // Concatenated files have byte-order marks in the middle.
        let text = raw.trim_start_matches('\u{feff}').trim();
        if text.is_empty() {
            // YouTube starts the text of a cue with a line that has only a space.
            is_after_blank |= raw.is_empty() || !is_times;
            empty_lines += usize::from(raw.is_empty());
            return None;
        }

        is_times = looks_like_times(text);
        Some(Line {
            number: index + 1,
            text,
            is_after_blank: mem::take(&mut is_after_blank),
            empty_lines: mem::take(&mut empty_lines),
            is_times,
        })
    })
}

/// Passes the blocks to `visit` one by one, so that they needn't all be in memory.
fn for_each_block<'a>(
    text: &'a str,
    visit: &mut dyn FnMut(Block<'a>) -> Result<(), Error>,
) -> Result<(), Error> {
    let first = lines(text).next().map_or("", |line| line.text);
    let is_vtt = first.to_ascii_uppercase().starts_with("WEBVTT");
    // The first cue shows whether cues have numbers, and whether blank lines follow them.
    let is_numbered = cue_number(first).is_some();
    let is_double_spaced =
        is_numbered && lines(text).nth(1).is_some_and(|line| line.is_after_blank);
    // If line endings were converted twice, an empty line follows every line.
    let line_spacing = usize::from(is_vtt && lines(text).all(|line| line.is_after_blank));
    let is_unpadded = has_unpadded_times(text);

    let mut current: Option<Block<'a>> = None;
    let (mut count, mut is_ignored) = (0, false);
    let mut lines = lines(text).peekable();
    while let Some(line) = lines.next() {
        if line.is_times {
            count += 1;
            let next = Block {
                range_ms: times(&line, is_unpadded)?,
                lines: Vec::new(),
            };
            if let Some(block) = current.replace(next) {
                visit(block)?;
            }
            is_ignored = false;
            continue;
        }
        let number = cue_number(line.text);
        let is_next_number = line.is_after_blank && number == Some(count + 1);
        if is_vtt && line.is_after_blank {
            // An empty line ends a cue's text (WebVTT, 6.1). The next cue's number is an exception,
            // so that missing times are reported.
            let is_after_cue = line.empty_lines > line_spacing
                && !is_next_number
                && current.as_ref().is_some_and(|it| !it.lines.is_empty());
            let keyword = line.text.split_whitespace().next().unwrap_or_default();
            is_ignored |= is_after_cue
                || current.is_none()
                || keyword.starts_with("::cue")
                || line.text.starts_with("Region: id=")
                || ["WEBVTT", "NOTE", "STYLE", "REGION"].contains(&keyword);
        }
        let is_identifier = match lines.peek().filter(|next| next.is_times) {
            Some(next) if next.is_after_blank => number.is_some() && is_double_spaced,
            Some(_) if line.is_after_blank => number.is_some() || is_vtt,
            Some(_) => number.is_some() && is_numbered,
            None => false,
        };
        if is_ignored || is_identifier {
            continue;
        }
        match &mut current {
            Some(block) if block.lines.is_empty() || !is_next_number => block.lines.push(line.text),
            _ => return Err(Error::MissingTimes(line.number)),
        }
    }
    current.map_or(Ok(()), visit)
}

fn cue_number(line: &str) -> Option<usize> {
    line.trim_matches(['#', '.']).parse().ok()
}

/// Splits a line at its arrow.
fn split_arrow(line: &str) -> Option<(&str, &str)> {
    let (start, end) = line.split_once('>')?;
    let start = start.trim_end().strip_suffix(DASHES)?;
    Some((start.trim_end_matches(DASHES).trim_end(), end.trim_start()))
}

/// Whether `line` is meant as a line of times, even if it has a mistake.
pub(super) fn looks_like_times(line: &str) -> bool {
    if standard_times(line).is_some() {
        return true;
    }
    if !line.contains(':') {
        return false;
    }

    let is_time = |text: &str| {
        text.contains(':')
            && !text.contains('<')
            && text.matches(|it: char| it.is_ascii_digit()).count() >= 3
            && text.matches(char::is_alphabetic).count() <= 1
    };
    match split_arrow(line) {
        Some((start, end)) => is_time(start) || (!start.contains(' ') && is_time(end)),
        None => is_time(line) && line.matches(':').count() >= 4 && line.contains([',', '.']),
    }
}

/// Whether no field of any time has leading zeros, as in older Microsoft Teams transcripts. There,
/// `0:0:2.90` is 2 seconds and 90 milliseconds.
fn has_unpadded_times(text: &str) -> bool {
    let ranges = lines(text)
        .filter(|line| line.is_times)
        .filter_map(|line| split_arrow(line.text));
    let mut has_short_field = false;
    for (start, rest) in ranges {
        for time in [start, rest.split(' ').next().unwrap_or(rest)] {
            let fields: Vec<&str> = time.split([':', '.', ',']).collect();
            let is_padded = fields
                .iter()
                .any(|field| field.len() > 1 && field.starts_with('0'));
            if is_padded || fields.len() != 4 {
                return false;
            }
            has_short_field |= fields[1].len() == 1 || fields[2].len() == 1;
        }
    }
    has_short_field
}

fn times(line: &Line<'_>, is_unpadded: bool) -> Result<Range<u64>, Error> {
    let parsed = standard_times(line.text).or_else(|| irregular_times(line.text, is_unpadded));
    match parsed {
        None => Err(Error::InvalidTimes(line.number)),
        Some((start, end)) if end < start => Err(Error::EndsBeforeStart(line.number)),
        Some((start, end)) => Ok(start..end.max(start + 1)),
    }
}

/// The fast path for exactly `00:01:02,500 --> 00:01:04,000`, which nearly all files use.
fn standard_times(line: &str) -> Option<(u64, u64)> {
    let (start, rest) = line.split_at_checked("00:00:00,000".len())?;
    let end = rest.strip_prefix(" --> ")?;
    standard_time(start).zip(standard_time(end))
}

fn standard_time(text: &str) -> Option<u64> {
    let bytes = text.as_bytes();
    if !matches!(bytes, [_, _, b':', _, _, b':', _, _, b',' | b'.', _, _, _]) {
        return None;
    }

    let number = |digits: &[u8]| {
        digits.iter().try_fold(0_u64, |number, digit| {
            let digit = char::from(*digit).to_digit(10)?;
            Some(number * 10 + u64::from(digit))
        })
    };
    let hours = number(&bytes[..2])?;
    let minutes = number(&bytes[3..5]).filter(|minutes| *minutes < 60)?;
    let seconds = number(&bytes[6..8]).filter(|seconds| *seconds < 60)?;
    Some(((hours * 60 + minutes) * 60 + seconds) * 1000 + number(&bytes[9..])?)
}

fn irregular_times(line: &str, is_unpadded: bool) -> Option<(u64, u64)> {
    let (start, rest) = split_arrow(line)?;
    let (end, settings) = rest.split_at(rest.find(char::is_alphabetic).unwrap_or(rest.len()));
    // Coordinates and cue settings have the form `name:value`. Other text must not be lost.
    let are_settings = settings.split_whitespace().all(|it| it.contains(':'));
    let time = |text: &str| {
        let text = text.replace(char::is_whitespace, "");
        match text.split_once([',', '.']) {
            Some((clock, ms)) if is_unpadded => time(&format!("{clock}.{ms:0>3}")),
            _ => time(&text),
        }
    };
    time(start).zip(time(end)).filter(|_| are_settings)
}

/// Parses `[HOURS:]MINUTES:SECONDS[,FRACTION]` as milliseconds.
pub(super) fn time(text: &str) -> Option<u64> {
    standard_time(text).or_else(|| irregular_time(text))
}

fn irregular_time(text: &str) -> Option<u64> {
    let (clock, fraction) = match (text.split_once([',', '.']), text.rsplit_once(':')?) {
        (Some(parts), _) => parts,
        // Two digits after a third colon could be frames, so they are refused below.
        (None, (clock, fraction)) if fraction.len() == 3 => (clock, fraction),
        (None, _) => (text, "0"),
    };
    let number = |digits: &str| {
        let is_valid = digits.len() <= 3 && digits.bytes().all(|it| it.is_ascii_digit());
        digits.parse::<u64>().ok().filter(|_| is_valid)
    };
    let fields: Vec<u64> = clock.split(':').map(number).collect::<Option<_>>()?;
    let seconds = match fields[..] {
        [hours, minutes @ 0..60, seconds @ 0..60] => (hours * 60 + minutes) * 60 + seconds,
        [minutes, seconds @ 0..60] => minutes * 60 + seconds,
        _ => return None,
    };
    let ms = match fraction.len() {
        0 => 0,
        1 => number(fraction)? * 100,
        2 => number(fraction)? * 10,
        _ => number(fraction)?,
    };
    Some(seconds * 1000 + ms)
}

/// Sorts cues, and merges those with the same times, because corrections identify a cue by them.
fn merge(mut cues: Vec<Cue>) -> Vec<Cue> {
    let times = |cue: &Cue| (cue.start_ms, cue.end_ms);
    cues.sort_by_key(times);
    for group in cues.chunk_by_mut(|one, other| times(one) == times(other)) {
        if group.len() > 1 {
            merge_into_first(group);
        }
    }
    cues.dedup_by_key(|cue| (cue.start_ms, cue.end_ms));
    cues.shrink_to_fit();
    cues
}

fn merge_into_first(group: &mut [Cue]) {
    let has_one_speaker = group.iter().all(|cue| cue.speaker == group[0].speaker);
    let mut seen = BTreeSet::new();
    let mut text = String::new();
    for cue in group
        .iter()
        .filter(|&cue| seen.insert((&cue.speaker, &cue.text)))
    {
        if let Some(name) = cue.speaker.as_deref().filter(|_| !has_one_speaker) {
            text.extend([name, ": "]);
        }
        text.extend([cue.text.as_str(), "\n"]);
    }
    if seen.len() == 1 {
        return;
    }

    text.pop();
    let first = &mut group[0];
    first.text = text;
    first.words = Vec::new();
    if !has_one_speaker {
        first.speaker = None;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_fast_path_reads_times_like_the_general_one() {
        for text in [
            "12:34:56,789",
            "99:59:59.000",
            "00:60:00,000",
            "00:00:60,000",
            "0a:00:00,000",
            "é:00:00,000",
        ] {
            assert_eq!(standard_time(text), irregular_time(text), "{text}");
        }
    }

    #[test]
    fn limits_apply_to_new_files_but_not_to_earlier_ones() {
        let line = "a".repeat(CUE_MAX_BYTES / 2);
        let file = format!("0:01 --> 0:02\n{line}\n{line}\n");
        let error = Error::TooMany(CUE_MAX_BYTES, "bytes in one subtitle");
        assert_eq!(
            parse_limited(file.clone().into_bytes(), None).unwrap_err(),
            error
        );
        assert_eq!(check_file(file.as_bytes()), Err(error));
        assert_eq!(parse(file.as_bytes(), None).unwrap().len(), 1);
    }
}
