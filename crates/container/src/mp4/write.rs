//! Pure: lays out a cut as an MP4 or MOV file, with the index before the media.
//!
//! Video and audio are interleaved. Sample descriptions are copied from the source byte for byte.
//! Sample tables, edit lists and the timecode track are generated.

use std::ops::Range;

use protocol::media::FrameRate;
use protocol::media::isobmff::{Boxes, Reader, descend};
use protocol::media::timecode::Timecode;

use super::cut::{Cut, Error, TrackCut};
use super::metadata::{Metadata, PRIVATE_IN_TRACK, user_data};
use super::movie::{Kind, language_code, required, truncated};
use super::transfer;
use crate::image_metadata::Matrix;

/// The layout of a file to write: `head`, followed by the bytes at `extents`.
#[derive(Debug, PartialEq, Eq)]
pub struct FileLayout {
    /// Everything up to the first copied byte.
    pub head: Vec<u8>,
    /// Byte ranges to copy, in order, each with the index of its file. Adjacent ranges are merged.
    pub extents: Vec<(usize, Range<u64>)>,
}

/// The timecode of the first frame, and its frame rate.
#[derive(Debug, Clone, Copy)]
pub struct Start<'a> {
    pub timecode: Timecode,
    pub rate: FrameRate,
    /// Number of frames in the file.
    pub frames: u64,
    /// Name of the source reel.
    pub reel: Option<&'a str>,
}

/// The container format to write.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Brand {
    Mov,
    Mp4,
}

/// Parts of a track's sample table that don't come from its source.
#[derive(Debug, Default)]
pub(super) struct Extras {
    /// Replaces the source's `stsd` box.
    pub(super) stsd: Option<Vec<u8>>,
    /// The number of each chunk's sample entry. The default is 1.
    pub(super) entry_of_chunk: Vec<u32>,
    /// Further boxes, such as sample groups.
    pub(super) boxes: Vec<u8>,
    /// The transfer function to declare in the source's sample entry.
    pub(super) transfer: Option<u8>,
}

/// Maximum size of the index. A day of video and audio needs a tenth of it.
const INDEX_MAX: usize = 512 << 20;

/// Maximum size of the track metadata, such as a label, that is copied.
const LABELS_MAX: usize = 60 << 10;

impl FileLayout {
    /// Computes the layout of the file for `cut`.
    ///
    /// # Errors
    /// A track's sample description cannot be copied.
    pub fn of(cut: &Cut<'_>, brand: Brand, start: Option<Start<'_>>) -> Result<Self, Error> {
        Self::with_extras(cut, brand, start, &[], None)
    }

    /// Like [`Self::of`], with the source's `metadata`. The main video track also declares
    /// `transfer`, the transfer function that its stream states in an SEI message.
    ///
    /// # Errors
    /// As for [`Self::of`].
    pub fn of_source(
        cut: &Cut<'_>,
        brand: Brand,
        start: Option<Start<'_>>,
        transfer: Option<u8>,
        metadata: Option<&Metadata>,
    ) -> Result<Self, Error> {
        let extras = (0..cut.tracks.len()).map(|position| Extras {
            transfer: transfer.filter(|_| position == cut.main_video),
            ..Extras::default()
        });
        Self::with_extras(cut, brand, start, &extras.collect::<Vec<_>>(), metadata)
    }

