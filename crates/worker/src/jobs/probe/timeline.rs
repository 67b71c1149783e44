//! Determines which frames a video has, and when each one is shown.

use container::mp4::random_access::FrameIndex;
use container::timing::Timing;
use protocol::failure::Failure;

use super::headers::Headers;
use super::lead_in::Skipped;
use super::notices::Notices;
use super::scan::{Scan, Stream};
use super::timestamps;
use crate::source::check::check_time;

pub(super) struct Timeline {
    pub(super) timing: Timing,
    /// The number of frames at the constant frame rate.
    pub(super) frames: u64,
    pub(super) duration_ns: u64,
    /// The number of frames in the file, if they are converted to a constant rate.
    pub(super) source_frames: Option<u64>,
    /// The undecodable frames before frame 0.
    pub(super) skipped: Skipped,
    pub(super) keys: Vec<u32>,
    pub(super) longest_gop: Option<u64>,
    /// The samples of an MP4, MOV or OP-Atom file.
    pub(super) access: Option<FrameIndex>,
    /// Whether workers can find the time of each frame without decoding.
    pub(super) has_times: bool,
}

impl Timeline {
    pub(super) fn read(
        headers: &mut Headers,
        scan: &Scan,
        stream: &Stream,
        notices: &mut Notices,
    ) -> Result<Self, Failure> {
        let has_index = headers.has_index();
        let (frames, timing) = match headers.timing() {
            Some(found) => found,
            None => timestamps::timing(stream, scan, headers.container)?,
        };
        check_time(timing.frame_rate, timing.duration_ns)?;
        let mut skipped = match &headers.index {
            Some(index) if index.timing.is_some() => index.skipped.clone(),
            // The frames of an MXF file are only located if all can be decoded.
            _ if headers.located.is_some() && headers.container.name == "mxf" => Skipped::default(),
            _ => Skipped::of_stream(stream, timing.frame_rate),
        };
        skipped.lead_in.cut_off_bytes = headers.cut_off_bytes.take();
        skipped
            .warning()
            .into_iter()
            .for_each(|text| notices.warn(text));
        if lacks_last_frames(headers, stream, frames, &timing) {
            notices.warn("The recording was cut off. A few frames just before its end are missing, so the last frames are shown early.");
        }
        let blocks = headers.blocks.as_ref();
        let longest_gop = headers.longest_gop();
        let longest_gop = longest_gop.or_else(|| longest_gop_of(blocks?, scan, stream, frames));
        let source_frames = timing.variable.then_some(frames);
        let (frames, duration_ns) = timestamps::displayed(frames, &timing);

        // Conforming can drop the last frames, and OP-Atom lists keyframes by their source number.
        let mut keys = headers.keys().unwrap_or_else(|| stream.keys(&timing));
        keys.retain(|key| u64::from(*key) < frames);
        Ok(Self {
            timing,
            frames,
            duration_ns,
            source_frames,
            skipped,
            keys,
            longest_gop,
            has_times: has_index || blocks.is_some() || headers.located.is_some(),
            access: headers.access(),
        })
    }
}

/// Whether a video has a constant rate only because the gaps before its last frames are ignored.
fn lacks_last_frames(headers: &Headers, stream: &Stream, frames: u64, timing: &Timing) -> bool {
    let starts = match &headers.located {
        Some(located) => &located.starts_ns,
        None => &stream.starts,
    };
    !timing.variable
        && !matches!(headers.container.name, "avi" | "mxf")
        && starts.len() as u64 == frames
        && !starts.is_sorted()
        && timestamps::missing_frames(starts, timing.frame_rate) > 0
}

/// The longest keyframe interval according to the Matroska block headers. They are trusted only if
/// the demuxer finds the same number of frames.
fn longest_gop_of(blocks: &FrameIndex, scan: &Scan, stream: &Stream, frames: u64) -> Option<u64> {
    let is_whole = scan.error.is_none() && stream.outside == 0;
    (is_whole && blocks.runs().frames() == frames).then(|| blocks.longest_gop() as u64)
}
