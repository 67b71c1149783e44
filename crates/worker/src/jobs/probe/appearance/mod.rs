//! Determines how a video's frames are displayed, and warns about features that are not rendered.

mod alpha;
mod field_order;
mod geometry;
mod unsupported;

use std::path::Path;

use container::image_metadata::{Feature, FieldCounts, FieldOrder, ImageMetadata, Orientation};
use protocol::failure::Failure;
use protocol::media::colour::HDR_NOTICE;
use protocol::media::field_order::INTERLACED_NOTICE;
use protocol::media::probe::{Alpha, VideoTrack};

use self::geometry::ReportedAspect;
use super::first_frame::FirstFrame;
use super::index::Index;
use super::notices::Notices;
use super::profile;
use super::scan::{Scan, Stream};
use super::video_format::{decoder_tags, field_fraction, set_colour};
use crate::base::parser_log::{self, OrFallBack as _};
use crate::decode::colour::Signals;
use crate::source::check::{Refusal, source_unreadable};
use crate::source::codec::VideoCodec;
use crate::source::formats::Container;
use crate::source::original;

/// Number of bytes at the start of a Matroska, MXF or AVI file that are searched for its video track.
const HEAD_BYTES: u64 = 1 << 20;

/// A file, and the results of the earlier steps of its probe.
#[derive(Debug, Clone, Copy)]
pub(super) struct Source<'a> {
    pub(super) path: &'a Path,
    pub(super) container: Container,
    pub(super) index: Option<&'a Index>,
    pub(super) scan: &'a Scan,
    pub(super) stream: &'a Stream,
    pub(super) first_frame: &'a FirstFrame,
    pub(super) field_counts: FieldCounts,
}

