//! Pure: reasons to refuse a file before anything is decoded, and what a user can do about them.
//!
//! Every code is stable and has a row in `docs/reference/errors.md`.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::fmt::Display;

use container::pcm_file::PcmFile;
use container::timing::MAX_FRAME_RATE;
use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::media::FrameRate;

/// Maximum width and height of a frame in pixels.
pub(crate) const MAX_SIDE: u32 = 16_384;
/// Maximum number of pixels in a frame, 8192 x 8192. Decoders keep several frames, and at this size
/// their memory is still acceptable.
pub(crate) const MAX_PIXELS: u64 = 8192 * 8192;
/// Maximum number of pixels in a still image. Above [`MAX_PIXELS`], it is reduced for viewing.
pub(crate) const MAX_IMAGE_PIXELS: u64 = 250_000_000;
/// Maximum size of an image file, and of its decoded samples. Decoding needs a few copies at once.
pub(crate) const MAX_IMAGE_BYTES: u64 = 1 << 30;
/// Maximum duration in hours.
pub(crate) const MAX_HOURS: u64 = 24;
/// Maximum number of tracks of all kinds.
pub(crate) const MAX_TRACKS: usize = 64;
/// Maximum number of video tracks.
pub(crate) const MAX_VIDEO_TRACKS: usize = 8;

/// All error codes, for the test that checks that the manual documents each one.
#[cfg(test)]
pub(crate) const CODES: [&str; 21] = [
    "damaged",
    "empty_file",
    "encrypted",
    "frame_rate_too_high",
    "frames_lost",
    "incomplete_recording",
    "no_pictures",
    "no_sound",
    "no_video_track",
    "not_media",
    "picture_too_large",
    "playlist",
    "still_picture",
    "too_long",
    "too_many_tracks",
    "truncated",
    "undecodable",
    "source_unreadable",
    "unsupported_codec",
    "unsupported_container",
    "unsupported_edit",
];

/// A reason to refuse a file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Refusal {
    ChainedOgg,
    Damaged,
    /// Without its metadata, the frames are green and purple.
    DolbyVisionOnly,
    Empty,
    Encrypted,
    FrameRateTooHigh(FrameRate),
    /// The decoder outputs nothing for a frame, on a path that doesn't repeat frames.
    FramesLost {
        at_ms: u64,
    },
    IncompleteRecording,
    NoFrames,
    NoAudioSamples,
    NoVideoTrack,
    NotMedia,
    FrameTooLarge {
        width: u32,
        height: u32,
    },
    ImageTooLarge,
    Playlist,
    UnsupportedImage {
        name: String,
    },
    TooLong,
    TooManyTracks {
        video: bool,
    },
    Truncated {
        missing_bytes: u64,
    },
    TruncatedImage,
    Undecodable {
        codec: String,
    },
    UndecodableImage {
        format: &'static str,
    },
    Unreadable,
    UnsupportedCodec {
        name: String,
    },
    UnsupportedContainer {
        name: String,
    },
    UnsupportedEdit,
    /// GStreamer has no equivalent of the decoder's pixel format.
    UnsupportedPixelFormat {
        codec: String,
        format: String,
    },
    UnsupportedAudioCodec {
        name: String,
    },
}

