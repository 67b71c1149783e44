//! Pure: patches an MP4 or MOV index to work around qtdemux bugs.
//!
//! With the patches, qtdemux outputs all samples of the selected tracks with their media
//! timestamps. Without them, qtdemux 1.22 omits tracks shorter than a fifth of the video, and loses
//! frames when it applies edit lists. The patches hide the other tracks and all edit lists, and
//! mark durations as unknown. They also pad the time table of PCM tracks, and hide their channel
//! layout, and replace the codes of video codecs that qtdemux doesn't know. They are applied while
//! the file is read, so the file itself does not change.

use std::borrow::Cow;

use protocol::media::isobmff::{Boxes, Reader, descend};

use super::iso_pcm::IsoPcm;
use super::movie::{Movie, Track};

/// Bytes to use in place of those at `offset` of the file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Patch {
    pub offset: u64,
    pub bytes: Vec<u8>,
}

/// Boxes of this kind are skipped (14496-12, 8.1.2).
const SKIPPED: &[u8] = b"free";

/// The sample entries of linear PCM in a MOV file.
const PCM_ENTRIES: [&[u8; 4]; 9] = [
    b"lpcm", b"sowt", b"twos", b"in24", b"in32", b"fl32", b"fl64", b"raw ", b"NONE",
];

/// Maximum number of PCM samples that qtdemux is given to list.
const SAMPLES_MAX: u32 = 1 << 20;
/// The number of samples that a longer track is shortened to.
const SHORTENED_SAMPLES: u32 = 1 << 10;

/// Computes the patches for a `moov` box whose content `moov` starts at `moov_offset` in the file.
/// `track_ids` lists the ids of the tracks to keep; `None` keeps all.
pub fn patches(moov: &[u8], moov_offset: u64, track_ids: Option<&[u32]>) -> Vec<Patch> {
    let offset_of = |part: &[u8]| moov_offset + offset_in(moov, part);
    let mut patches = Vec::new();
    let mut hide = |kind: [u8; 4], content: &[u8]| {
        // The box type comes directly before the content, or before a 64-bit size.
        let start = content.as_ptr() as usize - moov.as_ptr() as usize;
        let at = [4, 12]
            .into_iter()
            .filter_map(|back| start.checked_sub(back))
            .find(|at| moov.get(*at..*at + 4) == Some(&kind[..]));
        if let Some(at) = at {
            patches.push(Patch {
                offset: moov_offset + at as u64,
                bytes: SKIPPED.to_vec(),
            });
        }
    };
    // Newer versions of qtdemux apply this tag, which `Movie` has as an edit.
    if let Some(tag) = super::gapless::tag(moov) {
        hide(*b"----", tag);
    }
    let mut headers = Vec::new();
    let mut media = Vec::new();
    for (kind, content) in Boxes::new(moov) {
        match &kind {
            b"mvhd" => headers.push(content),
            b"trak" => {
                let id = Boxes::new(content).find(*b"tkhd").and_then(track_id);
                let is_selected =
                    track_ids.is_none_or(|ids| id.is_some_and(|id| ids.contains(&id)));
                if !is_selected {
                    hide(kind, content);
                    continue;
                }
                media.extend(descend(content, &[*b"mdia", *b"minf"]));
                for (kind, content) in Boxes::new(content) {
                    match &kind {
                        b"edts" => hide(kind, content),
                        b"mdia" => headers.extend(Boxes::new(content).find(*b"mdhd")),
                        _ => {}
                    }
                }
            }
            _ => {}
        }
    }
    patches.extend(headers.into_iter().filter_map(|header| {
        // Creation time, modification time and timescale precede the duration.
        let (at, length) = match header.first()? {
            1 => (4 + 8 + 8 + 4, 8),
            _ => (4 + 4 + 4 + 4, 4),
        };
        header.get(at..at + length).map(|duration| Patch {
            offset: offset_of(duration),
            bytes: vec![0; length],
        })
    }));
    for minf in media {
        let offset = offset_of(minf);
        let padded = with_padded_stts(minf);
        // Padding moves the sample entries, and later patches replace earlier ones.
        let layouts = hide_chan_boxes(padded.as_deref().unwrap_or(minf), offset);
        patches.extend(padded.map(|bytes| Patch { offset, bytes }));
        patches.extend(layouts);
        patches.extend(replace_codes(minf, offset));
    }
    patches
}

