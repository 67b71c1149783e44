//! Pure: reads timecode, reel and tracks from the header metadata of an MXF file (SMPTE ST 377-1).

use std::collections::BTreeMap;

use protocol::media::FrameRate;
use protocol::media::isobmff::Reader;
use protocol::media::klv;

use super::mxf_op_atom::VIDEO;
use crate::error::{Error, OnSkip, damaged, too_large, unsupported};

/// Start timecode and reel of a file.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct HeaderMetadata {
    pub timecode: Option<Start>,
    /// Name of the tape or card that the file was recorded or imported from.
    pub reel: Option<String>,
    /// Whether the file is OP-Atom (ST 390), with a single video or audio track, as Avid writes it.
    pub is_atom: bool,
    /// Set if the file plays one range of its essence.
    pub essence: Option<Essence>,
    pub data_tracks: Vec<DataTrack>,
}

/// A track that is neither video, audio nor timecode.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct DataTrack {
    /// The number in the keys of its elements.
    pub number: u32,
    rate: FrameRate,
    /// The number of elements before the first one that plays.
    skipped: u64,
}

impl DataTrack {
    /// The element types of SMPTE ST 436 and ST 429-5.
    pub const VBI: u8 = 1;
    pub const ANCILLARY: u8 = 2;
    pub const TIMED_TEXT: u8 = 0x0b;

    pub const fn element_type(self) -> u8 {
        self.number.to_be_bytes()[2]
    }

    /// The time at which the element at `position` plays.
    pub fn time_ns(self, position: u64) -> i64 {
        let ns = |frame| i64::try_from(self.rate.frame_to_ns(frame)).unwrap_or(i64::MAX);
        ns(position) - ns(self.skipped)
    }
}

/// The video and audio tracks of a file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Essence {
    /// Duration of the video in frames.
    pub frames: u64,
    /// The number of frames before the first one that plays, in presentation order. They can be
    /// needed to decode it.
    pub pre_charge: u64,
    /// Whether further stored frames are meant to be hidden. The duration in an open header can be
    /// out of date instead.
    pub can_roll_out: bool,
    /// The number in the keys of each track's elements, by its id in the material package.
    pub track_numbers: BTreeMap<u32, u32>,
}

/// A timecode as a count of frames.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Start {
    pub frame: u64,
    /// Nominal number of frames per timecode second.
    pub per_second: u16,
    pub drop_frame: bool,
}

/// Number of bytes at the start of a file that are searched for the header metadata.
pub const HEAD_BYTES: u64 = 4 << 20;

/// Key prefixes of a partition pack and of a structural metadata set.
pub(super) const PARTITION: [u8; 13] = [
    0x06, 0x0e, 0x2b, 0x34, 0x02, 0x05, 0x01, 0x01, 0x0d, 0x01, 0x02, 0x01, 0x01,
];
pub(super) const METADATA: [u8; 7] = [0x06, 0x0e, 0x2b, 0x34, 0x02, 0x53, 0x01];
/// The key's byte after [`PARTITION`] in the random index pack, which lists the partitions.
pub(super) const RANDOM_INDEX: u8 = 0x11;
/// Maximum number of metadata sets to read.
const SETS_MAX: usize = 100_000;

/// Set types, identified by the second-to-last byte of the key.
pub(super) const SEQUENCE: u8 = 0x0f;
pub(super) const SOURCE_CLIP: u8 = 0x11;
pub(super) const TIMECODE: u8 = 0x14;
pub(super) const MATERIAL_PACKAGE: u8 = 0x36;
pub(super) const SOURCE_PACKAGE: u8 = 0x37;

/// The first byte of the number of a data track.
const DATA_ITEM: u8 = 0x17;

type Uid = [u8; 16];

/// A metadata set, with its properties keyed by local tag.
#[derive(Debug)]
pub(super) struct Set<'a> {
    kind: u8,
    properties: BTreeMap<u16, &'a [u8]>,
}

