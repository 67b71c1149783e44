//! Pure: finds the tracks of a programme, including those that tsdemux doesn't expose.

use std::io::{self, Read};
use std::ops::RangeInclusive;

use protocol::media::audio_roles::Purpose;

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
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct ListedAudio {
    pub pid: u16,
    /// `None` for a private stream that doesn't declare its content.
    pub codec: Option<String>,
    pub purpose: Purpose,
}

/// The tracks that the demuxer is given.
#[derive(Debug, Default)]
pub struct Listing {
    pub audio: Vec<ListedAudio>,
    /// The codec of a video track whose stream type is not supported.
    pub unknown_video: Option<String>,
    /// Whether the file has no programme map table.
    pub is_guessed: bool,
}

impl Listing {
    /// Lists the first programme table in `file`, or the one that replaces it if `is_rewritten` is
    /// set.
    pub fn read(file: impl Read, is_rewritten: bool) -> io::Result<Self> {
        let survey = Survey::read(file, &mut Clock::default())?;
        let first = survey.periods.first().map(|period| period.table.clone());
        let Some(table) = first.or_else(|| survey.contents.table().filter(|_| is_rewritten)) else {
            return Ok(Self::default());
        };
        let rewrite = survey.rewrite().filter(|_| is_rewritten);
        Ok(Self {
            audio: rewrite.map_or_else(|| survey.audio(&table), |rewrite| rewrite.audio),
            unknown_video: table.streams.iter().find_map(|it| survey.unknown_video(it)),
            is_guessed: survey.periods.is_empty(),
        })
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
            let (pid, codec) = (stream.pid, is_certain.then(|| codec_name(stream)));
            Some(ListedAudio {
                pid,
                codec,
                purpose: purpose(&stream.descriptors),
            })
        };
        table.streams.iter().filter_map(listed).collect()
    }

    fn unknown_video(&self, stream: &Stream) -> Option<String> {
        let is_video = matches!(self.stream_ids.get(&stream.pid)?, 0xe0..=0xef)
            || matches!(stream.kind, 0x21 | 0x32)
            || registration(&stream.descriptors) == Some(b"AV01");
        (is_video && !stream.is_video()).then(|| codec_name(stream))
    }
}

/// Names the codecs that tsdemux may not expose.
fn codec_name(stream: &Stream) -> String {
    let has_tag = |tag: u8| stream.descriptors.iter().any(|it| it[0] == tag);
    let name = match (stream.kind, registration(&stream.descriptors)) {
        (_, Some(b"AV01")) => "AV1 in a transport stream",
        (_, Some(b"AC-4")) => "AC-4",
        (0x82 | 0x85 | 0x86 | 0x8a | 0xa2, _) | (_, Some([b'D', b'T', b'S', _])) => "DTS",
        (0x06, _) if has_tag(0x7b) => "DTS",
        (0x1c, _) => "MPEG-4 audio",
        (0x21, _) => "JPEG 2000 in a transport stream",
        (0x2d | 0x2e, _) => "MPEG-H",
        (0x32, _) => "JPEG XS",
        (0x33, _) => "VVC",
        (0x42 | 0xd2 | 0xd4, _) => "AVS",
        (0x83, _) => "TrueHD",
        (0xc1 | 0xc2 | 0xcf, _) => "encrypted HLS audio",
        (kind, _) => return format!("stream type {kind:#04x}"),
    };
    name.to_owned()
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

/// The audio type in the language descriptor (ISO/IEC 13818-1, 2.6.19), or the editorial
/// classification in the supplementary audio descriptor (ETSI EN 300 468, 6.4.11).
fn purpose(descriptors: &[Vec<u8>]) -> Purpose {
    let found = descriptors.iter().find_map(|it| match it[..] {
        [0x0a, _, _, _, _, 1, ..] => Some(Purpose::Effects),
        [0x0a, _, _, _, _, 2, ..] => Some(Purpose::HearingImpaired),
        [0x0a, _, _, _, _, 3, ..] => Some(Purpose::Description),
        [0x7f, _, 0x06, flags, ..] => match flags >> 2 & 31 {
            1 | 3 => Some(Purpose::Description),
            2 => Some(Purpose::HearingImpaired),
            _ => None,
        },
        _ => None,
    });
    found.unwrap_or_default()
}

/// The format identifier in the registration descriptor.
fn registration(descriptors: &[Vec<u8>]) -> Option<&[u8; 4]> {
    descriptors.iter().find_map(|it| match &it[..] {
        [0x05, _, rest @ ..] => rest.first_chunk(),
        _ => None,
    })
}
