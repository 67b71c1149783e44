//! Pure: recognises image formats by their signatures.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

/// Extensions of camera raw stills that have the signature of a TIFF or MP4 file.
const RAW_EXTENSIONS: [&str; 14] = [
    "3fr", "arw", "cr2", "cr3", "dcr", "dng", "erf", "fff", "iiq", "nef", "nrw", "pef", "sr2",
    "srw",
];

/// The name under which camera raw stills are refused.
pub(super) const CAMERA_RAW: &str = "camera raw";

/// A supported image format.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Format {
    Gif,
    Jpeg,
    Png,
    Tiff,
    WebP,
}

impl Format {
    /// Number of bytes at the start of a file that identify its format.
    pub(crate) const HEAD_BYTES: u64 = 16;

    pub(crate) fn of(head: &[u8]) -> Option<Self> {
        match head {
            [b'G', b'I', b'F', b'8', b'7' | b'9', b'a', ..] => Some(Self::Gif),
            [0xff, 0xd8, 0xff, ..] => Some(Self::Jpeg),
            [0x89, b'P', b'N', b'G', ..] => Some(Self::Png),
            [b'I', b'I', 42 | 43, 0, ..] | [b'M', b'M', 0, 42 | 43, ..] => Some(Self::Tiff),
            [b'R', b'I', b'F', b'F', ..] if head.get(8..12) == Some(b"WEBP") => Some(Self::WebP),
            _ => None,
        }
    }

    /// The name in `Probe::container`.
    pub(crate) const fn container(self) -> &'static str {
        match self {
            Self::Gif => "gif",
            Self::Jpeg => "jpeg",
            Self::Png => "png",
            Self::Tiff => "tiff",
            Self::WebP => "webp",
        }
    }

    /// The name in messages.
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Gif => "GIF",
            Self::Jpeg => "JPEG",
            Self::Png => "PNG",
            Self::Tiff => "TIFF",
            Self::WebP => "WebP",
        }
    }
}

/// The name of the format, if the file is an image that can't be decoded.
pub(crate) fn unsupported(head: &[u8], filename: &str) -> Option<&'static str> {
    const SIGNATURES: [(usize, &[u8], &str); 17] = [
        (0, b"8BPS", "Photoshop (PSD)"),
        (0, b"\x76\x2f\x31\x01", "OpenEXR"),
        (0, b"SDPX", "DPX"),
        (0, b"XPDS", "DPX"),
        (0, b"\xff\x0a", "JPEG XL"),
        (0, b"\0\0\0\x0cJXL ", "JPEG XL"),
        (0, b"FUJIFILMCCD-RAW", CAMERA_RAW),
        (0, b"II\x2a\0\x10\0\0\0CR", CAMERA_RAW),
        (0, b"II\x1a\0\0\0HEAPCCDR", CAMERA_RAW),
        (0, b"IIRO", CAMERA_RAW),
        (0, b"IIRS", CAMERA_RAW),
        (0, b"MMOR", CAMERA_RAW),
        (0, b"IIU\0", CAMERA_RAW),
        (4, b"ftypheic", "HEIC"),
        (4, b"ftypheix", "HEIC"),
        (4, b"ftypmif1", "HEIF"),
        (4, b"ftypavif", "AVIF"),
    ];
    let has = |offset: usize, signature: &[u8]| {
        head.get(offset..)
            .is_some_and(|it| it.starts_with(signature))
    };
    let extension = filename.rsplit_once('.').map_or("", |(_, it)| it);
    let is_raw = RAW_EXTENSIONS.contains(&extension.to_ascii_lowercase().as_str())
        && (Format::of(head) == Some(Format::Tiff) || has(4, b"ftypcrx "));
    let found = SIGNATURES.iter().find(|(at, bytes, _)| has(*at, bytes));
    found.map_or_else(|| is_raw.then_some(CAMERA_RAW), |it| Some(it.2))
}