    /// Like [`Self::of`], with `extras` in the order of the tracks.
    pub(super) fn with_extras(
        cut: &Cut<'_>,
        brand: Brand,
        start: Option<Start<'_>>,
        extras: &[Extras],
        metadata: Option<&Metadata>,
    ) -> Result<Self, Error> {
        let order = interleaved(cut);
        let mut extents: Vec<(usize, Range<u64>)> = Vec::new();
        let mut bytes = 0_u64;
        // Chunk offsets, relative to the first copied byte.
        let mut offsets: Vec<Vec<u64>> = vec![Vec::new(); cut.tracks.len()];
        for (track, chunk) in order {
            offsets[track].push(bytes);
            for span in &cut.tracks[track].chunks[chunk].spans {
                bytes = bytes.saturating_add(span.bytes());
                let end = span.offset.saturating_add(span.bytes());
                append(&mut extents, span.file, span.offset..end);
            }
        }
        let ftyp = file_type(brand);
        // The timecode track's only sample precedes the copied bytes.
        let sample = start.map(|start| start.timecode.frame().to_be_bytes());
        let sample = sample.as_ref().map_or(&[][..], |sample| &sample[..]);
        let media = bytes.saturating_add(sample.len() as u64);
        let header = mdat_header(media);
        let index = |base: u64, large: bool| {
            let layout = Layout {
                cut,
                brand,
                start,
                extras,
                metadata,
                offsets: &offsets,
                base,
                large,
            };
            layout.index()
        };
        // The size of the index depends only on whether offsets need 64 bits, not on where the
        // media starts.
        let is_large = |index_bytes: usize| {
            let reach = ftyp.len() + index_bytes + header.len();
            media.saturating_add(reach as u64) > u64::from(u32::MAX)
        };
        let mut large = is_large(0);
        let mut length = index(0, large)?.len();
        if !large && is_large(length) {
            (large, length) = (true, index(0, true)?.len());
        }
        if length > INDEX_MAX {
            return Err(Error::TooManyFrames);
        }
        let base = (ftyp.len() + length + header.len()) as u64;
        let moov = index(base, large)?;
        debug_assert_eq!(moov.len(), length);
        let head = [&ftyp[..], &moov, &header, sample].concat();
        Ok(Self { head, extents })
    }

    /// Replaces the extents of the virtual file `file` with those of `pieces`, of which it consists.
    pub fn resolve(&mut self, file: usize, pieces: &[(usize, Range<u64>)]) {
        let ends = pieces.iter().scan(0_u64, |end, (_, piece)| {
            *end = end.saturating_add(piece.end - piece.start);
            Some(*end)
        });
        let ends: Vec<u64> = ends.collect();

        for (own, mut rest) in std::mem::take(&mut self.extents) {
            if own != file {
                append(&mut self.extents, own, rest);
                continue;
            }
            let first = ends.partition_point(|end| *end <= rest.start);
            for ((real, piece), end) in pieces[first..].iter().zip(&ends[first..]) {
                if rest.is_empty() {
                    break;
                }
                let start = piece.end - (end - rest.start);
                let length = rest.end.min(*end) - rest.start;
                append(&mut self.extents, *real, start..start + length);
                rest.start += length;
            }
        }
    }

    /// Size of the whole file.
    pub fn size_bytes(&self) -> u64 {
        let head = self.head.len() as u64;
        self.extents.iter().fold(head, |sum, (_, extent)| {
            sum.saturating_add(extent.end - extent.start)
        })
    }
}

/// Appends `range` of `file` to `extents`, and merges it with an adjacent last one.
pub fn append(extents: &mut Vec<(usize, Range<u64>)>, file: usize, range: Range<u64>) {
    match extents.last_mut() {
        Some((own, last)) if *own == file && last.end == range.start => last.end = range.end,
        _ => extents.push((file, range)),
    }
}

/// All chunks sorted by time, as (track index, chunk index).
fn interleaved(cut: &Cut<'_>) -> Vec<(usize, usize)> {
    let mut order = Vec::new();
    for (position, track) in cut.tracks.iter().enumerate() {
        for (number, chunk) in track.chunks.iter().enumerate() {
            let ms = u128::from(chunk.start) * 1000 / u128::from(track.track.timescale.max(1));
            order.push((ms, position, number));
        }
    }
    order.sort_unstable();
    order
        .into_iter()
        .map(|(_, track, chunk)| (track, chunk))
        .collect()
}

struct Layout<'a> {
    cut: &'a Cut<'a>,
    brand: Brand,
    start: Option<Start<'a>>,
    extras: &'a [Extras],
    metadata: Option<&'a Metadata>,
    /// Chunk offsets of each track, relative to the first copied byte.
    offsets: &'a [Vec<u64>],
    /// File offset at which the media starts.
    base: u64,
    /// Whether chunk offsets need 64 bits.
    large: bool,
}

