//! Subclips of audio-only files.
//!
//! The result is a WAV file with the samples of the range and the time of day at which they were
//! recorded.

use std::fs::File;
use std::os::unix::fs::FileExt as _;

use container::pcm_file::{Coding, PcmFile};
use container::wave_write::{self, WaveHeader};
use protocol::failure::Failure;
use protocol::media::manifest::{Manifest, Object};
use protocol::media::probe::Probe;
use protocol::subclip::Clock;
use protocol::worker::FileTask;

use super::Job;
use crate::base::pipeline::internal;
use crate::jobs::audio::file_tracks::sample_at;
use crate::jobs::audio::pcm::{self, PcmTrackPlan, pcm_track_plans};
use crate::source::Input;
use crate::source::audio::pcm_reader;
use crate::source::sample_reader::unreadable;
use crate::verify::file::equal;
use crate::write::output::{Output, Stream};

/// Approximate size of the copy buffer.
const COPY_BYTES: u64 = 1 << 20;

/// Renders the file, and reports the number of written bytes.
pub(super) fn run(job: Job<'_>, progress: &mut dyn FnMut(u64, u64)) -> Result<Manifest, Failure> {
    let (task, input, output, source) = (job.task, job.input, job.output, job.source());
    let (subclip, samples) = if source.has_pcm() {
        copy(task, input, output, progress)?
    } else {
        decode(task, source, output, progress)?
    };
    let file = pcm_reader::open(&output.path(&subclip))?.1;
    equal("number of samples", &file.samples(), &samples)?;
    equal("number of missing bytes", &file.missing_bytes, &0)?;

    Ok(Manifest {
        frames: Some(task.spec.frames),
        subclip: Some(subclip),
        ..Manifest::default()
    })
}

