//! Reads the clean aperture of a MOV file, which ffmpeg 5.1 ignores.
//!
//! This shares no code with the worker, so that a box that the worker writes wrongly is noticed.

use std::path::Path;

/// The filter that crops the upright frames of the file to its `clap` box. Ends with a comma, or is
/// empty.
pub(super) fn crop_filter(path: &Path) -> String {
    let file = std::fs::read(path).expect("readable");
    let tracks = boxes(child(&file, "moov").expect("an index"));
    let mut tracks = tracks.filter(|(kind, _)| *kind == b"trak");
    let filter = tracks.find_map(|(_, track)| filter_of(track));
    filter.unwrap_or_default()
}

fn filter_of(track: &[u8]) -> Option<String> {
    let media = child(child(track, "mdia")?, "minf")?;
    child(media, "vmhd")?;
    let (_, entry) = boxes(&child(child(media, "stbl")?, "stsd")?[8..]).next()?;
    // The fixed fields of a visual sample entry take 78 bytes.
    let clap = child(&entry[78..], "clap")?;
    let fraction = |at: usize| format!("({}/{})", number(clap, at), number(clap, at + 4));
    let [width, height, right, down] = [0, 8, 16, 24].map(fraction);

    // ffmpeg has already applied the matrix, which is followed by the track's width and height.
    let header = child(track, "tkhd")?;
    let matrix = &header[header.len() - 44..];
    let [x_to_x, x_to_y, y_to_x, y_to_y] = [0, 4, 12, 16].map(|at| number(matrix, at).signum());
    let (width, height) = if x_to_x == 0 {
        (height, width)
    } else {
        (width, height)
    };
    let left = format!("(iw-{width})/2+({x_to_x})*{right}+({y_to_x})*{down}");
    let top = format!("(ih-{height})/2+({x_to_y})*{right}+({y_to_y})*{down}");
    Some(format!("crop={width}:{height}:{left}:{top}:exact=1,"))
}

fn number(bytes: &[u8], at: usize) -> i32 {
    i32::from_be_bytes(*bytes[at..].first_chunk().expect("a whole field"))
}

fn child<'a>(parent: &'a [u8], target: &str) -> Option<&'a [u8]> {
    boxes(parent).find_map(|(kind, content)| (kind == target.as_bytes()).then_some(content))
}

/// The type and content of each box.
fn boxes(mut bytes: &[u8]) -> impl Iterator<Item = (&[u8], &[u8])> {
    std::iter::from_fn(move || {
        let (header, size) = match u32::from_be_bytes(*bytes.first_chunk()?) {
            1 => (16, u64::from_be_bytes(*bytes.get(8..)?.first_chunk()?)),
            size => (8, size.into()),
        };
        let (whole, rest) = bytes.split_at_checked(size.try_into().ok()?)?;
        bytes = rest;
        Some((whole.get(4..8)?, whole.get(header..)?))
    })
}
