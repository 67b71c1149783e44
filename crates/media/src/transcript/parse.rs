//! Pure: parses SRT and WebVTT files, including the irregular ones that people and tools save.
//!
//! Numbers and blank lines are often missing, so a cue starts at its line of times. Any other text
//! belongs to the cue before it, or is an error.

use std::collections::BTreeSet;
use std::ops::Range;

use protocol::transcript::Cue;

use super::markup;
use crate::hls::language;
use crate::text::{self, Legacy};

/// Word processors and translation services replace the hyphens of `-->`.
const DASHES: [char; 4] = ['-', '–', '—', '−'];

/// Maximum duration of the cue that repeats a line between two rolling cues.
const TRANSITION_MAX_MS: u64 = 50;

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
}

/// A cue whose text still has its markup.
#[derive(Debug)]
struct Block<'a> {
    range_ms: Range<u64>,
    lines: Vec<&'a str>,
}

/// A line that isn't blank, without the spaces around it.
#[derive(Debug, Clone, Copy)]
struct Line<'a> {
    number: usize,
    text: &'a str,
    is_after_blank: bool,
    is_times: bool,
}

/// Parses an SRT or WebVTT file in any encoding. `language` helps to detect a code page.
pub fn parse(bytes: &[u8], language: Option<&str>) -> Result<Vec<Cue>, Error> {
    // The disk format code follows the code page number (EBU Tech 3264).
    if matches!(bytes, [_, _, _, b'S', b'T', b'L', _, _, b'.', b'0', ..]) {
        return Err(Error::OtherFormat("EBU STL"));
    }

    let language = language.and_then(language::tag);
    let text = text::decode(bytes, Legacy::detect(bytes, language.as_deref()))?;
    let mut blocks =
        blocks(&text).map_err(|error| other_format(&text).map_or(error, Error::OtherFormat))?;
    unroll(&mut blocks);
    let cues = merge(read(&blocks));
    if cues.is_empty() {
        return Err(Error::Empty);
    }
    Ok(cues)
}

