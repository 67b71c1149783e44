//! Decodes one frame of a sequence to a PNG image, for a user who inspects it.

use frames::{Inspection, dpx, exr};
use image::codecs::png::{CompressionType, FilterType, PngEncoder};
use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::sequence::{Format, complete};
use protocol::worker::InspectTask;

use super::{DELETED, Error, guarded, mounted};
use crate::base::pipeline::internal;

/// The image for the sequence that is mounted at `path`. Unlike a render, it never holds
/// another frame in place of a bad one.
pub(crate) fn png(task: &InspectTask, path: &str) -> Result<Vec<u8>, Failure> {
    let found = mounted(path).zip(task.probe.sequence());
    let (sequence, settings) = found.ok_or_else(|| internal("no frames were supplied"))?;
    let decoder = sequence.decoder(settings.transform, settings.layer.clone())?;
    let chosen = task.layer.as_ref().or(settings.layer.as_ref());
    let layer = chosen.or_else(|| settings.header.layers.first());
    let mut inspection = Inspection {
        layer: layer.map(String::as_str),
        channel: task.channel.as_deref(),
        stops: f32::from(task.exposure_millistops) / 1000.0,
        space: settings.transform.space,
        converter: &decoder.converter,
    };
    let decoded = guarded(|| {
        let listed = sequence.list.get(task.number);
        let bytes = sequence.read(listed.ok_or_else(|| Error::bad(DELETED))?)?;
        let frame = match complete::format_of(&bytes) {
            Some(Format::Exr) => match exr::inspect(&bytes, inspection) {
                // As in playback, a slate can have other layers than the shot.
                Err(frames::Error::NoLayer(_)) if chosen.is_none() => {
                    inspection.layer = None;
                    exr::inspect(&bytes, inspection)?
                }
                result => result?,
            },
            Some(Format::Dpx) => dpx::inspect(&bytes, inspection)?,
            _ => return Err(Error::bad("The file is not an OpenEXR or DPX image.")),
        };
        // The shape of the video, so that drawings stay in their places.
        Ok(frames::fit(frame, task.probe.video.display, (1, 1)))
    });
    let pixels = decoded.map_err(|error| match error {
        Error::Bad(reason) => {
            let filename = sequence.list.pattern.filename(task.number);
            let message = format!("{filename}: {reason}");
            Failure::new(FailureClass::Input, FailureCode::Undecodable, message, "")
        }
        Error::Failed(failure) => failure,
    })?;
    let mut png = Vec::new();
    let encoder = PngEncoder::new_with_quality(&mut png, CompressionType::Fast, FilterType::Sub);
    pixels
        .write_with_encoder(encoder)
        .map_err(|error| internal(&error.to_string()))?;
    Ok(png)
}