impl<'a> Set<'a> {
    pub(super) fn parse(kind: u8, value: &'a [u8]) -> Self {
        let mut properties = BTreeMap::new();
        let mut reader = Reader::new(value);
        while let (Some(tag), Some(length)) = (reader.u16(), reader.u16()) {
            let Some(property) = reader.take(length.into()) else {
                break;
            };
            properties.insert(tag, property);
        }
        Self { kind, properties }
    }

    pub(super) fn property(&self, tag: u16) -> Option<&'a [u8]> {
        self.properties.get(&tag).copied()
    }

    pub(super) fn bytes<const N: usize>(&self, tag: u16) -> Option<[u8; N]> {
        (*self.properties.get(&tag)?).try_into().ok()
    }

    /// Reads a list of references to other sets, stored as a count, an item size and the items.
    fn references(&self, tag: u16) -> Vec<Uid> {
        let list = self.properties.get(&tag).and_then(|list| list.get(8..));
        let (references, _) = list.unwrap_or_default().as_chunks();
        references.to_vec()
    }
}

/// Parses the metadata in the first bytes of a file; `None` if it is not an MXF file.
pub fn facts(head: &[u8], on_skip: OnSkip<'_>) -> Option<HeaderMetadata> {
    let mut facts = HeaderMetadata::default();
    let mut sets: BTreeMap<Uid, Set<'_>> = BTreeMap::new();
    let mut is_closed = false;
    for (key, value) in header_packets(head)? {
        if key.starts_with(&PARTITION) {
            // The kind of the partition is followed by its status.
            is_closed |= matches!(key[13..15], [2, 2 | 4]);
            // The operational pattern is the second-to-last field.
            let pattern = value.get(64..80).unwrap_or_default();
            facts.is_atom |= pattern.get(12) == Some(&0x10);
        } else if key.starts_with(&METADATA) && sets.len() < SETS_MAX {
            let set = Set::parse(key[14], value);
            if let Some(uid) = set.bytes(0x3c0a) {
                sets.insert(uid, set);
            }
        }
    }
    if sets.len() >= SETS_MAX {
        on_skip(too_large!(
            "the header metadata has {SETS_MAX} sets or more"
        ));
    }
    let packages = |kind| sets.values().filter(move |set| set.kind == kind);
    let material = packages(MATERIAL_PACKAGE).next();
    let essence = material
        .ok_or_else(|| damaged!("the first {} bytes have no material package", head.len()))
        .and_then(|material| essence(material, &sets, is_closed));
    match essence {
        Ok(essence) => facts.essence = essence,
        // The material package of an OP-Atom file also plays the tracks in other files.
        Err(_) if facts.is_atom => {}
        Err(error) => on_skip(error),
    }

    // Only the material package counts from the first frame that plays.
    let essence = facts.essence.as_ref().filter(|_| !facts.is_atom);
    let pre_charge = essence.map_or(0, |essence| essence.pre_charge);
    let start_in = |package: &Set<'_>, offset: u64| {
        start_of(package, &sets).map(|start| Start {
            frame: start
                .frame
                .saturating_add(offset)
                .saturating_add(pre_charge),
            ..start
        })
    };
    let physical = packages(SOURCE_PACKAGE).find_map(|package| recorded_from(package, &sets));
    facts.reel = physical.and_then(|(package, _)| text(package.property(0x4402)?));
    facts.timecode = physical
        .and_then(|(package, offset)| start_in(package, offset))
        .or_else(|| start_of(material?, &sets))
        .or_else(|| packages(SOURCE_PACKAGE).find_map(|package| start_in(package, 0)));
    facts.data_tracks = material
        .map(|material| data_tracks(material, &sets))
        .unwrap_or_default();
    Some(facts)
}

/// The properties with a `filter` tag in the header metadata at the start of `head`, sorted.
pub(super) fn properties(head: &[u8], filter: impl Fn(u16) -> bool) -> Vec<(u16, Vec<u8>)> {
    let mut found = Vec::new();
    for (key, value) in klv::packets(head) {
        // Later partitions can repeat the metadata.
        if key.starts_with(&PARTITION) && matches!(key[13], 3 | 4) {
            break;
        }
        if key.starts_with(&METADATA) {
            let all = Set::parse(key[14], value).properties.into_iter();
            let all = all.filter(|(tag, _)| filter(*tag));
            found.extend(all.map(|(tag, value)| (tag, value.to_vec())));
        }
    }
    found.sort_unstable();
    found
}

