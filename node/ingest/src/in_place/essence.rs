//! Pure: hashes the essence of a file, so that a metadata edit doesn't change its identity.
//!
//! The hash covers the media data, and the structures that decide which frames are shown and when.
//! The parser walks the element headers of MP4, WAV, AIFF, MXF and Matroska as the bytes arrive. It
//! keeps only one header in memory and never seeks. The hash is stored, so it must never change,
//! even for a damaged file.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::VecDeque;
use std::ops::Range;

use protocol::id::BlobHash;
use protocol::media::binary::HeaderError::{self, Invalid, Truncated};
use protocol::media::{ebml, isobmff, klv};

/// Size of the matrix, width and height at the end of a `tkhd` box.
const GEOMETRY_BYTES: u64 = 44;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Container {
    Mp4,
    Wave,
    Aiff,
    Mxf,
    Matroska,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Role {
    Media,
    /// Hashed separately, because an edit can move it from behind the media data to before it.
    Timing,
    Metadata,
}

/// The payload after a header: `skip` bytes of metadata, `length` bytes in `role`, and padding.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Payload {
    skip: u64,
    length: u64,
    role: Role,
    padding: u64,
}

impl Payload {
    /// The payload of an element whose children are parsed.
    const CHILDREN: Self = Self::new(0, Role::Metadata);

    const fn new(length: u64, role: Role) -> Self {
        Self {
            skip: 0,
            length,
            role,
            padding: 0,
        }
    }
}

/// The essence hash of a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Essence {
    pub(super) hash: BlobHash,
    /// Offset of the end of the last hashed bytes.
    pub(super) end: u64,
}

#[derive(Debug)]
pub(super) struct EssenceHasher {
    size_bytes: u64,
    offset: u64,
    container: Option<Container>,
    /// The remaining ranges that are metadata wherever they are, sorted by offset.
    ignored: VecDeque<Range<u64>>,
    header: Vec<u8>,
    payload: Payload,
    media: blake3::Hasher,
    timing: blake3::Hasher,
    end: u64,
    /// The container is unknown, or the file is damaged or truncated.
    has_failed: bool,
}

impl EssenceHasher {
    /// The bytes in the sorted ranges `ignored` are not hashed.
    pub(super) fn new(size_bytes: u64, ignored: Vec<Range<u64>>) -> Self {
        Self {
            size_bytes,
            offset: 0,
            container: None,
            ignored: ignored.into(),
            header: Vec::new(),
            payload: Payload::CHILDREN,
            media: blake3::Hasher::new(),
            timing: blake3::Hasher::new(),
            end: 0,
            has_failed: false,
        }
    }

    /// Adds the next bytes of the file.
    pub(super) fn update(&mut self, mut bytes: &[u8]) {
        while !bytes.is_empty() && !self.has_failed {
            let (is_ignored, run) = self.next_run();
            let payload = &mut self.payload;
            let (left, role) = if payload.skip > 0 {
                (&mut payload.skip, Role::Metadata)
            } else if payload.length > 0 {
                (&mut payload.length, payload.role)
            } else if payload.padding > 0 {
                (&mut payload.padding, Role::Metadata)
            } else {
                self.push_header(bytes[0]);
                bytes = &bytes[1..];
                continue;
            };
            let count = usize::try_from(run.min(*left));
            let count = count.map_or(bytes.len(), |count| count.min(bytes.len()));
            let (now, rest) = bytes.split_at(count);
            *left -= count as u64;
            self.offset += count as u64;
            bytes = rest;
            let hasher = match role {
                _ if is_ignored => continue,
                Role::Media => &mut self.media,
                Role::Timing => &mut self.timing,
                Role::Metadata => continue,
            };
            hasher.update(now);
            self.end = self.offset;
        }
    }

    /// Whether the next byte is ignored, and for how many bytes that stays so.
    fn next_run(&mut self) -> (bool, u64) {
        while let Some(range) = self.ignored.front() {
            if self.offset < range.start {
                return (false, range.start - self.offset);
            }
            if self.offset < range.end {
                return (true, range.end - self.offset);
            }
            self.ignored.pop_front();
        }
        (false, u64::MAX)
    }

    fn push_header(&mut self, byte: u8) {
        self.header.push(byte);
        self.offset += 1;
        if self.container.is_none() {
            if self.header.len() == 12 {
                self.start();
            }
            return;
        }
        let (header, left) = (&self.header, self.size_bytes.saturating_sub(self.offset));
        let parsed = match self.container {
            Some(Container::Mp4) => mp4_box(header, left),
            Some(Container::Wave) => chunk(header, left, u32::from_le_bytes),
            Some(Container::Aiff) => chunk(header, left, u32::from_be_bytes),
            Some(Container::Mxf) => klv_packet(header),
            Some(Container::Matroska) | None => ebml_element(header),
        };
        match parsed {
            Err(Truncated) => {}
            Ok(payload) if payload.skip + payload.length <= left => {
                self.payload = payload;
                self.header.clear();
            }
            Ok(_) | Err(Invalid) => self.has_failed = true,
        }
    }