/// The code by which qtdemux knows the codec of a video sample entry with `code` and `boxes`. The
/// other codes are those that FFmpeg reads.
pub(super) fn usual_code(code: [u8; 4], mut boxes: Boxes<'_>) -> [u8; 4] {
    let has_record = boxes.any(|(kind, _)| matches!(&kind, b"avcC" | b"hvcC"));
    *match &code {
        b"aivx" | b"AVin" | b"avlg" | b"xalg" | b"rv64" if !has_record => b"ai12",
        b"aivx" | b"AVin" | b"avlg" | b"xalg" | b"rv64" | b"avc2" => b"avc1",
        b"avc4" => b"avc3",
        // With a record, it stands for Dolby Vision.
        b"dvh1" if !has_record => b"dvh5",
        b"dvh2" | b"dvh3" | b"dvh4" | b"dvhp" | b"dvhq" | b"AVd1" => b"dvh5",
        b"dvl " | b"dvlp" | b"AVdv" => b"dvcp",
        b"m1v " | b"m1v1" | b"mp1v" => b"mpeg",
        b"AVRn" => b"jpeg",
        b"MNG " => b"png ",
        b"svq1" => b"SVQ1",
        other => other,
    }
}

/// Gives each sample entry of a track its [`usual_code`].
fn replace_codes(minf: &[u8], minf_offset: u64) -> impl Iterator<Item = Patch> {
    /// Size of the fields before the boxes of a video sample entry (14496-12, 12.1.3).
    const FIXED: usize = 78;
    entries(minf).filter_map(move |(code, entry)| {
        let usual = usual_code(code, Boxes::new(entry.get(FIXED..)?));
        (usual != code).then(|| Patch {
            offset: minf_offset + offset_in(minf, entry) - 4,
            bytes: usual.to_vec(),
        })
    })
}

/// Only those [`patches`] that keep the channels of PCM tracks in the order of the file.
pub fn for_channel_order(moov: &[u8], moov_offset: u64) -> Vec<Patch> {
    Boxes::new(moov)
        .filter(|(kind, _)| kind == b"trak")
        .filter_map(|(_, trak)| descend(trak, &[*b"mdia", *b"minf"]))
        .flat_map(|minf| hide_chan_boxes(minf, moov_offset + offset_in(moov, minf)))
        .collect()
}

/// Whether a PCM track has more than two channels, and a layout by which qtdemux can reorder them.
pub fn has_surround_pcm(moov: &[u8]) -> bool {
    Boxes::new(moov)
        .filter(|(kind, _)| kind == b"trak")
        .filter_map(|(_, trak)| descend(trak, &[*b"mdia", *b"minf"]))
        .flat_map(pcm_entries)
        .any(|entry| channels(entry) > Some(2) && entry.windows(4).any(|kind| kind == b"chan"))
}

/// The number of channels in an audio sample entry. Version 2 has it in another field.
fn channels(entry: &[u8]) -> Option<u32> {
    if Reader::new(entry.get(8..)?).u16()? == 2 {
        Reader::new(entry.get(40..)?).u32()
    } else {
        Reader::new(entry.get(16..)?).u16().map(u32::from)
    }
}

fn entries(minf: &[u8]) -> Boxes<'_> {
    let entries = descend(minf, &[*b"stbl", *b"stsd"]).and_then(|stsd| stsd.get(8..));
    Boxes::new(entries.unwrap_or_default())
}

fn pcm_entries(minf: &[u8]) -> impl Iterator<Item = &[u8]> {
    entries(minf)
        .filter(|(kind, _)| PCM_ENTRIES.contains(&kind))
        .map(|(_, entry)| entry)
}

/// Hides the channel layout of a PCM track. From version 1.26, qtdemux uses it to reorder the
/// samples, and swaps the centre and the LFE of standard 5.1.
fn hide_chan_boxes(minf: &[u8], minf_offset: u64) -> Vec<Patch> {
    // The box's position depends on the version of the entry, and it can be inside `wave`.
    pcm_entries(minf)
        .flat_map(|entry| entry.windows(4))
        .filter(|kind| *kind == b"chan")
        .map(|kind| Patch {
            offset: minf_offset + offset_in(minf, kind),
            bytes: SKIPPED.to_vec(),
        })
        .collect()
}

fn offset_in(whole: &[u8], part: &[u8]) -> u64 {
    (part.as_ptr() as usize - whole.as_ptr() as usize) as u64
}

/// Whether `track` must be read through the index, because qtdemux can't read it correctly.
pub fn needs_reader(track: &Track<'_>) -> bool {
    is_too_long(track) || matches!(IsoPcm::of(track), Ok(Some(_)))
}

