//! Pure: estimates the disk space of a job.
//!
//! Encoded video and decoded audio count twice, because they exist as temporary files while the
//! final file is written. The estimates are for ordinary footage. If a job needs more than the disk
//! has, the node stops it before it reaches the reserve.

use protocol::media::Resolution;
use protocol::media::probe::{AudioTrack, Probe};
use protocol::media::pull::EXTENTS_LIMIT;
use protocol::preset::EditCodec;
use protocol::subclip::encoded_kbps;

use super::memory::pixels;
use super::output::{Output, Source};

/// Allowance for manifests, posters and other small files.
pub(super) const SMALL_BYTES: u64 = 1 << 20;
/// The most that files such as sprite sheets, waveforms and subtitles can add to a result.
pub(super) const UNLISTED_MAX_BYTES: u64 = 64 << 20;
/// Allowance for the entries of a frame in the indexes.
const INDEX_BYTES_PER_FRAME: u128 = 32;
/// Noise can make a result this many times as large as its estimate.
const NOISE_FACTOR: u64 = 8;

pub(super) fn peak_bytes(output: Output<'_>, source: Source<'_>) -> u64 {
    let (probe, frames) = (source.probe, u128::from(source.frames));
    let ns = u128::from(probe.video.frame_rate.frame_to_ns(source.frames));
    let over_duration = |bytes_per_s: u64| u128::from(bytes_per_s) * ns / 1_000_000_000;

    let own_pcm = over_duration(pcm_bytes_per_s(probe));
    let synced_pcm = over_duration(source.recording_bytes_per_s);
    // Sample tables let a subclip copy the audio. Otherwise it is decoded.
    let subclip_audio = if probe.has_sample_index() {
        over_duration(probe.audio.iter().map(stored_bytes_per_s).sum())
    } else {
        2 * own_pcm
    };
    let subclip_audio = subclip_audio + 2 * synced_pcm;

    let gop_frames = frames + u128::from(probe.found.keyframes.longest_gap);
    let all_frames = u128::from(probe.video.frames.max(1));
    let range = u128::from(source.size_bytes) * gop_frames.min(all_frames) / all_frames;
    // Other containers split a frame into packets, which are first put together in a temporary file.
    let is_contiguous =
        probe.has_sample_index() || matches!(&*probe.container, "dv" | "mkv" | "mxf" | "webm");

    let bytes = match output {
        Output::Small | Output::Stills => return SMALL_BYTES,
        // faster-whisper writes a converted copy of the model while it starts.
        Output::Transcript { model_bytes } => model_bytes.into(),
        Output::Renditions { renditions, .. } => {
            let kbps: u64 = renditions.iter().map(|it| u64::from(it.video_kbps)).sum();
            over_duration(kbps * 125)
        }
        Output::Audio { kbps } => over_duration(kbps * 125),
        Output::Pcm => 2 * (own_pcm + synced_pcm),
        Output::Encoded {
            codec,
            size,
            distinct_frames,
            has_audio,
        } => {
            let video = (frames + u128::from(distinct_frames)) * frame_bytes(codec, size);
            video + u128::from(has_audio) * 2 * (own_pcm + synced_pcm)
        }
        Output::H264 { has_audio } => {
            let kbps = encoded_kbps(&probe.video, source.size_bytes);
            // Without random access, a subclip first extracts and remuxes its frames.
            let extracted = 2 * range * u128::from(!probe.video.random_access);
            let beside_video = u128::from(has_audio) * (extracted + subclip_audio);
            2 * over_duration(u64::from(kbps) * 125) + beside_video
        }
        Output::Copy { is_smart: true } if !probe.has_sample_index() => 3 * range + subclip_audio,
        Output::Copy { .. } | Output::Pull if !is_contiguous => 2 * range + subclip_audio,
        Output::Pull if frames <= EXTENTS_LIMIT as u128 => subclip_audio,
        // The range includes the source's audio.
        Output::Copy { .. } | Output::Pull if probe.has_sample_index() => range + 2 * synced_pcm,
        Output::Copy { .. } | Output::Pull => range + own_pcm + 2 * synced_pcm,
        // The pieces are downloaded before they are joined.
        Output::Join {
            pieces_bytes,
            reads_audio,
        } => 2 * u128::from(pieces_bytes) + u128::from(reads_audio) * subclip_audio,
    };

    let bytes = bytes + frames * INDEX_BYTES_PER_FRAME + u128::from(SMALL_BYTES);
    u64::try_from(bytes).unwrap_or(u64::MAX)
}

pub(super) fn result_max_bytes(output: Output<'_>, source: Source<'_>) -> u64 {
    let (peak_bytes, copied_bytes) = match output {
        // A copied range can hold most of the original, and a failed copy is encoded instead.
        Output::Copy { .. } | Output::Pull | Output::H264 { .. } => {
            let master_bytes = peak_bytes(Output::master(source), source);
            (
                peak_bytes(output, source).max(master_bytes),
                source.size_bytes,
            )
        }
        Output::Renditions {
            keeps_top: true, ..
        } => (peak_bytes(output, source), source.size_bytes),
        _ => (peak_bytes(output, source), 0),
    };
    peak_bytes
        .saturating_mul(NOISE_FACTOR)
        .saturating_add(copied_bytes)
        .saturating_add(UNLISTED_MAX_BYTES)
}

/// The size of an encoded frame. That of H.264 depends on the content, and the others hardly do.
fn frame_bytes(codec: EditCodec, size: Resolution) -> u128 {
    let bits_per_macroblock: u128 = match codec {
        EditCodec::H264 => 64,
        EditCodec::DnxhrLb => 186,
        EditCodec::ProresProxy => 194,
        EditCodec::H264Intra => 300,
        EditCodec::ProresLt => 440,
        EditCodec::DnxhrSq => 594,
        EditCodec::Prores422 => 632,
        EditCodec::DnxhrHq | EditCodec::DnxhrHqx => 898,
        EditCodec::ProresHq => 950,
        EditCodec::Prores4444 => 1425,
    };
    let macroblocks = u128::from(pixels(size).div_ceil(256));
    // ProRes gives the macroblocks of small frames more bits.
    let percent = match (codec.family(), macroblocks) {
        ("prores", ..=1620) => 160,
        ("prores", ..=2700) => 127,
        ("prores", ..=6075) => 113,
        _ => 100,
    };
    macroblocks * bits_per_macroblock * percent / 800
}

/// The size of one second of all audio tracks, as the worker decodes them.
pub(super) fn pcm_bytes_per_s(probe: &Probe) -> u64 {
    probe.audio.iter().map(track_bytes_per_s).sum()
}

fn track_bytes_per_s(track: &AudioTrack) -> u64 {
    let sample_bytes = track.sample_bits.div_ceil(8).clamp(2, 4);
    u64::from(track.sample_rate) * u64::from(track.channels) * u64::from(sample_bytes)
}

/// Lossy codecs have no sample size, and take about a sixth of the space.
fn stored_bytes_per_s(track: &AudioTrack) -> u64 {
    track_bytes_per_s(track) / if track.sample_bits == 0 { 6 } else { 1 }
}
