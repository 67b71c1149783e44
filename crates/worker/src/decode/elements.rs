//! Pure: the GStreamer elements that read, parse and decode each container and codec.
//!
//! Every element is chosen by name from the probe result. There is no auto-plugging, so a malicious
//! file cannot choose the code that reads it. The descriptions use the syntax of `gst-launch-1.0`
//! and contain no paths.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::media::Resolution;
pub use protocol::media::audio_roles::is_decodable as is_audio_decodable;
use protocol::media::elements::needs_openjpeg;
use protocol::media::probe::{Alpha, AudioTrack, VideoTrack};

use crate::base::pipeline::Pipeline;
use crate::decode::{conform, half_prores, pixel_format, skip_deblocking};
use crate::source::camera_raw::is_raw;
use crate::source::codec::VideoCodec;

/// Why no pipeline can be built for a job.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    #[error("the container {0:?} is not supported")]
    Container(String),
    #[error("the video codec {0:?} is not supported")]
    VideoCodec(String),
    #[error("the audio codec {0:?} is not supported")]
    AudioCodec(String),
    #[error("the file has no audio track {0}")]
    Track(u16),
    #[error("the preset cannot be used: {0}")]
    Preset(String),
    #[error("{reason}")]
    Mode { reason: &'static str },
    #[error("no renditions were requested")]
    NoRenditions,
}

impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        let class = match error {
            Error::Container(_)
            | Error::VideoCodec(_)
            | Error::AudioCodec(_)
            | Error::Track(_)
            | Error::Preset(_)
            | Error::Mode { .. } => FailureClass::Input,
            Error::NoRenditions => FailureClass::Internal,
        };
        let message = format!("This file cannot be rendered: {error}.");
        Self::new(class, FailureCode::MediaNotOffered, message, "")
    }
}

/// The elements that read and demux a file. The rest of the pipeline description is appended when
/// the file is opened.
pub(crate) fn source(container: &str) -> Result<String, Error> {
    let demuxer = match container {
        "mp4" | "mov" | "m4v" | "3gp" => "qtdemux",
        "mkv" | "matroska" | "webm" => "matroskademux",
        "ts" | "m2ts" | "mts" => "tsdemux",
        "ps" | "mpg" => "mpegpsdemux",
        "avi" => "avidemux",
        "mxf" => "mxfdemux",
        "flv" => "flvdemux",
        "ogg" => "oggdemux",
        "asf" | "wmv" => "asfdemux",
        "dv" => "dvdemux",
        // The worker itself reads linear PCM WAV files and all AIFF files.
        "wav" | "aiff" => "wavparse",
        // parsebin detects the format that follows the tags.
        "aac" | "flac" | "mp3" => "parsebin",
        // The worker decodes image files itself.
        "gif" | "jpeg" | "png" | "sequence" | "tiff" | "webp" => return Ok(String::new()),
        // Camera raw formats are read by an element that the administrator installs.
        format if is_raw(format) => return Ok(String::new()),
        other => return Err(Error::Container(other.to_owned())),
    };
    Ok(format!(
        "filesrc name={} blocksize=1048576 ! {demuxer} name={}",
        Pipeline::SOURCE,
        Pipeline::DEMUX,
    ))
}

/// Source for samples that the worker reads by the sample tables of the file; blocks while its
/// queue is full.
pub(crate) fn sample_source() -> String {
    format!(
        "appsrc name={} format=time block=true max-bytes=8388608",
        Pipeline::SOURCE,
    )
}

/// Queue that the selected track is linked to. Limited by bytes, because a limit by time would
/// stall on streams without timestamps, and one coded frame may take megabytes.
pub(crate) fn entry() -> String {
    entry_named(Pipeline::ENTRY)
}

/// The entry queue for audio track `index`.
pub(crate) fn audio_entry(index: usize) -> String {
    entry_named(&Pipeline::entry(index))
}

fn entry_named(name: &str) -> String {
    format!("queue name={name} max-size-buffers=0 max-size-bytes=8388608 max-size-time=0")
}

/// Parser and decoder of `video`, joined by `!`. The decoder can use up to `threads` threads. All
/// frames come out opaque, and at the coded size.
pub(crate) fn video_decoder(video: &VideoTrack, threads: u16) -> Result<String, Error> {
    decoder_with_alpha(video, false, threads)
}

