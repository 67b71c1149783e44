//! Formats ranges of frame numbers, and lists the files of an image sequence.

use api_types::Page;
use api_types::library::sequence::FrameFile;
use protocol::id::VideoId;
use protocol::sequence::{FrameNumber, NumberRange};

use crate::Error;
use crate::client::Client;

/// Number of files per request.
const PAGE: u64 = 5000;

pub(crate) fn contains(range: NumberRange, number: FrameNumber) -> bool {
    (range.first..=range.last).contains(&number)
}

/// Formats ranges as `1001-1003, 1007`.
pub(crate) fn format_ranges(ranges: &[NumberRange]) -> String {
    let texts = ranges.iter().map(|&NumberRange { first, last }| {
        if first == last {
            first.to_string()
        } else {
            format!("{first}-{last}")
        }
    });
    texts.collect::<Vec<_>>().join(", ")
}

/// The files of a sequence in `range`, in ascending order.
pub(crate) async fn list(
    client: &Client,
    video: VideoId,
    range: NumberRange,
) -> Result<Vec<FrameFile>, Error> {
    let path = format!("/videos/{video}/frames");
    let limit = PAGE.min(range.last.abs_diff(range.first) + 1);
    // The cursor is the number of the previous frame.
    let mut cursor = Some((range.first - 1).to_string());
    let mut files: Vec<FrameFile> = Vec::new();
    loop {
        let mut query = vec![("limit", limit.to_string())];
        query.extend(cursor.take().map(|cursor| ("cursor", cursor)));
        let page: Page<FrameFile> = client.fetch(&path, &query).await?;
        files.extend(page.items);
        cursor = page.next_cursor;
        if cursor.is_none() || files.last().is_some_and(|file| file.number >= range.last) {
            files.retain(|file| contains(range, file.number));
            return Ok(files);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ranges_are_formatted() {
        let ranges = [(1001, 1100), (7, 7), (-5, -1)];
        let ranges = ranges.map(|(first, last)| NumberRange { first, last });
        assert_eq!(format_ranges(&ranges), "1001-1100, 7, -5--1");
    }
}