    /// Detects the container from the first 12 bytes.
    fn start(&mut self) {
        let first = std::mem::take(&mut self.header);
        let container = match (&first[..4], &first[4..8], &first[8..]) {
            (b"RIFF" | b"RF64" | b"BW64", _, b"WAVE") => Container::Wave,
            (b"FORM", _, b"AIFF" | b"AIFC") => Container::Aiff,
            (label, ..) if label == klv::LABEL => Container::Mxf,
            (id, ..) if id == ebml::EBML.to_be_bytes() => Container::Matroska,
            (_, b"ftyp" | b"moov" | b"mdat" | b"wide" | b"free" | b"skip", _) => Container::Mp4,
            _ => {
                self.has_failed = true;
                return;
            }
        };
        self.container = Some(container);
        if !matches!(container, Container::Wave | Container::Aiff) {
            self.offset = 0;
            self.update(&first);
        }
    }

    /// Returns `None` unless the whole file was parsed and contains media data.
    pub(super) fn finish(self) -> Option<Essence> {
        if self.has_failed || self.offset != self.size_bytes || self.media.count() == 0 {
            return None;
        }
        let mut both = blake3::Hasher::new_derive_key("reelmesh essence v1");
        both.update(self.media.finalize().as_bytes());
        both.update(self.timing.finalize().as_bytes());
        Some(Essence {
            hash: BlobHash::from_bytes(*both.finalize().as_bytes()),
            end: self.end,
        })
    }
}

/// The payload that a header announces.
type Parsed = Result<Payload, HeaderError>;

fn mp4_box(header: &[u8], left: u64) -> Parsed {
    let header = isobmff::Header::raw(header).ok_or(Truncated)?;
    let length = match (header.head_bytes, header.size_bytes) {
        (8, 0) => left,
        (head_bytes, size_bytes) => size_bytes.checked_sub(head_bytes).ok_or(Invalid)?,
    };
    Ok(match &header.kind {
        b"moov" | b"trak" | b"edts" | b"mdia" | b"minf" | b"stbl" | b"moof" | b"traf" => {
            Payload::CHILDREN
        }
        b"mdat" => Payload::new(length, Role::Media),
        b"elst" | b"stts" | b"ctts" | b"stsz" | b"tfdt" | b"trun" => {
            Payload::new(length, Role::Timing)
        }
        b"tkhd" => Payload {
            skip: length.saturating_sub(GEOMETRY_BYTES),
            ..Payload::new(length.min(GEOMETRY_BYTES), Role::Timing)
        },
        // Hash the time scale, but not the modification time before it. The header of version 1 has
        // 64-bit times, and is 32 bytes long instead of 24.
        b"mdhd" if length >= 24 => {
            let skip = if length >= 32 { 20 } else { 12 };
            Payload {
                skip,
                padding: length - skip - 4,
                ..Payload::new(4, Role::Timing)
            }
        }
        _ => Payload::new(length, Role::Metadata),
    })
}

/// A chunk of a WAV or AIFF file.
fn chunk(header: &[u8], left: u64, number: fn([u8; 4]) -> u32) -> Parsed {
    let (id, size) = header.split_first_chunk::<4>().ok_or(Truncated)?;
    let size = number(size.try_into().map_err(|_| Truncated)?);
    let role = match id {
        b"data" | b"SSND" => Role::Media,
        b"fmt " | b"COMM" => Role::Timing,
        _ => Role::Metadata,
    };
    let length = match (size, role) {
        // RF64 stores the size elsewhere, so any chunks after the samples are hashed too.
        (u32::MAX, Role::Media) => left,
        (u32::MAX, _) => return Err(Invalid),
        _ => u64::from(size),
    };
    Ok(Payload {
        padding: length % 2,
        ..Payload::new(length, role)
    })
}

/// A key-length-value packet of an MXF file.
fn klv_packet(header: &[u8]) -> Parsed {
    // 0x80 is an indefinite length, which MXF doesn't allow.
    if header.len() > 16 && (!header.starts_with(&klv::LABEL) || header[16] == 0x80) {
        return Err(Invalid);
    }
    let (key, length, _) = klv::header(header)?;
    // Sets and packs hold the metadata, except for variable-length packs with encrypted essence.
    let is_set = key[4] == 0x02 && key[5] != 0x04;
    let is_fill = key[8..12] == [0x03, 0x01, 0x02, 0x10];
    let role = if is_set || is_fill {
        Role::Metadata
    } else {
        Role::Media
    };
    Ok(Payload::new(length, role))
}