/// Like [`video_decoder`], but frames have straight alpha if it `keeps_alpha`.
pub(crate) fn decoder_with_alpha(
    video: &VideoTrack,
    keeps_alpha: bool,
    threads: u16,
) -> Result<String, Error> {
    if video.codec == VideoTrack::PLACEHOLDER_CODEC {
        return Ok(format!("identity name={} silent=true", Pipeline::DECODED));
    }
    let codec = VideoCodec::named(&video.codec);
    let codec = codec.ok_or_else(|| Error::VideoCodec(video.codec.clone()))?;
    let codec = if needs_openjpeg(video) {
        pixel_format::with_openjpeg(codec)
    } else if conform::can_have_field_images(video) {
        conform::split::with_field_images(codec)
    } else if video.geometry.has_stream_aspect {
        codec.with_stream_aspect()
    } else {
        codec
    };
    let elements = match video.alpha {
        Alpha::None => codec.elements(threads),
        Alpha::Straight | Alpha::Premultiplied => codec.elements_with_alpha(threads),
    };
    let conform = conform::element(video, keeps_alpha);
    // Frames are counted at the marker, so two images must have become one frame by then.
    Ok(if conform::can_have_field_images(video) {
        with_marker(&format!("{elements} ! {conform}"))
    } else {
        format!("{} ! {conform}", with_marker(&elements))
    })
}

/// Appends [`Pipeline::DECODED`] and the [`conform`] element to `decoder`.
pub(crate) fn conformed(decoder: &str, video: &VideoTrack) -> String {
    format!(
        "{} ! {}",
        with_marker(decoder),
        conform::element(video, false)
    )
}

/// Appends [`Pipeline::DECODED`] to `decoder`.
fn with_marker(decoder: &str) -> String {
    format!(
        "{decoder} ! identity name={} silent=true",
        Pipeline::DECODED
    )
}

/// Like [`video_decoder`], but can skip work that isn't visible at the upright size `largest`. Use
/// it only for HLS renditions and thumbnails: the effect on other outputs wasn't measured.
pub(crate) fn downscaled_decoder(
    video: &VideoTrack,
    largest: Resolution,
    threads: u16,
) -> Result<String, Error> {
    match VideoCodec::named(&video.codec) {
        Some(codec) if skip_deblocking::applies(video, largest) => {
            let (elements, name) = (codec.elements(threads), Pipeline::SKIP_DEBLOCKING);
            Ok(conformed(&format!("{elements} name={name}"), video))
        }
        _ => video_decoder(video, threads),
    }
}

/// Parser and decoder for a probe, which needs one unchanged frame as soon as possible. Frame
/// threads would fill their queue first, but H.265 can decode a frame's rows in parallel (WPP).
pub(crate) fn single_frame_decoder(codec: VideoCodec) -> String {
    const SLICE_THREADS: u16 = 4;
    if codec.name == "hevc" {
        let elements = codec.elements(SLICE_THREADS);
        return with_marker(&format!("{elements} thread-type=slice"));
    }
    with_marker(&codec.with_stream_aspect().elements(1))
}

/// Like [`video_decoder`], but can decode at a lower resolution that still covers the upright size
/// `largest`, and then prefers `format`. [`Pipeline::SCALE`] must follow, because the size and the
/// format can change with any frame.
pub(crate) fn reducing_decoder(
    video: &VideoTrack,
    largest: Resolution,
    format: gst_video::VideoFormat,
    threads: u16,
) -> Result<String, Error> {
    if half_prores::decoded_size(video, largest).is_none() {
        return video_decoder(video, threads);
    }
    Ok(with_marker(&half_prores::element(video, format, threads)))
}

/// Parser and decoder of `track`, joined by `!`.
pub(crate) fn track_decoder(track: &AudioTrack) -> Result<&'static str, Error> {
    match (track.codec.as_str(), track.channels) {
        // flacdec exchanges the centre and LFE of 7.1 with the rear channels.
        ("flac", 8) => Ok("flacparse ! avdec_flac"),
        (codec, _) => audio_decoder(codec),
    }
}