impl Layout<'_> {
    /// Builds the `moov` box, and the metadata that follows it.
    fn index(&self) -> Result<Vec<u8>, Error> {
        let count = u32::try_from(self.cut.tracks.len())
            .map_err(|_| Error::damaged("there are too many tracks"))?;
        let timecode = self.start.map(|_| count + 1);
        let mut moov = self.movie_header(count + 2);
        let (mut extras, none) = (self.extras.iter(), Extras::default());
        for ((track, offsets), id) in self.cut.tracks.iter().zip(self.offsets).zip(1..) {
            let reference = timecode.filter(|_| track.track.kind == Kind::Video);
            let extras = extras.next().unwrap_or(&none);
            moov.extend(self.track(track, offsets, extras, id, reference)?);
        }
        if let (Some(start), Some(id)) = (self.start, timecode) {
            moov.extend(self.timecode_track(start, id));
        }
        let Some(metadata) = self.metadata else {
            return Ok(boxed(*b"moov", &moov));
        };
        moov.extend(&metadata.in_movie);
        Ok([&boxed(*b"moov", &moov)[..], &metadata.in_file].concat())
    }

    /// Starts a movie, track or media header: its times, the `fields` after them, and `duration`.
    fn header(&self, flags: u32, fields: &[u32], duration: u64) -> Body {
        // The times are never those of the job, so that the output is reproducible.
        let created = self.metadata.map_or(0, |metadata| metadata.created);
        let is_long = needs_64_bits(self.brand, duration) || created > u32::MAX.into();

        let mut body = Body::full(is_long.into(), flags);
        body.time(created, is_long).time(created, is_long);
        for field in fields {
            body.u32(*field);
        }
        body.time(duration, is_long).take()
    }

    fn movie_header(&self, next_id: u32) -> Vec<u8> {
        let mut body = self.header(0, &[self.cut.timescale], self.cut.duration);
        // Normal rate and full volume.
        body.u32(0x1_0000).u16(0x0100).zeros(10);
        body.bytes(&UPRIGHT).zeros(24).u32(next_id);
        body.boxed(*b"mvhd")
    }

    /// Copies the source's track header with a new id and duration. Flags, volume and size are kept.
    /// `matrix` includes the source's movie matrix, which is not copied.
    fn track_header(&self, tkhd: &[u8], id: u32, matrix: Matrix) -> Result<Vec<u8>, Error> {
        /// Size of the fields after the duration, which is the same in both versions.
        const TAIL: usize = 60;
        let too_short = || Error::damaged(truncated(*b"tkhd"));
        let (version, flags) = Reader::new(tkhd).version_flags().ok_or_else(too_short)?;
        let from = if version == 1 { 36 } else { 24 };
        let tail = tkhd.get(from..from + TAIL).ok_or_else(too_short)?;

        let mut body = self.header(flags, &[id, 0], self.cut.duration);
        body.bytes(&tail[..16])
            .bytes(&matrix.to_bytes())
            .bytes(&tail[52..]);
        Ok(body.boxed(*b"tkhd"))
    }

    fn media_header(&self, timescale: u32, duration: u64, language: u16) -> Vec<u8> {
        let mut body = self.header(0, &[timescale], duration);
        body.u16(language).u16(0);
        body.boxed(*b"mdhd")
    }

    fn track(
        &self,
        cut: &TrackCut<'_>,
        offsets: &[u64],
        extras: &Extras,
        id: u32,
        timecode: Option<u32>,
    ) -> Result<Vec<u8>, Error> {
        let trak = cut.track.trak;
        let find = |path: &[[u8; 4]]| {
            required(trak, path).map_err(|error| Error::in_track(cut.track, error))
        };
        let mut track = self.track_header(find(&[*b"tkhd"])?, id, cut.track.matrix)?;
        if let Some(xml) = cut
            .track
            .spherical_xml()
            .filter(|xml| xml.len() <= LABELS_MAX)
        {
            track.extend(boxed(*b"uuid", xml));
        }
        let small = |kind| {
            Boxes::new(trak)
                .find(kind)
                .filter(|it| it.len() <= LABELS_MAX)
        };
        if let Some(tapt) = small(*b"tapt") {
            track.extend(boxed(*b"tapt", tapt));
        }
        if let Some(udta) = small(*b"udta") {
            let is_dropped = |kind: &_| self.metadata.is_none() && PRIVATE_IN_TRACK.contains(kind);
            track.extend(user_data(udta, is_dropped));
        }
        if let Some(timecode) = timecode {
            let tmcd = boxed(*b"tmcd", &timecode.to_be_bytes());
            track.extend(boxed(*b"tref", &tmcd));
        } else if cut.track.kind == Kind::Other && descend(trak, &[*b"tref", *b"cdsc"]).is_some() {
            // Timed metadata names the track that it describes.
            let video = count(self.cut.main_video + 1).to_be_bytes();
            track.extend(boxed(*b"tref", &boxed(*b"cdsc", &video)));
        }
        let delay = match cut.shown {
            0 => self.cut.duration,
            _ => cut.delay,
        };
        track.extend(edits(self.brand, delay, cut.shown, cut.media_time));

        let duration = cut
            .chunks
            .iter()
            .fold(0_u64, |sum, chunk| sum.saturating_add(chunk.duration));
        let language = language_code(find(&[*b"mdia", *b"mdhd"])?).unwrap_or(UNDETERMINED);
        let mut mdia = self.media_header(cut.track.timescale, duration, language);
        mdia.extend(boxed(*b"hdlr", find(&[*b"mdia", *b"hdlr"])?));
        let mut minf = Vec::new();
        for (kind, content) in Boxes::new(find(&[*b"mdia", *b"minf"])?) {
            // Copy the media headers. The data reference and sample tables are generated below.
            if !matches!(&kind, b"dinf" | b"stbl" | b"free" | b"skip") {
                minf.extend(boxed(kind, content));
            }
        }
        minf.extend(data_reference());
        let stsd = find(&[*b"mdia", *b"minf", *b"stbl", *b"stsd"])?;
        let mut stbl = match &extras.stsd {
            Some(stsd) => stsd.clone(),
            None => descriptions(stsd, cut.parameter_sets.as_deref(), extras.transfer)?,
        };
        stbl.extend(self.tables(cut, offsets, extras)?);
        minf.extend(boxed(*b"stbl", &stbl));
        mdia.extend(boxed(*b"minf", &minf));
        track.extend(boxed(*b"mdia", &mdia));
        if let Some(meta) = self.metadata.and_then(|_| Boxes::new(trak).find(*b"meta")) {
            track.extend(boxed(*b"meta", meta));
        }
        Ok(boxed(*b"trak", &track))
    }

    fn tables(
        &self,
        cut: &TrackCut<'_>,
        offsets: &[u64],
        extras: &Extras,
    ) -> Result<Vec<u8>, Error> {
        let spans = || cut.spans();
        let packed = legacy_samples(cut);
        let durations = spans().map(|span| match packed {
            Some(samples) => (span.count.saturating_mul(samples), 1),
            None => (span.count, span.duration),
        });
        let mut tables = runs(durations).full(*b"stts", 0);
        let delayed = spans().any(|span| span.composition.saturating_add(cut.shift) != 0);
        if delayed {
            let shifts: Vec<(u32, u32)> = spans()
                .map(|span| {
                    let shift = i32::try_from(span.composition.saturating_add(cut.shift));
                    let shift = shift.map_err(|_| {
                        Error::in_track(cut.track, "a composition offset exceeds 32 bits")
                    })?;
                    Ok((span.count, shift.cast_unsigned()))
                })
                .collect::<Result<_, Error>>()?;
            let signed = shifts.iter().any(|(_, shift)| shift.cast_signed() < 0);
            tables.extend(runs(shifts.into_iter()).full(*b"ctts", u8::from(signed)));
            if signed {
                tables.extend(composition_shift(cut));
            }
        }
        if spans().any(|span| !span.sync) {
            tables.extend(sync_tables(cut));
        }
        tables.extend(sizes(cut, packed));
        tables.extend(chunk_runs(cut, packed, &extras.entry_of_chunk));
        tables.extend(self.chunk_offsets(offsets));
        tables.extend(&extras.boxes);
        Ok(tables)
    }

    fn chunk_offsets(&self, offsets: &[u64]) -> Vec<u8> {
        let sample = if self.start.is_some() { 4 } else { 0 };
        let mut body = Body::full(0, 0);
        body.u32(count(offsets.len()));
        for offset in offsets {
            let offset = (self.base + sample).saturating_add(*offset);
            if self.large {
                body.u64(offset);
            } else {
                // The offset can overflow only in the first pass, which just measures the index.
                body.u32(u32::try_from(offset).unwrap_or(u32::MAX));
            }
        }
        body.boxed(if self.large { *b"co64" } else { *b"stco" })
    }

    /// Builds the timecode track, whose only sample is the number of the first frame (`QuickTime`
    /// File Format, "Timecode media").
    fn timecode_track(&self, start: Start<'_>, id: u32) -> Vec<u8> {
        let Start { timecode, rate, .. } = start;
        let counting = timecode.counting();
        let mut header = self.header(3, &[id, 0], self.cut.duration);
        header.zeros(8).u16(0).u16(0).u16(0).u16(0);
        header.bytes(&UPRIGHT).u32(0).u32(0);
        let mut track = header.boxed(*b"tkhd");
        track.extend(edits(self.brand, 0, self.cut.duration, 0));

        let ticks = start.frames.saturating_mul(u64::from(rate.den()));
        let mut mdia = self.media_header(rate.num(), ticks, UNDETERMINED);
        let component = if self.brand == Brand::Mov {
            *b"mhlr"
        } else {
            [0; 4]
        };
        mdia.extend(handler(component, *b"tmcd", ""));

        let mut graphics = Body::full(0, 0);
        graphics
            .u16(0x40)
            .u16(0x8000)
            .u16(0x8000)
            .u16(0x8000)
            .u16(0)
            .u16(0);
        let mut shown = Body::full(0, 0);
        // Font, face, size; black on white; no name.
        shown.u16(0).u16(0).u16(12).u16(0).zeros(6);
        shown.u16(0xffff).u16(0xffff).u16(0xffff).u8(0);
        let mut gmhd = graphics.boxed(*b"gmin");
        gmhd.extend(boxed(*b"tmcd", &shown.boxed(*b"tcmi")));
        let mut minf = boxed(*b"gmhd", &gmhd);
        minf.extend(data_reference());

        let mut entry = Body::default();
        entry.zeros(6).u16(1).u32(0);
        entry.u32(WRAPS | u32::from(counting.is_drop_frame()));
        entry.u32(rate.num()).u32(rate.den());
        let nominal = u8::try_from(counting.per_second()).unwrap_or(u8::MAX);
        entry.u8(nominal).u8(0);
        if let Some(reel) = start.reel {
            // International text format: a length, then the language (undetermined).
            let length = reel.floor_char_boundary(LABELS_MAX);
            let mut name = Body::default();
            name.u16(u16::try_from(length).unwrap_or(0))
                .u16(UNDETERMINED);
            name.bytes(&reel.as_bytes()[..length]);
            entry.bytes(&name.boxed(*b"name"));
        }
        let mut stsd = Body::full(0, 0);
        stsd.u32(1).bytes(&entry.boxed(*b"tmcd"));
        let mut stbl = stsd.boxed(*b"stsd");
        let length = u32::try_from(ticks).unwrap_or(u32::MAX);
        stbl.extend(runs([(1, length)].into_iter()).full(*b"stts", 0));
        let mut stsz = Body::full(0, 0);
        stsz.u32(4).u32(1);
        stbl.extend(stsz.boxed(*b"stsz"));
        let mut stsc = Body::full(0, 0);
        stsc.u32(1).u32(1).u32(1).u32(1);
        stbl.extend(stsc.boxed(*b"stsc"));
        let mut offset = Body::full(0, 0);
        offset.u32(1);
        // The timecode sample precedes all other media.
        if self.large {
            stbl.extend(offset.u64(self.base).take().boxed(*b"co64"));
        } else {
            let base = u32::try_from(self.base).unwrap_or(u32::MAX);
            stbl.extend(offset.u32(base).take().boxed(*b"stco"));
        }
        minf.extend(boxed(*b"stbl", &stbl));
        mdia.extend(boxed(*b"minf", &minf));
        track.extend(boxed(*b"mdia", &mdia));
        boxed(*b"trak", &track)
    }
}

