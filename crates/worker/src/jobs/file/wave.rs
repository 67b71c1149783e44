//! Subclips of audio-only files.
//!
//! The result is a WAV file with the samples of the range and the time of day at which they were
//! recorded.

use container::pcm_file::Coding;
use container::wave_write::{self, WaveHeader};
use protocol::failure::Failure;
use protocol::media::manifest::Manifest;
use protocol::media::probe::Probe;
use protocol::subclip::Clock;
use protocol::worker::FileTask;

use super::Job;
use super::audio::part;
use crate::base::pipeline::internal;
use crate::jobs::audio::file_tracks::sample_at;
use crate::jobs::audio::pcm::{self, Excerpt, FLOAT_BITS, PcmTrackPlan, pcm_track_plans};
use crate::jobs::fallback::Progress;
use crate::source::audio::pcm_reader;
use crate::source::original::Original;
use crate::source::sample_reader::unreadable;
use crate::verify::file::equal;
use crate::write::output::Output;

/// Approximate size of the copy buffer.
const COPY_BYTES: u64 = 1 << 20;

/// The samples of the subclip, and the chunks that describe them.
struct Samples {
    /// Each file, the offset of its first sample, and its bytes for one sample of all its channels.
    tracks: Vec<(Original, u64, usize)>,
    count: u64,
    coding: Coding,
    sample_bytes: usize,
    format: Vec<u8>,
    bext: Vec<u8>,
    ixml: Vec<u8>,
    first_sample: u64,
}

/// Renders the file, and reports the number of written samples.
pub(super) fn run(job: Job<'_>, progress: Progress<'_>) -> Result<Manifest, Failure> {
    // Files that are open stay readable after their folder is removed.
    let samples = if job.source().has_pcm() {
        locate(job)?
    } else {
        job.with_scratch(|scratch| decode(job, scratch))?
    };

    let frame_bytes = samples.frame_bytes() as u64;
    let data_bytes = samples.count * frame_bytes;
    let header = WaveHeader {
        format: &samples.format,
        bext: &samples.bext,
        ixml: &samples.ixml,
        first_sample: samples.first_sample,
        data_bytes,
    };
    let mut writer = job.output.stream()?;
    writer.write(&header.bytes())?;

    let mut at = 0;
    while at < samples.count {
        let count = (COPY_BYTES / frame_bytes).clamp(1, samples.count - at);
        writer.write(&samples.read(at, usize::try_from(count).unwrap_or(0))?)?;
        at += count;
        progress(at, samples.count);
    }
    if data_bytes % 2 == 1 {
        writer.write(&[0])?;
    }

    let object = writer.finish("clip", "wav")?;
    let (_, written) = pcm_reader::open(&job.output.path(&object))?;
    equal("number of samples", &written.samples(), &samples.count)?;
    equal("number of missing bytes", &written.missing_bytes, &0)?;
    Ok(Manifest {
        frames: Some(job.task.spec.frames),
        subclip: Some(object),
        ..Manifest::default()
    })
}

impl Samples {
    fn frame_bytes(&self) -> usize {
        self.tracks.iter().map(|(.., width)| width).sum()
    }

    /// Reads `count` samples from sample `at` as WAV has them: interleaved, little-endian, and unsigned
    /// if they have 8 bits.
    fn read(&self, at: u64, count: usize) -> Result<Vec<u8>, Failure> {
        let frame_bytes = self.frame_bytes();
        let (mut bytes, mut position) = (vec![0; count * frame_bytes], 0);
        for (file, start, width) in &self.tracks {
            let mut own = vec![0; count * width];
            let read = file.read_exact_at(&mut own, start + at * *width as u64);
            read.map_err(|error| unreadable(&error))?;

            for (frame, own) in bytes
                .chunks_exact_mut(frame_bytes)
                .zip(own.chunks_exact(*width))
            {
                frame[position..][..*width].copy_from_slice(own);
            }
            position += width;
        }

        for sample in bytes.chunks_exact_mut(self.sample_bytes) {
            match (self.coding, sample) {
                (Coding::Integer { .. }, [byte]) => *byte ^= 0x80,
                (
                    Coding::Integer { big_endian: true } | Coding::Float { big_endian: true },
                    sample,
                ) => {
                    sample.reverse();
                }
                _ => break,
            }
        }
        Ok(bytes)
    }
}