/// Parses the HLS segments of one track. A cue that spans several segments is returned once.
pub fn parse_segments<'a>(segments: impl IntoIterator<Item = &'a [u8]>) -> Result<Vec<Cue>, Error> {
    let mut cues = Vec::new();
    for segment in segments {
        let text = text::decode(segment, Legacy::Refused)?;
        cues.extend(read(&blocks(&text)?));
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

fn lines(text: &str) -> Vec<Line<'_>> {
    let (mut lines, mut is_after_blank) = (Vec::<Line<'_>>::new(), true);
    for (index, raw) in text.lines().enumerate() {
        // Concatenated files have byte-order marks in the middle.
        let text = raw.trim_start_matches('\u{feff}').trim();
        if text.is_empty() {
            // YouTube starts the text of a cue with a line that has only a space.
            is_after_blank |= raw.is_empty() || !lines.last().is_some_and(|it| it.is_times);
            continue;
        }
        lines.push(Line {
            number: index + 1,
            text,
            is_after_blank,
            is_times: looks_like_times(text),
        });
        is_after_blank = false;
    }
    lines
}

fn blocks(text: &str) -> Result<Vec<Block<'_>>, Error> {
    let lines = lines(text);
    let first = lines.first().map_or("", |line| line.text);
    let is_vtt = first.to_ascii_uppercase().starts_with("WEBVTT");
    // The first cue shows whether cues have numbers, and whether blank lines follow them.
    let is_numbered = cue_number(first).is_some();
    let is_double_spaced = is_numbered && lines.get(1).is_some_and(|line| line.is_after_blank);
    let is_unpadded = has_unpadded_times(&lines);
    let (mut blocks, mut is_comment) = (Vec::<Block<'_>>::new(), false);
    for (index, line) in lines.iter().enumerate() {
        if line.is_times {
            blocks.push(Block {
                range_ms: times(line, is_unpadded)?,
                lines: Vec::new(),
            });
            is_comment = false;
            continue;
        }
        if is_vtt && line.is_after_blank {
            let keyword = line.text.split_whitespace().next().unwrap_or_default();
            is_comment = blocks.is_empty()
                || keyword.starts_with("::cue")
                || line.text.starts_with("Region: id=")
                || ["WEBVTT", "NOTE", "STYLE", "REGION"].contains(&keyword);
        }
        let number = cue_number(line.text);
        let is_identifier = match lines.get(index + 1).filter(|next| next.is_times) {
            Some(next) if next.is_after_blank => number.is_some() && is_double_spaced,
            Some(_) if line.is_after_blank => number.is_some() || is_vtt,
            Some(_) => number.is_some() && is_numbered,
            None => false,
        };
        if is_comment || is_identifier {
            continue;
        }
        let is_next_number = line.is_after_blank && number == Some(blocks.len() + 1);
        match blocks.last_mut() {
            Some(block) if block.lines.is_empty() || !is_next_number => block.lines.push(line.text),
            _ => return Err(Error::MissingTimes(line.number)),
        }
    }
    Ok(blocks)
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
fn has_unpadded_times(lines: &[Line<'_>]) -> bool {
    let ranges = lines
        .iter()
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
    let parsed = split_arrow(line.text).and_then(|(start, rest)| {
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
    });
    match parsed {
        None => Err(Error::InvalidTimes(line.number)),
        Some((start, end)) if end < start => Err(Error::EndsBeforeStart(line.number)),
        Some((start, end)) => Ok(start..end.max(start + 1)),
    }
}

/// Parses `[HOURS:]MINUTES:SECONDS[,FRACTION]` as milliseconds.
pub(super) fn time(text: &str) -> Option<u64> {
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
    Some(seconds * 1000 + number(&format!("{fraction:0<3}"))?)
}

/// Removes the repeated lines of rolling cues, in which each cue starts with the last line of the
/// one before.
fn unroll(blocks: &mut [Block<'_>]) {
    let is_brief =
        |block: &Block<'_>| block.range_ms.end - block.range_ms.start <= TRANSITION_MAX_MS;
    let plain = |line: Option<&&str>| line.copied().map(markup::plain);
    // YouTube's automatic captions have these transitions. Without one, a repetition is intended.
    let is_rolling = blocks.windows(2).any(|pair| {
        is_brief(&pair[1])
            && pair[1].lines.len() == 1
            && pair[1].range_ms.start == pair[0].range_ms.end
            && plain(pair[1].lines.first()) == plain(pair[0].lines.last())
    });
    if !is_rolling {
        return;
    }
    let mut previous = None;
    for block in blocks.iter_mut().filter(|block| !block.lines.is_empty()) {
        let is_repeated = plain(block.lines.first()) == previous;
        previous = plain(block.lines.last());
        if is_repeated && (block.lines.len() > 1 || is_brief(block)) {
            block.lines.remove(0);
        }
    }
}

fn read(blocks: &[Block<'_>]) -> Vec<Cue> {
    let cues = |block: &Block<'_>| {
        let lines: Vec<String> = block.lines.iter().copied().map(markup::unescape).collect();
        markup::read(&lines.join("\n"), &block.range_ms)
    };
    blocks.iter().flat_map(cues).collect()
}

/// Sorts cues, and merges those with the same times, because corrections identify a cue by them.
fn merge(mut cues: Vec<Cue>) -> Vec<Cue> {
    let times = |cue: &Cue| (cue.start_ms, cue.end_ms);
    cues.sort_by_key(times);
    let groups = cues.chunk_by(|one, other| times(one) == times(other));
    let merged = groups.map(|group| {
        let (first, mut seen) = (&group[0], BTreeSet::new());
        let has_one_speaker = group.iter().all(|cue| cue.speaker == first.speaker);
        let lines: Vec<String> = group
            .iter()
            .filter(|&cue| seen.insert((&cue.speaker, &cue.text)))
            .map(|cue| match &cue.speaker {
                Some(name) if !has_one_speaker => format!("{name}: {}", cue.text),
                _ => cue.text.clone(),
            })
            .collect();
        if lines.len() == 1 {
            return first.clone();
        }
        Cue {
            text: lines.join("\n"),
            speaker: first.speaker.clone().filter(|_| has_one_speaker),
            words: Vec::new(),
            ..first.clone()
        }
    });
    merged.collect()
}
