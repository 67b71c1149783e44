//! Poster images and sprite sheets.

pub mod poster;
pub mod sprites;

/// Comes before a conversion to the full-range BT.601 of JPEG. In GStreamer 1.22, `videoconvert`
/// leaves 8-bit frames unchanged if only the range differs, so SD video would look washed out.
const THROUGH_RGB: &str = "videoconvert ! video/x-raw,format=GBR ! ";
