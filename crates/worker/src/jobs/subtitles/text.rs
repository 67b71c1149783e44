//! Pure: converts subtitles of other formats to WebVTT cues and segments.
//!
//! Bold, italic and underline are kept; colours, positions and drawings are not.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::fmt::Write as _;

use quick_xml::escape::partial_escape;

/// Maximum length of a cue's text in bytes.
const TEXT_MAX_BYTES: usize = 4096;

/// Display time of a cue that does not specify one, unless another cue starts earlier.
const DEFAULT_DURATION_MS: u64 = 4000;

/// Format of the packets of a text track.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TextFormat {
    /// Advanced SubStation Alpha: fields before the text, codes in braces.
    Ass,
    /// Pango markup, with tags and entities.
    Markup,
    Plain,
    /// A WebVTT block, with its line of timings.
    WebVtt,
    /// A WebVTT cue in WebM: a line with its identifier, one with its settings, and its text.
    WebmCue,
}

/// A subtitle text and the time range in which it is displayed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Cue {
    pub start_ms: u64,
    pub end_ms: u64,
    /// The text in WebVTT syntax.
    pub text: String,
}

/// Converts the text of a packet to WebVTT; empty if nothing is displayed.
pub fn cue_text(form: TextFormat, packet: &str) -> String {
    let text = match form {
        TextFormat::Plain => partial_escape(packet).into_owned(),
        TextFormat::Markup => convert_markup(packet),
        TextFormat::Ass => convert_ass(packet),
        TextFormat::WebmCue => convert_markup(packet.splitn(3, '\n').nth(2).unwrap_or(packet)),
        TextFormat::WebVtt => {
            // Drop the block's timing line, including its position settings. The packet's own
            // timestamps are used instead.
            let mut lines = packet.lines().skip_while(|line| !line.contains("-->"));
            match lines.next() {
                Some(_) => convert_markup(&lines.collect::<Vec<_>>().join("\n")),
                None => convert_markup(packet),
            }
        }
    };
    clean_up(&text)
}

/// Sorts cues by time, gives each an end, and limits all to `duration_ms`.
pub fn sort_and_limit(mut cues: Vec<(i64, Option<u64>, String)>, duration_ms: u64) -> Vec<Cue> {
    cues.sort_by_key(|cue| cue.0);
    let starts: Vec<i64> = cues.iter().map(|cue| cue.0).collect();
    let mut kept = Vec::new();
    for (index, (start, shown, text)) in cues.into_iter().enumerate() {
        let shown = shown.filter(|ms| *ms > 0).unwrap_or_else(|| {
            let next = starts[index + 1..].iter().find(|next| **next > start);
            next.map_or(DEFAULT_DURATION_MS, |next| {
                next.abs_diff(start).min(DEFAULT_DURATION_MS)
            })
        });
        let end = start.saturating_add_unsigned(shown);
        let inside = |ms: i64| u64::try_from(ms).unwrap_or(0).min(duration_ms);
        let (start_ms, end_ms) = (inside(start), inside(end));
        if start_ms < end_ms && !text.is_empty() {
            kept.push(Cue {
                start_ms,
                end_ms,
                text,
            });
        }
    }
    kept
}

/// A WebVTT segment with the cues that are displayed between `from_ms` and `to_ms`. Their timings
/// count from the start of the video (RFC 8216, 3.5).
pub fn segment(cues: &[Cue], from_ms: u64, to_ms: u64) -> String {
    let mut text = String::from("WEBVTT\nX-TIMESTAMP-MAP=MPEGTS:0,LOCAL:00:00:00.000\n");
    let shown = |cue: &&Cue| cue.start_ms < to_ms && cue.end_ms > from_ms;
    for cue in cues.iter().filter(shown) {
        let (start, end) = (timestamp(cue.start_ms), timestamp(cue.end_ms));
        let _ = write!(text, "\n{start} --> {end}\n{}\n", cue.text);
    }
    // FFmpeg reads a playlist's segments as one file, so a blank line must end the last cue.
    text.push('\n');
    text
}

fn timestamp(ms: u64) -> String {
    let (s, ms) = (ms / 1000, ms % 1000);
    format!("{:02}:{:02}:{:02}.{ms:03}", s / 3600, s / 60 % 60, s % 60)
}

