//! Falsifies the index of a file that ffmpeg wrote, and leaves its streams intact.
//!
//! The video must be the first track, and the `moov` box of an MP4 or MOV file must be at its end.

use std::ops::Range;

use protocol::media::klv;

/// An error in an index. A file is left unchanged if it doesn't have the table concerned.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Defect {
    /// Every frame is flagged as a keyframe. In MP4, `stss` is missing.
    AllKeyframes,
    /// Coded frame `n` is flagged as a keyframe if bit `n % 64` is set.
    Keyframes(u64),
    /// Frames have their decoding times as presentation times. In MP4, `ctts` is missing.
    NoOffsets,
    /// Like [`Self::NoOffsets`], but `ctts` is filled with zeros.
    ZeroOffsets,
    /// The headers state this percentage of the real duration.
    Duration(u32),
    /// Matroska's cues or AVI's index are missing.
    NoSeekTable,
}

impl Defect {
    pub(crate) fn apply(self, mut bytes: Vec<u8>) -> Vec<u8> {
        if bytes.starts_with(b"RIFF") {
            let index = bytes.windows(4).rposition(|it| it == b"idx1");
            bytes[index.expect("an index")..][..4].copy_from_slice(b"JUNK");
        } else if &bytes[4..8] == b"ftyp" {
            self.apply_to_mp4(&mut bytes);
        } else {
            self.apply_to_matroska(&mut bytes);
        }
        bytes
    }

    fn apply_to_mp4(self, bytes: &mut Vec<u8>) {
        let frames = word(bytes, box_start(bytes, "stsz") + 16);
        match self {
            Self::AllKeyframes => replace_table(bytes, "stss", None),
            Self::Keyframes(mask) => {
                let keyframes = (1..=frames).filter(|it| mask.rotate_right(it - 1) & 1 == 1);
                let mut table: Vec<u32> = keyframes.collect();
                table.insert(0, u32::try_from(table.len()).expect("few"));
                replace_table(bytes, "stss", Some(&table));
            }
            Self::NoOffsets | Self::ZeroOffsets => {
                let zeros = [1, frames, 0];
                let table = matches!(self, Self::ZeroOffsets).then_some(&zeros[..]);
                replace_table(bytes, "ctts", table);
                // The edit would otherwise hide as many frames as the first offset was long.
                let media_time = box_start(bytes, "elst") + 20;
                set_word(bytes, media_time, 0);
            }
            Self::Duration(percent) => {
                for (kind, offset) in [("mvhd", 24), ("tkhd", 28), ("mdhd", 24)] {
                    let at = box_start(bytes, kind) + offset;
                    let duration = word(bytes, at) * percent / 100;
                    set_word(bytes, at, duration);
                }
            }
            Self::NoSeekTable => {}
        }
    }

    fn apply_to_matroska(self, bytes: &mut [u8]) {
        // The start of each video block, and the time of its cluster.
        let mut blocks = Vec::new();
        let mut cluster_time = 0;
        for (id, start, data) in elements(bytes) {
            match (id, self) {
                (CLUSTER_TIME, _) => cluster_time = unsigned(&bytes[data]).cast_signed(),
                (SIMPLE_BLOCK, _) if bytes[data.start] == 0x81 => {
                    blocks.push((data.start, cluster_time));
                }
                (DURATION, Self::Duration(percent)) => {
                    let stated = f64::from_bits(unsigned(&bytes[data.clone()]));
                    let stated = stated * f64::from(percent) / 100.0;
                    bytes[data].copy_from_slice(&stated.to_be_bytes());
                }
                (CUES, Self::NoSeekTable) => {
                    // A void element with a size of eight bytes.
                    let size = (1 << 56) + (data.end - start - 9) as u64;
                    bytes[start] = 0xec;
                    bytes[start + 1..][..8].copy_from_slice(&size.to_be_bytes());
                }
                _ => {}
            }
        }
        let time = |&(at, cluster_time): &(usize, i64)| {
            cluster_time + i64::from(i16::from_be_bytes([bytes[at + 1], bytes[at + 2]]))
        };
        let mut times: Vec<i64> = blocks.iter().map(time).collect();
        times.sort_unstable();
        for ((number, (at, cluster_time)), time) in (0..).zip(blocks).zip(times) {
            match self {
                Self::AllKeyframes => bytes[at + 3] |= KEYFRAME,
                Self::Keyframes(mask) if mask.rotate_right(number) & 1 == 1 => {
                    bytes[at + 3] |= KEYFRAME;
                }
                Self::Keyframes(_) => bytes[at + 3] &= !KEYFRAME,
                Self::NoOffsets | Self::ZeroOffsets => {
                    let time = i16::try_from(time - cluster_time).expect("a short cluster");
                    bytes[at + 1..][..2].copy_from_slice(&time.to_be_bytes());
                }
                Self::Duration(_) | Self::NoSeekTable => {}
            }
        }
    }
}

