//! Writes an MP4 or MOV file from the samples in other files, and builds indexes.

use container::mp4::cut;
use container::mp4::movie::Movie;
use container::mp4::write::FileLayout;
use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::media::isobmff::Boxes;

use super::cmaf;
use super::output::Stream;
use crate::base::pipeline::internal;
use crate::source::original::Original;
use crate::source::sample_reader::unreadable;

/// Size of the copy buffer. It fits into the CPU's cache, where it is hashed.
const COPY_BYTES: u64 = 256 << 10;

/// Index among the files of a cut of a file that consists of pieces of the others.
pub(crate) const VIRTUAL_FILE: usize = usize::MAX;

/// Writes the file that `layout` describes from the samples in `files`, and reports bytes done.
pub(crate) fn write(
    layout: &FileLayout,
    files: &[Original],
    writer: &mut Stream,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<(), Failure> {
    read(layout, files, &mut |_, bytes| writer.write(bytes), progress)
}

/// Receives a block of a file. If it is copied, it comes with the index of its file and its offset.
type Take<'a> = &'a mut dyn FnMut(Option<(usize, u64)>, &[u8]) -> Result<(), Failure>;

/// Passes the file that `layout` describes to `take`, block by block, and reports bytes done. The
/// first of `files` can be the source, whose missing chunks are then fetched ahead.
pub(super) fn read(
    layout: &FileLayout,
    files: &[Original],
    take: Take<'_>,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<(), Failure> {
    let extents = layout.extents.iter().filter(|(file, _)| *file == 0);
    let announced = files[0].announce_exactly(extents.map(|(_, extent)| extent.clone()));
    announced.map_err(|error| unreadable(&error))?;

    let total = layout.size_bytes();
    take(None, &layout.head)?;
    let mut done = layout.head.len() as u64;
    let mut buffer = vec![0; usize::try_from(COPY_BYTES).unwrap_or(0)];
    for (file, extent) in &layout.extents {
        let mut at = extent.start;
        while at < extent.end {
            let length = (extent.end - at).min(COPY_BYTES);
            let block = &mut buffer[..usize::try_from(length).unwrap_or(0)];
            let read = files[*file].read_exact_at(block, at);
            read.map_err(|error| unreadable(&error))?;
            take(Some((*file, at)), block)?;
            at += length;
            done += length;
            progress(done, total);
        }
    }
    Ok(())
}

/// The content of a `moov` box that describes one track of `media`, without samples.
pub(crate) fn index_of(timescale: u32, media: &cmaf::Media<'_>) -> Result<Vec<u8>, Failure> {
    let segment =
        cmaf::init_segment(timescale, media).map_err(|error| internal(&error.to_string()))?;
    let moov = Boxes::new(&segment).find(*b"moov").map(<[u8]>::to_vec);
    moov.ok_or_else(|| internal("an init segment has no index"))
}

/// Parses an index that this job has built.
pub(crate) fn parse_movie(moov: &[u8]) -> Result<Movie<'_>, Failure> {
    Movie::parse(moov).map_err(|error| internal(&error.to_string()))
}

/// Converts a cut error to an input failure, which is not retried because it would fail again.
#[expect(clippy::needless_pass_by_value, reason = "it is passed to `map_err`")]
pub(crate) fn cannot_cut(error: cut::Error) -> Failure {
    Failure::new(
        FailureClass::Input,
        FailureCode::SubclipNotCut,
        format!("A subclip cannot be created from this file: {error}."),
        error.detail(),
    )
}
