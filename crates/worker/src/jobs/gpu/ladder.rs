//! Pure: the start of a ladder whose source is decoded on a GPU.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use gst_video::VideoFormat;
use protocol::media::Resolution;
use protocol::media::probe::Probe;

use super::elements::{NV12, Scaler};
use super::plan::{LadderPlan, needs_colour_conversion};
use crate::base::pipeline::{Pipeline, chain, marker, queue};
use crate::decode::elements::{Error, turned};
use crate::decode::{self, VideoDecoder};
use crate::jobs::ladder::cascade::{Memory, QUEUED_FRAMES};
use crate::jobs::ladder::pipeline::{CHECKPOINT, in_system_memory};
use crate::stage::{self, Request};

/// The elements that make the frames of the top rendition, which has the size `top`. Steps that need
/// the CPU come after the GPU's scaler, so that they process as few pixels as possible.
///
/// # Errors
/// The container is not supported.
pub(crate) fn decode(
    probe: &Probe,
    top: Resolution,
    plan: &LadderPlan<'_>,
) -> Result<(Pipeline, Memory), Error> {
    let video = &probe.video;
    let memory = plan.scale_source.map(|_| plan.api);
    let decoder = VideoDecoder {
        gpu: plan.decoder.map(|decoder| (decoder, memory)),
        ..VideoDecoder::new(probe, 1)
    };
    let Some(element) = plan.scale_source else {
        return Ok(in_system_memory(decoder.describe()?, probe, top));
    };

    let converts = needs_colour_conversion(video);
    let mut scaler = Scaler::for_source(plan.api, element, video);
    if !converts {
        (scaler.format, scaler.colour) = (NV12, stage::rendition_colour(video));
    }
    let size = turned(top, video.rotation);
    let scaled = chain![
        decoder.describe()?,
        plan.deinterlace
            .map(|it| decode::gpu::deinterlace(plan.api, it)),
        scaler.tag(video),
        decode::gate(),
        marker(CHECKPOINT),
        scaler.scale(video.coded, size),
    ];

    if let Some(element) = plan.rotate {
        let rotated = scaler.rotate(element, video.rotation, top);
        return Ok((chain![scaled, rotated], Memory::Gpu));
    }
    if !converts && video.rotation == 0 {
        return Ok((scaled, Memory::Gpu));
    }

    // The frame stage gets progressive frames with square pixels.
    let mut downloaded = probe.clone();
    (downloaded.video.coded, downloaded.video.pixel_aspect) = (size, (1, 1));
    "progressive".clone_into(&mut downloaded.video.field_order);
    let stage = stage::Plan::new(&downloaded, Request::new(top, VideoFormat::I420));

    // The queue lets the GPU decode the next frames while the CPU works.
    let queue = queue(QUEUED_FRAMES);
    let elements = chain![scaled, scaler.download(size), queue, stage.after_gate()];
    Ok((elements, Memory::System))
}
