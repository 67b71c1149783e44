//! Pure: carries a source's metadata and data tracks over to a copy of its frames.
//!
//! Makers store their values in undocumented forms, so boxes and samples are copied without being
//! interpreted. Any of them can have a location.

use std::io::{self, Read, Seek};
use std::ops::Range;

use protocol::media::isobmff::{Boxes, Reader, descend};
use protocol::media::probe::Recording;

use super::cut::Cut;
use super::movie::{Kind, Movie, Track};
use super::write::{Body, FileLayout, boxed, count, handler};
use crate::recording::{self, MOVIE_EPOCH};
use crate::{mxf, seek};

/// The values that describe a whole file.
#[derive(Debug, Default)]
pub struct Metadata {
    /// Creation time in seconds since 1904; 0 if it is unknown.
    pub(super) created: u64,
    /// The boxes for the end of `moov`.
    pub(super) in_movie: Vec<u8>,
    /// The boxes after `moov`.
    pub(super) in_file: Vec<u8>,
    /// What the copy doesn't have, worded to follow "loses".
    pub lost: Vec<String>,
}

/// The boxes of `moov` that have metadata.
const IN_MOVIE: [[u8; 4]; 3] = [*b"meta", *b"udta", *b"uuid"];

/// The boxes in a track's user data that can have a location. The others are labels and roles.
pub(super) const PRIVATE_IN_TRACK: [[u8; 4]; 4] = [*b"\xa9xyz", *b"loci", *b"meta", *b"XMP_"];

/// XML elements with timecodes and frame numbers of the whole source. NLEs can prefer them to the
/// timecode track.
const POSITION_ELEMENTS: [&str; 8] = [
    "Duration",
    "KlvPacketTable",
    "LtcChangeTable",
    "StartTimecode",
    "xmpDM:Tracks",
    "xmpDM:altTimecode",
    "xmpDM:duration",
    "xmpDM:startTimecode",
];

/// Keys of such values, and the names that make readers ignore them.
const POSITION_KEYS: [(&[u8], &[u8]); 2] = [
    (b"mdtatimecode", b"mdtasourcetc"),
    (b"iTunSMPB", b"origSMPB"),
];

const CHAPTERS: &str = "the chapters and markers";

impl Metadata {
    /// The metadata of an MP4 or MOV file, whose top-level `meta` box has the content `file_meta`.
    pub fn of_movie(movie: &Movie<'_>, file_meta: Option<&[u8]>) -> Self {
        let boxes = Boxes::new(movie.bytes()).filter(|(kind, _)| IN_MOVIE.contains(kind));
        Self {
            created: movie.created().unwrap_or(0),
            in_movie: boxes.flat_map(|(kind, it)| boxed(kind, it)).collect(),
            in_file: file_meta.map_or_else(Vec::new, |meta| boxed(*b"meta", meta)),
            lost: Vec::new(),
        }
    }

    /// The values that the probe found in another container, and those in the header metadata of
    /// `file` if that is an MXF file.
    pub fn of_other(recording: &Recording, file: &mut (impl Read + Seek)) -> io::Result<Self> {
        let head = mxf_header(file)?;
        let (created, mut keys) = recording::of_mxf(&head);
        let at = created.or_else(|| recording.at.clone());
        let known = [
            ("com.apple.quicktime.creationdate", at.clone()),
            ("com.apple.quicktime.model", recording.camera.clone()),
        ];
        keys.extend(known.into_iter().filter_map(|(key, it)| Some((key, it?))));

        let at = at.and_then(|at| at.parse::<jiff::Timestamp>().ok());
        let mut metadata = Self {
            created: at.map_or(0, |at| (at.as_second() + MOVIE_EPOCH).unsigned_abs()),
            in_movie: keyed(&keys),
            ..Self::default()
        };
        if let Some(range) = element(&head, "NonRealTimeMeta") {
            // Sony's cameras put the same document into this box of their MP4 files.
            let (mut meta, mut xml) = (Body::full(0, 0), Body::full(0, 0));
            xml.bytes(&head[range]).u8(0);
            meta.bytes(&handler([0; 4], *b"nrtm", ""));
            meta.bytes(&xml.boxed(*b"xml "));
            metadata.in_file = meta.boxed(*b"meta");
        }
        // The probe has already logged what the parser skips.
        if mxf::facts(&head, &mut |_| ()).is_some_and(|it| !it.data_tracks.is_empty()) {
            metadata.lose("the MXF data tracks");
        }
        Ok(metadata)
    }