/// Parser and decoder of an audio codec, joined by `!`. Add new codecs to `DECODABLE_CODECS` too.
pub(crate) fn audio_decoder(codec: &str) -> Result<&'static str, Error> {
    Ok(match codec {
        "aac" => "aacparse ! avdec_aac",
        "aac_latm" => "aacparse ! avdec_aac_latm",
        // One decoder handles all three MPEG audio layers. mpg123audiodec is not used, because it
        // needs a second frame to decode the first.
        "mp3" | "mp2" | "mp1" => "mpegaudioparse ! avdec_mp3float",
        // opusparse would damage the multistream packets of surround audio.
        "opus" => "opusdec",
        // vorbisparse would replace the timestamps with a sample count, which damage makes wrong.
        "vorbis" => "vorbisdec",
        "flac" => "flacparse ! flacdec",
        "alac" => "avdec_alac",
        // tsdemux mistakes the AC-3 of Blu-ray and AVCHD for E-AC-3. The parser detects the real
        // format, but without capssetter it would accept only the decoder's caps.
        "ac3" | "private1-ac3" => "ac3parse ! capssetter join=false caps=audio/x-ac3 ! avdec_ac3",
        "eac3" => "ac3parse ! capssetter join=false caps=audio/x-eac3 ! avdec_eac3",
        "truehd" | "true-hd" => "avdec_truehd",
        "dts" => "dcaparse ! avdec_dca",
        // amrparse accepts only AMR files, not the output of a demuxer.
        "amr_nb" | "AMR" => "avdec_amrnb",
        // avdec_amrwb rejects its own output format in GStreamer 1.22.
        "amr_wb" | "AMR-WB" => "amrwbdec",
        "alaw" | "pcm_alaw" => "alawdec",
        "mulaw" | "pcm_mulaw" => "mulawdec",
        "private1-lpcm" | "private-ts-lpcm" => "dvdlpcmdec",
        AudioTrack::BLURAY_PCM => crate::decode::audio::bluray_pcm::ELEMENT,
        AudioTrack::ISO_PCM => "identity",
        "adpcm_ms" => "avdec_adpcm_ms",
        // avdec_adpcm_ima_wav fails to start with the caps of avidemux and qtdemux.
        "adpcm_ima_wav" => "adpcmdec",
        "adpcm_ima_qt" => "avdec_adpcm_ima_qt",
        "wma1" => "avdec_wmav1",
        "wma2" => "avdec_wmav2",
        "adpcm_g726" => "avdec_g726",
        "adpcm_swf" => "avdec_adpcm_swf",
        "nellymoser_asao" => "avdec_nellymoser",
        "s302m" => "avdec_s302m",
        "wma_lossless" => "avdec_wmalossless",
        "wma_pro" => "avdec_wmapro",
        // Demuxers output linear PCM of every width as raw audio.
        codec if codec.starts_with("pcm") => "identity",
        other => return Err(Error::AudioCodec(other.to_owned())),
    })
}

/// Filter that crops progressive frames of `video`. Ends with `!`, or is empty.
pub(crate) fn crop(video: &VideoTrack) -> String {
    let crop = video.geometry.crop;
    if crop.is_empty() {
        return String::new();
    }
    format!(
        "videocrop left={} top={} right={} bottom={} ! ",
        crop.left, crop.top, crop.right, crop.bottom
    )
}

/// Filter that mirrors and rotates the frames of `video` after [`crop`]. Ends with `!`, or is empty.
pub(crate) fn upright(video: &VideoTrack) -> String {
    let direction = match (video.rotation % 360, video.geometry.mirrored) {
        (90, false) => "90r",
        (180, false) => "180",
        (270, false) => "90l",
        (0, true) => "horiz",
        (90, true) => "ur-ll",
        (180, true) => "vert",
        (270, true) => "ul-lr",
        _ => return String::new(),
    };
    format!("videoflip video-direction={direction} ! ")
}

/// `size` after a rotation by `rotation` degrees, in either direction.
pub(crate) fn turned(size: Resolution, rotation: u16) -> Resolution {
    if rotation % 180 == 90 {
        Resolution {
            width: size.height,
            height: size.width,
        }
    } else {
        size
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_decodable_audio_codec_has_a_decoder() {
        for codec in protocol::media::audio_roles::DECODABLE_CODECS {
            assert!(audio_decoder(codec).is_ok(), "{codec}");
        }
    }

    #[test]
    fn unknown_formats_are_refused() {
        assert_eq!(source("m3u8"), Err(Error::Container("m3u8".to_owned())));
        assert_eq!(
            video_decoder(
                &VideoTrack {
                    codec: "unknown".to_owned(),
                    ..crate::jobs::ladder::pipeline::tests::probe().video
                },
                1
            ),
            Err(Error::VideoCodec("unknown".to_owned()))
        );
        assert_eq!(
            audio_decoder("unknown"),
            Err(Error::AudioCodec("unknown".to_owned()))
        );
    }
}
