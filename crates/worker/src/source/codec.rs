//! Video codecs: their GStreamer caps, and the elements that parse and decode them.
//!
//! There is no auto-plugging, so a malicious file cannot choose the code that reads it.

use protocol::media::probe::VideoTrack;

use super::formats::is_packetised;
use crate::base::pipeline::{Element, caps, element, raw_video, retag};

pub(crate) const OPENJPEG: &str = "openjpegdec";

/// A video codec, and the elements for it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct VideoCodec {
    /// The codec's name, as stored in `VideoTrack::codec`.
    pub name: &'static str,
    /// The element that splits the stream into frames and parses their headers. Empty if there is none.
    pub parser: &'static str,
    /// The decoder element. Empty for raw video.
    pub decoder: &'static str,
    /// Whether the decoder can use several threads.
    pub(crate) has_threads: bool,
    /// Whether the decoder reports each frame's own pixel aspect ratio.
    pub(crate) has_stream_aspect: bool,
    /// Whether the two field images of a Motion JPEG frame are decoded one by one.
    pub(crate) has_field_images: bool,
}

const fn codec(
    name: &'static str,
    parser: &'static str,
    decoder: &'static str,
    has_threads: bool,
) -> VideoCodec {
    VideoCodec {
        name,
        parser,
        decoder,
        has_threads,
        has_stream_aspect: false,
        has_field_images: false,
    }
}

/// The supported codecs. When you add one, also add a test video for it to the media tests.
pub(crate) const CODECS: &[VideoCodec] = &[
    codec("h264", "h264parse", "avdec_h264", true),
    codec("hevc", "h265parse", "avdec_h265", true),
    codec("vp8", "", "avdec_vp8", true),
    codec("vp9", "vp9parse", "avdec_vp9", true),
    codec("av1", "av1parse", "av1dec", false),
    codec("mpeg1", "mpegvideoparse", "avdec_mpeg2video", true),
    codec("mpeg2", "mpegvideoparse", "avdec_mpeg2video", true),
    codec("mpeg4", "mpeg4videoparse", "avdec_mpeg4", true),
    codec("prores", "", "avdec_prores", true),
    codec("dnxhd", "", "avdec_dnxhd", true),
    codec("cineform", "", "avdec_cfhd", true),
    codec("mjpeg", "jpegparse", "avdec_mjpeg", false),
    codec("jpeg2000", "jpeg2000parse", "avdec_jpeg2000", true),
    codec("png", "pngparse", "pngdec", false),
    codec("dv", "", "avdec_dvvideo", true),
    codec("ffv1", "", "avdec_ffv1", true),
    codec("huffyuv", "", "avdec_huffyuv", true),
    codec("lagarith", "", "avdec_lagarith", true),
    codec("qtrle", "", "avdec_qtrle", false),
    codec("aic", "", "avdec_aic", true),
    codec("svq1", "", "avdec_svq1", false),
    codec("svq3", "", "avdec_svq3", false),
    codec("rpza", "", "avdec_rpza", false),
    codec("smc", "", "avdec_smc", false),
    codec("cinepak", "", "avdec_cinepak", false),
    codec("h263", "h263parse", "avdec_h263", false),
    codec("msmpeg4v1", "", "avdec_msmpeg4v1", false),
    codec("msmpeg4v2", "", "avdec_msmpeg4v2", false),
    codec("msmpeg4", "", "avdec_msmpeg4", false),
    codec("msvideo1", "", "avdec_msvideo1", false),
    codec("msrle", "", "avdec_msrle", false),
    codec("wmv1", "", "avdec_wmv1", false),
    codec("wmv2", "", "avdec_wmv2", false),
    codec("wmv3", "", "avdec_wmv3", false),
    codec("vc1", "", "avdec_vc1", false),
    codec("indeo3", "", "avdec_indeo3", false),
    codec("indeo5", "", "avdec_indeo5", false),
    codec("fraps", "", "avdec_fraps", true),
    // The worker decodes image files itself.
    codec("image", "", "", false),
    codec(crate::source::sequence::CODEC, "", "", false),
    codec("theora", "theoraparse", "theoradec", false),
    codec("flv1", "", "avdec_flv", false),
    codec("flashsv", "", "avdec_flashsv", false),
    codec("zmbv", "", "avdec_zmbv", false),
    codec("vp6f", "", "avdec_vp6f", false),
    codec("raw", "", "", false),
];

