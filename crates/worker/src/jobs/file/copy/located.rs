//! Turns the frames that our own parsers locate into the samples of a MOV track.

use std::fs::File;
use std::ops::Range;

use container::first_gop::{FrameType, LOST_HEAD_BYTES, is_lost};
use container::matroska;
use container::mp4::annex_b::{self, ParameterSets};
use container::mp4::cut::Error;
use container::mp4::excerpt::{Bounds, Excerpt};
use container::mp4::fourcc;
use container::mp4::mov_tracks::{self, Coding, VideoDescription};
use container::mp4::samples::Sample;
use container::mp4::write::append;
use container::nal;
use protocol::failure::Failure;
use protocol::media::FrameRange;
use protocol::media::probe::Probe;

use super::check::{SEARCHED_FRAMES, without_b_frames};
use super::{HEAD_MAX_BYTES, STORED_FILE, select};
use crate::source::Input;
use crate::source::original::Original;
use crate::source::sample_reader::unreadable;
use crate::source::stored_frames::{StoredFrames, h264_header};
use crate::write::extents::SOURCE_FILE;
use crate::write::file::cannot_cut;
use crate::write::output::{Output, Stream};

/// Shorter NAL units are stored with their lengths, because a reference would save little.
const REFERRED_MIN_BYTES: usize = 512;

/// A video track whose samples are in a virtual file.
pub(super) struct Located {
    /// The content of a `moov` box that describes the track.
    pub(super) moov: Vec<u8>,
    /// Its offsets are those of the virtual file.
    pub(super) excerpt: Excerpt,
    /// The parts of the source and of `rewritten` that make up the virtual file.
    pub(super) pieces: Vec<(usize, Range<u64>)>,
    /// The bytes of the samples that the source doesn't have in this form.
    pub(super) rewritten: File,
}

impl Located {
    /// Selects and converts the frames of `source` for `frames`. `tick` is called after each.
    pub(super) fn of(
        input: Input<'_>,
        source: &Original,
        frames: FrameRange,
        bounds: Bounds,
        scratch: &Output,
        tick: &mut dyn FnMut(u64),
    ) -> Result<Self, Failure> {
        let stored = StoredFrames::around(input, source, frames)?;
        let codec = input.probe.video.codec.as_str();
        let mut excerpt = excerpt(&stored, codec, source, frames, bounds)?;

        let keyframe = excerpt.samples.first().ok_or(Error::NoStart);
        let head = stored.read(source, keyframe.map_err(cannot_cut)?, HEAD_MAX_BYTES);
        let head = head.map_err(|error| unreadable(&error))?;
        let framing = Framing::of(input.probe, &stored, source, &head)?;

        let mut writer = SampleWriter {
            stored: &stored,
            source,
            codec,
            framing,
            rewritten: scratch.stream()?,
            rewritten_bytes: 0,
            pieces: Vec::new(),
        };
        let mut frames = Vec::new();
        for (sample, done) in excerpt.samples.iter().zip(1..) {
            frames.push(writer.convert(sample)?);
            tick(done);
        }

        let moov = describe(input.probe, &stored, &head, &writer.framing);
        let moov = moov.ok_or_else(|| cannot_cut(Error::Codec))?;
        let keeps_sets = matches!(&writer.framing, Framing::Lengths(sets) if sets.are_in_band());
        let pieces = assemble(&mut excerpt.samples, frames, keeps_sets)?;

        let rewritten = writer.rewritten.finish("rewritten", "bin")?;
        Ok(Self {
            moov,
            excerpt,
            pieces,
            rewritten: scratch.open(&rewritten)?,
        })
    }
}

