//! Pure: the GStreamer elements that workers use, and what needs each of them.
//!
//! A node reports the ones that it lacks. Elements that must pass a trial, for GPUs and AV1
//! renditions, are announced separately.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::LazyLock;

use self::Purpose::{Alpha, Always, Audio, CameraRaw, Container, For, Video};
use super::probe::{self, Probe};
use crate::failure::{Failure, FailureClass, FailureCode};

/// The element that draws text. It doesn't count as missing where [`SVG`] is installed.
pub const TEXT: &str = "textrender";
/// Debian has this element in a package that every node needs, but [`TEXT`] only in one for X11.
pub const SVG: &str = "rsvgoverlay";

/// What needs an element. Formats have their names in a [`Probe`], the usual one first.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Purpose {
    Always,
    For(Feature),
    Container(&'static [&'static str]),
    CameraRaw(&'static str),
    Video(&'static [&'static str]),
    /// The separate alpha stream of a video codec.
    Alpha(&'static str),
    Audio(&'static [&'static str]),
}

/// A processing step that only some jobs have.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Feature {
    Deinterlacing,
    Dnxhr,
    OpenJpeg,
    Text,
}

/// Each purpose with its elements, separated by spaces. The worker's tests compare this table with
/// its pipelines.
const TABLE: &[(Purpose, &str)] = &[
    (Always, "appsink appsrc capsfilter capssetter fakesink"),
    (Always, "filesrc identity queue tee typefind"),
    (Always, "videoconvert videotestsrc jpegenc"),
    (Always, "audioconvert audioresample avenc_aac avdec_aac"),
    (Always, "x264enc h264parse avdec_h264"),
    (For(Feature::Deinterlacing), "deinterlace"),
    (For(Feature::Dnxhr), "avenc_dnxhd avdec_dnxhd"),
    (For(Feature::OpenJpeg), "openjpegdec"),
    (For(Feature::Text), TEXT),
    (Container(&["mp4", "mov", "m4v", "3gp"]), "qtdemux"),
    (Container(&["mkv", "matroska", "webm"]), "matroskademux"),
    (Container(&["ts", "m2ts", "mts"]), "tsdemux"),
    (Container(&["ps", "mpg"]), "mpegpsdemux"),
    (Container(&["avi"]), "avidemux"),
    (Container(&["mxf"]), "mxfdemux"),
    (Container(&["flv"]), "flvdemux"),
    (Container(&["ogg"]), "oggdemux"),
    (Container(&["asf", "wmv"]), "asfdemux"),
    (Container(&["dv"]), "dvdemux"),
    (Container(&["wav", "aiff"]), "wavparse"),
    (Container(&["aac", "flac", "mp3"]), "parsebin"),
    (CameraRaw("braw"), "camera_raw_braw"),
    (CameraRaw("crm"), "camera_raw_crm"),
    (CameraRaw("nev"), "camera_raw_nev"),
    (CameraRaw("r3d"), "camera_raw_r3d"),
    (Video(&["hevc", "h265"]), "h265parse avdec_h265"),
    (Video(&["vp8"]), "avdec_vp8"),
    (Video(&["vp9"]), "vp9parse avdec_vp9"),
    (Video(&["av1"]), "av1parse av1dec"),
    (Video(&["mpeg1"]), "mpegvideoparse avdec_mpeg2video"),
    (Video(&["mpeg2"]), "mpegvideoparse avdec_mpeg2video"),
    (Video(&["mpeg4"]), "mpeg4videoparse avdec_mpeg4"),
    (Video(&["prores"]), "avdec_prores"),
    (Video(&["dnxhd"]), "avdec_dnxhd"),
    (Video(&["cineform"]), "avdec_cfhd"),
    (Video(&["mjpeg"]), "jpegparse avdec_mjpeg"),
    (Video(&["jpeg2000"]), "jpeg2000parse avdec_jpeg2000"),
    (Video(&["png"]), "pngparse pngdec"),
    (Video(&["dv"]), "avdec_dvvideo"),
    (Video(&["ffv1"]), "avdec_ffv1"),
    (Video(&["huffyuv"]), "avdec_huffyuv"),
    (Video(&["lagarith"]), "avdec_lagarith"),
    (Video(&["qtrle"]), "avdec_qtrle"),
    (Video(&["aic"]), "avdec_aic"),
    (Video(&["svq1"]), "avdec_svq1"),
    (Video(&["svq3"]), "avdec_svq3"),
    (Video(&["rpza"]), "avdec_rpza"),
    (Video(&["smc"]), "avdec_smc"),
    (Video(&["cinepak"]), "avdec_cinepak"),
    (Video(&["h263"]), "h263parse avdec_h263"),
    (Video(&["msmpeg4v1"]), "avdec_msmpeg4v1"),
    (Video(&["msmpeg4v2"]), "avdec_msmpeg4v2"),
    (Video(&["msmpeg4"]), "avdec_msmpeg4"),
    (Video(&["msvideo1"]), "avdec_msvideo1"),
    (Video(&["msrle"]), "avdec_msrle"),
    (Video(&["wmv1"]), "avdec_wmv1"),
    (Video(&["wmv2"]), "avdec_wmv2"),
    (Video(&["wmv3"]), "avdec_wmv3"),
    (Video(&["vc1"]), "avdec_vc1"),
    (Video(&["indeo3"]), "avdec_indeo3"),
    (Video(&["indeo5"]), "avdec_indeo5"),
    (Video(&["fraps"]), "avdec_fraps"),
    (Video(&["theora"]), "theoraparse theoradec"),
    (Video(&["flv1"]), "avdec_flv"),
    (Video(&["flashsv"]), "avdec_flashsv"),
    (Video(&["zmbv"]), "avdec_zmbv"),
    (Video(&["vp6f"]), "avdec_vp6f"),
    (Alpha("vp8"), "vp8alphadecodebin vp8dec"),
    (Alpha("vp9"), "vp9alphadecodebin vp9dec"),
    (Audio(&["aac"]), "aacparse avdec_aac"),
    (Audio(&["aac_latm"]), "aacparse avdec_aac_latm"),
    (
        Audio(&["mp3", "mp2", "mp1"]),
        "mpegaudioparse avdec_mp3float",
    ),
    (Audio(&["opus"]), "opusdec"),
    (Audio(&["vorbis"]), "vorbisdec"),
    (Audio(&["flac"]), "flacparse flacdec"),
    (Audio(&["alac"]), "avdec_alac"),
    (Audio(&["ac3", "private1-ac3"]), "ac3parse avdec_ac3"),
    (Audio(&["eac3"]), "ac3parse avdec_eac3"),
    (Audio(&["truehd", "true-hd"]), "avdec_truehd"),
    (Audio(&["dts"]), "dcaparse avdec_dca"),
    (Audio(&["amr_nb", "AMR"]), "avdec_amrnb"),
    (Audio(&["amr_wb", "AMR-WB"]), "amrwbdec"),
    (Audio(&["alaw", "pcm_alaw"]), "alawdec"),
    (Audio(&["mulaw", "pcm_mulaw"]), "mulawdec"),
    (Audio(&["private1-lpcm", "private-ts-lpcm"]), "dvdlpcmdec"),
    (Audio(&["adpcm_ms"]), "avdec_adpcm_ms"),
    (Audio(&["adpcm_ima_wav"]), "adpcmdec"),
    (Audio(&["adpcm_ima_qt"]), "avdec_adpcm_ima_qt"),
    (Audio(&["wma1"]), "avdec_wmav1"),
    (Audio(&["wma2"]), "avdec_wmav2"),
    (Audio(&["adpcm_g726"]), "avdec_g726"),
    (Audio(&["adpcm_swf"]), "avdec_adpcm_swf"),
    (Audio(&["nellymoser_asao"]), "avdec_nellymoser"),
    (Audio(&["s302m"]), "avdec_s302m"),
    (Audio(&["wma_lossless"]), "avdec_wmalossless"),
    (Audio(&["wma_pro"]), "avdec_wmapro"),
];