/// Follows the tracks of the material package to those of the file package; `None` if there is no
/// video. It fails if they play several clips or packages, or start at different times.
fn essence(
    material: &Set<'_>,
    sets: &BTreeMap<Uid, Set<'_>>,
    is_closed: bool,
) -> Result<Option<Essence>, Error> {
    let tracks = |package: &Set<'_>| {
        package
            .references(0x4403)
            .into_iter()
            .filter_map(|it| sets.get(&it))
    };
    let (mut video, mut file_package, mut start_ms) = (None, None, None);
    let mut track_numbers = BTreeMap::new();
    for (position, track) in (1..).zip(tracks(material)) {
        let locate =
            |error: Error| error.within(format_args!("track {position} of the material package"));
        let missing = |item: &str| locate(damaged!("its {item} is missing"));

        let sequence = track.bytes::<16>(0x4803).and_then(|uid| sets.get(&uid));
        let parts = sequence
            .ok_or_else(|| missing("sequence"))?
            .references(0x1001);
        let mut clips = parts.iter().filter_map(|part| sets.get(part));
        let Some(clip) = clips.find(|part| part.kind == SOURCE_CLIP) else {
            continue;
        };
        let id = clip
            .bytes::<32>(0x1101)
            .ok_or_else(|| missing("source package id"))?;
        let mut packages = sets.values().filter(|set| set.kind == SOURCE_PACKAGE);
        let package = packages
            .find(|set| set.bytes(0x4401) == Some(id))
            .ok_or_else(|| missing("source package"))?;
        let source = tracks(package)
            .find(|it| it.bytes::<4>(0x4801) == clip.bytes(0x1102))
            .ok_or_else(|| missing("source track"))?;

        if parts.len() > 1 || *file_package.get_or_insert(id) != id {
            return Err(locate(unsupported!(
                "several components or source packages are not supported"
            )));
        }

        let number = source
            .bytes::<4>(0x4804)
            .ok_or_else(|| missing("track number"))?;
        let (skipped, ms) = skipped(clip, source)
            .filter(|_| position_in(track, 0x4b02) == 0)
            .ok_or_else(|| locate(unsupported!("its origin is not supported")))?;
        if number[0] != DATA_ITEM && start_ms.get_or_insert(ms).abs_diff(ms) > 1 {
            return Err(locate(unsupported!(
                "it starts at another time than the other tracks"
            )));
        }

        if VIDEO.contains(&number[0]) {
            let duration = clip.bytes(0x0202).map(u64::from_be_bytes);
            video = Some((duration.ok_or_else(|| missing("duration"))?, skipped));
        }
        let id = track.bytes(0x4801).ok_or_else(|| missing("track id"))?;
        track_numbers.insert(u32::from_be_bytes(id), u32::from_be_bytes(number));
    }
    Ok(video.map(|(frames, pre_charge)| Essence {
        frames,
        pre_charge,
        can_roll_out: frames > 0 && (is_closed || pre_charge > 0),
        track_numbers,
    }))
}

fn position_in(set: &Set<'_>, tag: u16) -> i64 {
    set.bytes(tag).map_or(0, i64::from_be_bytes)
}

/// The number of edit units of the `source` track before `clip`, and their duration in milliseconds.
/// They are the track's origin and the clip's start position.
fn skipped(clip: &Set<'_>, source: &Set<'_>) -> Option<(u64, u64)> {
    let units = position_in(source, 0x4b02).checked_add(position_in(clip, 0x1201))?;
    let units = u64::try_from(units).ok()?;
    if units == 0 {
        return Some((0, 0));
    }

    let mut rate = Reader::new(source.property(0x4b01)?);
    let (num, den) = (u64::from(rate.u32()?), u64::from(rate.u32()?));
    Some((units, units.checked_mul(1000 * den)?.checked_div(num)?))
}

