//! Pure: finds the audio tracks of a programme, including those that tsdemux doesn't expose.

use std::io::{self, Read};
use std::ops::RangeInclusive;

use super::Survey;
use super::clock::Clock;
use super::table::{Stream, Table};

/// Stream types of MPEG audio, of the Dolby and DTS codecs, and of encrypted HLS audio.
const AUDIO_TYPES: [u8; 18] = [
    0x03, 0x04, 0x0f, 0x11, 0x1c, 0x2d, 0x2e, 0x81, 0x82, 0x83, 0x84, 0x85, 0x86, 0x87, 0x8a, 0xc1,
    0xc2, 0xcf,
];
/// Stream ids of MPEG audio.
const AUDIO_IDS: RangeInclusive<u8> = 0xc0..=0xdf;

/// A track that has packets, and is or may be audio.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct ListedAudio {
    pub pid: u16,
    /// False for a private stream that doesn't declare its content.
    pub is_certain: bool,
}

impl ListedAudio {
    /// The tracks that the demuxer is given: those of the first programme table in `file`, or
    /// those of its rewritten programme if `is_rewritten` is set.
    pub fn read(file: impl Read, is_rewritten: bool) -> io::Result<Vec<Self>> {
        let survey = Survey::read(file, &mut Clock::default())?;
        if is_rewritten && let Some(rewrite) = survey.rewrite() {
            return Ok(rewrite.audio);
        }
        let first = survey.periods.first();
        Ok(first.map_or_else(Vec::new, |period| survey.audio(&period.table)))
    }
}

impl Survey {
    /// The tracks of `table`. Cue messages and some subtitles share stream types with audio, but
    /// are not sent in PES packets.
    pub(super) fn audio(&self, table: &Table) -> Vec<ListedAudio> {
        let is_blu_ray = registration(&table.descriptors) == Some(b"HDMV");
        let listed = |stream: &Stream| {
            let is_certain = match (stream.kind, *self.stream_ids.get(&stream.pid)?) {
                (kind, id) if AUDIO_TYPES.contains(&kind) || AUDIO_IDS.contains(&id) => true,
                // HDV cameras use 0xa1 for metadata.
                (0x80 | 0xa1 | 0xa2, _) if is_blu_ray => true,
                (0x06, _) => is_private_audio(&stream.descriptors)?,
                _ => return None,
            };
            let pid = stream.pid;
            Some(ListedAudio { pid, is_certain })
        };
        table.streams.iter().filter_map(listed).collect()
    }
}

/// Whether the descriptors of a private stream declare audio; `None` if they declare other content.
fn is_private_audio(descriptors: &[Vec<u8>]) -> Option<bool> {
    let mut is_audio = match registration(descriptors) {
        Some(b"AC-3" | b"AC-4" | b"EAC3" | b"BSSD" | b"Opus" | [b'D', b'T', b'S', _]) => true,
        Some(b"KLVA" | b"ID3 " | b"VANC") => return None,
        _ => false,
    };
    for descriptor in descriptors {
        match descriptor[..] {
            // Teletext, DVB subtitles and TTML subtitles (ETSI EN 300 468, 6.1 and 6.3).
            [0x56 | 0x59, ..] | [0x7f, _, 0x20, ..] => return None,
            // AC-3, E-AC-3 and DTS; DTS-HD, AC-4 and DTS-UHD.
            [0x6a | 0x7a | 0x7b, ..] | [0x7f, _, 0x0e | 0x15 | 0x21, ..] => is_audio = true,
            _ => {}
        }
    }
    Some(is_audio)
}

/// The format identifier in the registration descriptor.
fn registration(descriptors: &[Vec<u8>]) -> Option<&[u8; 4]> {
    descriptors.iter().find_map(|it| match &it[..] {
        [0x05, _, rest @ ..] => rest.first_chunk(),
        _ => None,
    })
}
