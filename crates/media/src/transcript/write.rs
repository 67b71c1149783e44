//! Pure: writes transcripts as SRT, WebVTT or text with timecodes.

use std::fmt::Write as _;
use std::str::FromStr;

use protocol::transcript::Cue;

use super::parse::looks_like_times;
use super::{markup, words};

/// The usual maximum length of a subtitle's line, in Latin characters.
pub(super) const LINE_WIDTH: u64 = 42;

/// An export format for transcripts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Format {
    Srt,
    Vtt,
    /// One line for each cue, with its timecode and speaker.
    Text,
}

impl Format {
    pub const ALL: [Self; 3] = [Self::Srt, Self::Vtt, Self::Text];

    /// The file extension, which is also the format's name.
    pub const fn extension(self) -> &'static str {
        match self {
            Self::Srt => "srt",
            Self::Vtt => "vtt",
            Self::Text => "txt",
        }
    }

    pub const fn content_type(self) -> &'static str {
        match self {
            Self::Srt => "application/x-subrip; charset=utf-8",
            Self::Vtt => "text/vtt; charset=utf-8",
            Self::Text => "text/plain; charset=utf-8",
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0:?} is not a transcript format: expected `srt`, `vtt` or `txt`")]
pub struct ParseFormatError(String);

impl FromStr for Format {
    type Err = ParseFormatError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let found = Self::ALL
            .into_iter()
            .find(|it| it.extension().eq_ignore_ascii_case(text));
        found.ok_or_else(|| ParseFormatError(text.to_owned()))
    }
}

/// Writes the cues that have text. Only [`Format::Text`] uses `timecode`, which formats a time in
/// milliseconds. SRT has no syntax for speakers, so it omits them.
pub fn write(cues: &[Cue], format: Format, timecode: &dyn Fn(u64) -> String) -> String {
    let mut out = String::new();
    if format == Format::Vtt {
        out.push_str("WEBVTT\n");
    }
    let cues = cues.iter().filter(|cue| !lines(&cue.text).is_empty());
    for (index, cue) in cues.enumerate() {
        let speaker = cue.speaker.as_deref().map(one_line);
        let speaker = speaker.filter(|name| !name.is_empty());
        let _ = match format {
            Format::Srt => {
                let (times, text) = (times(cue, ','), subtitle(cue, escape_srt));
                writeln!(out, "{}\n{times}\n{text}\n", index + 1)
            }
            Format::Vtt => {
                let voice = speaker.map(|name| format!("<v {}>", escape(&name)));
                let (times, text) = (times(cue, '.'), subtitle(cue, escape));
                writeln!(out, "\n{times}\n{}{text}", voice.unwrap_or_default())
            }
            Format::Text => {
                let name = speaker.map(|name| format!("{name}: ")).unwrap_or_default();
                let (start, text) = (timecode(cue.start_ms), one_line(&cue.text));
                writeln!(out, "{start}  {name}{text}")
            }
        };
    }
    out
}

fn times(cue: &Cue, separator: char) -> String {
    let [start, end] = [cue.start_ms, cue.end_ms].map(|ms| {
        let (hours, minutes, seconds) = (ms / 3_600_000, ms / 60_000 % 60, ms / 1000 % 60);
        let ms = ms % 1000;
        format!("{hours:02}:{minutes:02}:{seconds:02}{separator}{ms:03}")
    });
    format!("{start} --> {end}")
}

/// The lines of `text` without control characters, and without blank lines, which would end a cue.
fn lines(text: &str) -> Vec<String> {
    let clean = |line: &str| line.replace(char::is_control, " ").trim().to_owned();
    let lines = text.split(['\n', '\r']).map(clean);
    lines.filter(|line| !line.is_empty()).collect()
}

fn one_line(text: &str) -> String {
    lines(text).join(" ")
}

/// The escaped text of a cue. Recognised speech has no line breaks, so a long cue gets one.
fn subtitle(cue: &Cue, escape_line: fn(&str) -> String) -> String {
    let mut text = cue.text.clone();
    let width = words::width(&text);
    if width > LINE_WIDTH && cue.words.len() > 1 && !text.contains('\n') {
        let ends = cue.words.iter().scan((0, 0_u64), |(bytes, done), word| {
            *bytes += word.text.len();
            *done += words::width(&word.text);
            Some((done.abs_diff(width / 2), *bytes))
        });
        if let Some((_, middle)) = ends.min()
            && text.is_char_boundary(middle)
        {
            text.insert(middle, '\n');
        }
    }
    let escaped: Vec<String> = lines(&text).iter().map(|line| escape_line(line)).collect();
    escaped.join("\n")
}

fn escape(line: &str) -> String {
    let line = quick_xml::escape::partial_escape(line).replace("{\\", "&#123;\\");
    if looks_like_times(&line) {
        line.replace(':', "&#58;")
    } else {
        line
    }
}

/// Many programs show the entities of an SRT file literally, so only a line that would be misread
/// is escaped.
fn escape_srt(line: &str) -> String {
    if markup::has_markup(line) || looks_like_times(line) {
        escape(line)
    } else {
        line.to_owned()
    }
}
