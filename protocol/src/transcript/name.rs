//! Pure: what the name of a subtitle file says about its video and its language.
//!
//! `apply` attaches files by these rules, so a change needs a new format level.

use super::speech;
use crate::format_level::FormatLevel;
use crate::name::folded;

/// Maximum length of a language tag, as RFC 5646 recommends.
const TAG_CHARS: usize = 35;
/// Number of parts between the video's name and the extension that are considered.
const QUALIFIERS: usize = 3;

/// Whether `name` is that of an SRT or WebVTT file.
pub fn is_subtitle_file(name: &str) -> bool {
    has_extension(name, "srt") || has_extension(name, "vtt")
}

pub fn is_speech_model(name: &str) -> bool {
    has_extension(name, "ggml")
}

/// Whether a file with this name is stored without being probed.
pub fn is_stored_only(name: &str) -> bool {
    is_subtitle_file(name) || is_speech_model(name)
}

fn has_extension(name: &str, extension: &str) -> bool {
    name.rsplit_once('.')
        .is_some_and(|(_, own)| own.eq_ignore_ascii_case(extension))
}

/// Whether `text` has the form of a BCP 47 tag, such as `en` or `pt-BR`.
pub fn is_language_tag(text: &str) -> bool {
    let mut parts = text.split('-');
    let primary = parts.next().unwrap_or_default();
    let is_subtag =
        |it: &str| (1..=8).contains(&it.len()) && it.bytes().all(|b| b.is_ascii_alphanumeric());
    text.len() <= TAG_CHARS
        && (2..=3).contains(&primary.len())
        && primary.bytes().all(|byte| byte.is_ascii_alphabetic())
        && parts.all(is_subtag)
}

/// The tag for a language that a user has typed, such as `pt-BR` or `French`.
pub fn parse_language(text: &str) -> Option<String> {
    if is_language_tag(text) {
        return Some(text.to_owned());
    }
    language(&text.to_ascii_lowercase())
}

/// One way to parse a file name. `Dr.No.srt` can belong to `Dr.No.mov`, or be the Norwegian
/// subtitles of `Dr.mov`.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Reading {
    /// The video's name with or without its extension, [`folded`].
    pub video: String,
    pub language: Option<String>,
    /// The kind of subtitles, such as `Forced`.
    pub label: Option<&'static str>,
}

/// The ways to parse the name of a subtitle file, starting with the longest video name. A later
/// format level only appends readings.
pub fn readings(name: &str, level: FormatLevel) -> Vec<Reading> {
    let mut reading = Reading {
        video: folded(name.rsplit_once('.').map_or(name, |(stem, _)| stem)),
        ..Reading::default()
    };
    let mut all = vec![reading.clone()];
    let mut is_before_hi = false;
    for _ in 0..QUALIFIERS {
        let Some((rest, last)) = reading.video.rsplit_once('.') else {
            break;
        };
        match last {
            "forced" => reading.label = Some("Forced"),
            "sdh" | "cc" => reading.label = Some("SDH"),
            "default" => {}
            // `hi` is Hindi by itself, and means hearing-impaired beside a language.
            "hi" if reading.language.is_some() && level.reads_hi_as_sdh() => {
                reading.label = Some("SDH");
            }
            _ => match language(last) {
                Some(tag) if reading.language.is_none() => {
                    reading.language = Some(tag);
                    is_before_hi = last == "hi";
                }
                Some(tag) if is_before_hi && level.reads_hi_as_sdh() => {
                    (reading.language, reading.label) = (Some(tag), Some("SDH"));
                    is_before_hi = false;
                }
                _ => break,
            },
        }
        reading.video = rest.to_owned();
        all.push(reading.clone());
    }
    all
}

/// The values of [`Reading::video`] that match a video: its name with and without the extension.
pub fn video_names(filename: &str) -> impl Iterator<Item = String> + use<> {
    let name = folded(filename);
    let stem = name.rsplit_once('.').map(|(stem, _)| stem.to_owned());
    std::iter::once(name).chain(stem)
}

/// The tag for a lower-case word such as `en`, `pt_br`, `ger` or `french`. Only known languages
/// count, so that `INT.old.srt` isn't attached to `INT.mov`.
fn language(word: &str) -> Option<String> {
    let mut parts = word.split(['-', '_']);
    let mut tag = speech::language(parts.next().filter(|it| !it.contains(' '))?)?.to_owned();
    for part in parts {
        tag.push('-');
        let capitals = match part.len() {
            2 => 2,
            4 => 1,
            3 if part.bytes().all(|byte| byte.is_ascii_digit()) => 0,
            _ => return None,
        };
        let (upper, lower) = part.split_at_checked(capitals)?;
        tag.push_str(&upper.to_ascii_uppercase());
        tag.push_str(lower);
    }
    is_language_tag(&tag).then_some(tag)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_typed_language_is_a_tag_or_an_english_name() {
        for (text, tag) in [("French", "fr"), ("pt_br", "pt-BR"), ("gsw-CH", "gsw-CH")] {
            assert_eq!(parse_language(text).as_deref(), Some(tag));
        }
        assert_eq!(parse_language("Elvish"), None);
    }

    #[test]
    fn qualifiers_are_taken_from_the_end() {
        for (name, video, language, label) in [
            ("INT.srt", "int", None, None),
            ("INT.mp4.SRT", "int.mp4", None, None),
            ("INT.old.srt", "int.old", None, None),
            ("INT.no-music.srt", "int.no-music", None, None),
            ("INT.ger.srt", "int", Some("de"), None),
            ("INT.EN.vtt", "int", Some("en"), None),
            ("a.b.zh_hant.vtt", "a.b", Some("zh-Hant"), None),
            ("INT.en-gb.forced.srt", "int", Some("en-GB"), Some("Forced")),
            ("INT.hi.srt", "int", Some("hi"), None),
            ("INT.pl.hi.srt", "int", Some("pl"), Some("SDH")),
            ("INT.hi.pl.vtt", "int", Some("pl"), Some("SDH")),
            ("INT.hi.hi.srt", "int", Some("hi"), Some("SDH")),
            ("Dr.No.de.srt", "dr.no", Some("de"), None),
        ] {
            let expected = Reading {
                video: video.to_owned(),
                language: language.map(str::to_owned),
                label,
            };
            assert!(is_subtitle_file(name));
            assert_eq!(readings(name, FormatLevel::NEWEST).pop(), Some(expected));
        }
        assert!(!is_subtitle_file("srt") && !is_language_tag("en\"") && !is_language_tag("en-"));
    }
}
