//! Writes a pulled file, which refers to the original's bytes instead of repeating them.

use container::mp4::write::FileLayout;
use protocol::failure::Failure;
use protocol::media::pull::{EXTENTS_LIMIT, Extent, Layout};

use super::output::Stream;
use crate::source::original::Original;

/// Index of the original among the files of a cut.
pub(crate) const SOURCE_FILE: usize = 0;

/// Hashes the file that `file` describes, and writes only the bytes that aren't referred to. Returns
/// `None` if all of them were written.
pub(crate) fn write(
    file: &FileLayout,
    files: &[Original],
    writer: &mut Stream,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<Option<Layout>, Failure> {
    let mut hasher = blake3::Hasher::new();
    let mut extents = Extents::default();

    let mut take = |source: Option<(usize, u64)>, bytes: &[u8]| {
        hasher.update(bytes);
        let offset = source.and_then(|(file, offset)| (file == SOURCE_FILE).then_some(offset));
        if extents.refer(offset, bytes.len() as u64) {
            return Ok(());
        }
        writer.write(bytes)
    };
    super::file::read(file, files, &mut take, progress)?;

    Ok((!extents.all.is_empty()).then(|| Layout {
        size_bytes: file.size_bytes(),
        blake3: hasher.finalize().into(),
        extents: extents.all,
    }))
}

/// Collects extents that ascend through the original.
#[derive(Debug, Default)]
struct Extents {
    all: Vec<Extent>,
    /// The number of bytes that were stored after the last extent.
    stored_bytes: u64,
}

impl Extents {
    /// Adds the next `length` bytes of the file, which the original can have at `offset`. Returns
    /// `false` if they must be stored.
    fn refer(&mut self, offset: Option<u64>, length: u64) -> bool {
        let has_room = self.all.len() < EXTENTS_LIMIT;
        let end = self.all.last().map_or(0, |last| last.offset + last.length);

        match (offset, self.all.last_mut()) {
            (Some(offset), Some(last)) if offset == end && self.stored_bytes == 0 => {
                last.length += length;
            }
            (Some(offset), _) if offset >= end && has_room => self.all.push(Extent {
                stored_before: std::mem::take(&mut self.stored_bytes),
                offset,
                length,
            }),
            _ => {
                self.stored_bytes += length;
                return false;
            }
        }
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn extents_ascend_and_adjacent_ones_are_merged() {
        let mut extents = Extents::default();
        let offsets = [
            None,
            Some(100),
            Some(110),
            Some(50),
            None,
            Some(120),
            Some(200),
        ];

        let referred = offsets.map(|offset| extents.refer(offset, 10));

        assert_eq!(referred, [false, true, true, false, false, true, true]);
        let expected = [[10, 100, 20], [20, 120, 10], [0, 200, 10]];
        assert_eq!(extents.all, expected.map(Extent::from));
    }
}
