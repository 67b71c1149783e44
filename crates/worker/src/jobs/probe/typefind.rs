//! Detects a file's type with GStreamer's typefind and its magic bytes, which must agree.

use std::path::Path;
use std::time::Duration;

use container::programme::packets::after_id3;
use gst::prelude::*;
use protocol::failure::Failure;

use super::scan::check_readable;
use crate::base::cpu_wait::Timeout;
use crate::base::pipeline::{Running, chain, element};
use crate::source::check::{Magic, Refusal, source_unreadable};
use crate::source::formats::Container;
use crate::source::original::Original;
use crate::source::span::source;

/// Time limit for type detection. It is long enough for any disk, because typefind reads only a few
/// hundred kilobytes.
const TIMEOUT: Duration = Duration::from_secs(20);

/// The container of a supported file.
pub(super) fn container(path: &Path, file: &Original) -> Result<Container, Failure> {
    let is_whole = file.has(0..file.size_bytes());
    let head = file
        .read_up_to(0, Magic::HEAD_BYTES)
        .map_err(source_unreadable)?;
    let magic = Magic::of(&head);
    if magic == Some(Magic::Playlist) {
        return Err(Refusal::Playlist.into());
    }
    if head.starts_with(b"ID3") && Magic::of(after_id3(&head)) == Some(Magic::TransportStream) {
        // typefind would report only the tag. tsdemux skips it.
        return Ok(Container::named("ts")?);
    }
    if magic == Some(Magic::Pcm) {
        // The worker has its own reader for these formats.
        let name = if head.starts_with(b"FORM") {
            "aiff"
        } else {
            "wav"
        };
        return Ok(Container::named(name)?);
    }
    if magic == Some(Magic::Mp4) && !is_whole {
        // Skip typefind: it also reads the end of the file, which may be uploaded much later.
        return Ok(Container::named("mp4")?);
    }
    let Some(caps) = typefind(path)? else {
        return Err(unrecognised(magic));
    };
    let name = caps.structure(0).map(|s| s.name().to_string());
    let name = name.unwrap_or_default();
    let Some(container) = Container::of(&caps) else {
        return Err(refusal(&name, magic).with_detail(caps.to_string()));
    };
    let expected = match container.name {
        "mp4" => Magic::Mp4,
        "mkv" | "webm" => Magic::Matroska,
        "ts" => Magic::TransportStream,
        "ps" => Magic::ProgramStream,
        "avi" => Magic::Avi,
        "mxf" => Magic::Mxf,
        "flv" => Magic::Flv,
        "asf" => Magic::Asf,
        "dv" => Magic::Dv,
        "flac" => Magic::Flac,
        "mp3" | "aac" => Magic::MpegAudio,
        _ => Magic::Ogg,
    };
    if magic == Some(expected) {
        return Ok(container);
    }
    // A program stream or MPEG audio can start with junk left by a tape capture or a cut. Other
    // types must start with their magic bytes.
    if matches!(container.name, "ps" | "mp3" | "aac") && magic.is_none() {
        return Ok(container);
    }
    Err(Refusal::NotMedia.with_detail(format!(
        "the content looks like {caps}, but the file doesn't start with that format's signature"
    )))
}

fn unrecognised(magic: Option<Magic>) -> Failure {
    match magic {
        // The file is cut off so early that only the first box is there.
        Some(Magic::Mp4) => Refusal::IncompleteRecording.with_detail("file type not detected"),
        _ => Refusal::NotMedia.with_detail("file type not detected"),
    }
}

/// Why a type that GStreamer recognises is not supported.
fn refusal(name: &str, magic: Option<Magic>) -> Refusal {
    let lists = [
        "application/x-hls",
        "application/dash+xml",
        "application/vnd.ms-sstr+xml",
        "application/sdp",
        "application/smil",
        "application/x-rtsp",
        "text/uri-list",
    ];
    if lists.contains(&name) {
        return Refusal::Playlist;
    }
    if let Some(name) = name.strip_prefix("image/") {
        let name = name.strip_prefix("x-").unwrap_or(name).to_uppercase();
        return Refusal::UnsupportedImage { name };
    }
    if let Some(name) = name.strip_prefix("audio/") {
        let name = name.strip_prefix("x-").unwrap_or(name).to_owned();
        return Refusal::UnsupportedAudioCodec { name };
    }
    if name.starts_with("video/") || magic.is_some() || name == "application/vnd.rn-realmedia" {
        let short = name.rsplit('/').next().unwrap_or(name);
        let name = short.strip_prefix("x-").unwrap_or(short).to_owned();
        return Refusal::UnsupportedContainer { name };
    }
    Refusal::NotMedia
}

/// Runs only GStreamer's type finders, without a demuxer.
fn typefind(path: &Path) -> Result<Option<gst::Caps>, Failure> {
    let typefind = element("typefind").named("typefind");
    let running = Running::build(&chain![source::file(path), typefind, "fakesink"])?;
    let (pipeline, typefind) = (&running.pipeline, running.element("typefind")?);

    let _started = pipeline.set_state(gst::State::Paused);
    let mut timeout = Timeout::after(TIMEOUT);
    let bus = pipeline.bus();
    let kinds = [gst::MessageType::AsyncDone, gst::MessageType::Error];
    let mut message = None;
    while message.is_none() && !timeout.has_expired() {
        let wait = gst::ClockTime::from_mseconds(100);
        message = bus
            .as_ref()
            .and_then(|bus| bus.timed_pop_filtered(wait, &kinds));
    }
    let caps = typefind.property::<Option<gst::Caps>>("caps");
    if let Some(gst::MessageView::Error(error)) = message.as_deref().map(gst::MessageRef::view) {
        check_readable(error)?;
    }
    Ok(caps)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_that_cannot_be_opened_is_not_reported_as_an_unknown_type() {
        gst::init().unwrap();
        let dir = tempfile::tempdir().unwrap();
        let failure = typefind(&dir.path().join("missing")).unwrap_err();
        assert_eq!(failure.code.name(), "source_unreadable");
    }
}
