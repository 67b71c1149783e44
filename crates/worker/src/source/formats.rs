//! Supported containers, and the names of codecs.

use super::Error;

/// The field that marks the caps of the audio tracks in DV frames.
pub(crate) const DV_AUDIO_FIELD: &str = "in-dv-frames";
/// The caps of AES3 audio in a transport stream (SMPTE ST 302).
const S302M: &str = "audio/x-smpte-302m";

/// A supported container.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Container {
    /// The container's name, as stored in `Probe::container`.
    pub name: &'static str,
    pub demuxer: &'static str,
}

/// The demuxer of each container, which goes by any of these names.
const DEMUXERS: [(&str, &[&str]); 12] = [
    ("qtdemux", &["mp4", "mov", "m4v", "3gp"]),
    ("matroskademux", &["mkv", "matroska", "webm"]),
    ("tsdemux", &["ts", "m2ts", "mts"]),
    ("mpegpsdemux", &["ps", "mpg"]),
    ("avidemux", &["avi"]),
    ("mxfdemux", &["mxf"]),
    ("flvdemux", &["flv"]),
    ("oggdemux", &["ogg"]),
    ("asfdemux", &["asf", "wmv"]),
    ("dvdemux", &["dv"]),
    // The worker itself reads linear PCM WAV files and all AIFF files.
    ("wavparse", &["wav", "aiff"]),
    // parsebin detects the format that follows the tags.
    ("parsebin", &["aac", "flac", "mp3"]),
];

impl Container {
    pub(crate) fn named(name: &str) -> Result<Self, Error> {
        let found = DEMUXERS.into_iter().find_map(|(demuxer, names)| {
            let name = names.iter().copied().find(|known| *known == name)?;
            Some(Self { name, demuxer })
        });
        found.ok_or_else(|| Error::Container(name.to_owned()))
    }

    /// Identifies the container from the result of GStreamer's typefind; `None` if it is not
    /// supported.
    pub(crate) fn of(caps: &gst::Caps) -> Option<Self> {
        let structure = caps.structure(0)?;
        let name = match structure.name().as_str() {
            // Report MP4 for now. The file's brand later decides between MP4 and MOV.
            "video/quicktime" | "audio/x-m4a" | "application/x-3gp" => "mp4",
            "video/x-matroska" | "video/x-matroska-3d" | "audio/x-matroska" => "mkv",
            "video/webm" | "audio/webm" => "webm",
            "video/mpegts" => "ts",
            "video/mpeg" if structure.get::<bool>("systemstream") == Ok(true) => "ps",
            "video/x-msvideo" => "avi",
            "application/mxf" => "mxf",
            "video/x-flv" => "flv",
            "application/ogg" | "video/ogg" | "audio/ogg" => "ogg",
            "video/x-ms-asf" => "asf",
            "video/x-dv" => "dv",
            "audio/x-flac" => "flac",
            "audio/mpeg" if structure.get::<i32>("mpegversion") == Ok(1) => "mp3",
            "audio/mpeg" => "aac",
            // The real format is only known once the ID3 tags have been skipped.
            "application/x-id3" => "mp3",
            _ => return None,
        };
        Self::named(name).ok()
    }

    /// Whether the demuxer outputs one frame at a time, with its own timestamp.
    pub(crate) fn is_packetised(self) -> bool {
        is_packetised(self.name)
    }
}

/// Like [`Container::is_packetised`], for the name of a container.
pub(crate) fn is_packetised(name: &str) -> bool {
    matches!(name, "mp4" | "mov" | "mkv" | "webm" | "flv")
}

/// The container's identifier of the codec that `caps` describe, or else GStreamer's name for it.
pub(crate) fn codec_id(caps: &gst::StructureRef) -> String {
    let number = |field: &str| {
        let signed = caps.get::<i32>(field).map(i32::cast_unsigned);
        signed.or_else(|_| caps.get::<u32>(field)).ok()
    };
    let text = |field: &str| caps.get::<String>(field).ok();
    let name = caps.name().as_str();
    // AVI and ASF identify video by a four-character code, and audio by a WAVE format tag. Matroska
    // can contain either, or has an identifier of its own.
    let fourcc = number("fourcc").map(|code| code.to_le_bytes().map(char::from));
    let tag = number("codec_id").or_else(|| number("format"));
    let id = fourcc
        .map(String::from_iter)
        .or_else(|| text("fourcc"))
        .or_else(|| tag.map(|tag| format!("wave_format_{tag:#06x}")))
        .or_else(|| text("codec-id"))
        .filter(|id| name.ends_with("-unknown") && !id.is_empty());
    let id = id.unwrap_or_else(|| name.trim_start_matches("video/x-gst-fourcc-").to_owned());
    // The identifier comes from the file, and a probe's codec names are short and printable.
    let printable = |letter: char| {
        if letter.is_ascii_graphic() {
            letter
        } else {
            '_'
        }
    };
    id.chars().take(48).map(printable).collect()
}

