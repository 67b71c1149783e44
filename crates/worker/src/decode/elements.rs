//! Pure: the GStreamer elements that parse and decode video.
//!
//! Every element is chosen by name from the probe result. There is no auto-plugging, so a malicious
//! file cannot choose the code that reads it.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use protocol::gpu::{self, Api};
use protocol::media::Resolution;
pub use protocol::media::audio_roles::is_decodable as is_audio_decodable;
use protocol::media::elements::needs_openjpeg;
use protocol::media::fallback::RenderPath;
use protocol::media::probe::{Alpha, Probe, VideoTrack};

use super::{conform, decoders, pixel_format, prores, skip_deblocking};
use crate::base::pipeline::{Element, Pipeline, caps, chain, element, marker, queue, retag};
pub use crate::source::Error;
pub(crate) use crate::source::codec::is_progressive;
use crate::source::codec::{OPENJPEG, VideoCodec, can_have_field_images};
use crate::source::demux;

/// How a job decodes the video of its source.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct VideoDecoder<'a> {
    pub(crate) probe: &'a Probe,
    pub(crate) threads: u16,
    /// The upright size of the largest output, if frames need only cover that. Their size and format
    /// can then change with any frame.
    pub(crate) largest: Option<Resolution>,
    /// Whether to skip deblocking that isn't visible at `largest`. Its effect was measured only for
    /// H.264 outputs and thumbnails.
    pub(crate) skips_deblocking: bool,
    /// The hardware decoder, and the API whose memory keeps its frames.
    pub(crate) gpu: Option<(&'a gpu::Decoder, Option<Api>)>,
}

impl<'a> VideoDecoder<'a> {
    /// Decodes exact frames in software.
    pub(crate) const fn new(probe: &'a Probe, threads: u16) -> Self {
        Self {
            probe,
            threads,
            largest: None,
            skips_deblocking: false,
            gpu: None,
        }
    }

    /// The elements from [`Pipeline::ENTRY`] to decoded frames with the probe's field order.
    ///
    /// # Errors
    /// The container or the codec is not supported.
    pub(crate) fn describe(&self) -> Result<Pipeline, Error> {
        let video = &self.probe.video;
        demux::check(&self.probe.container)?;

        let (decoded, conform) = (marker(Pipeline::DECODED), conform::element(video));
        let elements = if video.codec == VideoTrack::PLACEHOLDER_CODEC {
            chain![decoded]
        } else if let Some((decoder, memory)) = self.gpu {
            chain![super::gpu::decoder(decoder, memory), decoded, conform]
        } else if let Some(decoder) = prores::decoder(self) {
            chain![decoder, decoded, conform]
        } else if can_have_field_images(video) {
            // Frames are counted at the marker, so two images must have become one frame by then.
            chain![self.software()?, conform, decoded]
        } else {
            chain![self.software()?, decoded, conform]
        };
        Ok(chain![entry(), elements])
    }

    /// The size of the decoded frames before rotation, if it can be below that of the source.
    pub(crate) fn reduced_size(&self) -> Option<Resolution> {
        prores::half_size(&self.probe.video, self.largest?)
    }

    fn software(&self) -> Result<Pipeline, Error> {
        let video = &self.probe.video;
        let codec = VideoCodec::named(&video.codec);
        let mut codec = codec.ok_or_else(|| Error::VideoCodec(video.codec.clone()))?;

        if let Some(bin) = codec
            .alpha_stream_bin()
            .filter(|_| video.alpha != Alpha::None)
        {
            return Ok(chain![
                parser(codec),
                element(bin).with_workaround(decoders::prepare)
            ]);
        }

        codec.has_stream_aspect = video.geometry.has_stream_aspect;
        if needs_openjpeg(video) {
            codec = codec.with_openjpeg();
        } else if can_have_field_images(video) {
            codec = codec.with_field_images();
        }
        if self.probe.render_path() == RenderPath::Recovery {
            codec = codec.for_recovery(&self.probe.container).unwrap_or(codec);
        }

        let mut decoder = for_codec(codec, self.threads);
        let largest = self.largest.filter(|_| self.skips_deblocking);
        if largest.is_some_and(|largest| skip_deblocking::applies(video, largest)) {
            decoder = decoder.on_build(skip_deblocking::install);
        }
        Ok(chain![
            parser(codec),
            decoder.with_workaround(pixel_format::install)
        ])
    }
}

/// Like [`VideoDecoder::describe`] for a probe, which needs one unchanged frame as soon as possible.
/// Frame threads would fill their queue first, but H.265 can decode a frame's rows in parallel (WPP).
pub(crate) fn single_frame_decoder(mut codec: VideoCodec) -> Pipeline {
    const SLICE_THREADS: u16 = 4;

    codec.has_stream_aspect = true;
    let decoder = match codec.name {
        "hevc" => for_codec(codec, SLICE_THREADS).set("thread-type", "slice"),
        _ => for_codec(codec, 1),
    };
    let decoder = decoder.with_workaround(pixel_format::install);
    chain![entry(), parser(codec), decoder, marker(Pipeline::DECODED)]
}

/// Like [`for_codec`], with the parser.
pub fn with_parser(codec: VideoCodec, threads: u16) -> Pipeline {
    chain![parser(codec), for_codec(codec, threads)]
}