fn ebml_element(header: &[u8]) -> Parsed {
    let (id, size, _) = ebml::header(header)?;
    Ok(match id {
        ebml::SEGMENT | ebml::INFO | ebml::CLUSTER => Payload::CHILDREN,
        ebml::SIMPLE_BLOCK | ebml::BLOCK_GROUP => Payload::new(size.value, Role::Media),
        ebml::TIMESTAMP | ebml::TIMESTAMP_SCALE => Payload::new(size.value, Role::Timing),
        _ => Payload::new(size.value, Role::Metadata),
    })
}

#[cfg(test)]
pub(super) mod tests {
    use std::io::Cursor;

    use super::super::timecode_track;
    use super::*;

    pub(in super::super) fn atom(kind: &str, payload: &[u8]) -> Vec<u8> {
        let size = u32::try_from(payload.len() + 8).expect("a small box");
        [&size.to_be_bytes(), kind.as_bytes(), payload].concat()
    }

    fn track(format: &str, offset: usize) -> Vec<u8> {
        let stsd = [&[0; 8][..], &atom(format, &[])].concat();
        let offset = u32::try_from(offset).expect("a small file").to_be_bytes();
        let tables = [
            atom("stsd", &stsd),
            atom("stsz", format.as_bytes()),
            atom("stco", &[&[0; 8][..], &offset].concat()),
        ];
        let minf = atom("minf", &atom("stbl", &tables.concat()));
        atom("trak", &atom("mdia", &minf))
    }

    /// A MOV file with its index at the end, and a timecode sample between its `frames`.
    pub(in super::super) fn mov(frames: [&str; 2], timecode: u32) -> Vec<u8> {
        let [before, after] = frames.map(str::as_bytes);
        let mdat = atom("mdat", &[before, &timecode.to_be_bytes(), after].concat());
        let tracks = [track("avc1", 8), track("tmcd", 8 + before.len())];
        [mdat, atom("moov", &tracks.concat())].concat()
    }

    /// Hashes `file` whole and byte by byte, which must give the same result.
    fn essence(file: &[u8]) -> Option<Essence> {
        let [whole, bytewise] = [file.len(), 1].map(|step| {
            let size_bytes = file.len() as u64;
            let ignored = timecode_track::ranges(&mut Cursor::new(file), size_bytes);
            let mut hasher = EssenceHasher::new(size_bytes, ignored.expect("no read past the end"));
            for bytes in file.chunks(step) {
                hasher.update(bytes);
            }
            hasher.finish()
        });
        assert_eq!(whole, bytewise);
        whole
    }

    fn hash(parts: &[&[u8]]) -> BlobHash {
        essence(&parts.concat()).expect("a valid file").hash
    }

    /// Checks a container. `file` builds a file from its metadata and its media data.
    fn check(file: impl Fn(&[u8], &[u8]) -> Vec<u8>) {
        let original = file(b"take 1", b"frames");
        let expected = hash(&[&original]);
        assert_eq!(hash(&[&file(b"circled take", b"frames")]), expected);
        assert_eq!(hash(&[&file(b"odd", b"frames")]), expected);
        assert_ne!(hash(&[&file(b"take 1", b"Frames")]), expected);
        assert_eq!(essence(&original[..original.len() - 1]), None, "truncated");
    }

    fn length(payload: &[u8]) -> u8 {
        u8::try_from(payload.len()).expect("a small payload")
    }

    #[test]
    fn metadata_edits_keep_the_hash_in_every_container() {
        check(|text, media| [atom("moov", &atom("udta", text)), atom("mdat", media)].concat());
        for (start, id, is_little) in [
            (b"RIFF\0\0\0\0WAVE", b"data", true),
            (b"FORM\0\0\0\0AIFF", b"SSND", false),
        ] {
            let chunk = |id: &[u8], payload: &[u8]| {
                let mut size = [0; 4];
                size[if is_little { 0 } else { 3 }] = length(payload);
                [id, &size, payload, &[0][..payload.len() % 2]].concat()
            };
            check(|text, media| [start.to_vec(), chunk(b"bext", text), chunk(id, media)].concat());
        }
        let packet = |kind: [u8; 2], payload: &[u8]| {
            let size = [0x83, 0, 0, length(payload)];
            [&b"\x06\x0e\x2b\x34"[..], &kind, &[1; 10], &size, payload].concat()
        };
        check(|text, media| [packet([2, 0x53], text), packet([1, 2], media)].concat());
        let element = |id: &[u8], payload: &[u8]| [id, &[0x80 | length(payload)], payload].concat();
        check(|text, media| {
            let start = b"\x1a\x45\xdf\xa3\x80\x18\x53\x80\x67\xff".to_vec();
            let cluster = element(b"\x1f\x43\xb6\x75", &element(b"\xa3", media));
            [start, element(b"\x12\x54\xc3\x67", text), cluster].concat()
        });
    }

