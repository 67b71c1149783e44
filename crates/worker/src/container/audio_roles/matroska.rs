//! Reads the flags of the audio tracks in a Matroska or WebM file (RFC 9559, 5.1.4.1).

use protocol::media::audio_roles::{Purpose, TrackRole};
use protocol::media::ebml::{TRACKS, Vint};

use crate::container::matroska::{Children, number};

const TRACK_TYPE: u32 = 0x83;
const AUDIO: u64 = 2;
const DEFAULT: u32 = 0x88;
const ENABLED: u32 = 0xb9;
const PURPOSES: [(u32, Purpose); 3] = [
    (0x55af, Purpose::Commentary),
    (0x55ac, Purpose::Description),
    (0x55ab, Purpose::HearingImpaired),
];

/// The role of each audio track in `head`, the start of a file; `None` if it has no track list.
pub fn roles(head: &[u8]) -> Option<Vec<TrackRole>> {
    let mut elements = Children(head);
    elements.next()?;
    // Enter the segment without its size, which is unknown or larger than `head`.
    let (_, segment) = Vint::parse(elements.0.get(4..)?).ok()?;
    let (_, tracks) = Children(segment).find(|(id, _)| *id == TRACKS)?;
    Some(Children(tracks).filter_map(|(_, it)| role(it)).collect())
}

fn role(track: &[u8]) -> Option<TrackRole> {
    let value = |target: u32| number(Children(track).find(|(id, _)| *id == target)?.1);
    let purpose = PURPOSES.iter().find(|(id, _)| value(*id) == Some(1));
    (value(TRACK_TYPE)? == AUDIO).then(|| TrackRole {
        is_default: value(DEFAULT) != Some(0),
        is_disabled: value(ENABLED) == Some(0),
        purpose: purpose.map_or(Purpose::Main, |(_, purpose)| *purpose),
        ..TrackRole::default()
    })
}
