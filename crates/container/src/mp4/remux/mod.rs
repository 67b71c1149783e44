//! Pure: remuxes CMAF video and audio into a plain MP4, with the index before the media.
//!
//! Segments are concatenated, so their own timestamps don't matter. Edit lists hide the delay of
//! B-frames and the AAC pre-roll, and end both tracks at the same time.

mod file;
mod scan;
#[cfg(test)]
mod tests;

use std::ops::Range;

use protocol::media::isobmff::descend;
use protocol::media::isobmff::fragment::{self, Sample};

use super::cut::{self, Chunk, Cut, Span, TrackCut};
use super::movie::{Movie, Track, required};
use super::write::{Body, Brand, Extras, FileLayout, Start, count};
pub use file::{Batch, File};
pub use scan::{Run, Scanner};

/// Duration of an AAC frame in samples.
pub const AAC_FRAME: u32 = 1024;
/// A silent stereo AAC-LC frame (ISO/IEC 14496-3, 4.4.2.1): a channel pair whose bands are all
/// zero.
pub const SILENCE: [u8; 9] = [0x21, 0x00, 0x49, 0x90, 0x02, 0x19, 0x00, 0x23, 0x80];
/// Maximum samples per chunk, which interleaves the tracks about once a second.
const CHUNK_SAMPLES: usize = 32;

/// Why segments cannot be remuxed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    #[error("a segment is damaged: {0}")]
    Fragment(#[from] fragment::Error),
    #[error("a segment doesn't match its manifest: {0}")]
    Mismatch(String),
    #[error("an init segment is unusable: {0}")]
    Init(String),
    #[error("the file cannot be written, because {}. {}", .0, .0.detail())]
    Write(#[from] cut::Error),
}

/// A CMAF track.
#[derive(Debug, Clone, Default)]
pub struct Input {
    /// The distinct init segments. Pieces from different encoders have different ones.
    pub inits: Vec<Init>,
    pub segments: Vec<Segment>,
}

#[derive(Debug, Clone)]
pub struct Init {
    pub bytes: Vec<u8>,
    /// Its H.264 parameter sets as they appear in a sample; empty for other codecs.
    pub parameter_sets: Vec<u8>,
}

#[derive(Debug, Clone)]
pub struct Segment {
    /// Identifies the segment in a [`Batch`]. It is unique among both tracks.
    pub id: usize,
    /// Index of its init segment.
    pub init: usize,
    pub runs: Vec<Run>,
}

/// The content of a file.
#[derive(Debug)]
pub struct Remux<'a> {
    pub video: Option<Input>,
    /// Stereo AAC. It is cut, or padded with silence, to the duration.
    pub audio: Option<Input>,
    /// The sample of the file at which the first audio frame starts; negative if it is earlier.
    pub audio_start: i64,
    /// Ticks per second of `duration`.
    pub timescale: u32,
    pub duration: u64,
    pub timecode: Option<Start<'a>>,
}

/// The bytes of one chunk: a range of a segment, into which `generated` is inserted. The writer
/// sees each of these as a file of its own.
#[derive(Default)]
struct ChunkData {
    segment: usize,
    range: Range<u64>,
    insert_at: u64,
    generated: Vec<u8>,
}

impl Remux<'_> {
    /// # Errors
    /// An init segment is unusable, or the index would be too large.
    pub fn layout(self) -> Result<File, Error> {
        let (video, audio) = (
            self.video.unwrap_or_default(),
            self.audio.unwrap_or_default(),
        );
        let (video_tracks, audio_tracks) = (tracks(&video.inits)?, tracks(&audio.inits)?);
        let mut cut = Cut {
            timescale: self.timescale,
            duration: self.duration,
            tracks: Vec::new(),
            main_video: 0,
            begins_with_key: true,
            source: None,
        };
        let (mut data, mut extras) = (Vec::new(), Vec::new());
        if let Some(track) = video_tracks.first() {
            let mut builder = Builder::new(track, self.duration, &mut data);
            extras.push(Extras {
                entry_of_chunk: builder.add_video(&video.inits, video.segments)?,
                stsd: Some(
                    descriptions(&video_tracks)
                        .ok_or_else(|| Error::Init("it has no sample entry".to_owned()))?,
                ),
                ..Extras::default()
            });
            cut.tracks.push(builder.cut);
        }
        if let Some(track) = audio_tracks.first() {
            let ticks = u128::from(self.duration) * u128::from(track.timescale);
            let samples = u64::try_from(ticks.div_ceil(self.timescale.max(1).into()));
            let samples = samples.map_err(|_| cut::Error::TooManyFrames)?;
            let mut builder = Builder::new(track, self.duration, &mut data);
            builder.add_audio(audio.segments, self.audio_start, samples);
            extras.push(Extras {
                boxes: roll_group(count(builder.cut.spans().count())),
                ..Extras::default()
            });
            cut.tracks.push(builder.cut);
        }
        let layout = FileLayout::with_extras(&cut, Brand::Mp4, self.timecode, &extras, None)?;
        let mut file = File::default();
        file.push_generated(layout.head);
        for (chunk, _) in layout.extents {
            let chunk = std::mem::take(&mut data[chunk]);
            let split = chunk.range.start + chunk.insert_at;
            file.push_copied(chunk.segment, chunk.range.start..split);
            file.push_generated(chunk.generated);
            file.push_copied(chunk.segment, split..chunk.range.end);
        }
        Ok(file)
    }
}