/// Copies linear PCM samples. Returns the file and its number of samples.
fn copy(
    task: &FileTask,
    input: &str,
    output: &Output,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<(Object, u64), Failure> {
    let (file, pcm) = pcm_reader::open(input)?;
    let (start, end) = range(task, pcm.sample_rate);
    let (start, end) = (start.min(pcm.samples()), end.min(pcm.samples()));
    let frame_bytes = pcm.frame_bytes();
    let total = (end - start) * frame_bytes;
    let format = match pcm.format_chunk.as_slice() {
        [] => wave_write::format_for(pcm.coding, pcm.channels, pcm.sample_rate, pcm.sample_bits),
        own => own.to_vec(),
    };
    let first = task.probe.found.recording.first_sample;
    let mut writer = output.stream()?;
    let head = WaveHeader {
        format: &format,
        bext: &pcm.bext,
        ixml: &pcm.ixml,
        first_sample: first.map_or_else(|| time_of(task, pcm.sample_rate), |first| first + start),
        data_bytes: total,
    };
    writer.write(&head.bytes())?;
    let block = (COPY_BYTES / frame_bytes).max(1) * frame_bytes;
    let mut done = 0;
    while done < total {
        let mut bytes = vec![0; usize::try_from(block.min(total - done)).unwrap_or(0)];
        let offset = pcm.data.start + start * frame_bytes + done;
        file.read_exact_at(&mut bytes, offset)
            .map_err(|error| unreadable(&error))?;
        to_wave(&pcm, &mut bytes);
        writer.write(&bytes)?;
        done += bytes.len() as u64;
        progress(done, total);
    }
    Ok((finish(writer, total)?, end - start))
}

/// Converts AIFF samples to WAV conventions: unsigned if 8-bit, and little-endian.
fn to_wave(pcm: &PcmFile, bytes: &mut [u8]) {
    match pcm.coding {
        Coding::Integer { .. } if pcm.sample_bytes == 1 => {
            for byte in bytes {
                *byte ^= 0x80;
            }
        }
        Coding::Integer { big_endian: true } | Coding::Float { big_endian: true } => {
            for sample in bytes.chunks_exact_mut(pcm.sample_bytes.into()) {
                sample.reverse();
            }
        }
        _ => {}
    }
}

/// Decodes audio that is not linear PCM. Multiple tracks become the channels of one file.
fn decode(
    task: &FileTask,
    source: Input<'_>,
    output: &Output,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<(Object, u64), Failure> {
    let mut tracks = common_plans(&task.probe)?;
    let first = tracks.first();
    let rate = first
        .ok_or_else(|| internal("no track to decode"))?
        .sample_rate;
    let (start, end) = range(task, rate);
    let samples = end - start;
    let begins_ns = task
        .probe
        .video
        .frame_rate
        .frame_to_ns(task.spec.frames.start);
    let begins_ns = i64::try_from(begins_ns).unwrap_or(i64::MAX);
    let scratch = output.subfolder("decoded")?;
    let decode_all = |tracks: &[PcmTrackPlan]| {
        let decoded = tracks.iter().map(|track| {
            let folder = scratch.subfolder(&format!("{}-{}", track.position, track.sample_bits))?;
            pcm::decode(track, samples, begins_ns, source, &folder)
        });
        decoded.collect::<Result<Vec<_>, Failure>>()
    };
    let mut decoded = decode_all(&tracks)?;
    let depths = || decoded.iter().map(|track| track.plan.sample_bits);
    let bits = depths().max().unwrap_or(0);
    if depths().any(|depth| depth != bits) {
        // One track needs floating-point samples, and a WAV file has only one format.
        tracks = tracks.iter().map(PcmTrackPlan::as_float).collect();
        decoded = decode_all(&tracks)?;
    }
    let files = decoded
        .into_iter()
        .map(|it| (it.file, usize::from(it.plan.channels)));
    let files: Vec<(File, usize)> = files.collect();
    let channels: u16 = tracks.iter().map(|track| track.channels).sum();
    let sample_bytes = usize::from(bits / 8);
    let frame_bytes = u64::from(channels) * u64::from(bits / 8);
    let total = samples * frame_bytes;
    let format = match bits {
        pcm::FLOAT_BITS => {
            wave_write::format_for(Coding::Float { big_endian: false }, channels, rate, bits)
        }
        _ => wave_write::format(channels, rate, bits),
    };
    let mut writer = output.stream()?;
    let head = WaveHeader {
        format: &format,
        bext: &[],
        ixml: &[],
        first_sample: time_of(task, rate),
        data_bytes: total,
    };
    writer.write(&head.bytes())?;
    let block = (COPY_BYTES / frame_bytes).max(1);
    let mut at = 0;
    while at < samples {
        let count = block.min(samples - at);
        let mut bytes = interleave(&files, sample_bytes, at, count)?;
        if bits > 16 {
            // These samples are decoded as big-endian for NLEs, but WAV is little-endian.
            for sample in bytes.chunks_exact_mut(sample_bytes) {
                sample.reverse();
            }
        }
        writer.write(&bytes)?;
        at += count;
        progress(at * frame_bytes, total);
    }
    drop(files);
    scratch.remove()?;
    Ok((finish(writer, total)?, samples))
}

/// Plans all tracks with the highest sample rate and bit depth among them.
fn common_plans(probe: &Probe) -> Result<Vec<PcmTrackPlan>, Failure> {
    let own = pcm_track_plans(probe)?;
    let rate = own.iter().map(|plan| plan.sample_rate).max().unwrap_or(0);
    let bits = own.iter().map(|plan| plan.sample_bits).max().unwrap_or(0);
    let mut common = probe.clone();
    for track in &mut common.audio {
        (track.sample_rate, track.sample_bits) = (rate, bits);
    }
    Ok(pcm_track_plans(&common)?)
}

/// Reads `count` samples starting at sample `at` from each of `files`, and interleaves their
/// channels.
fn interleave(
    files: &[(File, usize)],
    sample_bytes: usize,
    at: u64,
    count: u64,
) -> Result<Vec<u8>, Failure> {
    let mut parts = Vec::new();
    for (file, channels) in files {
        let width = channels * sample_bytes;
        let mut bytes = vec![0; usize::try_from(count).unwrap_or(0) * width];
        file.read_exact_at(&mut bytes, at * width as u64)
            .map_err(|error| unreadable(&error))?;
        parts.push((bytes, width));
    }
    let count = usize::try_from(count).unwrap_or(0);
    let frames = (0..count).flat_map(|frame| {
        let part = move |(bytes, width): &'_ (Vec<u8>, usize)| {
            bytes[frame * width..(frame + 1) * width].to_vec()
        };
        parts.iter().flat_map(part)
    });
    Ok(frames.collect())
}

fn finish(mut writer: Stream, data_bytes: u64) -> Result<Object, Failure> {
    if data_bytes % 2 == 1 {
        writer.write(&[0])?;
    }
    writer.finish("clip", "wav")
}

/// The subclip's range in samples. The end is exclusive.
fn range(task: &FileTask, sample_rate: u32) -> (u64, u64) {
    super::audio::part(task).samples(sample_rate)
}

/// Time of day of the first frame according to the source's timecode, in samples since midnight.
fn time_of(task: &FileTask, sample_rate: u32) -> u64 {
    let clock = Clock::of(&task.probe);
    let frame = clock.map_or(task.spec.frames.start, |clock| {
        clock.at(task.spec.frames.start).frame().into()
    });
    sample_at(frame, task.probe.video.frame_rate, sample_rate)
}