impl Refusal {
    pub(crate) fn code(&self) -> FailureCode {
        match self {
            Self::Damaged => FailureCode::Damaged,
            Self::Empty => FailureCode::EmptyFile,
            Self::Encrypted => FailureCode::Encrypted,
            Self::FrameRateTooHigh(_) => FailureCode::FrameRateTooHigh,
            Self::FramesLost { .. } => FailureCode::FramesLost,
            Self::IncompleteRecording => FailureCode::IncompleteRecording,
            Self::NoFrames => FailureCode::NoFrames,
            Self::NoAudioSamples => FailureCode::NoAudioSamples,
            Self::NoVideoTrack => FailureCode::NoVideoTrack,
            Self::NotMedia => FailureCode::NotMedia,
            Self::FrameTooLarge { .. } | Self::ImageTooLarge => FailureCode::FrameTooLarge,
            Self::Playlist => FailureCode::Playlist,
            Self::UnsupportedImage { .. } => FailureCode::UnsupportedImage,
            Self::TooLong => FailureCode::TooLong,
            Self::TooManyTracks { .. } => FailureCode::TooManyTracks,
            Self::Truncated { .. } | Self::TruncatedImage => FailureCode::Truncated,
            Self::ChainedOgg | Self::Undecodable { .. } | Self::UndecodableImage { .. } => {
                FailureCode::Undecodable
            }
            Self::Unreadable => FailureCode::SourceUnreadable,
            Self::DolbyVisionOnly
            | Self::UnsupportedCodec { .. }
            | Self::UnsupportedAudioCodec { .. }
            | Self::UnsupportedPixelFormat { .. } => FailureCode::UnsupportedCodec,
            Self::UnsupportedContainer { .. } => FailureCode::UnsupportedContainer,
            Self::UnsupportedEdit => FailureCode::UnsupportedEdit,
        }
    }

    /// A message that states the problem and the remedy.
    fn message(&self) -> String {
        match self {
            Self::ChainedOgg => "This Ogg file contains several streams in a row (chained Ogg), which is not supported. Convert it to one stream, for example as WAV, FLAC or MP4, and upload the new file.".into(),
            Self::Damaged => "This file's index is damaged. Copy the file from the camera or card again, or re-export it.".into(),
            Self::DolbyVisionOnly => "This video can't be shown in its real colours, because its Dolby Vision profile, such as profile 5, has no HDR10, HLG or SDR base layer. Export it as HDR10 or Dolby Vision profile 8.".into(),
            Self::Empty => "This file is empty. Check the original and upload it again.".into(),
            Self::Encrypted => "This file is encrypted and cannot be read. Upload an unprotected copy.".into(),
            Self::FrameRateTooHigh(rate) => format!(
                "This video's frame rate is {} fps, but the maximum is {MAX_FRAME_RATE} fps. Export it at a lower frame rate.",
                rate.num().div_ceil(rate.den())
            ),
            Self::FramesLost { at_ms } => format!(
                "Frame data is missing around {}, possibly because of an interrupted copy or a failing card. Copy the file from its source again and compare the two copies.",
                protocol::time::clock(*at_ms)
            ),
            Self::IncompleteRecording => "This recording was never finalised and has no index, which can happen when a camera loses power. Repair it with the manufacturer's recovery tool and upload the repaired file.".into(),
            Self::NoFrames => "This file's video track has no frames. Check the original and export it again.".into(),
            Self::NoAudioSamples => "This file's audio track is empty. Check the original and export it again.".into(),
            Self::NoVideoTrack => "This file has no playable video or audio track. Check the original and export it again.".into(),
            Self::NotMedia => "Unsupported file type. Check that you selected a video, audio or image file.".into(),
            Self::FrameTooLarge { width, height } => format!(
                "This video's resolution is {width} x {height}, but the maximum is {MAX_SIDE} pixels per side and 67 megapixels in total. Export it at a lower resolution."
            ),
            Self::Playlist => "This file is a playlist and contains no media. Upload the media file itself.".into(),
            Self::ImageTooLarge => format!(
                "This image is too large: the maximum is {} megapixels, and {} GiB both as a file and uncompressed. Export it at a lower resolution or bit depth.",
                MAX_IMAGE_PIXELS / 1_000_000,
                MAX_IMAGE_BYTES >> 30
            ),
            Self::TruncatedImage => "This image is incomplete: the end of the file is missing. Copy it again and upload the complete file.".into(),
            Self::UndecodableImage { format } => format!(
                "This {format} image could not be decoded. It is either damaged or uses an unsupported variant of the format. Export it again."
            ),
            Self::UnsupportedImage { name } => format!(
                "Unsupported image format: {name}. Export the image as an 8-bit RGB JPEG or PNG."
            ),
            Self::TooLong => format!("This video is longer than the maximum of {MAX_HOURS} hours. Split it and upload the parts."),
            Self::TooManyTracks { video: true } => format!(
                "This file has more than {MAX_VIDEO_TRACKS} video tracks. Export it with only the track you need."
            ),
            Self::TooManyTracks { video: false } => format!(
                "This file has more than {MAX_TRACKS} tracks. Export it with only the tracks you need."
            ),
            Self::Truncated { missing_bytes } => format!(
                "This file is incomplete: at least {} are missing from the end. Copy it again and upload the complete file.",
                bytes(*missing_bytes)
            ),
            Self::Undecodable { codec } => format!(
                "This {codec} video could not be decoded. It is either damaged or uses an unsupported variant of the codec. Export it again, for example as H.264."
            ),
            Self::Unreadable => "The original could not be read. Check the storage, and that the node has permission to read the file.".into(),
            Self::UnsupportedCodec { name } => format!(
                "Unsupported video codec: {name}. Export the video as H.264, HEVC, ProRes or AV1."
            ),
            Self::UnsupportedContainer { name } => format!(
                "Unsupported container format: {name}. Rewrap the file as MP4, MOV or MKV."
            ),
            Self::UnsupportedAudioCodec { name } => format!(
                "Unsupported audio codec: {name}. Export the audio as WAV, FLAC or AAC."
            ),
            Self::UnsupportedPixelFormat { codec, format } => format!(
                "This {codec} video's pixel format is not supported: {format}. Export it as 10-bit YUV 4:2:2, or as ProRes 4444 if it has an alpha channel."
            ),
            Self::UnsupportedEdit => "This file's edit list contains speed changes, which are not supported. Export it again with the speed changes rendered in.".into(),
        }
    }