/// Timecode track flag: the timecode wraps at 24 hours.
const WRAPS: u32 = 2;

/// The identity matrix, which displays frames as stored.
pub(crate) const UPRIGHT: [u8; 36] = {
    let mut matrix = [0; 36];
    matrix[1] = 1;
    matrix[17] = 1;
    matrix[32] = 0x40;
    matrix
};

/// The language code `und`, packed into five bits per letter.
pub(crate) const UNDETERMINED: u16 = 0x55c4;

fn file_type(brand: Brand) -> Vec<u8> {
    let brands: &[u8] = match brand {
        Brand::Mov => b"qt  \0\0\x02\0qt  ",
        Brand::Mp4 => b"isom\0\0\x02\0isomiso2mp41mp42",
    };
    boxed(*b"ftyp", brands)
}

/// The header of an `mdat` box with `bytes` in it.
fn mdat_header(bytes: u64) -> Vec<u8> {
    if let Ok(size) = u32::try_from(bytes.saturating_add(8)) {
        return [&size.to_be_bytes()[..], b"mdat"].concat();
    }
    let size = bytes.saturating_add(16).to_be_bytes();
    [&1_u32.to_be_bytes()[..], b"mdat", &size[..]].concat()
}

/// Whether a time gets version 1 of its box, which MP4 defines. `QuickTime` defines only version 0,
/// whose times some readers take as signed.
fn needs_64_bits(brand: Brand, ticks: u64) -> bool {
    brand == Brand::Mp4 || ticks >= 1 << 31
}