    /// Removes the values that are wrong for a part of the source, such as its start timecode.
    pub fn remove_positions(&mut self) {
        let boxes = std::mem::take(&mut self.in_movie);
        for (kind, content) in Boxes::new(&boxes) {
            let is_marker = |kind: &[u8; 4]| matches!(kind, b"chpl" | b"HMMT");
            let has_entries = |it: &[u8]| it.iter().skip(1).any(|byte| *byte != 0);
            if &kind != b"udta" {
                self.in_movie.extend(boxed(kind, content));
                continue;
            }
            if Boxes::new(content).any(|(kind, it)| is_marker(&kind) && has_entries(it)) {
                self.lose(CHAPTERS);
            }
            let is_position = |kind: &[u8; 4]| is_marker(kind) || kind == b"\xa9TIM";
            self.in_movie.extend(user_data(content, is_position));
        }

        // Sizes stay as they are, because the boxes around these values have unknown layouts.
        for bytes in [&mut self.in_movie, &mut self.in_file] {
            for range in POSITION_ELEMENTS.map(|name| element(bytes, name)) {
                bytes[range.unwrap_or_default()].fill(b' ');
            }
            for (key, ignored) in POSITION_KEYS {
                if let Some(at) = find(bytes, key) {
                    bytes[at..at + key.len()].copy_from_slice(ignored);
                }
            }
        }
    }

    /// Adds the data and text tracks of `source`, which has `size_bytes`, to `cut`. Their samples
    /// are in the file with the index `file`, and follow all video and audio in the copy.
    pub fn add_tracks(
        &mut self,
        cut: &mut Cut<'_>,
        source: &Movie<'_>,
        (file, size_bytes): (usize, u64),
    ) {
        // Hint tracks and GoPro's recovery track describe the layout of their own file.
        let tracks = source.of_kind(Kind::Other);
        for track in tracks.filter(|track| !matches!(&track.codec, b"rtp " | b"fdsc")) {
            if is_chapter_track(source, track) {
                self.lose(CHAPTERS);
                continue;
            }

            let is_readable = track.entries() == 1 && track.samples.data_end() <= size_bytes;
            match is_readable.then(|| cut.data_track(track.id)).flatten() {
                Some(part) if part.shown == 0 => {}
                Some(mut part) => {
                    part.set_file(file);
                    for chunk in &mut part.chunks {
                        chunk.start = u64::MAX;
                    }
                    cut.tracks.push(part);
                }
                None => self.lose(&format!("the {} track", track.codec.escape_ascii())),
            }
        }
    }

    /// Lists `what` as lost, once.
    pub fn lose(&mut self, what: &str) {
        if !self.lost.iter().any(|known| known == what) {
            self.lost.push(what.to_owned());
        }
    }
}

/// The bytes of a copy that have metadata or data tracks. A box's range starts after its size.
pub fn private_ranges(file: &FileLayout) -> Vec<Range<u64>> {
    let head = &file.head[..];
    let moov = Boxes::new(head).find(*b"moov").unwrap_or_default();
    let tracks = Movie::parse(moov).map_or_else(|_| Vec::new(), |movie| movie.tracks);
    let (data, media): (Vec<_>, Vec<_>) = tracks.iter().partition(|it| it.kind == Kind::Other);

    let mut boxes: Vec<&[u8]> = data.iter().map(|track| track.trak).collect();
    let mut add = |parent, kinds: &[[u8; 4]]| {
        let found = Boxes::new(parent).filter(|(kind, _)| kinds.contains(kind));
        boxes.extend(found.map(|(_, content)| content));
    };
    add(head, &[*b"meta"]);
    add(moov, &IN_MOVIE);
    for track in media {
        add(track.trak, &[*b"meta"]);
        let udta = Boxes::new(track.trak).find(*b"udta");
        add(udta.unwrap_or_default(), &PRIVATE_IN_TRACK);
    }

    let range_of = |content: &[u8]| {
        let start = (content.as_ptr().addr() - head.as_ptr().addr()) as u64;
        start - 4..start + content.len() as u64
    };
    let mut ranges: Vec<_> = boxes.into_iter().map(range_of).collect();
    let samples = data.iter().filter_map(|it| it.samples.first_offset()).min();
    ranges.extend(samples.map(|start| start..file.size_bytes()));
    ranges.sort_by_key(|range| range.start);
    ranges
}

/// Builds a `udta` box from `content`, without the boxes whose type `is_dropped`.
pub(super) fn user_data(content: &[u8], is_dropped: impl Fn(&[u8; 4]) -> bool) -> Vec<u8> {
    let mut boxes = Boxes::new(content);
    let kept = boxes.by_ref().filter(|(kind, _)| !is_dropped(kind));
    let mut kept: Vec<u8> = kept.flat_map(|(kind, it)| boxed(kind, it)).collect();
    kept.extend(boxes.rest());
    boxed(*b"udta", &kept)
}