/// Common name of an unsupported codec.
pub(crate) fn display_name(fourcc_or_caps: &str) -> String {
    let known = match fourcc_or_caps {
        "aprn" | "aprh" => "ProRes RAW",
        "Hap1" | "Hap5" | "HapY" | "HapM" | "HapA" | "Hap7" | "HapH" => "Hap",
        "R3D " => "REDCODE",
        "braw" => "Blackmagic RAW",
        "vvc1" | "vvi1" | "V_MPEGI/ISO/VVC" => "VVC",
        "CUVC" | "CHQX" => "Grass Valley HQ",
        // Demuxers don't pass on the pixel format. AVI's code for RGB is four zeros.
        "raw" | "raw " => "uncompressed greyscale, indexed colour or 64-bit RGB in MOV",
        "____" => "uncompressed RGB in AVI with other than 24 or 32 bits per pixel",
        "V_UNCOMPRESSED" => "uncompressed video in Matroska other than I420, YUY2 or UYVY",
        "FFVH" => "FFVHuff",
        "video/x-dirac" => "VC-2",
        known if known.starts_with("SHQ") => "SpeedHQ",
        known if known.starts_with("M8") || known == "MAGY" => "MagicYUV",
        "video/x-wmv" => "Windows Media Video",
        known if known.starts_with("UL") || known.starts_with("UQ") => "Ut Video",
        _ => return format!("`{fourcc_or_caps}`"),
    };
    known.to_owned()
}

/// The codec name, as in `AudioTrack::codec`. An unknown codec keeps GStreamer's name.
pub(crate) fn audio_name(caps: &gst::CapsRef) -> String {
    let Some(structure) = caps.structure(0) else {
        return "unknown".to_owned();
    };
    let name = structure.name().as_str();
    let number = |field| structure.get::<i32>(field).unwrap_or(0);
    let text = |field| structure.get::<&str>(field).unwrap_or_default();
    let short = match name {
        "audio/mpeg" => match (number("mpegversion"), number("layer")) {
            (2 | 4, _) if text("stream-format") == "loas" => "aac_latm",
            (2 | 4, _) => "aac",
            (_, 1) => "mp1",
            (_, 2) => "mp2",
            _ => "mp3",
        },
        "audio/x-raw" if structure.has_field(DV_AUDIO_FIELD) => {
            protocol::media::probe::AudioTrack::DV_PCM
        }
        "audio/x-raw" => "pcm",
        "audio/AMR" => "amr_nb",
        "audio/AMR-WB" => "amr_wb",
        "audio/x-adpcm" => match text("layout") {
            "microsoft" => "adpcm_ms",
            "quicktime" => "adpcm_ima_qt",
            "dvi" | "" => "adpcm_ima_wav",
            layout => return format!("adpcm_{layout}"),
        },
        "audio/x-wma" => match number("wmaversion") {
            1 => "wma1",
            3 => "wma_pro",
            4 => "wma_lossless",
            _ => "wma2",
        },
        // Probes from before format level 4 list these as skipped, under GStreamer's names.
        "audio/x-nellymoser" => "nellymoser_asao",
        S302M => "s302m",
        _ if name.ends_with("-unknown") => return codec_id(structure),
        _ => name.strip_prefix("audio/").unwrap_or(name),
    };
    let short = short.strip_prefix("x-").unwrap_or(short);
    match short {
        "true-hd" => "truehd".to_owned(),
        "private1-ac3" => "ac3".to_owned(),
        // For an unknown codec in an MP4 or MOV file, this leaves only its four-character code.
        short => short
            .strip_prefix("gst-fourcc-")
            .unwrap_or(short)
            .to_lowercase(),
    }
}

/// Completes the caps of AES3 audio from the header of its `packet`; `None` for other codecs. It has
/// no parser, and its decoder would end the scan with an error if the track contains Dolby E.
pub(crate) fn s302m_caps(caps: &gst::CapsRef, packet: &gst::BufferRef) -> Option<gst::Caps> {
    caps.structure(0).filter(|caps| caps.name() == S302M)?;
    let pairs = 1 + i32::from(packet.map_readable().ok()?.get(2)? >> 6);
    let caps = gst::Caps::builder(S302M).field("rate", 48_000_i32);
    Some(caps.field("channels", 2 * pairs).build())
}

/// The parser that finds the sample rate and channel count if the container does not specify them.
/// If `distrust_caps` is set, a parser is always used: the frames need timestamps, or the
/// container's values can be wrong.
pub(crate) fn audio_parser(caps: &gst::CapsRef, distrust_caps: bool) -> Option<&'static str> {
    let structure = caps.structure(0)?;
    if !distrust_caps && structure.has_field("rate") && structure.has_field("channels") {
        return None;
    }
    match structure.name().as_str() {
        "audio/mpeg" => match structure.get::<i32>("mpegversion") {
            Ok(1) => Some("mpegaudioparse"),
            _ => Some("aacparse"),
        },
        "audio/x-ac3" | "audio/x-eac3" | "audio/x-private1-ac3" => Some("ac3parse"),
        "audio/x-dts" => Some("dcaparse"),
        "audio/x-flac" => Some("flacparse"),
        "audio/x-vorbis" => Some("vorbisparse"),
        "audio/x-opus" => Some("opusparse"),
        // Every packet has a format header, which only the decoder reads.
        "audio/x-private1-lpcm" | "audio/x-private-ts-lpcm" => Some("dvdlpcmdec"),
        _ => None,
    }
}