/// Builds an edit list that waits for `delay`, and then plays `shown` ticks from `media_time`.
fn edits(brand: Brand, delay: u64, shown: u64, media_time: u64) -> Vec<u8> {
    const EMPTY: u64 = u64::MAX;
    const SPEED: u32 = 0x1_0000;
    let is_long = needs_64_bits(brand, delay.max(shown).max(media_time));
    let mut entries = vec![(delay, EMPTY), (shown, media_time)];
    entries.retain(|(length, _)| *length > 0);

    let mut list = Body::full(is_long.into(), 0);
    list.u32(count(entries.len()));
    for (length, time) in entries {
        list.time(length, is_long).time(time, is_long).u32(SPEED);
    }
    boxed(*b"edts", &list.boxed(*b"elst"))
}

pub(crate) fn handler(component: [u8; 4], kind: [u8; 4], name: &str) -> Vec<u8> {
    let mut body = Body::full(0, 0);
    let length = name.floor_char_boundary(255);
    body.bytes(&component).bytes(&kind).zeros(12);
    body.u8(u8::try_from(length).unwrap_or(0))
        .bytes(&name.as_bytes()[..length]);
    body.boxed(*b"hdlr")
}

/// Builds a data reference that says the media is in this file.
fn data_reference() -> Vec<u8> {
    let mut dref = Body::full(0, 0);
    dref.u32(1).bytes(&Body::full(0, 1).boxed(*b"url "));
    boxed(*b"dinf", &dref.boxed(*b"dref"))
}

