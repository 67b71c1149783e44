//! Lists the audio in DV frames as tracks, or warns that it isn't played.

use std::io;
use std::path::Path;

use container::dv::audio::{AudioFrame, FRAME_MAX_BYTES};
use container::mp4::random_access::FrameIndex;
use protocol::failure::Failure;

use super::headers::Headers;
use super::notices::Notices;
use super::scan::{Kind, Scan};
use crate::source::formats::DV_AUDIO_FIELD;
use crate::source::original::Original;
use crate::source::sample_reader::unreadable;

/// Number of evenly spaced frames that are inspected in a MOV file, which is not scanned in full.
const INDEXED_CHECKS: usize = 32;

/// The audio in the frames of a video stream.
#[derive(Debug, Default, Clone, Copy)]
pub(super) struct DvAudio {
    /// The rate of the first frame with audio; `None` if there is none.
    sample_rate: Option<u32>,
    /// First start and last end of the frames with audio, in nanoseconds.
    span: Option<(u64, u64)>,
    has_12_bits: bool,
    has_second_signal: bool,
}

impl DvAudio {
    /// Inspects the next frame.
    pub(super) fn add(&mut self, frame: &[u8], start_ns: u64, end_ns: u64) {
        let Some(frame) = AudioFrame::parse(frame) else {
            return;
        };

        self.sample_rate.get_or_insert(frame.sample_rate);
        let (first, last) = self.span.unwrap_or((start_ns, end_ns));
        self.span = Some((first.min(start_ns), last.max(end_ns)));
        self.has_12_bits |= frame.is_12_bit;
        self.has_second_signal = self.has_second_signal || frame.has_second_signal();
    }

    fn of_indexed(path: &Path, index: &FrameIndex) -> io::Result<Self> {
        let (file, samples) = (Original::open(path)?, index.samples());
        let mut audio = Self::default();
        for sample in samples.iter().step_by(samples.len() / INDEXED_CHECKS + 1) {
            let end = sample.offset.saturating_add(sample.size.into());
            if sample.size <= FRAME_MAX_BYTES
                && end <= file.size_bytes()
                && file.has(sample.offset..end)
            {
                audio.add(&file.bytes_at(sample.offset, sample.size)?, 0, 0);
            }
        }
        Ok(audio)
    }
}

/// Gives `scan` a track for each pair in its DV frames, if the demuxer omits or mixes the pairs. A
/// silent second pair gets none, because it would lower the level of the mix.
pub(super) fn add_tracks(
    path: &Path,
    headers: &Headers,
    scan: &mut Scan,
    notices: &mut Notices,
) -> Result<(), Failure> {
    let mut videos = scan.streams.iter();
    let Some(video) = videos.find(|it| it.codec.is_some_and(|codec| codec.name == "dv")) else {
        return Ok(());
    };
    let audio = match headers.index.as_ref().and_then(|it| it.access.as_ref()) {
        Some(index) => DvAudio::of_indexed(path, index).map_err(|error| unreadable(&error))?,
        None => video.dv_audio,
    };
    let Some((rate, (start_ns, end_ns))) = audio.sample_rate.zip(audio.span) else {
        return Ok(());
    };

    let tracks = scan.of_kind(Kind::Audio).count();
    match (headers.container.name, tracks) {
        ("dv", _) if !audio.has_12_bits => {}
        ("dv", _) | ("avi", 0) => {
            // The checks of the audio need it, and must not depend on which node probes the file.
            crate::base::installed::require(&"dvdemux".into())?;
            let caps = format!(
                "audio/x-raw,format=S16LE,layout=interleaved,rate={rate},channels=2,{DV_AUDIO_FIELD}=true"
            );
            let pairs = 1 + usize::from(audio.has_second_signal);
            scan.streams.retain(|stream| stream.kind != Kind::Audio);
            *scan = std::mem::take(scan).with_audio(pairs, &caps, end_ns - start_ns);
        }
        (_, 0) => notices.warn(
            "The DV frames contain audio, which is not played because the file has no audio track. To play it, upload the video as a .dv file.",
        ),
        (_, 1) if audio.has_second_signal => notices.warn(
            "The DV frames contain a second stereo pair, which is not played. To play it, upload the video as a .dv file.",
        ),
        _ => {}
    }
    Ok(())
}