/// The data tracks that the material package plays.
fn data_tracks(material: &Set<'_>, sets: &BTreeMap<Uid, Set<'_>>) -> Vec<DataTrack> {
    const CLIPS_MAX: usize = 256;

    let clips = components(material, sets).filter(|part| part.kind == SOURCE_CLIP);
    let tracks = clips.take(CLIPS_MAX).filter_map(|clip| {
        let id = clip.bytes::<32>(0x1101)?;
        let package = sets.values().find(|set| set.bytes(0x4401) == Some(id))?;
        let references = package.references(0x4403);
        let mut tracks = references.iter().filter_map(|track| sets.get(track));
        let track = tracks.find(|track| track.bytes::<4>(0x4801) == clip.bytes(0x1102))?;

        let number = track
            .bytes::<4>(0x4804)
            .filter(|number| number[0] == DATA_ITEM)?;
        let mut rate = Reader::new(track.property(0x4b01)?);
        Some(DataTrack {
            number: u32::from_be_bytes(number),
            rate: FrameRate::new(rate.u32()?, rate.u32()?)?,
            skipped: skipped(clip, track).map_or(0, |(units, _)| units),
        })
    });
    let mut tracks: Vec<DataTrack> = tracks.collect();
    tracks.dedup_by_key(|track| track.number);
    tracks
}

/// The packets in `head`, after any run-in; `None` if it has no partition pack.
pub(super) fn header_packets(head: &[u8]) -> Option<impl Iterator<Item = (&[u8; 16], &[u8])>> {
    let mut windows = head.windows(PARTITION.len());
    let start = windows.position(|window| window == PARTITION)?;
    Some(klv::packets(&head[start..]))
}

/// Whether `key` is that of a partition pack. The primer pack and the random index pack have the
/// same prefix.
pub(super) fn is_partition(key: &[u8; 16]) -> bool {
    key.starts_with(&PARTITION) && matches!(key[13], 2..=4)
}

/// The components of all tracks of a package.
fn components<'a>(
    package: &Set<'_>,
    sets: &'a BTreeMap<Uid, Set<'a>>,
) -> impl Iterator<Item = &'a Set<'a>> {
    let tracks = package.references(0x4403).into_iter();
    let sequences = tracks.filter_map(|track| sets.get(&sets.get(&track)?.bytes::<16>(0x4803)?));
    sequences.flat_map(|sequence| match sequence.kind {
        SEQUENCE => {
            let parts = sequence.references(0x1001).into_iter();
            parts.filter_map(|part| sets.get(&part)).collect()
        }
        // A track with a single component can reference it directly.
        _ => vec![sequence],
    })
}

fn start_of(package: &Set<'_>, sets: &BTreeMap<Uid, Set<'_>>) -> Option<Start> {
    let timecode = components(package, sets).find(|part| part.kind == TIMECODE)?;
    Some(Start {
        frame: u64::try_from(i64::from_be_bytes(timecode.bytes(0x1501)?)).ok()?,
        per_second: u16::from_be_bytes(timecode.bytes(0x1502)?),
        drop_frame: timecode.bytes(0x1503) == Some([1]),
    })
}

/// The tape or card that the essence of `package` comes from, and the frame at which it starts there.
fn recorded_from<'a>(
    package: &Set<'_>,
    sets: &'a BTreeMap<Uid, Set<'a>>,
) -> Option<(&'a Set<'a>, u64)> {
    components(package, sets)
        .filter(|part| part.kind == SOURCE_CLIP)
        .find_map(|clip| {
            let target = clip.bytes::<32>(0x1101)?;
            let mut packages = sets.values().filter(|set| set.kind == SOURCE_PACKAGE);
            let origin = packages.find(|set| set.bytes(0x4401) == Some(target))?;
            let offset = position_in(clip, 0x1201);
            Some((origin, u64::try_from(offset).unwrap_or(0)))
        })
}

