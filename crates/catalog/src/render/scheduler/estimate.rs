//! Pure: estimates the disk space and time that a job needs.

use crate::Catalog;
use crate::render::generation::Generation;
use crate::render::job::{Job, Kind};
use crate::render::plan::{audio_encoded_frames, has_independent_audio};
use protocol::cluster::throughput::{Product, SourceKind};
use protocol::job::Unit;
use protocol::media::probe::Probe;
use protocol::media::{FrameRange, Rendition};

/// Size of a result with a few images or none.
const SMALL_BYTES: u64 = 16 << 20;
/// Allowance for a file's index, and for the unneeded parts of the chunks at both ends of a piece.
const INDEX_BYTES: u64 = 16 << 20;
/// Cost of a probe or a few stills, in equivalent megapixels.
const SMALL_MEGAPIXELS: u64 = 200;
/// Cost of a second of audio, in equivalent megapixels.
const AUDIO_MEGAPIXELS_PER_S: u64 = 1;
/// Cost of recognising a second of speech with a medium-sized model, in equivalent megapixels.
const SPEECH_MEGAPIXELS_PER_S: u64 = 40;
/// Room for a string-out's stereo audio, both as PCM and encoded.
const PCM_KBPS: u64 = 3_500;
/// The approximate share of decoding in the time for a whole ladder.
const DECODING_PERCENT: u64 = 40;

/// The kind and amount of work in a job whose speed is measured.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Workload {
    pub product: Product,
    pub source: SourceKind,
    pub megapixels: u64,
}

/// Returns `None` for a job whose speed isn't measured.
pub fn workload(catalog: &Catalog, job: &Job) -> Option<Workload> {
    let product = match unit_of(catalog, job)?.1 {
        Unit::Piece(_) => Product::Piece,
        Unit::Clip if catalog.recipe_of_job(job).is_some() => return None,
        Unit::Clip => Product::Subclip,
        Unit::Proxy => Product::Proxy,
        Unit::Audio(_) | Unit::Stills | Unit::Subtitles | Unit::Speech(_) => return None,
    };
    let probe = catalog.probe_of(unit_of(catalog, job)?.0)?;
    Some(Workload {
        product,
        source: SourceKind::of(&probe.video),
        megapixels: megapixels(catalog, job),
    })
}

/// A generous estimate of the result's size. The node reserves this much, and the scheduler skips
/// nodes with less free space.
pub fn result_bytes(catalog: &Catalog, job: &Job) -> u64 {
    let Some((generation, unit)) = unit_of(catalog, job) else {
        return SMALL_BYTES;
    };
    let video = catalog.video(job.video);
    let probe = catalog.probe_of(generation);
    let (Some(video), Some(probe)) = (video, probe) else {
        return SMALL_BYTES;
    };
    if let Some(recipe) = generation.stringout.as_deref() {
        let video = generation
            .renditions
            .iter()
            .map(|it| u64::from(it.video_kbps));
        let kbps = 2 * video.sum::<u64>() + PCM_KBPS;
        let ns = recipe
            .content
            .format()
            .rate
            .frame_to_ns(frames_of(generation, unit));
        return (kbps * 125 * ns.div_ceil(1_000_000_000)).saturating_add(SMALL_BYTES);
    }
    let (kbps, ns) = match unit {
        Unit::Piece(_) => {
            let renditions = generation.up_front().iter();
            let kbps = renditions.map(|r| u64::from(r.video_kbps)).sum();
            let rate = probe.video.frame_rate;
            (kbps, rate.frame_to_ns(frames_of(generation, unit)))
        }
        Unit::Audio(_) => {
            // There is one rendition for each audio track, and one for the mix of all tracks.
            let renditions = probe.audio.len() as u64 + 1;
            let kbps = u64::from(generation.audio_kbps) * renditions;
            let rate = probe.video.frame_rate;
            (kbps, rate.frame_to_ns(frames_of(generation, unit)))
        }
        Unit::Clip if video.sequence().is_some() => {
            // The size of the frames' files says nothing about the result. Allow one byte per pixel.
            let size = probe.video.display;
            let pixels = u128::from(size.width) * u128::from(size.height);
            let frames = u128::from(frames_of(generation, unit));
            return clamp(pixels * frames).saturating_add(64 << 20);
        }
        Unit::Clip => {
            // Allow four times the subclip's share of the original. This covers the frames decoded
            // before the in point, and the temporary encoder output before it is joined.
            let frames = u128::from(frames_of(generation, unit));
            let share = u128::from(catalog.size_of_sources(video)) * frames;
            let share = share / u128::from(probe.video.frames.max(1));
            return clamp(share * 4).saturating_add(64 << 20);
        }
        Unit::Proxy => return proxy_bytes(catalog, generation, probe),
        Unit::Speech(_) => {
            // faster-whisper writes a converted copy of the model while it starts.
            let model_bytes = catalog.speech_model().map_or(0, |model| model.size_bytes);
            return SMALL_BYTES.saturating_add(model_bytes);
        }
        Unit::Stills | Unit::Subtitles => return SMALL_BYTES,
    };
    // Twice the encoder's target bit rate, because high frame rates overshoot it.
    clamp(u128::from(kbps) * 125 * 2 * u128::from(ns) / 1_000_000_000)
}