/// Size of the fixed fields of a visual sample entry after the data reference index (14496-12,
/// 12.1.3).
const VISUAL_ENTRY: usize = 70;

/// Copies the source's only sample entry, with `parameter_sets` and `transfer` if they are given.
fn descriptions(
    stsd: &[u8],
    parameter_sets: Option<&[u8]>,
    transfer: Option<u8>,
) -> Result<Vec<u8>, Error> {
    let too_short = || Error::damaged(truncated(*b"stsd"));
    let mut reader = Reader::new(stsd);
    reader.version_flags().ok_or_else(too_short)?;
    if reader.u32() != Some(1) {
        return Err(Error::Descriptions);
    }
    let (kind, entry) = Boxes::new(reader.rest()).next().ok_or_else(too_short)?;
    // Skip six reserved bytes and the data reference index, which is always written as 1.
    let rest = entry.get(8..).ok_or_else(too_short)?;
    let mut copy = Body::default();
    copy.zeros(6).u16(1);
    if parameter_sets.is_none() && transfer.is_none() {
        copy.bytes(rest);
    } else {
        let fixed = rest.get(..VISUAL_ENTRY).ok_or_else(too_short)?;
        copy.bytes(fixed);
        for (kind, content) in Boxes::new(&rest[VISUAL_ENTRY..]) {
            let sets = parameter_sets.filter(|_| matches!(&kind, b"avcC" | b"hvcC"));
            let mut content = sets.unwrap_or(content).to_vec();
            if let Some(transfer) = transfer {
                transfer::declare(kind, &mut content, transfer);
            }
            copy.bytes(&boxed(kind, &content));
        }
    }
    let mut body = Body::full(0, 0);
    body.u32(1).bytes(&copy.boxed(kind));
    Ok(body.boxed(*b"stsd"))
}