/// Collects the chunks of one track.
struct Builder<'a, 'b> {
    cut: TrackCut<'a>,
    data: &'b mut Vec<ChunkData>,
}

impl<'a, 'b> Builder<'a, 'b> {
    fn new(track: &'a Track<'a>, shown: u64, data: &'b mut Vec<ChunkData>) -> Self {
        let cut = TrackCut {
            track,
            chunks: Vec::new(),
            delay: 0,
            media_time: 0,
            shown,
            shift: 0,
            parameter_sets: None,
        };
        Self { cut, data }
    }

    /// Returns the number of each chunk's sample entry.
    fn add_video(&mut self, inits: &[Init], segments: Vec<Segment>) -> Result<Vec<u32>, Error> {
        let mut entries = Vec::new();
        for segment in segments {
            let init = inits
                .get(segment.init)
                .ok_or_else(|| Error::Init(format!("number {} is missing", segment.init)))?;
            for mut run in segment.runs {
                let mut sets: &[u8] = &[];
                // Some players use only the first sample entry. If there are several, every frame
                // at which a player can start carries its parameter sets too.
                if inits.len() > 1 {
                    sets = &init.parameter_sets;
                    for sample in run.samples.iter_mut().skip(1) {
                        sample.sync = false;
                    }
                }
                self.add_run(segment.id, run, sets);
            }
            entries.resize(self.cut.chunks.len(), count(segment.init + 1));
        }
        // CMAF has negative composition offsets, which older players don't support.
        let earliest = self.cut.spans().map(|span| span.composition).min();
        self.cut.shift = -earliest.unwrap_or(0).min(0);
        self.cut.media_time = self.cut.shift.unsigned_abs();
        Ok(entries)
    }

    /// Adds the frames that play for `samples`, after one frame of pre-roll.
    fn add_audio(&mut self, segments: Vec<Segment>, start: i64, samples: u64) {
        let frame = u64::from(AAC_FRAME);
        let first = (-start).div_euclid(AAC_FRAME.into()) - 1;
        self.cut.media_time = frame + (-start).rem_euclid(AAC_FRAME.into()).unsigned_abs();
        let end = self.cut.media_time + samples;
        let frames = |frames: u64| usize::try_from(frames).unwrap_or(usize::MAX);
        let mut left = frames(end.div_ceil(frame));
        let mut to_skip = frames(first.max(0).unsigned_abs());
        let silent = frames(first.min(0).unsigned_abs()).min(left);
        self.add_silence(silent);
        left -= silent;
        for segment in segments {
            for mut run in segment.runs {
                let skipped = to_skip.min(run.samples.len());
                to_skip -= skipped;
                run.offset += size_bytes(&run.samples[..skipped]);
                run.samples.drain(..skipped);
                run.samples.truncate(left);
                left -= run.samples.len();
                for sample in &mut run.samples {
                    sample.duration = AAC_FRAME;
                }
                self.add_run(segment.id, run, &[]);
            }
        }
        self.add_silence(left);
        // Some players take the end from the last frame's duration instead of the edit list.
        let padding = end.next_multiple_of(frame) - end;
        if let Some(chunk) = self.cut.chunks.last_mut()
            && let Some(span) = chunk.spans.last_mut()
        {
            chunk.duration -= padding;
            span.duration -= u32::try_from(padding).expect("less than a frame");
        }
    }