/// Whether qtdemux may refuse `track`, because it would need more than 200 MB to list its samples.
/// That is reached after 68 seconds at 96 kHz.
pub(crate) fn is_too_long(track: &Track<'_>) -> bool {
    matches!(&track.codec, b"lpcm" | b"ipcm" | b"fpcm")
        && track.samples.count() > SAMPLES_MAX as usize
}

/// Like [`patches`], for a demuxer that reads only the caps. Tracks that are [`is_too_long`] are
/// shortened.
pub fn for_caps(movie: &Movie<'_>, moov_offset: u64, track_ids: Option<&[u32]>) -> Vec<Patch> {
    let original = movie.bytes();
    let mut moov = Cow::Borrowed(original);
    let mut counts = Vec::new();
    let traks = Boxes::new(original).filter(|(kind, _)| kind == b"trak");
    for (_, trak) in traks {
        let id = Boxes::new(trak).find(*b"tkhd").and_then(track_id);
        let mut tracks = movie.tracks.iter();
        let stsz = descend(trak, &[*b"mdia", *b"minf", *b"stbl", *b"stsz"]);
        if let Some(count) = stsz.and_then(|stsz| stsz.get(8..12))
            && tracks.any(|track| Some(track.id) == id && is_too_long(track))
        {
            let at = count.as_ptr() as usize - original.as_ptr() as usize;
            let bytes = SHORTENED_SAMPLES.to_be_bytes();
            moov.to_mut()[at..at + 4].copy_from_slice(&bytes);
            counts.push(Patch {
                offset: moov_offset + at as u64,
                bytes: bytes.to_vec(),
            });
        }
    }
    // Later patches replace earlier ones, and the padded table moves the count.
    counts.extend(patches(&moov, moov_offset, track_ids));
    counts
}

/// The content of an audio track's `minf` box, with copies of the only `stts` entry after that
/// entry. The copies take the space of the `smhd` box, which qtdemux does not need. Returns `None`
/// if the samples differ in size or duration.
///
/// `qtdemux_merge_sample_table` in Debian 12 consumes the entry, and gives up without rewinding if
/// `stsc` has several entries. qtdemux then takes the timestamps from the 8 bytes after the entry.
/// Without the copies, that is arbitrary heap memory, and the track can end after one buffer.
fn with_padded_stts(minf: &[u8]) -> Option<Vec<u8>> {
    let stbl = Boxes::new(minf).find(*b"stbl")?;
    let sample_size = Boxes::new(stbl).find(*b"stsz")?.get(4..8)?;
    let stts = Boxes::new(stbl).find(*b"stts")?;
    let entry = stts.get(8..).filter(|entries| entries.len() == 8)?;
    if sample_size == [0; 4] {
        return None;
    }
    let mut tables = Vec::new();
    for (kind, content) in Boxes::new(stbl) {
        match &kind {
            b"stts" => push_box(&mut tables, kind, &[content, entry, entry].concat())?,
            _ => push_box(&mut tables, kind, content)?,
        }
    }
    let mut padded = Vec::new();
    for (kind, content) in Boxes::new(minf) {
        match &kind {
            b"smhd" => {}
            b"stbl" => push_box(&mut padded, kind, &tables)?,
            _ => push_box(&mut padded, kind, content)?,
        }
    }
    // The length differs for a track without `smhd`, such as video.
    (padded.len() == minf.len()).then_some(padded)
}

fn push_box(bytes: &mut Vec<u8>, kind: [u8; 4], content: &[u8]) -> Option<()> {
    bytes.extend(u32::try_from(content.len() + 8).ok()?.to_be_bytes());
    bytes.extend(kind);
    bytes.extend(content);
    Some(())
}

fn track_id(tkhd: &[u8]) -> Option<u32> {
    let mut reader = Reader::new(tkhd);
    let (version, _) = reader.version_flags()?;
    reader.skip(if version == 1 { 16 } else { 8 })?;
    reader.u32()
}

/// Applies `patches` to `bytes`, which were read at `offset`.
pub fn apply(patches: &[Patch], offset: u64, bytes: &mut [u8]) {
    for patch in patches {
        for (position, byte) in (patch.offset..).zip(&patch.bytes) {
            let target = position.checked_sub(offset);
            let target = target.and_then(|at| bytes.get_mut(usize::try_from(at).ok()?));
            if let Some(target) = target {
                *target = *byte;
            }
        }
    }
}