    /// Converts the refusal to a failure with technical details.
    pub(crate) fn with_detail(&self, detail: impl Into<String>) -> Failure {
        let class = match self {
            Self::Unreadable => FailureClass::Resource,
            _ => FailureClass::Input,
        };
        Failure::new(class, self.code(), self.message(), detail)
    }
}

impl From<Refusal> for Failure {
    fn from(refusal: Refusal) -> Self {
        refusal.with_detail("")
    }
}

/// The failure for a source that can't be read. Unlike other refusals, it is tried again.
pub(crate) fn source_unreadable(error: impl Display) -> Failure {
    Refusal::Unreadable.with_detail(error.to_string())
}

/// Checks width, height and area. A size of zero is refused as well.
pub(crate) fn check_dimensions(width: u32, height: u32) -> Result<(), Refusal> {
    let pixels = u64::from(width) * u64::from(height);
    if width.max(height) > MAX_SIDE || pixels > MAX_PIXELS {
        return Err(Refusal::FrameTooLarge { width, height });
    }
    if pixels == 0 {
        return Err(Refusal::NoFrames);
    }
    Ok(())
}

pub(crate) fn check_tracks(all: usize, video: usize) -> Result<(), Refusal> {
    if video > MAX_VIDEO_TRACKS {
        return Err(Refusal::TooManyTracks { video: true });
    }
    if all > MAX_TRACKS {
        return Err(Refusal::TooManyTracks { video: false });
    }
    Ok(())
}

pub(crate) fn check_time(rate: FrameRate, duration_ns: u64) -> Result<(), Refusal> {
    if u64::from(rate.num()) > u64::from(MAX_FRAME_RATE) * u64::from(rate.den()) {
        return Err(Refusal::FrameRateTooHigh(rate));
    }
    if duration_ns > MAX_HOURS * 3_600_000_000_000 {
        return Err(Refusal::TooLong);
    }
    Ok(())
}

/// Formats a size in a suitable unit.
fn bytes(count: u64) -> String {
    match count {
        0..10_000 => format!("{count} bytes"),
        10_000..10_000_000 => format!("{} kB", count / 1000),
        10_000_000..10_000_000_000 => format!("{} MB", count / 1_000_000),
        _ => format!("{} GB", count / 1_000_000_000),
    }
}

/// The file type according to its magic bytes. GStreamer's typefind must agree with it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Magic {
    /// WAV or AIFF.
    Pcm,
    Flac,
    /// MPEG audio frames, or ID3 tags followed by audio.
    MpegAudio,
    Asf,
    Avi,
    Dv,
    Flv,
    Matroska,
    Mp4,
    Mxf,
    Ogg,
    Playlist,
    ProgramStream,
    TransportStream,
}

