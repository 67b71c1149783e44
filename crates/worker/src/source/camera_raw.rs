//! Reads camera raw video through a GStreamer element installed by an administrator.
//!
//! The manual's page on rendering specifies the element's interface.

use gst::prelude::*;
use protocol::failure::Failure;
use protocol::media::FrameRange;
use protocol::media::probe::Probe;

use super::Input;
use crate::base::pipeline::{self, Pipeline, Running};

/// File extensions of the raw formats.
const FORMATS: [&str; 4] = ["braw", "crm", "nev", "r3d"];

/// Track number of the video. Audio tracks have the following numbers.
pub(crate) const VIDEO_TRACK: u32 = 0;

/// The raw format of a file with this name, if there is an element for it.
pub(crate) fn format_of(filename: &str) -> Option<&'static str> {
    let (_, ending) = filename.rsplit_once('.')?;
    let mut formats = FORMATS.into_iter();
    let format = formats.find(|format| format.eq_ignore_ascii_case(ending))?;
    gst::ElementFactory::find(&element_name(format)).map(|_| format)
}

/// Whether `container` names a camera raw format.
pub(crate) fn is_raw(container: &str) -> bool {
    FORMATS.contains(&container)
}

/// Name of the element that reads a raw format.
pub(crate) fn element_name(format: &str) -> String {
    format!("camera_raw_{format}")
}

/// The element for one track of a file.
pub(crate) fn element(format: &str, path: &str, track: u32) -> Result<gst::Element, Failure> {
    let source = pipeline::element(&element_name(format));
    source.set("location", path).set("track", track).make()
}

/// Runs `description` on the given `frames` of a video.
pub(super) fn open_video(
    input: Input<'_>,
    description: &Pipeline,
    frames: FrameRange,
) -> Result<Running, Failure> {
    let source = element(&input.probe.container, input.path, VIDEO_TRACK)?;
    source.set_property("first-frame", frames.start);
    source.set_property("frame-count", frames.len());
    Running::with_source(description, &source)
}

/// Runs `description` on the audio tracks at these positions, each with its own entry element.
pub(crate) fn open_audio(
    description: &Pipeline,
    path: &str,
    probe: &Probe,
    positions: &[u16],
) -> Result<Running, Failure> {
    let sources = positions.iter().map(|position| {
        element(
            &probe.container,
            path,
            u32::from(*position) + VIDEO_TRACK + 1,
        )
    });
    let sources: Vec<gst::Element> = sources.collect::<Result<_, _>>()?;
    Running::with_sources(description, &sources)
}
