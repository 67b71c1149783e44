//! Reads a file's headers and indexes with our own parsers, before GStreamer opens it.

use std::io;
use std::ops::Range;
use std::path::Path;

use container::Error;
use container::dv::Dv;
use container::matroska;
use container::mp4::annex_b;
use container::mp4::random_access::FrameIndex;
use container::mxf;
use container::mxf_op_atom::Atom;
use container::pcm_file::PcmFile;
use container::seek::ts_end;
use container::timing::Timing;
use protocol::failure::Failure;

use super::index::Index;
use super::notices::Notices;
use super::scan::{self, Depth, Kind, Scan, Stream};
use super::seeking::{DISAGREEMENT, Located};
use super::{recording, typefind};
use crate::base::parser_log::{self, OrFallBack as _, VIDEO_FROM_START};
use crate::source::audio::mp3_patches;
use crate::source::check::{Refusal, source_unreadable};
use crate::source::formats::Container;
use crate::source::original::Original;

/// The metadata that our own parsers read before GStreamer opens the file.
pub(super) struct Headers {
    pub(super) container: Container,
    /// The index of an MP4 or MOV file.
    pub(super) index: Option<Index>,
    pub(super) mxf: mxf::HeaderMetadata,
    /// The video track of an OP-Atom MXF file, or of raw DV above 25 Mbit/s.
    pub(super) atom: Option<Atom>,
    /// The number of audio tracks in such a DV file.
    dv_audio_tracks: usize,
    /// The header of a WAV or AIFF file.
    pub(super) pcm: Option<PcmFile>,
    /// The frames of a Matroska or WebM file.
    pub(super) blocks: Option<FrameIndex>,
    /// The frames of a regular MXF file or transport stream, once it has been scanned.
    pub(super) located: Option<Located>,
    /// The undecodable last frame of a transport stream, once it has been scanned.
    pub(super) cut_off_bytes: Option<Range<u64>>,
}

impl Headers {
    pub(super) fn read(path: &Path, notices: &mut Notices) -> Result<Self, Failure> {
        let mut file = Original::open(path).map_err(source_unreadable)?;
        let size_bytes = file.size_bytes();
        if size_bytes == 0 {
            return Err(Refusal::Empty.into());
        }
        let mut headers = Self {
            container: typefind::container(path, &file)?,
            index: None,
            mxf: mxf::HeaderMetadata::default(),
            atom: None,
            dv_audio_tracks: 0,
            pcm: None,
            blocks: None,
            located: None,
            cut_off_bytes: None,
        };
        // What `oggdemux` makes of the later streams depends on the timing of its threads.
        if headers.container.name == "ogg" && is_chained_ogg(&file) {
            return Err(Refusal::ChainedOgg.into());
        }
        if matches!(headers.container.name, "wav" | "aiff") {
            let pcm = PcmFile::read(&mut file, size_bytes, &mut parser_log::skipped);
            let pcm = pcm.map_err(|error| match error {
                Error::Io(error) => source_unreadable(error),
                error => Refusal::Damaged.with_detail(error.to_string()),
            })?;
            if pcm.undeclared_bytes > 0 {
                notices.warn(if pcm.is_read_directly() {
                    "The file is longer than its header says, as after a power loss. All of it plays here, but other software may stop early."
                } else {
                    "The file is longer than its header says, as after a power loss. Its end may not play."
                });
            }
            headers.pcm = Some(pcm);
        }
        if headers.container.demuxer == "qtdemux" {
            let index = Index::read(&mut file, size_bytes, notices)?;
            headers.container.name = index.container;
            headers.index = Some(index);
        }
        if headers.container.demuxer == "matroskademux" {
            let blocks = matroska::frames(&mut file, size_bytes, &mut parser_log::skipped);
            headers.blocks = blocks.or_fall_back(VIDEO_FROM_START).flatten();
        }
        if headers.container.name == "mxf" {
            let atom = Atom::read(&mut file, size_bytes).or_fall_back_if_readable(VIDEO_FROM_START);
            headers.atom = atom.map_err(source_unreadable)?.flatten();
            headers.mxf = recording::mxf_facts(&file);
        }
        if headers.container.name == "dv"
            && let Some(dv) = Dv::read(&mut file, size_bytes)
                .or_fall_back_if_readable(VIDEO_FROM_START)
                .map_err(source_unreadable)?
                .flatten()
        {
            // The checks of the audio need it, and must not depend on which node probes the file.
            if !dv.audio.is_empty() {
                crate::base::installed::require(&headers.container.demuxer.into())?;
            }
            (headers.atom, headers.dv_audio_tracks) = (Some(dv.video), dv.audio.len());
        }
        Ok(headers)
    }