impl Magic {
    /// Detects the type from the first [`Self::HEAD_BYTES`] bytes, or from all bytes of a shorter
    /// file.
    pub(crate) fn of(head: &[u8]) -> Option<Self> {
        let kind = head.get(4..8);
        let boxes: [&[u8]; 8] = [
            b"ftyp", b"moov", b"mdat", b"wide", b"free", b"skip", b"pnot", b"styp",
        ];
        if kind.is_some_and(|kind| boxes.contains(&kind)) {
            return Some(Self::Mp4);
        }
        if PcmFile::has_signature(head) {
            return Some(Self::Pcm);
        }
        if head.starts_with(b"fLaC") {
            return Some(Self::Flac);
        }
        // An MPEG audio frame starts with eleven set bits (ISO/IEC 11172-3, 2.4.2.3). The upper
        // bound excludes the UTF-16 byte order mark.
        if head.starts_with(b"ID3") || matches!(head, [0xff, 0xe0..=0xfd, ..]) {
            return Some(Self::MpegAudio);
        }
        if head.starts_with(&[0x1a, 0x45, 0xdf, 0xa3]) {
            return Some(Self::Matroska);
        }
        if head.starts_with(b"RIFF") && head.get(8..11) == Some(b"AVI") {
            return Some(Self::Avi);
        }
        if head.starts_with(&[0x30, 0x26, 0xb2, 0x75, 0x8e, 0x66, 0xcf, 0x11]) {
            return Some(Self::Asf);
        }
        // The header block of a DIF sequence, for 525 or 625 lines (IEC 61834-2).
        if matches!(head, [0x1f, 0x07, 0x00, 0x3f | 0xbf, ..]) {
            return Some(Self::Dv);
        }
        if head.starts_with(b"FLV\x01") {
            return Some(Self::Flv);
        }
        if head.starts_with(b"OggS") {
            return Some(Self::Ogg);
        }
        // A partition pack after a run-in of less than 64 KiB (SMPTE ST 377-1, 6.5).
        let partition = [
            0x06, 0x0e, 0x2b, 0x34, 0x02, 0x05, 0x01, 0x01, 0x0d, 0x01, 0x02,
        ];
        if find(head, &partition).is_some() {
            return Some(Self::Mxf);
        }
        if is_transport_stream(head) {
            return Some(Self::TransportStream);
        }
        if head.starts_with(&[0, 0, 1, 0xba]) {
            return Some(Self::ProgramStream);
        }
        is_playlist(head).then_some(Self::Playlist)
    }

    pub(crate) const HEAD_BYTES: u64 = 64 * 1024 + 32;
}

/// Checks for four sync bytes spaced 188, 192 or 204 bytes apart.
fn is_transport_stream(head: &[u8]) -> bool {
    [188, 192, 204].iter().any(|size| {
        (0..*size).any(|start| (0..4).all(|packet| head.get(start + packet * size) == Some(&0x47)))
    })
}

fn is_playlist(head: &[u8]) -> bool {
    let start = head.get(..512).unwrap_or(head).to_ascii_lowercase();
    let start = start.strip_prefix(b"\xef\xbb\xbf").unwrap_or(&start);
    let first: [&[u8]; 6] = [
        b"#extm3u",
        b"[playlist]",
        b"v=0",
        b"ffconcat",
        b"<asx",
        b"[reference]",
    ];
    let tags: [&[u8]; 4] = [b"<mpd", b"<smoothstreamingmedia", b"<smil", b"<playlist"];
    first.iter().any(|pattern| start.starts_with(pattern))
        || tags.iter().any(|pattern| find(start, pattern).is_some())
}