/// The number of samples in each packet, if the track is compressed legacy audio. Its sample entry
/// is copied, so its tables must count uncompressed samples again. They can't if it has a gap.
fn legacy_samples(cut: &TrackCut<'_>) -> Option<u32> {
    let samples = cut.track.samples.packing()?.samples;
    (samples > 1 && cut.spans().all(|span| span.duration == samples)).then_some(samples)
}

/// Builds the `cslg` box, which negative composition offsets need (14496-12, 8.6.1.4).
fn composition_shift(cut: &TrackCut<'_>) -> Vec<u8> {
    let (mut least, mut greatest, mut start, mut end) = (0, 0, i64::MAX, 0);
    let mut decode_time = 0_i64;
    for span in cut.spans() {
        let offset = span.composition.saturating_add(cut.shift);
        (least, greatest) = (offset.min(least), offset.max(greatest));
        start = start.min(decode_time.saturating_add(offset));
        decode_time =
            decode_time.saturating_add_unsigned(u64::from(span.count) * u64::from(span.duration));
        end = end.max(decode_time.saturating_add(offset));
    }

    let mut body = Body::full(0, 0);
    for ticks in [-least, least, greatest, start, end] {
        // An end of 0 means that it is unknown.
        body.u32(i32::try_from(ticks).unwrap_or(0).cast_unsigned());
    }
    body.boxed(*b"cslg")
}

/// Lists the keyframes in `stss`. Those with leading frames go into `stps` instead, for MPEG-2 and
/// if the source tells them apart. The first sample is always a sync sample.
fn sync_tables(cut: &TrackCut<'_>) -> Vec<u8> {
    let has_partial =
        super::lead_in::codec(cut.track) == "mpeg2" || cut.track.samples.has_partial_syncs();
    let (mut full, mut partial) = (Vec::new(), Vec::new());
    let mut end = 1_u32;
    let mut spans = cut.spans().peekable();
    while let Some(span) = spans.next() {
        let numbers = end..end.saturating_add(span.count);
        end = numbers.end;
        if !span.sync {
            continue;
        }

        full.extend(numbers);
        let ahead = span.composition.saturating_sub(span.duration.into());
        if has_partial && end > 2 && spans.peek().is_some_and(|next| next.composition < ahead) {
            partial.extend(full.pop());
        }
    }

    let table = |kind, numbers: &[u32]| {
        let mut body = Body::full(0, 0);
        body.u32(count(numbers.len()));
        for number in numbers {
            body.u32(*number);
        }
        body.boxed(kind)
    };
    let mut tables = table(*b"stss", &full);
    if !partial.is_empty() {
        tables.extend(table(*b"stps", &partial));
    }
    tables
}

fn sizes(cut: &TrackCut<'_>, packed: Option<u32>) -> Vec<u8> {
    let mut spans = cut.spans();
    let samples = cut
        .spans()
        .fold(0_u32, |sum, span| sum.saturating_add(span.count));
    let mut body = Body::full(0, 0);
    let first = spans.next().map_or(0, |span| span.size);
    if let Some(packed) = packed {
        body.u32(1).u32(samples.saturating_mul(packed));
    } else if first > 0 && spans.all(|span| span.size == first) {
        body.u32(first).u32(samples);
    } else {
        body.u32(0).u32(samples);
        for span in cut.spans() {
            for _ in 0..span.count {
                body.u32(span.size);
            }
        }
    }
    body.boxed(*b"stsz")
}

fn chunk_runs(cut: &TrackCut<'_>, packed: Option<u32>, entry_of_chunk: &[u32]) -> Vec<u8> {
    let mut entries: Vec<(u32, (u32, u32))> = Vec::new();
    let mut sample_entries = entry_of_chunk.iter().copied();
    for (chunk, number) in cut.chunks.iter().zip(1..) {
        let samples = chunk.samples().saturating_mul(packed.unwrap_or(1));
        let run = (samples, sample_entries.next().unwrap_or(1));
        if entries.last().is_none_or(|(_, last)| *last != run) {
            entries.push((number, run));
        }
    }
    let mut body = Body::full(0, 0);
    body.u32(count(entries.len()));
    for (number, (samples, sample_entry)) in entries {
        body.u32(number).u32(samples).u32(sample_entry);
    }
    body.boxed(*b"stsc")
}