/// One element, and one purpose that needs it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Requirement {
    pub element: &'static str,
    pub purpose: Purpose,
}

impl Requirement {
    pub fn all() -> impl Iterator<Item = Self> {
        TABLE.iter().flat_map(|&(purpose, elements)| {
            let elements = elements.split(' ');
            elements.map(move |element| Self { element, purpose })
        })
    }

    /// The requirements that a node without the elements `missing` doesn't meet. Unknown names,
    /// such as those of a later release, are ignored.
    pub fn unmet(missing: &[String]) -> Vec<Self> {
        // The scheduler calls this for every node in every round.
        static BY_ELEMENT: LazyLock<BTreeMap<&str, Vec<Requirement>>> = LazyLock::new(|| {
            let mut index: BTreeMap<&str, Vec<Requirement>> = BTreeMap::new();
            for requirement in Requirement::all() {
                index
                    .entry(requirement.element)
                    .or_default()
                    .push(requirement);
            }
            index
        });

        let known = missing
            .iter()
            .filter_map(|name| BY_ELEMENT.get(name.as_str()));
        known.flatten().copied().collect()
    }
}

impl Purpose {
    /// Whether it can occur in a cluster that decodes the camera raw formats `raw_formats`.
    pub fn is_enabled(self, raw_formats: &BTreeSet<String>) -> bool {
        match self {
            CameraRaw(format) => raw_formats
                .iter()
                .any(|name| name.eq_ignore_ascii_case(format)),
            _ => true,
        }
    }
}

