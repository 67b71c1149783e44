//! Extracts recording metadata: timecode, reel, date and camera.

use container::mxf;
use container::recording;
use protocol::media::FrameRate;
use protocol::media::probe::{Recording, SourceTimecode};
use protocol::media::timecode::Timecode;

use super::index::Index;
use super::scan::{Scan, Stream};
use crate::base::parser_log;
use crate::source::formats::Container;
use crate::source::original::Original;

/// Start timecode from the stream itself or from a tag.
pub(super) fn stream_timecode(
    stream: &Stream,
    scan: &Scan,
    container: Container,
    rate: FrameRate,
) -> Option<SourceTimecode> {
    if container.name == "mxf"
        && let Some((text, drop_frame)) = &stream.timecode
    {
        return Some(SourceTimecode {
            text: text.clone(),
            drop_frame: *drop_frame,
            source: "mxf".to_owned(),
        });
    }
    let tags = scan.tags.iter().chain(&stream.tags);
    let comments = tags.flat_map(|tags| {
        let comments = tags.iter_tag::<gst::tags::ExtendedComment>();
        comments
            .map(|value| value.get().to_owned())
            .collect::<Vec<_>>()
    });
    for comment in comments {
        let Some((key, value)) = comment.split_once('=') else {
            continue;
        };
        if key.to_ascii_lowercase().ends_with("timecode")
            && let Ok(timecode) = Timecode::parse(value.trim(), rate)
        {
            return Some(source_timecode(timecode, "tag"));
        }
    }
    None
}

pub(super) fn mxf_facts(file: &Original) -> mxf::HeaderMetadata {
    // Ignore read errors here; the next read of the file reports them.
    file.read_up_to(0, mxf::HEAD_BYTES)
        .ok()
        .and_then(|head| mxf::facts(&head, &mut parser_log::skipped))
        .unwrap_or_default()
}

pub(super) fn mxf_timecode(mxf: &mxf::HeaderMetadata, rate: FrameRate) -> Option<SourceTimecode> {
    let start = mxf.timecode?;
    let per_second = start.per_second.into();
    let timecode = Timecode::counted(start.frame, per_second, start.drop_frame, rate)?;
    Some(source_timecode(timecode, "mxf"))
}

/// A start timecode, with the name of the metadata that has it.
pub(super) fn source_timecode(timecode: Timecode, source: &str) -> SourceTimecode {
    SourceTimecode {
        text: timecode.to_string(),
        drop_frame: timecode.counting().is_drop_frame(),
        source: source.to_owned(),
    }
}

/// The metadata field that the reel name came from.
pub(super) fn reel_source(index: Option<&Index>, mxf: &mxf::HeaderMetadata) -> Option<String> {
    let source = match index {
        Some(index) => index.reel.as_ref().map(|(_, source)| *source),
        None => mxf.reel.as_ref().map(|_| "mxf"),
    };
    source.map(str::to_owned)
}

/// Recording metadata from the index, or from the tags if there is no index.
pub(super) fn recording(index: Option<&Index>, stream: &Stream, scan: &Scan) -> Recording {
    if let Some(index) = index {
        return index.recording.clone();
    }
    let tags = || scan.tags.iter().chain(&stream.tags);
    let maker = tags().find_map(|tags| tags.get::<gst::tags::DeviceManufacturer>());
    let model = tags().find_map(|tags| tags.get::<gst::tags::DeviceModel>());
    let at = tags().find_map(|tags| {
        let at = tags.get::<gst::tags::DateTime>()?;
        recording::date(&at.get().to_iso8601_string().ok()?)
    });
    let text = |text: &str| Some(text.trim().to_owned()).filter(|text| !text.is_empty());
    Recording {
        at,
        camera: recording::camera(
            maker.and_then(|maker| text(maker.get())),
            model.and_then(|model| text(model.get())),
        ),
        ..Recording::default()
    }
}
