//! Pure: estimates the work of a job, and how much of the original it reads.

use crate::Catalog;
use crate::render::generation::Generation;
use crate::render::job::{Job, Kind};
use crate::render::plan::{audio_encoded_frames, has_independent_audio};
use protocol::cluster::throughput::{Product, SourceKind};
use protocol::file::{CopyMode, Output};
use protocol::job::Unit;
use protocol::media::{FrameRange, Rendition};

/// Allowance for a file's index, and for the unneeded parts of the chunks at both ends of a piece.
const INDEX_BYTES: u64 = 16 << 20;
/// Cost of a probe or a few stills, in equivalent megapixels.
const SMALL_MEGAPIXELS: u64 = 200;
/// Cost of a second of audio, in equivalent megapixels.
const AUDIO_MEGAPIXELS_PER_S: u64 = 1;
/// Cost of recognising a second of speech with a medium-sized model, in equivalent megapixels.
const SPEECH_MEGAPIXELS_PER_S: u64 = 40;
/// The approximate share of decoding in the time for a whole ladder.
const DECODING_PERCENT: u64 = 40;
/// The approximate cost of joining the pieces of a file, compared with encoding them.
const JOIN_PERCENT: u64 = 3;

/// The kind and amount of work in a job whose speed is measured.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Workload {
    pub product: Product,
    pub source: SourceKind,
    pub megapixels: u64,
}

/// Returns `None` for a job whose speed isn't measured.
pub fn workload(catalog: &Catalog, job: &Job) -> Option<Workload> {
    let (generation, unit) = unit_of(catalog, job)?;
    let spec = catalog.spec_of_job(job);
    let output = spec.as_ref().map(|spec| &spec.output);
    let product = match unit {
        _ if job.join.is_some() => return None,
        Unit::Piece(_) => Product::Piece,
        Unit::FilePiece(_) if matches!(output, Some(Output::Preset(_))) => Product::Proxy,
        Unit::FilePiece(_) => Product::Subclip,
        // Speeds are measured for the subclips that encode H.264.
        Unit::Subclip => match output? {
            Output::H264 | Output::Copy(CopyMode::Smart) => Product::Subclip,
            Output::Copy(CopyMode::Instant) if !generation.counts_as_original => Product::Subclip,
            Output::Copy(_) | Output::Preset(_) => return None,
        },
        Unit::Proxy => Product::Proxy,
        Unit::Audio(_) | Unit::FileAudio | Unit::Stills | Unit::Subtitles | Unit::Speech(_) => {
            return None;
        }
    };
    let probe = catalog.probe_of(generation)?;
    Some(Workload {
        product,
        source: SourceKind::of(&probe.video),
        megapixels: megapixels(catalog, job),
    })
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
    // Nodes fetch the whole file for cumulative audio.
    let frames = match unit {
        Unit::Piece(_) | Unit::FilePiece(_) | Unit::FileAudio => frames_of(generation, unit),
        Unit::Subclip if probe.video.random_access && generation.stringout.is_none() => {
            frames_of(generation, unit)
        }
        Unit::Audio(number) if has_independent_audio(generation, probe) => {
            audio_encoded_frames(catalog, generation, probe, number).len()
        }
        _ => return size_bytes,
    };
    let share = u128::from(size_bytes) * u128::from(frames);
    let share = clamp(share / u128::from(probe.video.frames.max(1)));
    share.saturating_add(INDEX_BYTES).min(size_bytes)
}

/// The encoding work of a job: the megapixels in all of its frames, or an equivalent cost for other
/// kinds of work.
pub(crate) fn megapixels(catalog: &Catalog, job: &Job) -> u64 {
    let Some((generation, unit)) = unit_of(catalog, job) else {
        return SMALL_MEGAPIXELS;
    };
    let probe = catalog.probe_of(generation);
    let size = |width: u32, height: u32| u64::from(width) * u64::from(height);
    let display = probe.map(|probe| probe.video.display);
    let source_pixels = display.map_or(0, |it| size(it.width, it.height));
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
        Unit::Subclip if !catalog.reads_original(job) => return SMALL_MEGAPIXELS,
        Unit::Subclip | Unit::Proxy if job.join.is_some() => source_pixels * JOIN_PERCENT / 100,
        Unit::Subclip
            if generation
                .pull
                .as_ref()
                .is_some_and(|it| it.preset.is_none()) =>
        {
            return SMALL_MEGAPIXELS;
        }
        Unit::Subclip | Unit::Proxy | Unit::FilePiece(_) => source_pixels,
        Unit::FileAudio => {
            let frames = frames_of(generation, unit);
            let ns = probe.map_or(0, |probe| probe.video.frame_rate.frame_to_ns(frames));
            return SMALL_MEGAPIXELS + ns / 1_000_000_000 * AUDIO_MEGAPIXELS_PER_S;
        }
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

pub(crate) fn frames_of(generation: &Generation, unit: Unit) -> u64 {
    let range = match unit {
        Unit::Piece(number) | Unit::FilePiece(number) | Unit::Speech(number) => {
            range(&generation.pieces, number)
        }
        Unit::FileAudio => generation.audio.first(),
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
