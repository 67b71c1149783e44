//! Copies PCM audio out of an MXF file, without loading GStreamer.

use container::mp4::audio_packets::Packet;
use protocol::failure::Failure;
use protocol::media::FrameRange;
use protocol::media::fallback::{RenderPath, is_avoidable};

use crate::base::parser_log::{self, AUDIO_FROM_START};
use crate::jobs::audio::file_tracks::{ExportAudio, Part};
use crate::jobs::audio::pcm::{PcmTrack, PcmTrackPlan};
use crate::source::Input;
use crate::source::original::Original;
use crate::source::sample_reader::unreadable;
use crate::source::window::Seekable;
use crate::write::output::{Output, Stream};

/// At NTSC rates, the audio in an MXF file starts exactly with its frame only every five frames.
const CADENCE_FRAMES: u64 = 5;

/// Maximum number of samples that are read or written at once.
const BLOCK_SAMPLES: u64 = 1 << 13;

/// Adds `part` of the tracks of `plans` to `audio`, and returns `true`, if they need no decoder.
pub(super) fn copy(
    input: Input<'_>,
    plans: &[PcmTrackPlan],
    part: Part,
    audio: &mut ExportAudio,
    scratch: &Output,
) -> Result<bool, Failure> {
    let Some(packets) = mxf_packets(input, plans, part.frames)? else {
        return Ok(false);
    };

    let source = Original::open(input.path).map_err(|error| unreadable(&error))?;
    for (plan, packets) in plans.iter().zip(packets) {
        let facts = &input.probe.audio[usize::from(plan.position)];
        audio.push(facts, copy_pcm(plan, &packets, &source, part, scratch)?);
    }
    Ok(true)
}

/// The packets around `frames` for each plan; `None` unless all are PCM in a regular MXF file.
fn mxf_packets(
    input: Input<'_>,
    plans: &[PcmTrackPlan],
    frames: FrameRange,
) -> Result<Option<Vec<Vec<Packet>>>, Failure> {
    let probe = input.probe;
    let is_regular = probe.found.seeking.audio && probe.render_path() == RenderPath::Copy;
    let seekable = (is_regular && probe.container == "mxf").then(|| Seekable::of(input));
    let Some(seekable) = seekable.transpose()?.flatten() else {
        return Ok(None);
    };
    let is_plain = |plan: &PcmTrackPlan| {
        seekable.audio_track(plan.position).is_some_and(|track| {
            track.caps_field("format") == Some(&format!("S{}LE", plan.sample_bits))
                && track.caps_field("channels") == Some(&plan.channels.to_string())
        })
    };
    if !plans.iter().all(is_plain) {
        return Ok(None);
    }

    let wider = FrameRange {
        start: frames.start.saturating_sub(CADENCE_FRAMES),
        end: frames.end.saturating_add(1),
    };
    let positions: Vec<u16> = plans.iter().map(|plan| plan.position).collect();
    match seekable.window(wider, 0, &positions) {
        Ok((_, window)) => {
            let tracks = window.audio.into_iter();
            Ok(tracks.map(|track| Some(track.ok()?.packets)).collect())
        }
        Err(failure) if is_avoidable(&failure) => {
            parser_log::fell_back(AUDIO_FROM_START, &failure.detail);
            Ok(None)
        }
        Err(failure) => Err(failure),
    }
}

/// Copies the samples of `part` from little-endian `packets`. Gaps become silence.
fn copy_pcm(
    plan: &PcmTrackPlan,
    packets: &[Packet],
    source: &Original,
    part: Part,
    scratch: &Output,
) -> Result<PcmTrack, Failure> {
    let (begin, end) = part.samples(plan.sample_rate);
    let mut writer = PcmCopier {
        plan,
        source,
        stream: scratch.stream()?,
        at: begin,
    };

    for packet in packets {
        let clamped = |sample: i64| u64::try_from(sample).unwrap_or(0).min(end);
        writer.fill(clamped(packet.start), None)?;
        let packet_end = packet.start.saturating_add(packet.samples.into());
        writer.fill(clamped(packet_end), Some(packet))?;
    }
    writer.fill(end, None)?;

    let object = writer.stream.finish("samples", "pcm")?;
    Ok(PcmTrack::new(scratch.open(&object)?, plan, end - begin))
}

struct PcmCopier<'a> {
    plan: &'a PcmTrackPlan,
    source: &'a Original,
    stream: Stream,
    /// The next sample to write, counted from the start of the track.
    at: u64,
}

impl PcmCopier<'_> {
    /// Writes samples of `packet`, or silence, up to the sample `end`.
    fn fill(&mut self, end: u64, packet: Option<&Packet>) -> Result<(), Failure> {
        let sample_bytes = u64::from(self.plan.channels) * u64::from(self.plan.sample_bits / 8);
        while self.at < end {
            let count = BLOCK_SAMPLES.min(end - self.at);
            let mut block = vec![0; usize::try_from(count * sample_bytes).unwrap_or(0)];
            if let Some(packet) = packet {
                let skipped = self.at.cast_signed().abs_diff(packet.start);
                let offset = packet.offset + skipped * sample_bytes;
                let read = self.source.read_exact_at(&mut block, offset);
                read.map_err(|error| unreadable(&error))?;
            }

            // The MOV tracks that we write are big-endian with 24 bits.
            if self.plan.sample_bits == 24 {
                for [low, _, high] in block.as_chunks_mut().0 {
                    std::mem::swap(low, high);
                }
            }
            self.stream.write(&block)?;
            self.at += count;
        }
        Ok(())
    }
}