/// The samples of a source with linear PCM.
fn locate(job: Job<'_>) -> Result<Samples, Failure> {
    let (task, (file, pcm)) = (job.task, pcm_reader::open(job.input)?);
    let (start, end) = part(task).samples(pcm.sample_rate);
    let (start, end) = (start.min(pcm.samples()), end.min(pcm.samples()));

    let offset = pcm.data.start + start * pcm.frame_bytes();
    let first = task.probe.found.recording.first_sample;
    Ok(Samples {
        tracks: vec![(
            file,
            offset,
            usize::try_from(pcm.frame_bytes()).unwrap_or(1),
        )],
        count: end - start,
        coding: pcm.coding,
        sample_bytes: pcm.sample_bytes.into(),
        format: match &pcm.format_chunk[..] {
            [] => {
                wave_write::format_for(pcm.coding, pcm.channels, pcm.sample_rate, pcm.sample_bits)
            }
            own => own.to_vec(),
        },
        bext: pcm.bext,
        ixml: pcm.ixml,
        first_sample: first.map_or_else(|| time_of(task, pcm.sample_rate), |first| first + start),
    })
}

/// Decodes any other source. Its tracks become the channels of one file.
fn decode(job: Job<'_>, scratch: &Output) -> Result<Samples, Failure> {
    let (task, plans) = (job.task, common_plans(&job.task.probe)?);
    let rate = plans
        .first()
        .ok_or_else(|| internal("no track to decode"))?
        .sample_rate;
    let (start, end) = part(task).samples(rate);
    let begins_ns = task
        .probe
        .video
        .frame_rate
        .frame_to_ns(task.spec.frames.start);
    let excerpt = Excerpt {
        begins_ns: begins_ns.cast_signed(),
        length: end - start,
        seeks: false,
    };

    let decode = |plan: &PcmTrackPlan| {
        let folder = scratch.subfolder(&format!("{}-{}", plan.position, plan.sample_bits))?;
        pcm::decode_excerpt(plan, excerpt, job.source(), &folder)
    };
    let mut tracks = plans.iter().map(decode).collect::<Result<Vec<_>, _>>()?;

    // If one track needs floating-point samples, all get them, because a WAV file has only one format.
    let bits = tracks
        .iter()
        .map(|track| track.plan.sample_bits)
        .max()
        .unwrap_or(0);
    for track in tracks
        .iter_mut()
        .filter(|track| track.plan.sample_bits != bits)
    {
        *track = decode(&track.plan.as_float())?;
    }

    let coding = match bits {
        FLOAT_BITS => Coding::Float { big_endian: true },
        _ => Coding::Integer {
            big_endian: bits > 16,
        },
    };
    let (channels, sample_bytes) = (
        plans.iter().map(|it| it.channels).sum(),
        usize::from(bits / 8),
    );
    let tracks = tracks.into_iter().map(|it| {
        (
            it.file.into(),
            0,
            usize::from(it.plan.channels) * sample_bytes,
        )
    });
    Ok(Samples {
        tracks: tracks.collect(),
        count: excerpt.length,
        coding,
        sample_bytes,
        format: wave_write::format_for(coding, channels, rate, bits),
        bext: Vec::new(),
        ixml: Vec::new(),
        first_sample: time_of(task, rate),
    })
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

/// Time of day of the first frame according to the source's timecode, in samples since midnight.
fn time_of(task: &FileTask, sample_rate: u32) -> u64 {
    let clock = Clock::of(&task.probe);
    let frame = clock.map_or(task.spec.frames.start, |clock| {
        clock.at(task.spec.frames.start).frame().into()
    });
    sample_at(frame, task.probe.video.frame_rate, sample_rate)
}