/// Whether any of `patches` changes bytes of `offset..offset + length`.
pub fn touches(patches: &[Patch], offset: u64, length: u64) -> bool {
    patches.iter().any(|patch| {
        patch.offset < offset + length && offset < patch.offset + patch.bytes.len() as u64
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn boxed(kind: [u8; 4], content: &[u8]) -> Vec<u8> {
        let size = u32::try_from(content.len() + 8).expect("small");
        [&size.to_be_bytes()[..], &kind, content].concat()
    }

    #[test]
    fn only_surround_pcm_with_a_layout_can_be_reordered() {
        for (codec, version, count, child, expected) in [
            (b"sowt", 0, 6, b"chan", true),
            (b"lpcm", 2, 6, b"chan", true),
            (b"lpcm", 2, 2, b"chan", false),
            (b"in24", 1, 2, b"chan", false),
            (b"sowt", 0, 6, b"free", false),
            (b"mp4a", 1, 6, b"chan", false),
        ] {
            let mut entry = vec![0_u8; 64];
            entry[9] = version;
            entry[17] = if version == 2 { 3 } else { count };
            entry[43] = count;
            entry.extend(boxed(*child, &[0; 16]));

            let mut moov = [vec![0; 8], boxed(*codec, &entry)].concat();
            for kind in [b"stsd", b"stbl", b"minf", b"mdia", b"trak"] {
                moov = boxed(*kind, &moov);
            }
            assert_eq!(has_surround_pcm(&moov), expected, "{codec:?} {count}");
        }
    }

    #[test]
    fn other_tracks_edit_lists_and_durations_are_hidden() {
        let track = |id: u8| {
            let tkhd = [&[0; 12][..], &[0, 0, 0, id], &[9; 8]].concat();
            let mdhd = [&[0; 16][..], &[7; 8]].concat();
            let parts = [
                boxed(*b"tkhd", &tkhd),
                boxed(*b"edts", &[1; 8]),
                boxed(*b"mdia", &boxed(*b"mdhd", &mdhd)),
            ];
            boxed(*b"trak", &parts.concat())
        };
        let moov = [boxed(*b"mvhd", &[5; 24]), track(1), track(2)].concat();
        let found = patches(&moov, 1000, Some(&[2]));
        let mut changed = moov.clone();
        // Read in two parts, split in the middle of a patch.
        let (head, tail) = changed.split_at_mut(21);
        apply(&found, 1000, head);
        apply(&found, 1021, tail);
        let kinds = |bytes: &[u8]| {
            let kinds = Boxes::new(bytes).map(|(kind, _)| kind);
            kinds.collect::<Vec<_>>()
        };
        assert_eq!(kinds(&changed), [*b"mvhd", *b"free", *b"trak"]);
        let kept = Boxes::new(&changed).find(*b"trak").expect("the second");
        assert_eq!(kinds(kept), [*b"tkhd", *b"free", *b"mdia"]);
        let mdhd = descend(kept, &[*b"mdia", *b"mdhd"]).expect("kept");
        assert_eq!(mdhd[16..], [0, 0, 0, 0, 7, 7, 7, 7]);
        assert_eq!(changed[8 + 16..8 + 20], [0; 4]);
        assert!(touches(&found, 1000, 40) && !touches(&found, 0, 1000));
        assert_eq!(patches(&moov, 0, None).len(), 1 + 2 * 2);
    }

    #[test]
    fn the_only_stts_entry_of_a_pcm_track_is_followed_by_copies() {
        let entry = [0, 0, 75, 0, 0, 0, 0, 1];
        let moov = |header: &[u8], entries: usize, sample_size: u8| {
            let stts = [&[0, 0, 0, 0, 0, 0, 0, 1][..], &entry.repeat(entries)].concat();
            let stsz = [0, 0, 0, 0, 0, 0, 0, sample_size, 0, 0, 75, 0];
            let tables = [boxed(*b"stts", &stts), boxed(*b"stsz", &stsz)].concat();
            let minf = [header, &boxed(*b"stbl", &tables)].concat();
            boxed(*b"trak", &boxed(*b"mdia", &boxed(*b"minf", &minf)))
        };
        let (smhd, vmhd) = (boxed(*b"smhd", &[0; 8]), boxed(*b"vmhd", &[0; 12]));
        let mut pcm = moov(&smhd, 1, 4);
        apply(&patches(&pcm, 1000, None), 1000, &mut pcm);
        assert_eq!(pcm, moov(&[], 3, 4));
        for other in [moov(&smhd, 1, 0), moov(&smhd, 2, 4), moov(&vmhd, 1, 4)] {
            assert_eq!(patches(&other, 1000, None), []);
        }
    }
}