fn excerpt(
    stored: &StoredFrames,
    codec: &str,
    source: &Original,
    frames: FrameRange,
    bounds: Bounds,
) -> Result<Excerpt, Failure> {
    let record = stored.setup.record.as_ref();
    let length_bytes = record.and_then(|record| nal::length_bytes(codec, record));
    let own = FrameRange {
        start: frames.start - stored.first_frame,
        end: frames.end.saturating_sub(stored.first_frame),
    };

    let mut frame_type = |sample: &Sample| {
        let head = stored.read(source, sample, HEAD_MAX_BYTES)?;
        Ok(FrameType::of(codec, &head, length_bytes, true))
    };
    let mut excerpt = select::excerpt(&stored.index, codec, own, bounds, &mut frame_type)?;

    let samples = stored.index.samples().iter();
    let samples = samples.skip_while(|sample| Some(*sample) != excerpt.samples.first());
    let samples = samples.take(SEARCHED_FRAMES);
    if samples.clone().is_sorted_by_key(|sample| sample.time) {
        let types = samples.filter(|sample| !sample.sync).map(frame_type);
        without_b_frames(types.map(|read| read.map_err(|error| unreadable(&error))))?;
    }

    excerpt.frames.start += stored.first_frame;
    excerpt.frames.end += stored.first_frame;
    Ok(excerpt)
}

/// How a frame becomes a sample.
enum Framing {
    Unchanged,
    /// AVC-Intra has its own `code`, and each sample starts with a `header`.
    Intra {
        code: [u8; 4],
        header: Vec<u8>,
    },
    /// Lengths replace the start codes of H.264 and HEVC.
    Lengths(ParameterSets),
}

impl Framing {
    /// The framing of a track whose first frame starts with `head`.
    fn of(
        probe: &Probe,
        stored: &StoredFrames,
        source: &Original,
        head: &[u8],
    ) -> Result<Self, Failure> {
        let codec = probe.video.codec.as_str();
        if !matches!(codec, "h264" | "h265" | "hevc") || stored.setup.record.is_some() {
            return Ok(Self::Unchanged);
        }
        let mut sets = ParameterSets::new(codec);
        if codec != "h264" || !stored.is_contiguous() {
            return Ok(Self::Lengths(sets));
        }

        let header = match annex_b::header(head) {
            Some(header) => header.to_vec(),
            None => h264_header(source, stored.data_start).map_err(|error| unreadable(&error))?,
        };
        if let Some(code) = annex_b::intra_code(&probe.video, &header) {
            return Ok(Self::Intra { code, header });
        }
        for unit in annex_b::nal_units(&header) {
            sets.add(&header[unit]);
        }
        Ok(Self::Lengths(sets))
    }
}

/// Describes the track whose first frame starts with `head`; `None` if MOV can't hold it.
fn describe(
    probe: &Probe,
    stored: &StoredFrames,
    head: &[u8],
    framing: &Framing,
) -> Option<Vec<u8>> {
    let (video, setup) = (&probe.video, &stored.setup);
    let (code, record) = match framing {
        Framing::Unchanged => {
            let code = fourcc::of(video, setup, head)?;
            let has_record = matches!(&code, b"avc1" | b"hvc1");
            (code, setup.record.clone().filter(|_| has_record))
        }
        Framing::Intra { code, .. } => (*code, None),
        Framing::Lengths(sets) => (sets.code(), Some(sets.record(video)?)),
    };

    let description = VideoDescription {
        coding: Coding::Copied(code, setup.hdr),
        size: video.coded,
        timescale: video.frame_rate.num(),
        source: probe,
        colour: video.colour,
        record: match &code {
            b"AVdh" | b"AVdn" => Some(head),
            _ => record.as_deref(),
        },
    };
    Some(mov_tracks::index(Some(&description), &[]))
}

/// Bytes of a sample, in the source or among the rewritten ones.
struct Piece {
    file: usize,
    bytes: Range<u64>,
    is_parameter_set: bool,
}

