//! Subclips by stream copy: an edit list hides the copied frames outside the range.

use std::os::unix::fs::FileExt;

use container::mp4::write::{Brand, FileLayout};
use protocol::failure::Failure;
use protocol::worker::SubclipTask;

use crate::source::check::Refusal;
use crate::source::original::Original;
use crate::write::output::Stream;

/// Size of the copy buffer. It fits into the CPU's cache, where it is hashed.
const COPY_BYTES: u64 = 256 << 10;

/// Index among the files of a cut of a file that consists of pieces of the others.
pub(super) const VIRTUAL_FILE: usize = usize::MAX;

/// The source's container format, or MOV if a synced audio recording is added as PCM.
pub(super) fn brand(task: &SubclipTask) -> Brand {
    match task.probe.container.as_str() {
        "mov" => Brand::Mov,
        _ if task.recording.is_some() => Brand::Mov,
        _ => Brand::Mp4,
    }
}

pub(super) const fn extension(brand: Brand) -> &'static str {
    match brand {
        Brand::Mov => "mov",
        Brand::Mp4 => "mp4",
    }
}

/// Writes the file that `layout` describes from the samples in `files`, and reports bytes done.
pub(crate) fn write(
    layout: &FileLayout,
    files: &[impl FileExt],
    writer: &mut Stream,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<(), Failure> {
    read(layout, files, &mut |_, bytes| writer.write(bytes), progress)
}

/// Like [`write`], for files that include the source. Its missing chunks are fetched ahead.
pub(super) fn write_from_source(
    layout: &FileLayout,
    files: &[Original],
    writer: &mut Stream,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<(), Failure> {
    if let Some(source) = files.first() {
        let extents = layout.extents.iter().filter(|(file, _)| *file == 0);
        let announced = source.announce_exactly(extents.map(|(_, extent)| extent.clone()));
        announced.map_err(|error| Refusal::Unreadable.with_detail(error.to_string()))?;
    }
    write(layout, files, writer, progress)
}

/// Receives a block of a file. If it is copied, it comes with the index of its file and its offset.
type Take<'a> = &'a mut dyn FnMut(Option<(usize, u64)>, &[u8]) -> Result<(), Failure>;

/// Passes the file that `layout` describes to `take`, block by block, and reports bytes done.
pub(super) fn read(
    layout: &FileLayout,
    files: &[impl FileExt],
    take: Take<'_>,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<(), Failure> {
    let unreadable = |error: std::io::Error| Refusal::Unreadable.with_detail(error.to_string());
    let total = layout.size_bytes();
    take(None, &layout.head)?;
    let mut done = layout.head.len() as u64;
    let mut buffer = vec![0; usize::try_from(COPY_BYTES).unwrap_or(0)];
    for (file, extent) in &layout.extents {
        let mut at = extent.start;
        while at < extent.end {
            let length = (extent.end - at).min(COPY_BYTES);
            let block = &mut buffer[..usize::try_from(length).unwrap_or(0)];
            files[*file].read_exact_at(block, at).map_err(unreadable)?;
            take(Some((*file, at)), block)?;
            at += length;
            done += length;
            progress(done, total);
        }
    }
    Ok(())
}