fn parser(codec: VideoCodec) -> Pipeline {
    if codec.decoder == OPENJPEG {
        // FFmpeg's MXF muxer describes RGB as YUV.
        chain![
            "jpeg2000parse",
            retag(caps("image/x-jpc").with("sampling", "RGB"))
        ]
    } else if codec.has_field_images {
        conform::split::element().into()
    } else {
        codec.input_element().into()
    }
}

/// The decoder of `codec`, which can use up to `threads` threads.
pub(crate) fn for_codec(codec: VideoCodec, threads: u16) -> Element {
    if codec.decoder.is_empty() {
        return element("identity").set("silent", true);
    }

    let mut decoder = element(codec.decoder);
    if codec.has_threads {
        decoder = decoder.set("max-threads", threads.max(1));
    }
    if codec.decoder.starts_with("avdec_") {
        // Damaged frames are kept: players show them too, and the number of frames must match the
        // file.
        decoder = decoder.set("output-corrupt", true);
    }
    decoder
        .with_workaround(super::decoder_pool::install)
        .with_workaround(decoders::prepare)
}

/// The queue that the selected track is linked to. It is limited by bytes, because a limit by time
/// would stall on streams without timestamps, and one coded frame may take megabytes.
pub(crate) fn entry() -> Element {
    queue(0)
        .named(Pipeline::ENTRY)
        .set("max-size-bytes", 8 << 20)
}

/// The [`Pipeline::GATE`]. A deinterlacer must come before it, because that gives the first and the
/// last frame their neighbour's timestamp.
pub(crate) fn gate() -> Element {
    marker(Pipeline::GATE)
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
    use protocol::failure::FailureCode;
    use protocol::media::audio_roles::DECODABLE_CODECS;
    use protocol::media::elements::{Needs, Purpose, Requirement};
    use protocol::media::fallback::Fallback;

    use super::*;
    use crate::base::fixtures::probe;
    use crate::base::pipeline::Running;
    use crate::decode::audio;
    use crate::source::codec::CODECS;
    use crate::source::formats::Container;

    fn factories(probe: &Probe) -> Result<Vec<String>, Error> {
        let description = VideoDecoder::new(probe, 2).describe()?;
        Ok(description
            .elements()
            .map(|it| it.factory.clone())
            .collect())
    }

    #[test]
    fn unknown_formats_are_refused() {
        let mut probe = probe();
        "unknown".clone_into(&mut probe.video.codec);
        assert_eq!(
            factories(&probe),
            Err(Error::VideoCodec("unknown".to_owned()))
        );

        "m3u8".clone_into(&mut probe.container);
        assert_eq!(factories(&probe), Err(Error::Container("m3u8".to_owned())));

        let audio = audio::decoder("unknown", 2).unwrap_err();
        assert_eq!(audio, Error::AudioCodec("unknown".to_owned()));
    }

    #[test]
    fn the_recovery_path_has_no_parser() {
        let mut probe = probe();
        assert_eq!(
            factories(&probe).unwrap()[1..3],
            ["h264parse", "avdec_h264"]
        );

        let (path, code) = (RenderPath::Recovery, FailureCode::FramesLost);
        probe.take_path(Fallback { path, code });
        assert_eq!(factories(&probe).unwrap()[1], "avdec_h264");
    }

    #[test]
    fn libavcodec_decodes_prores_only_for_alpha_and_recovery() {
        let mut probe = probe();
        "prores".clone_into(&mut probe.video.codec);
        assert_eq!(factories(&probe).unwrap()[1], "reelmeshproresdec");

        let mut transparent = probe.clone();
        transparent.video.alpha = Alpha::Premultiplied;
        assert_eq!(factories(&transparent).unwrap()[1], "avdec_prores");

        let (path, code) = (RenderPath::Recovery, FailureCode::FramesLost);
        probe.take_path(Fallback { path, code });
        assert_eq!(factories(&probe).unwrap()[1], "avdec_prores");
    }

    #[test]
    fn every_decoder_is_installed_and_accepts_its_properties() {
        gst::init().unwrap();
        for codec in CODECS
            .iter()
            .flat_map(|codec| [*codec, codec.with_field_images()])
        {
            let built = Running::build(&chain![with_parser(codec, 2), "fakesink"]);
            assert!(built.is_ok(), "{}: {built:?}", codec.name);
        }
    }

    /// Checks that the scheduler knows every element of `description` for a job with `needs`.
    fn check_listed(description: &Pipeline, needs: &Needs) {
        let names = description
            .elements()
            .map(|element| element.factory.clone());
        for name in names.filter(|name| !name.starts_with("reelmesh")) {
            let unmet = Requirement::unmet(std::slice::from_ref(&name));
            assert!(needs.first_of(&unmet).is_some(), "{name}: {needs:?}");
        }
    }

    #[test]
    fn the_scheduler_knows_the_elements_of_every_format() {
        for codec in CODECS {
            let mut needs = Needs {
                video_codec: codec.name.to_owned(),
                ..Needs::default()
            };
            check_listed(&with_parser(*codec, 2), &needs);

            needs.has_alpha = true;
            check_listed(&chain![parser(*codec), codec.alpha_stream_bin()], &needs);
        }

        for codec in DECODABLE_CODECS {
            let mut needs = Needs::default();
            needs.audio_codecs.insert(codec.to_owned());
            check_listed(&audio::decoder(codec, 2).unwrap(), &needs);
        }

        for requirement in Requirement::all() {
            if let Purpose::Container(names) = requirement.purpose {
                for name in names {
                    assert_eq!(Container::named(name).unwrap().demuxer, requirement.element);
                }
            }
        }
    }
}