/// Reads the header partition of an MXF file; nothing if `file` has another format.
fn mxf_header(file: &mut (impl Read + Seek)) -> io::Result<Vec<u8>> {
    /// Room for the partition pack, and for the fill after it that its byte count leaves out.
    const PACK_BYTES: u64 = 16 << 10;

    let size_bytes = file.seek(io::SeekFrom::End(0))?;
    let start = seek::bytes(file, 0..PACK_BYTES.min(size_bytes))?;
    let pack = mxf::header_packets(&start).and_then(|mut packets| packets.next());
    let Some(length) = pack.and_then(|(_, pack)| Reader::new(pack.get(32..)?).u64()) else {
        return Ok(Vec::new());
    };
    let length = length.min(mxf::HEAD_BYTES) + PACK_BYTES;
    seek::bytes(file, 0..length.min(size_bytes))
}

/// Builds a `meta` box with text values (`QuickTime` File Format, "Metadata").
fn keyed(values: &[(&str, String)]) -> Vec<u8> {
    const UTF_8: u32 = 1;
    if values.is_empty() {
        return Vec::new();
    }

    let (mut keys, mut items) = (Body::full(0, 0), Body::default());
    keys.u32(count(values.len()));
    for ((key, value), number) in values.iter().zip(1_u32..) {
        keys.bytes(&boxed(*b"mdta", key.as_bytes()));
        let mut data = Body::default();
        data.u32(UTF_8).u32(0).bytes(value.as_bytes());
        items.bytes(&boxed(number.to_be_bytes(), &data.boxed(*b"data")));
    }

    let hdlr = handler([0; 4], *b"mdta", "");
    let boxes = [hdlr, keys.boxed(*b"keys"), items.boxed(*b"ilst")];
    boxed(*b"meta", &boxes.concat())
}

/// The first XML element called `name`, with its content.
fn element(bytes: &[u8], name: &str) -> Option<Range<usize>> {
    let starts = [" ", "\n", "\r", ">"].map(|next| find(bytes, format!("<{name}{next}")));
    let start = starts.into_iter().flatten().min()?;
    let (rest, closing) = (&bytes[start..], format!("</{name}>"));

    let tag_bytes = find(rest, ">")? + 1;
    if rest[..tag_bytes].ends_with(b"/>") {
        return Some(start..start + tag_bytes);
    }
    Some(start..start + find(rest, &closing)? + closing.len())
}

fn find(bytes: &[u8], text: impl AsRef<[u8]>) -> Option<usize> {
    let text = text.as_ref();
    bytes.windows(text.len()).position(|window| window == text)
}

fn is_chapter_track(movie: &Movie<'_>, track: &Track<'_>) -> bool {
    let lists = movie.tracks.iter();
    let mut lists = lists.filter_map(|other| descend(other.trak, &[*b"tref", *b"chap"]));
    lists.any(|ids| ids.as_chunks().0.contains(&track.id.to_be_bytes()))
}

#[cfg(test)]
mod tests {
    use std::io::Cursor;

    use super::*;

    fn has(bytes: &[u8], text: &str) -> bool {
        find(bytes, text).is_some()
    }

    #[test]
    fn positions_in_the_whole_source_are_removed() {
        let xml = r#"<M><Duration value="900"/><DurationMode/><LtcChangeTable tcFps="25">
            <LtcChange value="10261206"/></LtcChangeTable><Device modelName="FX3"/></M>"#;
        let udta = [
            boxed(*b"\xa9TIM", b"01:00:00:00"),
            boxed(*b"chpl", b"\x01\0\0\0\x01Intro"),
            boxed(*b"\xa9mak", b"Sony"),
        ];
        let keys = keyed(&[("timecode", String::new())]);
        let mut metadata = Metadata {
            in_movie: [boxed(*b"udta", &udta.concat()), keys].concat(),
            in_file: boxed(*b"meta", xml.as_bytes()),
            ..Metadata::default()
        };

        metadata.remove_positions();

        let left = String::from_utf8_lossy(&metadata.in_file[8..]);
        assert_eq!(left.len(), xml.len());
        assert_eq!(
            left.replace(' ', ""),
            r#"<M><DurationMode/><DevicemodelName="FX3"/></M>"#
        );
        assert!(metadata.in_movie.starts_with(&boxed(*b"udta", &udta[2])));
        assert!(!has(&metadata.in_movie, "timecode"));
        assert_eq!(metadata.lost, [CHAPTERS]);
    }

    #[test]
    fn the_xml_in_an_mxf_header_is_kept() {
        let xml = r#"<NonRealTimeMeta xmlns="x"><Device modelName="FX6"/></NonRealTimeMeta>"#;
        let pack = [&mxf::PARTITION[..], &[2, 4, 0, 40], &[0; 40]].concat();
        let of = |file: &[u8]| Metadata::of_other(&Recording::default(), &mut Cursor::new(file));

        let of_mxf = of(&[&pack, xml.as_bytes()].concat()).unwrap();
        let of_other = of(xml.as_bytes()).unwrap();

        assert!(has(&of_mxf.in_file, xml));
        assert!(of_other.in_file.is_empty() && of_other.in_movie.is_empty());
    }
}
