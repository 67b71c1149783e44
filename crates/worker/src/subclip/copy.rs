//! Subclips by stream copy: an edit list hides the copied frames outside the range.

use std::os::unix::fs::FileExt;

use protocol::failure::Failure;
use protocol::worker::ClipTask;

use super::start_timecode;
use crate::container::mp4::cut::{Cut, Error};
use crate::container::mp4::write::{Brand, FileLayout, Start};
use crate::input::check::Refusal;
use crate::output::Stream;

/// Size of the copy buffer.
const COPY_BYTES: u64 = 1 << 20;

/// Computes the layout of the subclip's file.
pub(super) fn layout(task: &ClipTask, cut: &Cut<'_>) -> Result<FileLayout, Error> {
    FileLayout::of(cut, brand(task), timecode_start(task))
}

/// Start timecode and reel for the timecode track.
pub(super) fn timecode_start(task: &ClipTask) -> Option<Start<'_>> {
    start_timecode(task).map(|timecode| Start {
        timecode,
        rate: task.probe.video.frame_rate,
        frames: task.frames.len(),
        reel: task.probe.reel.as_deref(),
    })
}

/// The source's container format, or MOV if a synced audio recording is added as PCM.
pub(super) fn brand(task: &ClipTask) -> Brand {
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
    let unreadable = |error: std::io::Error| Refusal::Unreadable.with_detail(error.to_string());
    let total = layout.size_bytes();
    writer.write(&layout.head)?;
    let mut done = layout.head.len() as u64;
    let mut buffer = Vec::new();
    for (file, extent) in &layout.extents {
        let mut at = extent.start;
        while at < extent.end {
            let length = (extent.end - at).min(COPY_BYTES);
            buffer.resize(usize::try_from(length).unwrap_or(0), 0);
            files[*file]
                .read_exact_at(&mut buffer, at)
                .map_err(unreadable)?;
            writer.write(&buffer)?;
            at += length;
            done += length;
            progress(done, total);
        }
    }
    Ok(())
}