/// Converts markup: keeps the tags that WebVTT has too, drops others, and escapes the text.
fn convert_markup(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    let mut open: Vec<&'static str> = Vec::new();
    let mut rest = text;
    while let Some(at) = rest.find(['<', '&', '>']) {
        out.push_str(&rest[..at]);
        let tail = &rest[at..];
        let (used, tag) = if tail.starts_with('<') {
            if let Some(end) = tail.find('>') {
                (end + 1, Some(&tail[1..end]))
            } else {
                out.push_str("&lt;");
                (1, None)
            }
        } else if let Some((entity, letters)) =
            ENTITIES.iter().find(|(entity, _)| tail.starts_with(entity))
        {
            out.push_str(letters);
            (entity.len(), None)
        } else {
            out.push_str(if tail.starts_with('&') {
                "&amp;"
            } else {
                "&gt;"
            });
            (1, None)
        };
        if let Some(tag) = tag {
            write_tag(tag.trim(), &mut open, &mut out);
        }
        rest = &tail[used..];
    }
    out.push_str(rest);
    for name in open.iter().rev() {
        let _ = write!(out, "</{name}>");
    }
    out
}

/// Pango markup entities and their WebVTT equivalents.
const ENTITIES: [(&str, &str); 9] = [
    ("&amp;", "&amp;"),
    ("&lt;", "&lt;"),
    ("&gt;", "&gt;"),
    ("&quot;", "\""),
    ("&apos;", "'"),
    ("&#39;", "'"),
    ("&#34;", "\""),
    ("&nbsp;", "&nbsp;"),
    ("&#13;", ""),
];

/// Writes an opening or closing tag if WebVTT has it; tags that were opened inside a closed one are
/// closed first.
fn write_tag(tag: &str, open: &mut Vec<&'static str>, out: &mut String) {
    const KEPT: [&str; 3] = ["b", "i", "u"];
    let (closing, name) = match tag.strip_prefix('/') {
        Some(name) => (true, name.trim()),
        None => (false, tag.split(['.', ' ']).next().unwrap_or(tag)),
    };
    let Some(name) = KEPT
        .into_iter()
        .find(|kept| kept.eq_ignore_ascii_case(name))
    else {
        return;
    };
    if !closing {
        if !open.contains(&name) {
            open.push(name);
            let _ = write!(out, "<{name}>");
        }
    } else if let Some(at) = open.iter().position(|one| *one == name) {
        for inner in open.drain(at..).rev() {
            let _ = write!(out, "</{inner}>");
        }
    }
}

/// Converts the text of an Advanced SubStation Alpha event, which follows the eighth comma.
fn convert_ass(event: &str) -> String {
    let text = event.splitn(9, ',').nth(8).unwrap_or_default();
    let mut out = String::with_capacity(text.len());
    let mut open: Vec<&'static str> = Vec::new();
    let mut in_drawing = false;
    let mut rest = text;
    while let Some(at) = rest.find(['{', '\\']) {
        if !in_drawing {
            out.push_str(&partial_escape(&rest[..at]));
        }
        let tail = &rest[at..];
        if let Some((codes, after)) = tail.strip_prefix('{').and_then(|t| t.split_once('}')) {
            for code in codes.split('\\').skip(1) {
                match code.trim() {
                    "b0" => write_tag("/b", &mut open, &mut out),
                    "b1" => write_tag("b", &mut open, &mut out),
                    "i0" => write_tag("/i", &mut open, &mut out),
                    "i1" => write_tag("i", &mut open, &mut out),
                    "u0" => write_tag("/u", &mut open, &mut out),
                    "u1" => write_tag("u", &mut open, &mut out),
                    "p0" => in_drawing = false,
                    drawing if is_drawing(drawing) => in_drawing = true,
                    _ => {}
                }
            }
            rest = after;
            continue;
        }
        let (used, written) = match tail.as_bytes().get(1) {
            Some(b'N' | b'n') if tail.starts_with('\\') => (2, "\n"),
            Some(b'h') if tail.starts_with('\\') => (2, " "),
            _ => (1, &tail[..1]),
        };
        if !in_drawing {
            out.push_str(written);
        }
        rest = &tail[used..];
    }
    if !in_drawing {
        out.push_str(&partial_escape(rest));
    }
    for name in open.iter().rev() {
        let _ = write!(out, "</{name}>");
    }
    out
}

/// Whether an ASS override code starts a vector drawing. `p1` and above do, but `pos` and `pbo` do
/// not.
fn is_drawing(code: &str) -> bool {
    code.strip_prefix('p')
        .is_some_and(|scale| scale.bytes().all(|b| b.is_ascii_digit()) && !scale.is_empty())
}

