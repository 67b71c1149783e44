//! Pure: parses the fragments of the segments that the worker writes.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use protocol::media::isobmff::Boxes;
use protocol::media::isobmff::fragment::{Defaults, Error, Fragment};

/// The fragments of a segment, each with the base offset of its data.
pub(crate) fn fragments(bytes: &[u8]) -> Result<Vec<(u64, Fragment)>, Error> {
    let mut found = Vec::new();
    let mut offset = 0;
    let mut boxes = Boxes::new(bytes);
    while let Some((kind, content)) = boxes.next() {
        if kind == *b"moof" {
            found.push((offset, Fragment::parse(content, Defaults::default())?));
        }
        offset = (bytes.len() - boxes.rest().len()) as u64;
    }
    if boxes.rest().is_empty() {
        Ok(found)
    } else {
        Err(Error::Truncated)
    }
}

/// The coded frames of one or more segments in decoding order, with their presentation times in
/// ticks.
pub(crate) fn samples(bytes: &[u8]) -> Result<Vec<(Vec<u8>, u64)>, Error> {
    let mut samples = Vec::new();
    for (offset, fragment) in fragments(bytes)? {
        let start = usize::try_from(fragment.data_offset).ok();
        let start = start.zip(usize::try_from(offset).ok());
        let mut start = start.map_or(usize::MAX, |(data, offset)| data.saturating_add(offset));
        let mut decoded_at = i64::try_from(fragment.start).unwrap_or(0);
        for sample in &fragment.samples {
            let size = usize::try_from(sample.size).unwrap_or(usize::MAX);
            let end = start.saturating_add(size);
            let data = bytes.get(start..end).ok_or(Error::Truncated)?;
            let shown_at = decoded_at.saturating_add(sample.offset);
            samples.push((data.to_vec(), u64::try_from(shown_at).unwrap_or(0)));
            decoded_at = decoded_at.saturating_add(sample.duration.into());
            start = end;
        }
    }
    Ok(samples)
}