impl Source<'_> {
    /// Completes `video` with its display size, pixel aspect ratio, rotation, geometry, field order,
    /// colour and alpha.
    pub(super) fn apply(
        self,
        mut video: VideoTrack,
        notices: &mut Notices,
    ) -> Result<VideoTrack, Failure> {
        let mut metadata = self.metadata()?;
        if metadata.features.contains(&Feature::DolbyVisionOnly) {
            return Err(Refusal::DolbyVisionOnly.into());
        }

        let ignored = geometry::decide(&mut video, &metadata, self.reported_aspect());
        metadata.features.extend(ignored);

        let warning = field_order::resolve(&mut video, &self.field_signals(&metadata));
        if video.field_order != "progressive" {
            notices.info(INTERLACED_NOTICE);
        }
        if let Some(text) = warning {
            notices.warn(text);
        }

        set_colour(&mut video, self.colour_signals(&metadata));
        if video.hdr {
            notices.info(HDR_NOTICE);
        }
        if unsupported::is_unconverted(video.colour) {
            metadata.features.insert(Feature::ColourSpace);
        }

        // The container also declares layers that the first frame doesn't show.
        let first = self.first_frame;
        let layers = [
            Feature::DolbyVision,
            Feature::LayeredStereo,
            Feature::UndecodedAlpha,
        ];
        let has_layer = layers.iter().any(|it| metadata.features.contains(it));
        video.is_plain_hevc = video.codec == "hevc" && first.metadata.is_plain() && !has_layer;

        if first.is_field {
            geometry::correct_field_aspect(&mut video);
            notices.warn("The video is coded as separate fields. Each field is shown as a frame, so fine detail can flicker.");
        }
        let codec = VideoCodec::named(&video.codec);
        if first.has_alpha_stream {
            if codec.is_some_and(VideoCodec::can_decode_alpha_stream) {
                video.alpha = Alpha::Straight;
                // Only the demuxer reads the block additions that contain the alpha stream.
                video.random_access = false;
            } else {
                metadata.features.insert(Feature::UndecodedAlpha);
            }
        } else if let Some(codec) = codec
            && alpha::is_in_frames(self.path, self.container, codec, first)?
        {
            video.alpha = if metadata.is_premultiplied {
                Alpha::Premultiplied
            } else {
                Alpha::Straight
            };
        }
        unsupported::warnings(metadata.features).for_each(|text| notices.warn(text));
        Ok(video)
    }

    /// The codec's name with its profile, if the file states one.
    pub(super) fn profile(self) -> Result<Option<&'static str>, Failure> {
        if self.stream.codec.is_none_or(|codec| codec.name != "prores") {
            return Ok(self.first_frame.profile);
        }
        if self.container.name == "mkv" {
            return Ok(profile::of_prores_in_matroska(&self.head()?));
        }

        let fields = self.stream.caps.structure(0);
        let variant = fields.and_then(|fields| fields.get::<&str>("variant").ok());
        Ok(variant.and_then(profile::of_prores_variant))
    }

    /// The caps of demuxers and parsers are not used, because they mix tags with guesses that depend
    /// on the GStreamer version. Uncompressed frames have only the demuxer's caps.
    fn colour_signals(self, container: &ImageMetadata) -> Signals {
        let in_stream = &self.first_frame.metadata;
        let is_coded = self.stream.codec.is_some_and(|codec| codec.name != "raw");
        let of_decoder = is_coded.then(|| decoder_tags(self.first_frame));

        Signals {
            container: container.colour.unwrap_or_default(),
            bitstream: in_stream.colour.or(of_decoder).unwrap_or_default(),
            preferred_transfer: in_stream.preferred_transfer,
            is_mxf: self.container.name == "mxf",
        }
    }

    fn field_signals(&self, container: &ImageMetadata) -> field_order::Signals<'_> {
        let first = self.first_frame;
        field_order::Signals {
            container_name: self.container.name,
            // The `conform` element turns each single field into a progressive frame.
            container: container.field_order.filter(|_| !first.is_field),
            first_frame: first.field_order,
            counts: self.field_counts,
            has_field_images: self.stream.has_field_images(),
        }
    }

    /// The container's metadata, completed with that of the tags and the stream.
    fn metadata(self) -> Result<ImageMetadata, Failure> {
        let metadata = match (self.index, self.container.name) {
            (Some(index), _) => Some(index.image.clone()),
            (None, "mkv" | "webm") => ImageMetadata::of_matroska(&self.head()?)
                .or_fall_back("Ignoring the container's crop, rotation and colour tags")
                .flatten(),
            (None, "mxf") => ImageMetadata::of_mxf(&self.head()?, &mut parser_log::skipped),
            (None, "avi") => Some(ImageMetadata {
                field_order: FieldOrder::of_avi(&self.head()?),
                ..ImageMetadata::default()
            }),
            (None, _) => None,
        };
        let mut metadata = metadata.unwrap_or_default();
        let in_stream = &self.first_frame.metadata;
        metadata.features.extend(&in_stream.features);
        // qtdemux makes its tag from the matrices, which have been read already.
        let tagged = self.tagged_orientation().filter(|_| self.index.is_none());
        let candidates = [
            Some(metadata.orientation),
            tagged,
            Some(in_stream.orientation),
        ];
        let mut candidates = candidates.into_iter().flatten();
        let orientation = candidates.find(|it| *it != Orientation::default());
        metadata.orientation = orientation.unwrap_or_default();
        Ok(metadata)
    }

    fn head(self) -> Result<Vec<u8>, Failure> {
        original::head(self.path, HEAD_BYTES).map_err(source_unreadable)
    }

    fn tagged_orientation(self) -> Option<Orientation> {
        let mut tags = self.stream.tags.iter().chain(&self.scan.tags);
        let tag = tags.find_map(|tags| tags.get::<gst::tags::ImageOrientation>())?;
        Some(Orientation::of_tag(tag.get()))
    }

    fn reported_aspect(self) -> ReportedAspect {
        let mut caps = self.stream.parsed.iter().chain([&self.stream.caps]);
        let ratio = caps.find_map(|caps| field_fraction(caps, "pixel-aspect-ratio"));
        let ratio = ratio.map(|ratio| (ratio.num(), ratio.den()));
        ReportedAspect {
            caps: ratio.filter(|ratio| *ratio != (1, 1)),
            decoder: self.first_frame.pixel_aspect,
            is_left_to_stream: matches!(self.container.name, "avi" | "ps" | "ts")
                || self.stream.codec.is_some_and(|codec| codec.name == "dv"),
        }
    }
}
