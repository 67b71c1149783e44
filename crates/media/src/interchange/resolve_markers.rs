//! Pure: writes the markers of a video as Resolve's "Timeline Markers from EDL" reads them.

use std::fmt::Write as _;

use protocol::marker::Colour;

use super::{Error, Named, edl, timeline_markers};

pub(super) fn write(
    title: &str,
    sources: &[Named<'_>],
    warnings: &mut Vec<String>,
) -> Result<String, Error> {
    let named = timeline_markers::only(sources)?;
    edl::check_rate(&named.filename, named.clock())?;
    let start = timeline_markers::start(named);
    let mut text = edl::head(title, named.clock());
    let events: Vec<_> = timeline_markers::by_frame(named).collect();
    edl::warn_long(events.len(), warnings);
    for (number, same) in (1..).zip(events) {
        let first = &same[0].marker;
        let texts = same.iter().map(|placed| {
            // Replace `|` in the text, because it separates the fields of a marker.
            timeline_markers::text_with_author(&placed.marker).replace('|', "/")
        });
        let (from, to) = (
            start.plus(first.frames.start),
            start.plus(first.frames.start + 1),
        );
        let _ = write!(
            text,
            "\r\n{number:03}  001      V     C        {from} {to} {from} {to}\r\n |C:{} |M:{} |D:{}\r\n",
            colour(first.colour),
            texts.collect::<Vec<_>>().join(" / "),
            first.frames.len(),
        );
    }
    Ok(text)
}

const fn colour(colour: Colour) -> &'static str {
    match colour {
        Colour::Red => "ResolveColorRed",
        Colour::Yellow => "ResolveColorYellow",
        Colour::Green => "ResolveColorGreen",
        Colour::Cyan => "ResolveColorCyan",
        Colour::Blue => "ResolveColorBlue",
        Colour::Magenta => "ResolveColorFuchsia",
    }
}