/// Removes control characters and empty lines, which would end the cue, and limits the length.
fn clean_up(text: &str) -> String {
    let mut out = String::new();
    for line in text.split(['\n', '\r']) {
        let line: String = line.chars().filter(|c| !c.is_control()).collect();
        let line = line.trim();
        let bare = line.is_empty() || ["<b></b>", "<i></i>", "<u></u>"].contains(&line);
        if bare || out.len() + line.len() > TEXT_MAX_BYTES {
            continue;
        }
        if !out.is_empty() {
            out.push('\n');
        }
        out.push_str(line);
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[track_caller]
    fn check(form: TextFormat, packet: &str, expected: &str) {
        assert_eq!(cue_text(form, packet), expected);
    }

    #[test]
    fn plain_text_cannot_become_markup() {
        check(
            TextFormat::Plain,
            "1 < 2 && 3 --> 4",
            "1 &lt; 2 &amp;&amp; 3 --&gt; 4",
        );
        check(TextFormat::Plain, "one\r\n\r\n\0two\n", "one\ntwo");
        check(TextFormat::Plain, "   ", "");
    }

    #[test]
    fn markup_keeps_tags_that_webvtt_has() {
        check(
            TextFormat::Markup,
            "<span color=\"red\">A</span> &amp; <I>b</i> &quot;c&quot; &lt;d&gt;",
            "A &amp; <i>b</i> \"c\" &lt;d&gt;",
        );
        check(TextFormat::Markup, "<i>never closed", "<i>never closed</i>");
        check(TextFormat::Markup, "<b>x<i>y</b>z</i>", "<b>x<i>y</i></b>z");
        check(TextFormat::Markup, "a < b & c", "a &lt; b &amp; c");
    }

    #[test]
    fn ass_styles_are_removed() {
        let event = |text: &str| format!("12,0,Default,,0,0,0,,{text}");
        check(
            TextFormat::Ass,
            &event(r"{\an8\i1}Hello{\i0},\Nworld"),
            "<i>Hello</i>,\nworld",
        );
        check(TextFormat::Ass, &event(r"{\p1}m 0 0 l 10 10{\p0}"), "");
        check(
            TextFormat::Ass,
            &event(r"{\pos(1,2)}a\hb <c>"),
            "a b &lt;c&gt;",
        );
        check(TextFormat::Ass, "too few, fields", "");
        check(TextFormat::Ass, &event("open { brace"), "open { brace");
    }

    #[test]
    fn a_webvtt_block_keeps_its_text() {
        let block = "WEBVTT\n\n00:01.000 --> 00:02.000 line:0\n<c.loud>Hey</c> <b>you</b>\n\n";
        check(TextFormat::WebVtt, block, "Hey <b>you</b>");
    }

    #[test]
    fn cues_get_an_end_and_stay_within_the_video() {
        let text = |text: &str| text.to_owned();
        let cues = vec![
            (9_000, Some(5_000), text("late")),
            (-500, Some(1_000), text("early")),
            (1_000, None, text("until the next")),
            (2_500, None, text("for a while")),
            (20_000, Some(10), text("after the end")),
            (-900, Some(100), text("before the start")),
        ];
        let cues = sort_and_limit(cues, 10_000);
        let times: Vec<_> = cues.iter().map(|cue| (cue.start_ms, cue.end_ms)).collect();
        assert_eq!(
            times,
            [(0, 500), (1000, 2500), (2500, 6500), (9000, 10_000)]
        );
    }

    #[test]
    fn a_cue_across_a_boundary_is_in_both_segments() {
        let cue = |start_ms, end_ms| Cue {
            start_ms,
            end_ms,
            text: "x".to_owned(),
        };
        let cues = [cue(0, 1000), cue(59_000, 61_500), cue(3_600_000, 3_601_000)];
        let first = segment(&cues, 0, 60_000);
        assert_eq!(
            first,
            "WEBVTT\nX-TIMESTAMP-MAP=MPEGTS:0,LOCAL:00:00:00.000\n\n\
             00:00:00.000 --> 00:00:01.000\nx\n\n00:00:59.000 --> 00:01:01.500\nx\n\n"
        );
        assert!(segment(&cues, 60_000, 120_000).contains("00:00:59.000 --> 00:01:01.500"));
        assert!(segment(&cues, 3_600_000, 3_660_000).contains("01:00:00.000 --> 01:00:01.000"));
    }

    proptest::proptest! {
        #[test]
        fn no_text_breaks_a_segment(packet in "(?s).{0,200}", which in 0_usize..4) {
            use TextFormat::{Ass, Markup, Plain, WebVtt};

            let form = [Ass, Markup, Plain, WebVtt][which];
            let text = cue_text(form, &packet);
            proptest::prop_assert!(!text.contains("-->"), "{text}");
            proptest::prop_assert!(!text.contains("\n\n") && !text.starts_with('\n'), "{text}");
            proptest::prop_assert!(text.matches('<').count() == text.matches('>').count(), "{text}");
        }
    }
}