/// A run-length table of (count, value) pairs, in which adjacent equal values are merged.
struct Runs(Vec<(u32, u32)>);

fn runs(pairs: impl Iterator<Item = (u32, u32)>) -> Runs {
    let mut runs: Vec<(u32, u32)> = Vec::new();
    for (count, value) in pairs {
        match runs.last_mut() {
            Some((known, last)) if *last == value => *known = known.saturating_add(count),
            _ => runs.push((count, value)),
        }
    }
    Runs(runs)
}

impl Runs {
    fn full(self, kind: [u8; 4], version: u8) -> Vec<u8> {
        let mut body = Body::full(version, 0);
        body.u32(count(self.0.len()));
        for (count, value) in self.0 {
            body.u32(count).u32(value);
        }
        body.boxed(kind)
    }
}

pub(crate) fn count(length: usize) -> u32 {
    u32::try_from(length).unwrap_or(u32::MAX)
}

pub(crate) fn boxed(kind: [u8; 4], content: &[u8]) -> Vec<u8> {
    let size = count(content.len() + 8).to_be_bytes();
    [&size[..], &kind, content].concat()
}

/// Builder for the content of a box.
#[derive(Default)]
pub(crate) struct Body(Vec<u8>);

impl Body {
    pub(crate) fn full(version: u8, flags: u32) -> Self {
        let word = (u32::from(version) << 24) | (flags & 0x00ff_ffff);
        Self(word.to_be_bytes().to_vec())
    }

    pub(crate) fn bytes(&mut self, bytes: &[u8]) -> &mut Self {
        self.0.extend_from_slice(bytes);
        self
    }

    pub(crate) fn zeros(&mut self, count: usize) -> &mut Self {
        self.0.resize(self.0.len() + count, 0);
        self
    }

    pub(crate) fn u8(&mut self, value: u8) -> &mut Self {
        self.bytes(&[value])
    }

    pub(crate) fn u16(&mut self, value: u16) -> &mut Self {
        self.bytes(&value.to_be_bytes())
    }

    pub(crate) fn u32(&mut self, value: u32) -> &mut Self {
        self.bytes(&value.to_be_bytes())
    }

    pub(crate) fn u64(&mut self, value: u64) -> &mut Self {
        self.bytes(&value.to_be_bytes())
    }

    /// Writes all of `value` if `is_long`, or else its lower 32 bits.
    fn time(&mut self, value: u64, is_long: bool) -> &mut Self {
        self.bytes(&value.to_be_bytes()[if is_long { 0 } else { 4 }..])
    }

    pub(crate) fn take(&mut self) -> Self {
        Self(std::mem::take(&mut self.0))
    }

    pub(crate) fn into_bytes(self) -> Vec<u8> {
        self.0
    }

    pub(crate) fn boxed(self, kind: [u8; 4]) -> Vec<u8> {
        boxed(kind, &self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_edit_list_in_mov_has_64_bits_only_if_it_needs_them() {
        let short = [0, 2, 5, u32::MAX, 0x1_0000, 20, 3, 0x1_0000].map(u32::to_be_bytes);
        assert_eq!(&edits(Brand::Mov, 5, 20, 3)[16..], short.as_flattened());

        let long = [1 << 24, 1, 0, 1 << 31, 0, 3, 0x1_0000].map(u32::to_be_bytes);
        assert_eq!(&edits(Brand::Mov, 0, 1 << 31, 3)[16..], long.as_flattened());
    }

    #[test]
    fn a_virtual_file_is_replaced_with_its_pieces() {
        let mut layout = FileLayout {
            head: Vec::new(),
            extents: vec![(9, 0..6), (2, 0..5), (9, 6..12)],
        };

        layout.resolve(9, &[(1, 0..4), (0, 100..105), (0, 105..106), (1, 4..6)]);

        let expected = [
            (1, 0..4),
            (0, 100..102),
            (2, 0..5),
            (0, 102..106),
            (1, 4..6),
        ];
        assert_eq!(layout.extents, expected);
    }
}
