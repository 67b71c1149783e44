//! Makes the stream time of a Matroska file equal to its block timestamps, and reads codec delays.
//!
//! matroskademux 1.22 counts stream time from the first block in the file, but switches to counting
//! from 0 when an earlier block follows. Video with B-frames is stored before audio that starts
//! earlier, so without the correction its first frame would be early by that difference, and all
//! audio late.

use std::io;
use std::path::Path;

use container::audio_roles::matroska;
use gst::prelude::*;
use protocol::media::probe::AudioTrack;

use super::original;
use crate::base::parser_log::OrFallBack as _;

/// The track list is within this many bytes from the start of a file.
const HEAD_BYTES: u64 = 1 << 20;

/// Corrects the GStreamer segment events that leave `pad`, if it belongs to matroskademux.
pub(crate) fn correct(pad: &gst::Pad) {
    let factory = pad.parent_element().and_then(|element| element.factory());
    if factory.is_none_or(|factory| factory.name() != "matroskademux") {
        return;
    }
    pad.add_probe(gst::PadProbeType::EVENT_DOWNSTREAM, |_, info| {
        if let Some(gst::PadProbeData::Event(event)) = &mut info.data
            && let gst::EventView::Segment(segment) = event.view()
            && let Some(counted) = segment.segment().downcast_ref::<gst::ClockTime>()
        {
            let mut segment = counted.clone();
            segment.set_time(segment.start());
            *event = gst::event::Segment::builder(&segment)
                .seqnum(event.seqnum())
                .build();
        }
        gst::PadProbeReturn::Ok
    });
}

/// How late the demuxer's timestamps are for each audio track; empty if they need no correction.
/// matroskademux subtracts `CodecDelay` only for Opus.
pub(crate) fn audio_delays_ns(
    path: &Path,
    container: &str,
    tracks: &[AudioTrack],
) -> io::Result<Vec<u32>> {
    if !matches!(container, "mkv" | "webm") {
        return Ok(Vec::new());
    }

    let head = original::head(path, HEAD_BYTES)?;

    // Tracks are matched by position, so a list of another length is ignored.
    let delays = matroska::codec_delays_ns(&head)
        .or_fall_back("Ignoring the codec delays of the audio tracks")
        .filter(|all| all.len() == tracks.len());
    let tracks = tracks.iter().zip(delays.unwrap_or_default());
    Ok(tracks
        .map(|(track, ns)| if track.codec == "opus" { 0 } else { ns })
        .collect())
}