/// Joins the pieces of `frames` into the virtual file, and moves their `samples` there.
fn assemble(
    samples: &mut [Sample],
    frames: Vec<Vec<Piece>>,
    keeps_sets: bool,
) -> Result<Vec<(usize, Range<u64>)>, Failure> {
    let (mut joined, mut end) = (Vec::new(), 0);
    for (sample, pieces) in samples.iter_mut().zip(frames) {
        sample.offset = end;
        for piece in pieces
            .into_iter()
            .filter(|piece| keeps_sets || !piece.is_parameter_set)
        {
            end += piece.bytes.end - piece.bytes.start;
            append(&mut joined, piece.file, piece.bytes);
        }

        let size = u32::try_from(end - sample.offset)
            .ok()
            .filter(|size| *size > 0);
        sample.size = size.ok_or_else(|| cannot_cut(Error::LostFrames))?;
    }
    Ok(joined)
}

/// Splits frames into pieces, and writes those that the source doesn't have.
struct SampleWriter<'a> {
    stored: &'a StoredFrames,
    source: &'a Original,
    codec: &'a str,
    framing: Framing,
    rewritten: Stream,
    rewritten_bytes: u64,
    /// The pieces of the current frame.
    pieces: Vec<Piece>,
}

impl SampleWriter<'_> {
    fn convert(&mut self, sample: &Sample) -> Result<Vec<Piece>, Failure> {
        let is_contiguous = self.stored.is_contiguous();
        let max_bytes = match self.framing {
            Framing::Unchanged if is_contiguous => LOST_HEAD_BYTES,
            Framing::Intra { .. } => HEAD_MAX_BYTES,
            _ => u32::MAX,
        };
        let data = self.stored.read(self.source, sample, max_bytes);
        let data = data.map_err(|error| unreadable(&error))?;
        if is_lost(self.codec, &data) {
            return Err(cannot_cut(Error::LostFrames));
        }

        let size = sample.size as usize;
        match &self.framing {
            Framing::Lengths(_) => self.replace_start_codes(sample, &data)?,
            Framing::Intra { header, .. } => {
                let replaced = annex_b::missing_header(&data);
                if replaced.is_some() {
                    self.store(&header.clone())?;
                }
                self.refer(sample, replaced.unwrap_or(0)..size);
            }
            Framing::Unchanged if is_contiguous => {
                if self.codec == "prores"
                    && let Some(header) = matroska::missing_prores_header(&data, size)
                {
                    self.store(&header)?;
                }
                self.refer(sample, 0..size);
            }
            Framing::Unchanged => self.store(&data)?,
        }
        Ok(std::mem::take(&mut self.pieces))
    }

    fn replace_start_codes(&mut self, sample: &Sample, data: &[u8]) -> Result<(), Failure> {
        for unit in annex_b::nal_units(data) {
            let (first, bytes) = (self.pieces.len(), &data[unit.clone()]);
            self.store(&u32::try_from(bytes.len()).unwrap_or(u32::MAX).to_be_bytes())?;
            if self.stored.is_contiguous() && bytes.len() >= REFERRED_MIN_BYTES {
                self.refer(sample, unit);
            } else {
                self.store(bytes)?;
            }

            if let Framing::Lengths(sets) = &mut self.framing
                && sets.add(bytes)
            {
                for piece in &mut self.pieces[first..] {
                    piece.is_parameter_set = true;
                }
            }
        }
        Ok(())
    }

    fn store(&mut self, bytes: &[u8]) -> Result<(), Failure> {
        self.add(STORED_FILE, self.rewritten_bytes, bytes.len());
        self.rewritten_bytes += bytes.len() as u64;
        self.rewritten.write(bytes)
    }

    fn refer(&mut self, sample: &Sample, part: Range<usize>) {
        self.add(SOURCE_FILE, sample.offset + part.start as u64, part.len());
    }

    fn add(&mut self, file: usize, offset: u64, length: usize) {
        self.pieces.push(Piece {
            file,
            bytes: offset..offset + length as u64,
            is_parameter_set: false,
        });
    }
}