    pub(super) fn scan(&mut self, path: &Path) -> Result<Scan, Failure> {
        if let Some(atom) = &self.atom {
            let (mut scan, duration_ns) = (Scan::of_video(atom.caps), atom.timing().1.duration_ns);
            let is_h264 = scan.streams[0]
                .codec
                .is_some_and(|codec| codec.name == "h264");
            scan.streams[0].starts_bare =
                is_h264 && starts_bare(path, atom).map_err(source_unreadable)?;
            return Ok(scan.with_audio(self.dv_audio_tracks, Dv::AUDIO_CAPS, duration_ns));
        }
        if self.container.name == "ts" || self.mxf.essence.is_some() {
            return self.scan_and_locate(path);
        }
        // The index of an MP4 file contains all timestamps; other files must be read to the end.
        let (depth, patches) = match &self.index {
            Some(index) if index.locates_samples() => (Depth::Headers, index.patches.clone()),
            _ if self.container.name == "mp3" => (
                Depth::Everything,
                mp3_patches(path).map_err(source_unreadable)?,
            ),
            _ => (Depth::Everything, Vec::new()),
        };
        let mut scan = scan::scan(path, self.container, depth, patches)?;
        let video = scan.streams.iter_mut().find(|it| it.kind == Kind::Video);
        // matroskademux 1.22 loses the timestamps of ProRes frames.
        if let Some((video, blocks)) = video.zip(self.blocks.as_ref())
            && video.codec.is_some_and(|codec| codec.name == "prores")
            && video.starts.is_empty()
            && video.shown == blocks.runs().frames()
        {
            video.starts = blocks.starts();
            video.key_starts = blocks.starts();
        }
        Ok(scan)
    }

    /// Scans the start of an MXF file or transport stream, and locates its frames with our own
    /// parser. The demuxer reads the rest only if that leaves something unknown.
    fn scan_and_locate(&mut self, path: &Path) -> Result<Scan, Failure> {
        let mut scan = scan::scan(path, self.container, Depth::Start, Vec::new())?;
        if self.container.name == "ts" {
            self.cut_off_bytes = cut_off_frame(path, &scan).map_err(source_unreadable)?;
        }
        if let Some(bytes) = &self.cut_off_bytes {
            let reason = format!("the last frame, at byte {}, is cut off", bytes.start);
            parser_log::fell_back(VIDEO_FROM_START, &reason);
            let patches = vec![ts_end::hide(bytes)];
            return scan::scan(path, self.container, Depth::Everything, patches);
        }
        let located = Located::read(path, self.container, self.mxf.essence.as_ref(), &scan);
        let located = located.map_err(source_unreadable)?;
        let located =
            located.filter(|it| it.index.encode().or_fall_back(VIDEO_FROM_START).is_some());
        if located.is_some() {
            scan.error = None;
        }
        // Uneven timestamps can also mean that some packets hold several frames.
        let is_certain = located.as_ref().is_some_and(|it| !it.timing.variable);
        // Only the full scan follows changes of the programme table.
        let may_change = self.container.name == "ts" && (located.is_none() || scan.is_at_end);
        if may_change || !is_certain && !scan.is_at_end && scan.error.is_none() {
            scan = scan::scan(path, self.container, Depth::Everything, Vec::new())?;
        }
        let video = scan.of_kind(Kind::Video).next();
        self.located = located.filter(|located| {
            let is_counted = |video: &Stream| {
                !scan.is_at_end
                    || located.index.hides_frames()
                    || video.shown == located.frames.runs().frames()
            };
            let agrees = scan.error.is_none()
                && video.is_some_and(|video| located.agrees_with(video) && is_counted(video));
            if !agrees {
                parser_log::fell_back(VIDEO_FROM_START, &DISAGREEMENT);
            }
            agrees
        });
        Ok(scan)
    }