impl fmt::Display for Purpose {
    /// Worded to follow "needed for".
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = |names: &[&str]| names[0].to_uppercase().replace('_', "-");
        match *self {
            Always => f.write_str("all rendering"),
            For(Feature::Deinterlacing) => f.write_str("interlaced video"),
            For(Feature::Dnxhr) => f.write_str("DNxHR proxies"),
            For(Feature::OpenJpeg) => f.write_str("RGB JPEG 2000 with more than 8 bits"),
            For(Feature::Text) => f.write_str("burn-ins and slates"),
            Container(names) => write!(f, "{} files", name(names)),
            CameraRaw(format) => write!(f, "{} files", name(&[format])),
            Video(names) => write!(f, "{} video", name(names)),
            Alpha(codec) => write!(f, "{} video with alpha", name(&[codec])),
            Audio(names) => write!(f, "{} audio", name(names)),
        }
    }
}

/// Whether `video` is JPEG 2000 that libav decodes to a pixel format that GStreamer lacks.
pub fn needs_openjpeg(video: &probe::VideoTrack) -> bool {
    video.codec == "jpeg2000" && video.chroma == "rgb" && video.bit_depth > 8
}

/// The formats that a job reads, and its processing steps.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Needs {
    pub containers: BTreeSet<String>,
    pub video_codec: String,
    pub has_alpha: bool,
    pub audio_codecs: BTreeSet<String>,
    pub features: Vec<Feature>,
    /// An element that the job's last attempt lacked.
    pub element: Option<String>,
}

impl Needs {
    /// Adds the decoding of a file's video.
    pub fn add_video(&mut self, probe: &Probe) {
        self.containers.insert(probe.container.clone());
        self.video_codec.clone_from(&probe.video.codec);
        self.has_alpha = probe.video.alpha != probe::Alpha::None;
        if needs_openjpeg(&probe.video) {
            self.features.push(Feature::OpenJpeg);
        }
        if probe.video.field_order != "progressive" {
            self.features.push(Feature::Deinterlacing);
        }
    }

    /// Adds the decoding of a file's audio tracks.
    pub fn add_audio(&mut self, probe: &Probe) {
        self.containers.insert(probe.container.clone());
        let codecs = probe.audio.iter().map(|track| track.codec.clone());
        self.audio_codecs.extend(codecs);
        // The demuxer of raw DV decodes this audio in any container.
        if self.audio_codecs.contains(probe::AudioTrack::DV_PCM) {
            self.containers.insert("dv".to_owned());
        }
    }

    /// The first of `requirements` that applies to the job.
    pub fn first_of(&self, requirements: &[Requirement]) -> Option<Requirement> {
        requirements.iter().copied().find(|requirement| {
            self.includes(requirement.purpose)
                || self.element.as_deref() == Some(requirement.element)
        })
    }

    pub fn includes(&self, purpose: Purpose) -> bool {
        match purpose {
            Always => true,
            For(feature) => self.features.contains(&feature),
            Container(names) => names.iter().any(|name| self.containers.contains(*name)),
            CameraRaw(format) => self.containers.contains(format),
            Video(names) => names.iter().any(|name| self.video_codec == *name),
            Alpha(codec) => self.has_alpha && self.video_codec == codec,
            Audio(names) => names.iter().any(|name| self.audio_codecs.contains(*name)),
        }
    }
}

/// The name of `element`, followed by what needs it if that is known.
pub fn describe(element: &str) -> String {
    let purposes: Vec<String> = Requirement::all()
        .filter(|requirement| requirement.element == element)
        .map(|requirement| requirement.purpose.to_string())
        .collect();
    if purposes.is_empty() {
        return element.to_owned();
    }

    format!("{element} (needed for {})", purposes.join(", "))
}

/// The failure of a task that needs `element`. Its detail has the same form in every release.
pub fn missing(element: &str) -> Failure {
    let message = format!(
        "The GStreamer element {} is not installed on the node. Install it, then restart the node.",
        describe(element),
    );
    Failure::new(
        FailureClass::Resource,
        FailureCode::MissingPlugin,
        message,
        format!("no element \"{element}\""),
    )
}

/// The element of a failure from [`missing`].
pub fn missing_in(failure: &Failure) -> Option<&str> {
    let quoted = failure.detail.strip_prefix("no element \"")?;
    let (element, _) = quoted.split_once('"')?;
    (failure.code == FailureCode::MissingPlugin).then_some(element)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failure_names_the_element_and_what_needs_it() {
        for (element, text) in [
            ("av1dec", "av1dec (needed for AV1 video) is"),
            ("dvdemux", "dvdemux (needed for DV files) is"),
            ("amrwbdec", "amrwbdec (needed for AMR-WB audio) is"),
            ("nvh264enc", "nvh264enc is"),
        ] {
            let failure = missing(element);
            assert!(failure.message.contains(text), "{}", failure.message);
            assert_eq!(missing_in(&failure), Some(element));
        }
    }
}
