//! Verifies sprite sheets and waveforms against the source.

use std::path::Path;

use protocol::media::manifest::{Manifest, Sheet};
use protocol::worker::{AudioTask, Cells, LadderTask};

use super::{Error, STILL_MAX, jpeg, read_bounded, waveform};

/// Maximum size of a waveform: the finest level has at most 2^17 buckets of two channels.
const OUTLINE_MAX: u64 = 1 << 20;

/// Checks that the sprite sheets have a thumbnail, with the right time, at every thumbnail interval
/// in the task's range. A piece has no sheets if they could not be written.
pub(super) fn check(folder: &Path, manifest: &Manifest, task: &LadderTask) -> Result<(), Error> {
    let Some(cells) = task.cells.filter(|_| !manifest.sheets.is_empty()) else {
        return Error::unless_equal("the number of sprite sheets", &0, &manifest.sheets.len());
    };
    let every = u64::from(cells.every_frames.max(1));
    let first = task.frames.start.next_multiple_of(every);
    let mut expected =
        (first..task.frames.end).step_by(usize::try_from(every).unwrap_or(usize::MAX));
    for sheet in &manifest.sheets {
        check_sheet(folder, sheet, cells)?;
        for cell in &sheet.cells {
            let name = &sheet.object.name;
            let expected = expected
                .next()
                .map_or_else(|| "none".to_owned(), |f| f.to_string());
            let what = format!("the frame of a thumbnail in {name}");
            Error::unless_equal(what, &expected, &cell.frame.to_string())?;
            let at = task.probe.video.frame_rate.frame_to_ns(cell.frame);
            let what = format!("the time of a thumbnail in {name}");
            Error::unless_equal(what, &at, &cell.at_ns)?;
        }
    }
    match expected.next() {
        None => Ok(()),
        Some(frame) => {
            let what = format!("the number of thumbnails of frame {frame}");
            Err(Error::mismatch(what, 1, 0))
        }
    }
}

fn check_sheet(folder: &Path, sheet: &Sheet, cells: Cells) -> Result<(), Error> {
    let name = &sheet.object.name;
    let bytes = read_bounded(&folder.join(name), STILL_MAX)?;
    let found = jpeg::resolution(&bytes).ok_or_else(|| Error::Image(name.clone()))?;
    let what = format!("the size of the thumbnails in {name}");
    Error::unless_equal(what, &cells.size, &sheet.cell)?;
    Error::unless_equal(format!("the size of {name}"), &sheet.resolution(), &found)
}

/// Checks that every audio track has a waveform of the samples that the task asks for.
pub(super) fn outlines(folder: &Path, manifest: &Manifest, task: &AudioTask) -> Result<(), Error> {
    let samples = task.waveform_samples();
    let expected = samples.as_ref().map_or(0, |_| manifest.tracks.len());
    let own = if task.is_last() {
        &manifest.peaks
    } else {
        &manifest.partial_peaks
    };
    for found in [own.len(), manifest.all_peaks().count()] {
        Error::unless_equal("the number of waveforms", &expected, &found)?;
    }
    let samples = samples.map_or(0, |range| range.end - range.start);
    for (track, outline) in manifest.tracks.iter().zip(own) {
        let name = &outline.object.name;
        Error::unless_equal(format!("the track of {name}"), &track.name, &outline.track)?;
        let bytes = read_bounded(&folder.join(name), OUTLINE_MAX)?;
        let levels = waveform::parse(&bytes, outline.sample_rate, outline.channels)
            .filter(|levels| *levels == outline.levels)
            .ok_or_else(|| Error::Peaks(name.clone()))?;
        // Partial waveforms can only be joined if their buckets have the same size.
        let finest = levels.last().map_or(0, |level| level.samples_per_bucket);
        let what = format!("the bucket size of {name}");
        Error::unless_equal(what, &task.samples_per_bucket(), &finest)?;
        for level in levels {
            let bucket = u64::from(level.samples_per_bucket.max(1));
            let expected = samples.div_ceil(bucket);
            let what = format!("the number of buckets of {bucket} samples in {name}");
            Error::unless_equal(what, &expected, &u64::from(level.buckets))?;
        }
    }
    Ok(())
}