impl VideoCodec {
    /// The codec with this name; `None` if it is not supported.
    pub fn named(name: &str) -> Option<Self> {
        let name = match name {
            // Translate the codec names that older Reelmesh versions stored in probe results.
            "h265" => "hevc",
            "v210" => "raw",
            name => name,
        };
        CODECS.iter().copied().find(|codec| codec.name == name)
    }

    /// The codec that `caps` describe; `None` if it is not supported.
    pub fn of(caps: &gst::CapsRef) -> Option<Self> {
        Self::named(name_of(caps.structure(0)?)?)
    }

    /// The elements for the recovery path in a file of type `container`, if they differ. GStreamer's
    /// parsers reject some streams that libav decodes, so they are left out where the container
    /// delimits the frames.
    pub(crate) fn for_recovery(self, container: &str) -> Option<Self> {
        let is_delimited = is_packetised(container) || matches!(self.name, "mjpeg" | "png");
        let decoder = match self.name {
            "png" => "avdec_png",
            _ => self.decoder,
        };
        (is_delimited && !self.parser.is_empty() && self.name != "theora").then_some(Self {
            parser: "",
            decoder,
            ..self
        })
    }

    /// Changes the elements of JPEG 2000 to those for RGB and XYZ with more than 8 bits.
    pub(crate) const fn with_openjpeg(self) -> Self {
        Self {
            parser: "",
            decoder: OPENJPEG,
            ..self
        }
    }

    /// Changes the elements of Motion JPEG to those for interlaced video.
    pub(crate) fn with_field_images(mut self) -> Self {
        if self.name == "mjpeg" {
            (self.parser, self.has_field_images) = ("", true);
        }
        self
    }

    /// The element before the decoder: the parser, or one that corrects the demuxer's caps.
    pub(crate) fn input_element(self) -> Option<Element> {
        let dv = || caps("video/x-dv").with("systemstream", false);
        let corrected = match self.name {
            // qtdemux outputs DNxHD without recognising the codec.
            "dnxhd" => caps("video/x-dnxhd"),
            // The decoder prefers the demuxer's aspect ratio, which never changes, unless that is 1.
            "dv" if self.has_stream_aspect => dv().with("pixel-aspect-ratio", (1, 1)),
            // mxfdemux marks DV frames as a system stream, which the decoder refuses.
            "dv" => dv(),
            // avidemux reports a negative pixel aspect ratio for frames that are stored top-down.
            "raw" => raw_video().with("pixel-aspect-ratio", (1, 1)),
            _ => return (!self.parser.is_empty()).then(|| element(self.parser)),
        };
        Some(retag(corrected).set("join", false))
    }

    /// The bin that decodes the video together with the separate alpha stream of WebM.
    pub(crate) fn alpha_stream_bin(self) -> Option<&'static str> {
        match self.name {
            "vp8" => Some("vp8alphadecodebin"),
            "vp9" => Some("vp9alphadecodebin"),
            _ => None,
        }
    }

    /// Whether a decoder for a separate alpha stream is installed.
    pub(crate) fn can_decode_alpha_stream(self) -> bool {
        let bin = self.alpha_stream_bin();
        bin.and_then(gst::ElementFactory::find).is_some()
    }
}

pub(crate) fn is_progressive(video: &VideoTrack) -> bool {
    video.field_order == "progressive"
}

/// Whether the decoder can output two images for each frame of `video`, one for each field.
pub(crate) fn can_have_field_images(video: &VideoTrack) -> bool {
    !is_progressive(video) && matches!(video.codec.as_str(), "jpeg2000" | "mjpeg")
}

