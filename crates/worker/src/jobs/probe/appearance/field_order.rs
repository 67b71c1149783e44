//! Pure: resolves a video's field order from its container and its bitstream.
//!
//! This is the only place that decides it. Renders use the stored result, which the `conform` element
//! gives to every decoded frame.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use container::image_metadata::{FieldCounts, FieldOrder};
use protocol::media::field_order::{FieldOrderSource, WARNING_START};
use protocol::media::probe::VideoTrack;

use crate::source::codec::states_field_order;

/// A stream is interlaced if at least one in this many of its frames is. With fewer, as in a film with
/// an interlaced logo, deinterlacing would soften far more frames than it improves.
const INTERLACED_SHARE: u64 = 10;

/// Codecs that store interlaced video without saying so, and are common in tape captures.
const CAPTURE_CODECS: [&str; 6] = ["ffv1", "huffyuv", "jpeg2000", "lagarith", "mjpeg", "raw"];

/// What a file says about its fields.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Signals<'a> {
    pub(super) container_name: &'a str,
    pub(super) container: Option<FieldOrder>,
    /// The order with which the decoder flags the first frame; `None` if it isn't interlaced.
    pub(super) first_frame: Option<FieldOrder>,
    /// The frames whose headers were read.
    pub(super) counts: FieldCounts,
    /// Whether each frame is stored as two images, one for each field.
    pub(super) has_field_images: bool,
}

/// Sets the field order of `video` and its source. Returns a warning if the order is uncertain.
pub(super) fn resolve(video: &mut VideoTrack, signals: &Signals<'_>) -> Option<String> {
    let (order, source) = choose(video, signals);
    let name = match order {
        FieldOrder::Progressive => "progressive",
        FieldOrder::BottomFirst => "bff",
        FieldOrder::TopFirst | FieldOrder::Unknown => "tff",
    };
    name.clone_into(&mut video.field_order);
    video.field_order_source = Some(source);

    let doubt = doubt(video, signals, order, source)?;
    Some(format!("{WARNING_START}{doubt}"))
}

fn choose(video: &VideoTrack, signals: &Signals<'_>) -> (FieldOrder, FieldOrderSource) {
    use FieldOrder::{BottomFirst, Progressive, TopFirst, Unknown};
    use FieldOrderSource::{Assumed, Bitstream, Container};

    let codec = video.codec.as_str();
    let in_stream = of_changing_stream(signals.counts).or(signals.first_frame);
    // Cameras describe progressive segmented frames (PsF) in MXF as separate fields.
    let is_psf = signals.container_name == "mxf" && matches!(codec, "h264" | "mpeg2");
    let container = match signals.container {
        None | Some(Progressive) if signals.has_field_images => Some(Unknown),
        stated => stated.filter(|_| !is_psf),
    };

    match (in_stream, container) {
        (Some(order), _) if states_field_order(codec) => (order, Bitstream),
        // Encoders often code interlaced video as progressive frames, and DNxHR always does.
        (_, Some(order @ (TopFirst | BottomFirst))) => (order, Container),
        // For other codecs, libav reports the container's order if it has one, and can reverse it.
        (Some(order), None | Some(Progressive)) if codec == "ffv1" => (order, Bitstream),
        (_, Some(Unknown)) => (usual_order(video, signals), Assumed),
        (_, Some(Progressive)) if !states_field_order(codec) => (Progressive, Container),
        _ if CAPTURE_CODECS.contains(&codec) => (Progressive, Assumed),
        _ => (Progressive, Bitstream),
    }
}

/// The order of a stream whose frames differ; `None` if they are all alike. The decoder's result for
/// the first frame is then more reliable, because it also reads the SEI messages.
fn of_changing_stream(counts: FieldCounts) -> Option<FieldOrder> {
    let kinds = [counts.progressive, counts.top_first, counts.bottom_first];
    if kinds.iter().filter(|count| **count > 0).count() < 2 {
        return None;
    }

    let interlaced = counts.top_first + counts.bottom_first;
    Some(
        if interlaced * INTERLACED_SHARE < interlaced + counts.progressive {
            FieldOrder::Progressive
        } else {
            FieldOrder::interlaced(counts.top_first >= counts.bottom_first)
        },
    )
}

/// NTSC is usually bottom field first, and so is the Motion JPEG of capture cards in AVI.
fn usual_order(video: &VideoTrack, signals: &Signals<'_>) -> FieldOrder {
    let is_ntsc = matches!(video.coded.height, 480 | 486);
    let is_capture_card = signals.has_field_images && signals.container_name == "avi";
    FieldOrder::interlaced(!is_ntsc && !is_capture_card)
}

