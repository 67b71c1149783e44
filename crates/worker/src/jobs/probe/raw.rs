//! Builds the raw probe report, which lets users check the probed metadata.
//!
//! It contains the output of GStreamer and of our own MP4 reader.

use std::path::Path;

use container::image_metadata::{FieldOrder, ImageMetadata};
use container::mp4::movie::{Edit, Kind, Movie, Track};
use container::mp4::random_access::FrameIndex;
use container::pcm_file::PcmFile;
use container::recorder;
use protocol::failure::Failure;
use protocol::media::probe::Probe;
use serde_json::{Value, json};

use super::scan::{self, Depth, Scan, Stream};
use super::typefind;
use crate::source::camera_raw;
use crate::source::check::source_unreadable;
use crate::source::original::Original;
use crate::source::read_index;

/// Version of this JSON format.
const FORMAT: u32 = 1;
/// Maximum length of a tag or of caps; some contain images.
const TEXT_MAX: usize = 4096;
/// Maximum length of an iXML document.
const DOCUMENT_MAX: usize = 64 << 10;
/// Maximum number of edits and keyframes that are listed for a track.
const LISTED_MAX: usize = 100_000;

/// Builds the report for the file at `path`; `facts` is its probe result.
pub(crate) fn of(path: &Path, facts: &Probe) -> Result<Value, Failure> {
    let mut file = Original::open(path).map_err(source_unreadable)?;
    let size_bytes = file.size_bytes();
    let (major, minor, micro, _) = gst::version();
    let gstreamer = format!("GStreamer {major}.{minor}.{micro}");
    // No demuxer can read these files, and their reader's output is already in `facts`.
    let is_image = facts.is_image_file() || facts.sequence().is_some();
    if is_image || camera_raw::is_raw(&facts.container) {
        let element = format!("{gstreamer} {}", camera_raw::element_name(&facts.container));
        return Ok(json!({
            "format": FORMAT,
            "size_bytes": size_bytes,
            "container": facts.container,
            "reader": if is_image { "image" } else { &element },
            "facts": facts,
        }));
    }
    let container = typefind::container(path, &file)?;
    // The probe has already logged why any part of the file is unusable.
    let pcm = match container.name {
        "wav" | "aiff" => PcmFile::read(&mut file, size_bytes, &mut drop).ok(),
        _ => None,
    };
    let scan = match &pcm {
        Some(_) => Scan::default(),
        None => scan::scan(path, container, Depth::Headers, Vec::new())?,
    };
    let index = match container.demuxer {
        "qtdemux" => movie(path, facts),
        _ => Value::Null,
    };
    Ok(json!({
        "format": FORMAT,
        "size_bytes": size_bytes,
        "container": container.name,
        "reader": format!("{gstreamer} {}", container.demuxer),
        "complaint": scan.error.as_deref().map(short),
        "tags": texts(&scan.tags, facts),
        "streams": scan.streams.iter().map(|one| stream(one, facts)).collect::<Vec<_>>(),
        "index": index,
        "samples": pcm.as_ref().map(samples),
        "facts": facts,
    }))
}

/// Describes a WAV or AIFF file as parsed by our own reader, including the recorder's metadata.
fn samples(file: &PcmFile) -> Value {
    let [description, document] = recorder::texts(&file.bext, &file.ixml);
    json!({
        "coding": format!("{:?}", file.coding),
        "format": file.format(),
        "channels": file.channels,
        "sample_rate": file.sample_rate,
        "sample_bits": file.sample_bits,
        "speakers": file.speakers,
        "count": file.samples(),
        "offset": file.data.start,
        "description": short(&description),
        "ixml": document.chars().take(DOCUMENT_MAX).collect::<String>(),
    })
}

fn short(text: &str) -> String {
    text.chars().take(TEXT_MAX).collect()
}

