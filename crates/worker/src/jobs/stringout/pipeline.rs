//! Pure: the pipelines that decode and encode a piece of a string-out.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use protocol::media::probe::Probe;
use protocol::media::{Rendition, Resolution};
use protocol::worker::{StringoutPieceTask, Urgency};

use crate::base::pipeline::Pipeline;
use crate::decode::colour;
use crate::decode::elements::Error;
use crate::jobs::ladder::pipeline::{KeyframeInterval, Threads, decode_to_top, encoders};
use crate::stage::{rgb_to_yuv, yuv_to_rgb};

/// Decodes the source to BT.709 frames that fit into those of `top`, to sink 0.
pub(super) fn decode(
    task: &StringoutPieceTask,
    probe: &Probe,
    top: &Rendition,
) -> Result<Pipeline, Error> {
    let fitted = Rendition {
        resolution: fit(probe.video.display, top.resolution),
        ..top.clone()
    };
    let conversion = if task.lut.is_some() {
        format!(
            "{} ! {} ! {} ! identity name={} silent=true ! {} ! ",
            yuv_to_rgb::widened(fitted.resolution, false),
            yuv_to_rgb::NAME,
            colour::rgb_caps(colour::HD),
            Pipeline::LUT,
            rgb_to_yuv::NAME
        )
    } else {
        "videoconvert ! ".to_owned()
    };
    let probe = &Probe {
        video: colour::before_lut(&probe.video, task.lut.as_ref()),
        ..probe.clone()
    };
    let text = format!(
        "{}{conversion}video/x-raw,format=I420,colorimetry=bt709 ! appsink name={} sync=false async=false",
        decode_to_top(probe, &fitted, threads(task))?,
        Pipeline::sink(0),
    );
    Ok(Pipeline { text })
}

/// Encodes the frames of an `appsrc` to a sink for each rendition. The encoders' settings don't
/// depend on the piece, so all pieces have the same parameter sets.
pub(super) fn encode(task: &StringoutPieceTask) -> Pipeline {
    let (all, rate) = (&task.renditions, task.piece.format.rate);
    let keys = KeyframeInterval::fixed(task.gop_frames);
    // Black frames share their memory, so they can all be queued.
    let text = format!(
        "appsrc name={} format=time block={} max-bytes=8388608 ! {}",
        Pipeline::SOURCE,
        task.visible_item().is_some(),
        encoders(all, all, rate, keys, threads(task)),
    );
    Pipeline { text }
}

fn threads(task: &StringoutPieceTask) -> Threads {
    Threads::new(task.threads, Urgency::Background)
}

/// The largest size within `frame` that has the shape of `source`. A difference of up to two pixels
/// comes from rounding, and gets no bars.
fn fit(source: Resolution, frame: Resolution) -> Resolution {
    let side = |own: u32, to: u32, from: u32, limit: u32| {
        let from = u64::from(from.max(1));
        let even = (u64::from(own) * u64::from(to) + from) / (2 * from) * 2;
        let even = u32::try_from(even.max(2)).ok();
        even.filter(|side| side.saturating_add(2) < limit)
            .unwrap_or(limit)
    };
    Resolution {
        width: side(source.width, frame.height, source.height, frame.width),
        height: side(source.height, frame.width, source.width, frame.height),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sources_keep_their_shape() {
        let size = |(width, height)| Resolution { width, height };
        for (source, fitted) in [
            ((854, 480), (1920, 1080)),
            ((640, 480), (1440, 1080)),
            ((1080, 1920), (608, 1080)),
            ((4096, 2160), (1920, 1012)),
            ((8192, 2), (1920, 2)),
        ] {
            assert_eq!(fit(size(source), size((1920, 1080))), size(fitted));
        }
    }
}