    fn add_silence(&mut self, frames: usize) {
        let silence = [Sample {
            duration: AAC_FRAME,
            size: count(SILENCE.len()),
            sync: true,
            offset: 0,
        }; CHUNK_SAMPLES];
        for first in (0..frames).step_by(CHUNK_SAMPLES) {
            let length = CHUNK_SAMPLES.min(frames - first);
            let data = ChunkData {
                generated: SILENCE.repeat(length),
                ..ChunkData::default()
            };
            self.add_chunk(&silence[..length], data);
        }
    }

    /// Adds the samples of `run`, with `inserted` in the first.
    fn add_run(&mut self, segment: usize, mut run: Run, mut inserted: &[u8]) {
        let mut offset = run.offset;
        for samples in run.samples.chunks_mut(CHUNK_SAMPLES) {
            let data = ChunkData {
                segment,
                range: offset..offset + size_bytes(samples),
                insert_at: if inserted.is_empty() {
                    0
                } else {
                    run.insert_at
                },
                generated: std::mem::take(&mut inserted).to_vec(),
            };
            offset = data.range.end;
            samples[0].size += count(data.generated.len());
            self.add_chunk(samples, data);
        }
    }

    fn add_chunk(&mut self, samples: &[Sample], data: ChunkData) {
        let previous = self.cut.chunks.last();
        let mut chunk = Chunk {
            start: previous.map_or(0, |chunk| chunk.start + chunk.duration),
            duration: 0,
            spans: Vec::with_capacity(samples.len()),
        };
        let mut offset = 0;
        for sample in samples {
            chunk.spans.push(Span {
                file: self.data.len(),
                offset,
                count: 1,
                size: sample.size,
                duration: sample.duration,
                composition: sample.offset,
                sync: sample.sync,
            });
            offset += u64::from(sample.size);
            chunk.duration += u64::from(sample.duration);
        }
        self.cut.chunks.push(chunk);
        self.data.push(data);
    }
}

/// The track of each init segment.
fn tracks(inits: &[Init]) -> Result<Vec<Track<'_>>, Error> {
    let tracks = inits.iter().map(|init| {
        let movie = required(&init.bytes, &[*b"moov"]).and_then(Movie::parse);
        let mut movie = movie.map_err(|error| Error::Init(error.to_string()))?;
        let track = movie.tracks.pop();
        track.ok_or_else(|| Error::Init("it has no valid track".to_owned()))
    });
    let tracks: Vec<Track<'_>> = tracks.collect::<Result<_, _>>()?;

    if let Some(other) = tracks.iter().find(|it| it.timescale != tracks[0].timescale) {
        let (found, expected) = (other.timescale, tracks[0].timescale);
        return Err(Error::Init(format!(
            "its timescale is {found} instead of {expected}"
        )));
    }
    Ok(tracks)
}

/// Builds an `stsd` box with the sample entry of each track.
fn descriptions(tracks: &[Track<'_>]) -> Option<Vec<u8>> {
    let mut body = Body::full(0, 0);
    body.u32(count(tracks.len()));
    for track in tracks {
        let stsd = descend(track.trak, &[*b"mdia", *b"minf", *b"stbl", *b"stsd"])?;
        body.bytes(stsd.get(8..)?);
    }
    Some(body.boxed(*b"stsd"))
}

/// Declares that each AAC frame needs the previous one (ISO/IEC 14496-12, 10.1). Without this
/// sample group, Apple's players assume a fixed encoder delay.
fn roll_group(frames: u32) -> Vec<u8> {
    let (mut description, mut samples) = (Body::full(1, 0), Body::full(0, 0));
    let distance = (-1_i16).cast_unsigned();
    description.bytes(b"roll").u32(2).u32(1).u16(distance);
    samples.bytes(b"roll").u32(1).u32(frames).u32(1);
    [description.boxed(*b"sgpd"), samples.boxed(*b"sbgp")].concat()
}

fn size_bytes(samples: &[Sample]) -> u64 {
    samples.iter().map(|sample| u64::from(sample.size)).sum()
}

fn slice(bytes: &[u8], range: Range<u64>) -> Option<&[u8]> {
    bytes.get(usize::try_from(range.start).ok()?..usize::try_from(range.end).ok()?)
}