    #[test]
    fn an_mp4_keeps_its_hash_when_its_index_moves_but_not_when_it_is_trimmed_or_retimed() {
        let moov = |edits: &[u8], modified: u8, scale: u8| {
            let mut header = [0; 24];
            (header[11], header[15]) = (modified, scale);
            let track = [
                atom("edts", &atom("elst", edits)),
                atom("mdia", &atom("mdhd", &header)),
            ];
            atom("moov", &atom("trak", &track.concat()))
        };
        let mdat = atom("mdat", b"frames");
        let original = hash(&[&mdat, &moov(b"all", 1, 25)]);
        assert_eq!(hash(&[&moov(b"all", 2, 25), &mdat]), original);
        assert_ne!(hash(&[&mdat, &moov(b"end", 1, 25)]), original);
        assert_ne!(hash(&[&mdat, &moov(b"all", 1, 24)]), original);
    }

    #[test]
    fn a_mov_keeps_its_hash_when_its_timecode_is_edited_added_or_moved() {
        let original = hash(&[&mov(["one", "two"], 90_000)]);
        assert_eq!(hash(&[&mov(["one", "two"], 0x0102_0304)]), original);
        assert_eq!(hash(&[&mov(["", "onetwo"], 1)]), original);
        let without = atom("moov", &track("avc1", 8));
        assert_eq!(hash(&[&atom("mdat", b"onetwo"), &without]), original);
        let moov = |offset: usize| {
            atom(
                "moov",
                &[track("avc1", offset + 4), track("tmcd", offset)].concat(),
            )
        };
        let fast_start = moov(moov(0).len() + 8);
        assert_eq!(hash(&[&fast_start, &atom("mdat", b"TIMEonetwo")]), original);
        for frames in [["One", "two"], ["onE", "two"], ["one", "Two"]] {
            assert_ne!(hash(&[&mov(frames, 90_000)]), original, "{frames:?}");
        }
    }

    #[test]
    fn a_box_that_is_inserted_without_updating_the_chunk_offsets_is_no_metadata_edit() {
        let mdat = atom("mdat", b"frames");
        let tags = atom("free", b"tags");
        let moov = |offset| atom("moov", &track("avc1", offset));

        assert_eq!(
            hash(&[&tags, &mdat, &moov(8 + tags.len())]),
            hash(&[&mdat, &moov(8)])
        );
        assert_eq!(essence(&[tags, mdat, moov(8)].concat()), None);
    }

    #[test]
    fn a_damaged_mov_never_has_the_hash_of_other_frames() {
        let (file, other) = (
            mov(["frame 1", "frame 2"], 7),
            mov(["FRAME 1", "FRAME 2"], 7),
        );
        for at in 0..file.len() {
            for value in [0, 1, 8, 0xff] {
                let [one, other] = [&file, &other].map(|file| {
                    let mut file = file.clone();
                    file[at] = value;
                    essence(&file)
                });
                assert!(one.is_none() || one != other, "{value} at {at}");
            }
        }
    }

    #[test]
    fn a_truncated_last_header_is_ignored_but_an_invalid_one_is_not() {
        let ends = |file: &[u8], truncated: &[u8], invalid: &[u8]| {
            assert_eq!(hash(&[file, truncated]), hash(&[file]));
            assert_eq!(essence(&[file, invalid].concat()), None);
        };
        let mp4 = atom("mdat", b"frames");
        ends(&mp4, b"\0\0\0\x01free", b"\0\0\0\x07free");
        let key = |length: &[u8]| [&klv::LABEL[..], &[1; 12], length].concat();
        let mxf = key(b"\x06frames");
        ends(&mxf, &key(b"\x88"), &key(b"\x89"));
        ends(&mxf, &[1; 16], &key(b"\x80"));
        let matroska = b"\x1a\x45\xdf\xa3\x80\xa3\x86frames";
        ends(matroska, b"\x10", b"\x08");
        ends(matroska, b"\xec\x01", b"\xec\0");
    }

    #[test]
    fn the_essence_ends_before_appended_metadata() {
        let file = [atom("mdat", b"frames"), atom("uuid", b"<xmp/>")].concat();
        assert_eq!(essence(&file).map(|essence| essence.end), Some(14));
    }

    #[test]
    fn files_without_recognised_media_data_have_no_hash() {
        assert_eq!(essence(b"neither video nor audio"), None);
        assert_eq!(essence(&atom("moov", &atom("udta", b"a reference"))), None);
        assert_eq!(
            essence(b"\0\0\0\x01mdat\xff\xff\xff\xff\xff\xff\xff\xff"),
            None
        );
    }
}