/// Bytes of the original that a node without a copy has to fetch for `job`, out of `size_bytes`.
pub(super) fn source_bytes(catalog: &Catalog, job: &Job, size_bytes: u64) -> u64 {
    if let Some(sequence) = catalog.video(job.video).and_then(|video| video.sequence()) {
        let frames = match unit_of(catalog, job) {
            None | Some((_, Unit::Stills)) => 1,
            Some((generation, unit)) => frames_of(generation, unit),
        };
        let frame_bytes = size_bytes / sequence.files().max(1);
        return frame_bytes.saturating_mul(frames).min(size_bytes);
    }
    let Some((generation, unit)) = unit_of(catalog, job) else {
        return size_bytes;
    };
    let probe = catalog.probe_of(generation);
    let Some(probe) = probe.filter(|probe| probe.is_read_in_parts()) else {
        return size_bytes;
    };
    // Nodes fetch the whole file for each piece at format level 1, and for cumulative audio.
    let frames = match unit {
        Unit::Piece(_) if catalog.level().reads_partial_originals() => frames_of(generation, unit),
        Unit::Audio(number) if has_independent_audio(generation, probe) => {
            audio_encoded_frames(catalog, generation, probe, number).len()
        }
        _ => return size_bytes,
    };
    let share = u128::from(size_bytes) * u128::from(frames);
    let share = clamp(share / u128::from(probe.video.frames.max(1)));
    share.saturating_add(INDEX_BYTES).min(size_bytes)
}

/// Estimates twice the size of the proxy file, because its parts briefly exist next to the joined
/// file. Assumes four bits per pixel, which is more than any of the codecs needs.
fn proxy_bytes(catalog: &Catalog, generation: &Generation, probe: &Probe) -> u64 {
    let size = catalog
        .proxy_of_generation(generation.id)
        .and_then(|proxy| proxy.preset.size(&probe.video).ok())
        .unwrap_or(probe.video.display);
    let pixels = u128::from(size.width) * u128::from(size.height);
    let video_bytes = pixels * u128::from(probe.video.frames) / 2;
    let audio = probe.audio.iter().map(|track| {
        let second = u128::from(track.sample_rate) * u128::from(track.channels);
        // At most 24 bits per sample.
        second * 3 * u128::from(probe.video.duration_ns) / 1_000_000_000
    });
    clamp((video_bytes + audio.sum::<u128>()) * 2).saturating_add(64 << 20)
}

/// The encoding work of a job: the megapixels in all of its frames, or an equivalent cost for other
/// kinds of work.
pub(super) fn megapixels(catalog: &Catalog, job: &Job) -> u64 {
    let Some((generation, unit)) = unit_of(catalog, job) else {
        return SMALL_MEGAPIXELS;
    };
    let probe = catalog.probe_of(generation);
    let size = |width: u32, height: u32| u64::from(width) * u64::from(height);
    let pixels = match unit {
        Unit::Piece(_) => {
            let pixels = |renditions: &[Rendition]| -> u64 {
                let sizes = renditions.iter().map(|rendition| rendition.resolution);
                sizes.map(|it| size(it.width, it.height)).sum()
            };
            let parent = generation
                .on_demand()
                .and_then(|it| catalog.generation(it.parent));
            let ladder = parent.map_or(&generation.renditions, |parent| &parent.renditions);
            // Speeds are measured for whole ladders. Fewer renditions need the same decoding.
            let encoding = pixels(generation.up_front()) * (100 - DECODING_PERCENT);
            // The frames of a sequence are decoded and converted at their full size, which can be
            // far above that of the renditions.
            let frames = probe.filter(|probe| probe.sequence().is_some());
            let source = frames.map_or(0, |it| size(it.video.coded.width, it.video.coded.height));
            source + (encoding + pixels(ladder) * DECODING_PERCENT) / 100
        }
        Unit::Clip if !catalog.reads_original(job) => return SMALL_MEGAPIXELS,
        Unit::Clip | Unit::Proxy => probe.map_or(0, |probe| {
            size(probe.video.display.width, probe.video.display.height)
        }),
        Unit::Stills | Unit::Subtitles => return SMALL_MEGAPIXELS,
        Unit::Speech(_) => {
            let frames = frames_of(generation, unit);
            let ns = probe.map_or(0, |probe| probe.video.frame_rate.frame_to_ns(frames));
            return SMALL_MEGAPIXELS + ns / 1_000_000_000 * SPEECH_MEGAPIXELS_PER_S;
        }
        Unit::Audio(number) => {
            let ns = probe.map_or(0, |probe| {
                let frames = audio_encoded_frames(catalog, generation, probe, number);
                probe.video.frame_rate.frame_to_ns(frames.len())
            });
            let seconds = ns / 1_000_000_000;
            return SMALL_MEGAPIXELS.saturating_add(seconds * AUDIO_MEGAPIXELS_PER_S);
        }
    };
    pixels.saturating_mul(frames_of(generation, unit)) / 1_000_000
}

fn unit_of<'a>(catalog: &'a Catalog, job: &Job) -> Option<(&'a Generation, Unit)> {
    match job.kind {
        Kind::Probe => None,
        Kind::Unit { generation, unit } => Some((catalog.generation(generation)?.as_ref(), unit)),
    }
}

fn frames_of(generation: &Generation, unit: Unit) -> u64 {
    let range = match unit {
        Unit::Piece(number) | Unit::Speech(number) => range(&generation.pieces, number),
        Unit::Audio(number) => range(&generation.audio, number),
        _ => generation.pieces.first(),
    };
    range.map_or(0, |range| range.len())
}

fn range(ranges: &[FrameRange], number: u32) -> Option<&FrameRange> {
    ranges.get(usize::try_from(number).ok()?)
}

fn clamp(bytes: u128) -> u64 {
    u64::try_from(bytes).unwrap_or(u64::MAX)
}