/// The offset of the first box of this type in `moov`.
pub(crate) fn box_start(bytes: &[u8], kind: &str) -> usize {
    find_box(bytes, kind).expect("ffmpeg writes it")
}

fn find_box(bytes: &[u8], kind: &str) -> Option<usize> {
    let moov = bytes.windows(4).rposition(|it| it == b"moov")?;
    let mut words = bytes[moov..].windows(4);
    Some(moov + words.position(|it| it == kind.as_bytes())? - 4)
}

pub(crate) fn word(bytes: &[u8], at: usize) -> u32 {
    u32::from_be_bytes(*bytes[at..].first_chunk().expect("four bytes"))
}

pub(crate) fn set_word(bytes: &mut [u8], at: usize, value: u32) {
    bytes[at..][..4].copy_from_slice(&value.to_be_bytes());
}

/// Replaces everything after the version and flags of a sample table, or removes the table.
fn replace_table(bytes: &mut Vec<u8>, kind: &str, words: Option<&[u32]>) {
    let Some(start) = find_box(bytes, kind) else {
        return;
    };
    let Some(words) = words else {
        bytes[start + 4..][..4].copy_from_slice(b"free");
        return;
    };
    let old_size = word(bytes, start);
    let new_size = u32::try_from(12 + 4 * words.len()).expect("small");
    for parent in ["moov", "trak", "mdia", "minf", "stbl", kind] {
        let at = box_start(bytes, parent);
        let size = word(bytes, at) + new_size - old_size;
        set_word(bytes, at, size);
    }
    let table = words.iter().flat_map(|it| it.to_be_bytes());
    bytes.splice(start + 12..start + old_size as usize, table);
}

/// The IDs of Matroska's segment, info and cluster elements.
const PARENTS: [u64; 3] = [0x1853_8067, 0x1549_a966, 0x1f43_b675];
const CLUSTER_TIME: u64 = 0xe7;
const CUES: u64 = 0x1c53_bb6b;
const DURATION: u64 = 0x4489;
const SIMPLE_BLOCK: u64 = 0xa3;
/// A flag of a simple block.
const KEYFRAME: u8 = 0x80;

/// The ID, the start and the data of each Matroska element at the top level or in [`PARENTS`].
fn elements(bytes: &[u8]) -> Vec<(u64, usize, Range<usize>)> {
    let vint = |at: usize| &bytes[at..=at + bytes[at].leading_zeros() as usize];
    let mut elements = Vec::new();
    let mut start = 0;
    while start < bytes.len() {
        let id = vint(start);
        let size = vint(start + id.len());
        let data = start + id.len() + size.len();
        let (id, size) = (unsigned(id), unsigned(size) - (1 << (7 * size.len())));
        let end = data + usize::try_from(size).expect("small");
        elements.push((id, start, data..end));
        start = if PARENTS.contains(&id) { data } else { end };
    }
    elements
}

fn unsigned(bytes: &[u8]) -> u64 {
    bytes.iter().fold(0, |sum, it| sum << 8 | u64::from(*it))
}

/// Turns the first and last frames of an MXF file into pre-charge and roll-out. The others keep their
/// timecodes.
pub(crate) fn hide_mxf_frames(bytes: &[u8], pre_charge: u8, roll_out: u8) -> Vec<u8> {
    let (pre_charge, roll_out) = (i64::from(pre_charge), i64::from(roll_out));
    let mut changed = bytes.to_vec();
    // Each package precedes its tracks. The first is the material package, the second the file's.
    let mut package = 0;
    for (key, mut set) in klv::packets(bytes).filter(|(key, _)| key[4..6] == [0x02, 0x53]) {
        package = match key[14] {
            0x36 => 1,
            0x37 => package + 1,
            _ => package,
        };

        while let [a, b, c, d, rest @ ..] = set {
            let value;
            (value, set) = rest.split_at(u16::from_be_bytes([*c, *d]).into());
            let step = match (package, u16::from_be_bytes([*a, *b])) {
                (1, 0x0202) => -pre_charge - roll_out,
                (1, 0x1501) | (2, 0x4b02) => pre_charge,
                _ => continue,
            };
            let number = i64::from_be_bytes(value.try_into().expect("a position")) + step;
            let at = value.as_ptr().addr() - bytes.as_ptr().addr();
            changed[at..at + 8].copy_from_slice(&number.to_be_bytes());
        }
    }
    changed
}