fn find(bytes: &[u8], pattern: &[u8]) -> Option<usize> {
    bytes
        .windows(pattern.len())
        .position(|window| window == pattern)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_up_to_the_limits_are_accepted() {
        assert_eq!(check_dimensions(8192, 8192), Ok(()));
        assert_eq!(check_dimensions(16_384, 4096), Ok(()));
        assert!(check_dimensions(16_385, 2).is_err());
        assert!(check_dimensions(8193, 8192).is_err());
        assert!(check_dimensions(u32::MAX, u32::MAX).is_err());
        assert_eq!(check_dimensions(0, 5), Err(Refusal::NoFrames));
        assert_eq!(check_tracks(64, 8), Ok(()));
        assert!(check_tracks(65, 1).is_err());
        assert!(check_tracks(9, 9).is_err());
        let rate = |num, den| FrameRate::new(num, den).expect("not zero");
        assert_eq!(check_time(rate(240, 1), 86_400_000_000_000), Ok(()));
        assert!(check_time(rate(240_001, 1000), 1).is_err());
        assert_eq!(
            check_time(rate(25, 1), 86_400_000_000_001),
            Err(Refusal::TooLong)
        );
    }

    #[test]
    fn every_refusal_has_a_code_and_a_message() {
        let rate = FrameRate::new(500, 1).expect("not zero");
        let all = [
            Refusal::Damaged,
            Refusal::Empty,
            Refusal::Encrypted,
            Refusal::FrameRateTooHigh(rate),
            Refusal::FramesLost { at_ms: 3_725_000 },
            Refusal::IncompleteRecording,
            Refusal::NoFrames,
            Refusal::NoAudioSamples,
            Refusal::NoVideoTrack,
            Refusal::NotMedia,
            Refusal::FrameTooLarge {
                width: 20_000,
                height: 20_000,
            },
            Refusal::ImageTooLarge,
            Refusal::Playlist,
            Refusal::UnsupportedImage {
                name: "HEIC".into(),
            },
            Refusal::TooLong,
            Refusal::TooManyTracks { video: true },
            Refusal::Truncated {
                missing_bytes: 123_456_789,
            },
            Refusal::TruncatedImage,
            Refusal::ChainedOgg,
            Refusal::Undecodable {
                codec: "h264".into(),
            },
            Refusal::UndecodableImage { format: "PNG" },
            Refusal::Unreadable,
            Refusal::UnsupportedCodec {
                name: "DNxHR".into(),
            },
            Refusal::UnsupportedAudioCodec {
                name: "dolby".into(),
            },
            Refusal::UnsupportedContainer { name: "asf".into() },
            Refusal::UnsupportedEdit,
        ];
        let mut codes: Vec<_> = all.iter().map(|it| it.code().to_string()).collect();
        // Video, audio and images share some codes.
        codes.dedup();
        assert_eq!(codes, CODES);
        for refusal in all {
            let message = Failure::from(refusal).message;
            assert!(message.ends_with('.') && message.len() > 40, "{message}");
        }
    }

    #[test]
    fn file_types_are_recognised_by_their_first_bytes() {
        for (head, expect) in [
            (&b"\0\0\0\x18ftypisom"[..], Some(Magic::Mp4)),
            (b"#EXTM3U\n#EXT-X-VERSION:3", Some(Magic::Playlist)),
            (b"<?xml version='1.0'?><MPD>", Some(Magic::Playlist)),
            (
                b"ffconcat version 1.0\nfile /etc/passwd",
                Some(Magic::Playlist),
            ),
            (b"RIFF\0\0\0\0AVI LIST", Some(Magic::Avi)),
            (b"RIFF\0\0\0\0WAVEfmt ", Some(Magic::Pcm)),
            (b"FORM\0\0\0\0AIFCFVER", Some(Magic::Pcm)),
            (b"fLaC\0\0\0\x22", Some(Magic::Flac)),
            (b"ID3\x04\0\0", Some(Magic::MpegAudio)),
            (b"\xff\xfb\x90\x44", Some(Magic::MpegAudio)),
            (b"just some text", None),
            (b"", None),
        ] {
            assert_eq!(Magic::of(head), expect);
        }
        let packets: Vec<u8> = (0..900)
            .map(|n| if n % 188 == 0 { 0x47 } else { 0 })
            .collect();
        assert_eq!(Magic::of(&packets), Some(Magic::TransportStream));
        assert_eq!(Magic::of(&packets[100..]), Some(Magic::TransportStream));
    }
}
