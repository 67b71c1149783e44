//! Pure: reads, corrects, cuts and writes transcripts.
//!
//! The cues of a transcript are sorted by time, and no two have the same start and end. They may
//! overlap.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

mod correct;
mod cut;
mod legacy;
mod markup;
mod parse;
mod recognised;
mod replace;
mod sentences;
#[cfg(test)]
mod tests;
mod warnings;
mod words;
mod write;

use crate::hls::language;
pub use correct::correct;
pub use cut::{Edge, align_to_video, excerpt, with_cut_points};
pub use parse::{Error, check_file, parse, parse_limited, parse_segments};
pub use recognised::from_pieces;
pub use replace::{Replaced, Replacer};
pub use sentences::sentences;
pub use warnings::{encoding_warning, warnings};
pub use write::{Format, ParseFormatError, write};

/// The name that players show for a transcript, such as `English (automatic)`.
pub fn label(language: Option<&str>, label: Option<&str>, is_automatic: bool) -> String {
    let tag = language.and_then(language::tag).unwrap_or_default();
    let (code, region) = tag.split_once('-').unwrap_or((tag.as_str(), ""));
    let (name, region) = (language::name(code), region.to_uppercase());
    let label = label.unwrap_or_default().trim();
    let automatic = if is_automatic { "automatic" } else { "" };
    let (title, details) = match (name, label) {
        ("", "") if is_automatic => ("Transcript", vec![automatic]),
        ("", "") => ("Subtitles", Vec::new()),
        _ if label.starts_with(name) => (label, vec![automatic]),
        _ => (name, vec![region.as_str(), label, automatic]),
    };
    let details: Vec<&str> = details.into_iter().filter(|it| !it.is_empty()).collect();
    if details.is_empty() {
        title.to_owned()
    } else {
        format!("{title} ({})", details.join(", "))
    }
}
