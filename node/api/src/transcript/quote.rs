//! Renames a subclip or a string-out's item if a trim removes the words that it is named after.
//!
//! Guests see such a name, and must not read words that were cut.

use media::transcript::{Edge, excerpt};
use protocol::id::VideoId;
use protocol::media::FrameRange;

use super::{readable, times_ms, timing};
use crate::error::Error;
use crate::state::Api;

/// As for the names that the web UI gives to a selection of words.
const QUOTE_CHARS: usize = 60;

/// The words that replace `name` after a trim from `old` to `new`, which are empty if none are left.
/// `None` if the name can stay.
pub(crate) async fn after_trim(
    api: &Api,
    video: VideoId,
    name: &str,
    old: FrameRange,
    new: FrameRange,
) -> Result<Option<String>, Error> {
    if new.start <= old.start && old.end <= new.end {
        return Ok(None);
    }
    let found = readable(api, video).await;
    if let Some(error) = found.outage {
        return Err(error.into());
    }

    let (rate, _) = timing(api, video)?;
    Ok(found.texts.iter().find_map(|text| {
        let [before, after] =
            [(old, Edge::Overlapping), (new, Edge::Strict)].map(|(frames, edge)| {
                let cues = excerpt(&text.cues, times_ms(frames, rate), 0, edge);
                let words: Vec<&str> = cues
                    .iter()
                    .flat_map(|cue| cue.text.split_whitespace())
                    .collect();
                words.join(" ")
            });
        (quotes(name, &before) && !quotes(name, &after)).then(|| shortened(&after))
    }))
}

fn quotes(name: &str, words: &str) -> bool {
    match name.strip_suffix('…') {
        Some(start) => words.contains(start),
        None => format!(" {words} ").contains(&format!(" {name} ")),
    }
}

/// Cuts a long text between two words, if it has spaces.
pub(crate) fn shortened(text: &str) -> String {
    let Some((end, _)) = text.char_indices().nth(QUOTE_CHARS) else {
        return text.to_owned();
    };
    let start = text.split_at(end).0;
    format!(
        "{}…",
        start.rsplit_once(' ').map_or(start, |(words, _)| words)
    )
}