/// Formats all tags. Location tags are omitted unless `facts` includes the location.
fn texts(tags: &[gst::TagList], facts: &Probe) -> Vec<String> {
    let keeps_location = facts.found.recording.place.is_some();
    let text = |tags: &gst::TagList| {
        let mut tags = tags.clone();
        let names: Vec<_> = tags
            .iter_generic()
            .map(|(name, _)| name.to_owned())
            .collect();
        for name in names {
            if !keeps_location && name.starts_with("geo-location") {
                tags.make_mut().remove_generic(&*name);
            }
        }
        short(&tags.to_string())
    };
    tags.iter().map(text).collect()
}

fn stream(stream: &Stream, facts: &Probe) -> Value {
    let parsed = stream.parsed.as_ref();
    json!({
        "kind": match stream.kind {
            scan::Kind::Audio => "sound",
            scan::Kind::Other => "other",
            scan::Kind::Text => "text",
            scan::Kind::Video => "pictures",
        },
        "container_says": short(&stream.caps.to_string()),
        "stream_says": parsed.map(|caps| short(&caps.to_string())),
        "tags": texts(&stream.tags, facts),
        "timecode": stream.timecode.as_ref().map(|(text, _)| text),
    })
}

/// The index as our own reader parses it.
fn movie(path: &Path, facts: &Probe) -> Value {
    let index = path
        .to_str()
        .and_then(|path| read_index(path).ok().flatten());
    let Some(index) = index else {
        return Value::Null;
    };
    let Ok(movie) = Movie::parse(&index) else {
        return Value::Null;
    };
    let first = movie.video().map(|video| video.id);
    let tracks = movie.tracks.iter();
    let tracks = tracks.map(|track| {
        let shown = (first == Some(track.id)).then_some(facts);
        self::track(track, movie.timescale, shown)
    });
    json!({
        "timescale": movie.timescale,
        "fragmented": movie.fragmented,
        "tracks": tracks.collect::<Vec<_>>(),
    })
}

/// Describes a track. Keyframes are listed only for the video track that is rendered.
fn track(track: &Track<'_>, movie_timescale: u32, shown: Option<&Probe>) -> Value {
    let edit = |edit: &Edit| {
        json!({
            "duration": edit.duration,
            "media_time": edit.media_time,
            "normal_speed": edit.normal_speed,
        })
    };
    let keys = shown.and_then(|_| {
        let access = FrameIndex::of(track, movie_timescale).ok()?;
        let mut keys = access.keys();
        keys.truncate(LISTED_MAX);
        Some(keys)
    });
    json!({
        "id": track.id,
        "enabled": track.enabled,
        "kind": match track.kind {
            Kind::Other => "other",
            Kind::Audio => "sound",
            Kind::Timecode => "timecode",
            Kind::Video => "pictures",
        },
        "coding": String::from_utf8_lossy(&track.codec),
        "language": track.language,
        "label": track.label(),
        "timescale": track.timescale,
        "duration": track.duration,
        "samples": track.samples.count(),
        "all_are_key_pictures": track.samples.is_all_sync(),
        "stored_size": track.coded,
        "turn_degrees": track.orientation.degrees,
        "mirrored": track.orientation.mirrored,
        "colour": track.colour(),
        "field_order": match ImageMetadata::of_mp4(track).field_order {
            Some(FieldOrder::Progressive) => Some("progressive"),
            Some(FieldOrder::TopFirst) => Some("tff"),
            Some(FieldOrder::BottomFirst) => Some("bff"),
            Some(FieldOrder::Unknown) | None => None,
        },
        "edits": track.edits.iter().take(LISTED_MAX).map(edit).collect::<Vec<_>>(),
        "timecode": track.timecode.map(|entry| json!({
            "drop_frame": entry.drop_frame,
            "timescale": entry.timescale,
            "frame_duration": entry.frame_duration,
        })),
        "reel": track.reel(),
        "key_pictures": keys,
    })
}
