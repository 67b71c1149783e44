//! Pure: writes subtitle playlists and their entries in the multivariant playlist.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::fmt::Write as _;

use protocol::media::manifest::Subtitles;

use super::language;
use super::names;
use super::playlist::{END, Lists};
use super::transcript::attribute;

/// Group id of the subtitles.
pub(super) const GROUP: &str = "subtitles";

/// Maximum length of a track name in characters.
const NAME_MAX: usize = 60;

/// The media playlist of a subtitle track. It is complete even while the video is still rendering.
pub fn playlist(track: &Subtitles, lists: Lists) -> String {
    let longest = track
        .segments
        .iter()
        .map(|segment| segment.duration_ms)
        .max();
    let longest_s = longest.unwrap_or(0).saturating_add(500) / 1000;
    // Raise the target duration if necessary, because earlier Reelmesh versions wrote subtitle
    // segments that are longer than the video segments.
    let lists = Lists {
        target_s: lists.target_s.max(longest_s),
        ..lists
    };
    let mut text = lists.head();
    for segment in &track.segments {
        let (s, ms) = (segment.duration_ms / 1000, segment.duration_ms % 1000);
        let name = &segment.object.name;
        let file = name
            .rsplit_once('/')
            .map_or(name.as_str(), |(_, file)| file);
        let _ = write!(text, "#EXTINF:{s}.{ms:03}000,\n{file}\n");
    }
    text.push_str(END);
    text
}

/// Writes the entries of the multivariant playlist.
pub(super) fn write(text: &mut String, tracks: &[Subtitles]) {
    let mut entries = Entries::default();
    for track in tracks {
        let (language, label) = (track.language.as_deref(), track.label.as_deref());
        entries.write(text, language, label, &names::media_playlist(&track.name));
    }
}

/// The language tag for an unknown language. Apple's authoring specification requires a tag.
const UNDETERMINED: &str = "und";

/// Players select subtitles by their language and their kind.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Kind {
    Full,
    /// Only for foreign dialogue and signs.
    Forced,
    /// For the deaf and hard of hearing.
    Sdh,
}

impl Kind {
    /// The kind that a label such as `English (SDH)` declares.
    fn of_label(label: &str) -> Self {
        let label = label.to_lowercase();
        let has = |words: &[&str]| {
            label
                .split(|letter: char| !letter.is_alphanumeric())
                .any(|word| words.contains(&word))
        };

        if has(&["non", "not", "without"]) {
            Self::Full
        } else if has(&["sdh", "cc", "captions"]) {
            Self::Sdh
        } else if has(&["forced"]) && !has(&["full"]) {
            Self::Forced
        } else {
            Self::Full
        }
    }

    const fn attributes(self) -> &'static str {
        match self {
            Self::Full => "FORCED=NO",
            Self::Forced => "FORCED=YES",
            Self::Sdh => {
                "FORCED=NO,CHARACTERISTICS=\"public.accessibility.transcribes-spoken-dialog,public.accessibility.describes-music-and-sound\""
            }
        }
    }
}

/// The subtitles that a multivariant playlist has listed so far.
#[derive(Debug, Default)]
pub(super) struct Entries {
    names: Vec<String>,
    /// The language and kind of each.
    choices: Vec<(String, Kind)>,
}

impl Entries {
    /// Records the entry on a `line` of the playlist.
    pub(super) fn reserve(&mut self, line: &str) {
        let kind = [Kind::Forced, Kind::Sdh]
            .into_iter()
            .find(|kind| line.contains(kind.attributes()));
        let tag = attribute(line, "LANGUAGE").unwrap_or(UNDETERMINED);

        self.names
            .extend(attribute(line, "NAME").map(str::to_owned));
        self.choices
            .push((tag.to_owned(), kind.unwrap_or(Kind::Full)));
    }

    /// Writes the next entry. It is not selected by default.
    pub(super) fn write(
        &mut self,
        text: &mut String,
        code: Option<&str>,
        label: Option<&str>,
        uri: &str,
    ) {
        let tag = code.and_then(language::tag);
        let number = self.names.len() + 1;
        let kind = Kind::of_label(label.unwrap_or_default());
        let label = label.map(quotable);
        let mut name = match (label.filter(|label| !label.is_empty()), &tag) {
            (Some(label), _) => label,
            (None, Some(tag)) => language::name(tag).to_owned(),
            (None, None) if number == 1 => "Subtitles".to_owned(),
            (None, None) => format!("Subtitles {number}"),
        };
        while self.names.contains(&name) {
            let _ = write!(name, " ({number})");
        }

        // Only the first track of each language and kind is `AUTOSELECT` (RFC 8216, 4.3.4.1.1). One
        // that declares neither can be a drone's flight data.
        let is_declared = tag.is_some() || kind != Kind::Full;
        let choice = (tag.unwrap_or_else(|| UNDETERMINED.to_owned()), kind);
        let is_automatic = is_declared && !self.choices.contains(&choice);
        let _ = writeln!(
            text,
            "#EXT-X-MEDIA:TYPE=SUBTITLES,GROUP-ID=\"{GROUP}\",NAME=\"{name}\",LANGUAGE=\"{}\",DEFAULT=NO,AUTOSELECT={},{},URI=\"{uri}\"",
            choice.0,
            if is_automatic { "YES" } else { "NO" },
            kind.attributes(),
        );
        self.names.push(name);
        self.choices.push(choice);
    }
}