/// Decodes big-endian UTF-16.
fn text(bytes: &[u8]) -> Option<String> {
    let (units, _) = bytes.as_chunks();
    let units = units.iter().map(|unit| u16::from_be_bytes(*unit));
    let units = units.take_while(|unit| *unit != 0);
    let text: String = char::decode_utf16(units)
        .map(|letter| letter.unwrap_or(' '))
        .collect();
    let text = text.trim();
    (!text.is_empty() && !text.contains(char::is_control)).then(|| text.to_owned())
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;

    pub(crate) fn klv(key: &[u8], value: &[u8]) -> Vec<u8> {
        let mut whole = key.to_vec();
        whole.resize(16, 0);
        let length = u32::try_from(value.len()).expect("small");
        [&whole[..], &[0x84], &length.to_be_bytes(), value].concat()
    }

    fn uid(number: u8) -> Uid {
        [number; 16]
    }

    fn set(kind: u8, number: u8, properties: &[(u16, Vec<u8>)]) -> Vec<u8> {
        let own = (0x3c0a, uid(number).to_vec());
        let value = properties.iter().chain([&own]).flat_map(|(tag, bytes)| {
            let length = u16::try_from(bytes.len()).expect("small");
            [&tag.to_be_bytes()[..], &length.to_be_bytes(), bytes].concat()
        });
        let mut key = METADATA.to_vec();
        key.resize(16, 1);
        key[14] = kind;
        klv(&key, &value.collect::<Vec<_>>())
    }

    fn list(numbers: &[u8]) -> Vec<u8> {
        let uids = numbers.iter().flat_map(|number| uid(*number));
        [0; 8].into_iter().chain(uids).collect()
    }

    fn timecode(number: u8, frame: i64) -> Vec<u8> {
        let properties = [
            (0x1501, frame.to_be_bytes().to_vec()),
            (0x1502, vec![0, 25]),
            (0x1503, vec![0]),
        ];
        set(TIMECODE, number, &properties)
    }

    /// A package with one track, whose sequence has one component.
    fn package(kind: u8, number: u8, component: u8, more: (u16, Vec<u8>)) -> Vec<u8> {
        let track = number + 1;
        let sequence = number + 2;
        [
            set(kind, number, &[(0x4403, list(&[track])), more]),
            set(0x3b, track, &[(0x4803, uid(sequence).to_vec())]),
            set(SEQUENCE, sequence, &[(0x1001, list(&[component]))]),
        ]
        .concat()
    }

    #[test]
    fn the_timecode_of_the_tape_wins_over_that_of_the_file() {
        let name = "A001R1AB".encode_utf16().flat_map(u16::to_be_bytes);
        let header = [klv(&PARTITION, &[0; 88]), timecode(1, 100)].concat();
        let material = package(MATERIAL_PACKAGE, 10, 1, (0, Vec::new()));
        let start =
            |facts: Option<HeaderMetadata>| facts.expect("MXF").timecode.map(|start| start.frame);
        let plain = [header, material].concat();
        assert_eq!(start(facts(&plain, &mut drop)), Some(100));
        let clip = [
            (0x1101, vec![9; 32]),
            (0x1201, 7_i64.to_be_bytes().to_vec()),
        ];
        let tape = [
            package(SOURCE_PACKAGE, 20, 2, (0, Vec::new())),
            set(SOURCE_CLIP, 2, &clip),
            package(SOURCE_PACKAGE, 30, 3, (0x4401, vec![9; 32])),
            timecode(3, 90_000),
        ];
        let from_tape = [plain.clone(), tape.concat()].concat();
        assert_eq!(start(facts(&from_tape, &mut drop)), Some(90_007));
        let named = set(
            SOURCE_PACKAGE,
            30,
            &[
                (0x4401, vec![9; 32]),
                (0x4402, name.collect()),
                (0x4403, list(&[31])),
            ],
        );
        let found = facts(&[from_tape, named].concat(), &mut drop).expect("MXF");
        assert_eq!(found.reel.as_deref(), Some("A001R1AB"));
        assert!(!found.is_atom);
        assert_eq!(facts(b"RIFF", &mut drop), None);
        for cut in 0..plain.len() {
            let _any = facts(&plain[..cut], &mut drop);
        }
    }
}