/// Whether each frame of the codec called `name` says if it is interlaced, and in which order.
pub(crate) fn states_field_order(name: &str) -> bool {
    matches!(
        name,
        "aic"
            | "cineform"
            | "dnxhd"
            | "dv"
            | "h264"
            | "hevc"
            | "mpeg2"
            | "mpeg4"
            | "prores"
            | "vc1"
    )
}

fn name_of(caps: &gst::StructureRef) -> Option<&'static str> {
    let number = |field: &str| caps.get::<i32>(field).unwrap_or(0);
    let text = |field: &str| caps.get::<&str>(field).unwrap_or_default();
    let name = match caps.name().as_str() {
        "video/x-h264" => "h264",
        "video/x-h265" => "hevc",
        "video/x-vp8" => "vp8",
        "video/x-vp9" => "vp9",
        "video/x-av1" => "av1",
        "video/mpeg" => match number("mpegversion") {
            1 => "mpeg1",
            2 => "mpeg2",
            4 => "mpeg4",
            _ => return None,
        },
        "video/x-divx" if number("divxversion") == 3 => "msmpeg4",
        "video/x-divx" | "video/x-xvid" => "mpeg4",
        "video/x-prores" => "prores",
        // qtdemux does not recognise DNxHD, and labels the data with its four-character code
        // instead.
        "video/x-dnxhd" | "video/x-gst-fourcc-AVdh" | "video/x-gst-fourcc-AVdn" => "dnxhd",
        "video/x-cineform" => "cineform",
        "image/jpeg" => "mjpeg",
        "image/png" => "png",
        "image/x-jpc" | "image/x-j2c" => "jpeg2000",
        "video/x-theora" => "theora",
        "video/x-h263" => "h263",
        "video/x-ffv" => "ffv1",
        "video/x-dv" => "dv",
        "video/x-huffyuv" => "huffyuv",
        "video/x-lagarith" => "lagarith",
        "video/x-apple-intermediate-codec" => "aic",
        "video/x-apple-video" => "rpza",
        "video/x-smc" => "smc",
        "video/x-cinepak" => "cinepak",
        "video/x-fraps" => "fraps",
        "video/x-msvideocodec" => "msvideo1",
        "video/x-flash-video" => "flv1",
        "video/x-flash-screen" => "flashsv",
        "video/x-zmbv" => "zmbv",
        "video/x-vp6-flash" => "vp6f",
        "video/x-raw" => "raw",
        "video/x-rle" => match text("layout") {
            "microsoft" => "msrle",
            _ => "qtrle",
        },
        "video/x-svq" => match number("svqversion") {
            1 => "svq1",
            _ => "svq3",
        },
        "video/x-indeo" => match number("indeoversion") {
            3 => "indeo3",
            5 => "indeo5",
            _ => return None,
        },
        "video/x-msmpeg" => match number("msmpegversion") {
            41 => "msmpeg4v1",
            42 => "msmpeg4v2",
            _ => "msmpeg4",
        },
        "video/x-wmv" => match (number("wmvversion"), text("format")) {
            (1, _) => "wmv1",
            (2, _) => "wmv2",
            (_, "WVC1" | "WMVA") => "vc1",
            (_, "WMV3" | "") => "wmv3",
            _ => return None,
        },
        _ if super::relabel::is_uncompressed(caps) => "raw",
        _ => return None,
    };
    Some(name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn codecs_are_found_by_caps_and_by_name() {
        gst::init().expect("GStreamer is installed");
        let check = |caps: &str, name: Option<&str>| {
            let caps: gst::Caps = caps.parse().expect("caps");
            assert_eq!(VideoCodec::of(&caps).map(|codec| codec.name), name);
        };
        check("video/x-h264", Some("h264"));
        check("video/mpeg,mpegversion=2", Some("mpeg2"));
        check("video/x-rle,layout=quicktime", Some("qtrle"));
        check("video/x-wmv,wmvversion=3,format=WVC1", Some("vc1"));
        check("video/x-gst-fourcc-AVdh", Some("dnxhd"));
        check("video/x-avi-unknown,fourcc=844713045", None);
        assert_eq!(VideoCodec::named("h265"), VideoCodec::named("hevc"));
        assert_eq!(VideoCodec::named("unknown"), None);
    }
}