/// Says why `order` can be wrong for some frames or for all, in words that follow [`WARNING_START`].
fn doubt(
    video: &VideoTrack,
    signals: &Signals<'_>,
    order: FieldOrder,
    source: FieldOrderSource,
) -> Option<String> {
    let counts = signals.counts;
    let is_assumed = source == FieldOrderSource::Assumed;

    if order == FieldOrder::Progressive {
        let interlaced = counts.top_first + counts.bottom_first;
        return if interlaced > 0 && counts.progressive > 0 {
            Some(format!(
                "changes within the video. It is treated as progressive, so its interlaced frames ({interlaced} in total) can look combed."
            ))
        } else {
            (is_assumed && is_standard_definition(video)).then(|| {
                "is not stated in the file, so the video is treated as progressive. If it looks combed, upload a copy that states the order; see \"Field order\" in the manual.".to_owned()
            })
        };
    }

    let is_top_first = order == FieldOrder::TopFirst;
    let first = if is_top_first { "top" } else { "bottom" };
    if is_assumed {
        Some(format!(
            "of this interlaced video is not stated in the file, so {first} field first is assumed. If motion judders, upload a copy that states the order; see \"Field order\" in the manual."
        ))
    } else if counts.top_first > 0 && counts.bottom_first > 0 {
        Some(format!(
            "changes within the video. In encoded files, some frames are moved by one line, so that all are {first} field first."
        ))
    } else {
        (signals.container == Some(FieldOrder::interlaced(!is_top_first))).then(|| {
            format!(
                "in the container contradicts the one in the bitstream. The bitstream's is used, which is {first} field first."
            )
        })
    }
}

/// Whether `video` has the lines and the frame rate of PAL or NTSC.
fn is_standard_definition(video: &VideoTrack) -> bool {
    let frames_in_100_s = video.frame_rate.frames_in_ms(100_000);
    matches!(
        (video.coded.height, frames_in_100_s),
        (576 | 608, 2500) | (480 | 486 | 512, 2997)
    )
}

#[cfg(test)]
mod tests {
    use protocol::media::FrameRate;

    use super::*;
    use FieldOrder::{BottomFirst, Progressive, TopFirst, Unknown};

    /// The order, its source and the warning for a video at 25 fps.
    fn resolved(codec: &str, height: u32, signals: &Signals<'_>) -> (String, String) {
        let mut video = VideoTrack::plain(FrameRate::new(25, 1).unwrap(), 1);
        video.codec = codec.to_owned();
        video.coded.height = height;

        let warning = resolve(&mut video, signals).unwrap_or_default();
        let source = video.field_order_source.unwrap();
        (format!("{} {source:?}", video.field_order), warning)
    }

    #[test]
    fn the_bitstream_comes_first_unless_it_is_progressive() {
        #[rustfmt::skip]
        let cases = [
            ("h264", "mov", Some(BottomFirst), Some(TopFirst), "tff Bitstream", "contradicts"),
            ("dv", "mov", Some(Progressive), Some(BottomFirst), "bff Bitstream", ""),
            ("prores", "mov", Some(TopFirst), None, "tff Container", ""),
            ("dnxhd", "mxf", Some(BottomFirst), None, "bff Container", ""),
            ("mpeg2", "mxf", Some(TopFirst), None, "progressive Bitstream", ""),
            ("ffv1", "mkv", Some(BottomFirst), Some(TopFirst), "bff Container", ""),
            ("ffv1", "avi", None, Some(TopFirst), "tff Bitstream", ""),
            ("raw", "mkv", Some(Unknown), None, "tff Assumed", "top field first is assumed"),
            ("raw", "mov", Some(Progressive), None, "progressive Container", ""),
            ("huffyuv", "avi", None, None, "progressive Assumed", "treated as progressive"),
            ("vp9", "webm", None, None, "progressive Bitstream", ""),
        ];
        for (codec, container_name, container, first_frame, expected, words) in cases {
            let signals = Signals {
                container_name,
                container,
                first_frame,
                ..Signals::default()
            };
            let (found, warning) = resolved(codec, 576, &signals);
            assert_eq!(found, expected, "{codec} {signals:?}");
            assert!(warning.contains(words), "{codec}: {warning}");
            assert_eq!(warning.is_empty(), words.is_empty(), "{codec}: {warning}");
        }
    }

    #[test]
    fn only_a_television_format_warns_that_it_may_be_interlaced() {
        let expected = ("progressive Assumed".to_owned(), String::new());
        assert_eq!(resolved("mjpeg", 720, &Signals::default()), expected);
    }

    #[test]
    fn the_first_frame_does_not_decide_for_a_stream_that_changes() {
        let check = |[progressive, top_first, bottom_first]: [u64; 3], first_frame| {
            let signals = Signals {
                first_frame,
                counts: FieldCounts {
                    progressive,
                    top_first,
                    bottom_first,
                    repeated_fields: 0,
                },
                ..Signals::default()
            };
            let (order, warning) = resolved("mpeg2", 576, &signals);
            (order.replace(" Bitstream", ""), warning.contains("changes"))
        };

        assert_eq!(check([90, 10, 0], None), ("tff".into(), false));
        assert_eq!(check([0, 1, 9], Some(TopFirst)), ("bff".into(), true));
        assert_eq!(
            check([99, 1, 0], Some(TopFirst)),
            ("progressive".into(), true)
        );
        assert_eq!(check([0, 50, 0], None), ("progressive".into(), false));
    }
}