/// Makes a label safe for a quoted string (RFC 8216, 4.2).
fn quotable(label: &str) -> String {
    let fine = |letter: &char| !letter.is_control() && *letter != '"';
    let text: String = label.chars().filter(fine).take(NAME_MAX).collect();
    text.trim().to_owned()
}

#[cfg(test)]
mod tests {
    use protocol::id::BlobHash;
    use protocol::media::manifest::{Object, TextSegment};

    use super::super::playlist::Ending;
    use super::*;

    fn track(language: Option<&str>, label: Option<&str>, lengths: &[u64]) -> Subtitles {
        let segments = lengths.iter().enumerate().map(|(number, ms)| TextSegment {
            object: Object {
                name: format!("text-0/{number:06}-0123456789abcdef.vtt"),
                size_bytes: 1,
                blake3: BlobHash::of(b"x"),
            },
            duration_ms: *ms,
        });
        Subtitles {
            name: "text-0".to_owned(),
            language: language.map(str::to_owned),
            label: label.map(str::to_owned),
            segments: segments.collect(),
        }
    }

    #[test]
    fn subtitle_playlists_match_the_video_and_are_always_complete() {
        let lists = Lists {
            target_s: 7,
            ending: Ending::Open { listed_ns: 1 },
        };
        assert_eq!(
            playlist(&track(None, None, &[6_000, 2_345]), lists),
            "#EXTM3U\n#EXT-X-VERSION:7\n#EXT-X-TARGETDURATION:7\n#EXT-X-MEDIA-SEQUENCE:0\n\
             #EXT-X-PLAYLIST-TYPE:EVENT\n#EXT-X-INDEPENDENT-SEGMENTS\n#EXTINF:6.000000,\n000000-0123456789abcdef.vtt\n\
             #EXTINF:2.345000,\n000001-0123456789abcdef.vtt\n#EXT-X-ENDLIST\n"
        );
    }

    #[test]
    fn one_minute_segments_of_earlier_versions_still_play() {
        let lists = Lists {
            target_s: 6,
            ending: Ending::Whole,
        };
        let text = playlist(&track(None, None, &[60_000, 12_345]), lists);
        assert!(text.contains("#EXT-X-TARGETDURATION:60\n"), "{text}");
    }

    #[test]
    fn forced_and_sdh_tracks_do_not_replace_the_full_subtitles() {
        let mut text = String::new();
        let labels = ["English (Forced)", "SDH", "English", "Non-forced"];
        write(
            &mut text,
            &labels.map(|label| track(Some("en"), Some(label), &[1])),
        );

        let lines: Vec<&str> = text.lines().collect();
        assert!(lines[0].contains("AUTOSELECT=YES,FORCED=YES,URI"));
        assert!(lines[1].contains("AUTOSELECT=YES,FORCED=NO,CHARACTERISTICS="));
        assert!(lines[2].contains("AUTOSELECT=YES,FORCED=NO,URI"));
        assert!(lines[3].contains("AUTOSELECT=NO,FORCED=NO,URI"));
    }

    #[test]
    fn names_are_unique_and_cannot_break_out() {
        let mut text = String::new();
        let tracks = [
            track(Some("eng"), None, &[1]),
            track(Some("eng"), Some("a \"b\"\nc"), &[1]),
            track(None, None, &[1]),
            track(Some("eng"), None, &[1]),
        ];
        write(&mut text, &tracks);
        let lines: Vec<&str> = text.lines().collect();
        assert_eq!(lines.len(), 4);
        assert!(lines[0].contains("NAME=\"English\",LANGUAGE=\"en\",DEFAULT=NO,AUTOSELECT=YES"));
        assert!(lines[1].contains("NAME=\"a bc\",LANGUAGE=\"en\",DEFAULT=NO,AUTOSELECT=NO"));
        assert!(lines[2].contains("NAME=\"Subtitles 3\",LANGUAGE=\"und\",DEFAULT=NO"));
        assert!(lines[3].contains("NAME=\"English (4)\""));
    }
}