    /// Whether the file has an index with the offset and time of each frame.
    pub(super) fn has_index(&self) -> bool {
        let index = self.index.as_ref();
        index.is_some_and(|index| index.access.is_some())
    }

    /// Locates the samples of the video, or only the first if an MXF file hides frames.
    pub(super) fn access(&mut self) -> Option<FrameIndex> {
        let access = self.index.as_mut().and_then(|index| index.access.take());
        let located = self.located.as_ref().filter(|it| it.index.hides_frames());
        access
            .or_else(|| Some(self.atom.as_ref()?.frames.clone()))
            .or_else(|| Some(FrameIndex::of_all(vec![located?.first?])))
    }

    /// The frames of an MXF file or transport stream, if they have a constant rate.
    fn constant(&self) -> Option<(&FrameIndex, Timing)> {
        let atom = self
            .atom
            .as_ref()
            .map(|atom| (&atom.frames, atom.timing().1));
        let located = self.located.as_ref().filter(|it| !it.timing.variable);
        atom.or_else(|| located.map(|it| (&it.frames, it.timing)))
    }

    /// The number of frames and their timing, unless only the demuxer can determine them.
    pub(super) fn timing(&self) -> Option<(u64, Timing)> {
        let indexed = self.index.as_ref().and_then(|index| index.timing);
        indexed.or_else(|| {
            self.constant()
                .map(|(all, timing)| (all.runs().frames(), timing))
        })
    }

    /// The keyframes, unless only the demuxer can determine them.
    pub(super) fn keys(&self) -> Option<Vec<u32>> {
        let index = self.index.as_ref().filter(|index| index.timing.is_some());
        let indexed = index.map(|index| index.keys.clone());
        indexed.or_else(|| Some(self.constant()?.0.keys()))
    }

    pub(super) fn longest_gop(&self) -> Option<u64> {
        let indexed = self.index.as_ref().and_then(|index| index.longest_gop);
        let atom = self.atom.as_ref().map(|atom| &atom.frames);
        let frames = atom.or_else(|| Some(&self.located.as_ref()?.frames));
        indexed.or_else(|| Some(frames?.longest_gop() as u64))
    }
}

/// Calls [`annex_b::is_bare_keyframe`] for the first frame of `atom`.
fn starts_bare(path: &Path, atom: &Atom) -> io::Result<bool> {
    const HEAD_BYTES: u32 = 64 << 10;
    let Some(first) = atom.frames.samples().first() else {
        return Ok(false);
    };

    let head = Original::open(path)?.bytes_at(first.offset, first.size.min(HEAD_BYTES))?;
    Ok(annex_b::is_bare_keyframe(&head))
}

/// Whether a stream of an Ogg file begins after the data of another (RFC 3533).
fn is_chained_ogg(file: &Original) -> bool {
    const BEGINS_STREAM: u8 = 2;
    let (mut header, mut offset, mut has_data) = ([0; 27], 0, false);
    while file.read_exact_at(&mut header, offset).is_ok() && header.starts_with(b"OggS") {
        let begins = header[5] & BEGINS_STREAM != 0;
        if begins && has_data {
            return true;
        }
        has_data = !begins;
        offset += header.len() as u64;
        let Ok(sizes) = file.bytes_at(offset, header[26].into()) else {
            break;
        };
        offset += sizes.iter().map(|size| 1 + u64::from(*size)).sum::<u64>();
    }
    false
}

/// Calls [`ts_end::cut_off_frame`] for the transport stream whose start is described by `scan`.
fn cut_off_frame(path: &Path, scan: &Scan) -> io::Result<Option<Range<u64>>> {
    let video = scan.of_kind(Kind::Video).next();
    let Some((pid, codec)) = video.and_then(|video| video.number.zip(video.codec)) else {
        return Ok(None);
    };
    let file = Original::open(path)?;
    let start = file.size_bytes().saturating_sub(ts_end::TAIL_BYTES);
    let tail = file.read_up_to(start, ts_end::TAIL_BYTES)?;
    let frame = ts_end::cut_off_frame(&tail, pid, codec.name);
    Ok(frame.map(|frame| start + frame.start as u64..start + frame.end as u64))
}
