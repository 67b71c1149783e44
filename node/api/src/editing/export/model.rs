//! Pure: collects videos with their subclips, comments, approvals and logging for an NLE.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use catalog::Catalog;
use catalog::editing::proxy::Proxy;
use catalog::editing::stringout::timeline::kind_of;
use catalog::library::query::{VideoCursor, VideoOrder, VideoQuery};
use catalog::library::video::Video;
use media::interchange::read::markers::KnownComments;
use media::interchange::{
    self, Approval, AudioFile, Document, Format, FrameFormat, Location, Logging, Marker, Recording,
    Reel, Sequence, Source, Stringout, Subclip, TimecodeOrigin,
};
use protocol::id::{CommentId, ProxyId, VideoId};
use protocol::media::FrameRange;
use protocol::media::probe::Probe;
use protocol::review_link::Decision;
use protocol::stringout::ItemKind;
use protocol::subclip::Clock;
use serde::Deserialize;

use super::paths::Link;
use crate::editing::error::EditError;
use crate::view;

/// Title of a document with several videos.
const TITLE: &str = "Subclips";

/// The media files that the exported document links to.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum MediaFiles {
    #[default]
    Originals,
    /// The newest edit proxy of each video.
    Proxies,
}

/// A video prepared for export. [`super::Request::write`] sets the locations of its files.
pub(crate) struct Exported {
    pub(crate) video: VideoId,
    pub(crate) source: Source,
    /// File name of the original.
    original: String,
    /// The edit proxy that the export links to instead of the original.
    pub(super) proxy: Option<ProxyId>,
    pub(super) link: Link,
    /// A link for each file of the source's recording.
    pub(super) recorded: Vec<Link>,
    /// Number of files that the video is rendered from, unless the export names them all.
    files: usize,
}

/// The title of a document: the file name of its only video without the extension, or [`TITLE`].
pub(crate) fn title(exported: &[Exported]) -> &str {
    match exported {
        [one] => {
            let stem = one.original.rsplit_once('.');
            stem.map_or(one.original.as_str(), |(stem, _)| stem)
        }
        _ => TITLE,
    }
}

impl Exported {
    /// Whether the export links to its original although `media` asks for a proxy.
    pub(super) fn lacks_proxy(&self, media: MediaFiles) -> bool {
        media == MediaFiles::Proxies && self.source.kind == ItemKind::Video && self.proxy.is_none()
    }
}

/// Writes the document, with a warning if a requested edit proxy is missing.
pub(super) fn write(
    format: Format,
    title: &str,
    media: MediaFiles,
    exported: Vec<Exported>,
    stringout: Option<&Stringout>,
) -> Result<Document, interchange::Error> {
    let spanned = spanned_warning(format, &exported);
    let (sources, without): (Vec<Source>, Vec<Option<String>>) = exported
        .into_iter()
        .map(|one| {
            let is_without = one.lacks_proxy(media);
            (one.source, is_without.then_some(one.original))
        })
        .unzip();
    let mut document = match stringout {
        Some(stringout) => stringout.write(format, title, sources)?,
        None => interchange::write(format, title, &sources)?,
    };
    let without: Vec<String> = without.into_iter().flatten().collect();
    if !without.is_empty() {
        document.warnings.push(format!(
            "These videos have no finished edit proxy, so the export refers to their originals: {}.",
            without.join(", ")
        ));
    }
    document.warnings.extend(spanned);
    Ok(document)
}

/// Says what an NLE needs to play the originals of spanned recordings.
fn spanned_warning(format: Format, exported: &[Exported]) -> Option<String> {
    let spanned = exported
        .iter()
        .filter(|one| one.files > 1 && one.proxy.is_none());
    let names: Vec<String> = spanned
        .map(|one| format!("{} ({} files)", one.original, one.files))
        .collect();
    let has_media = !format.is_marker_list();
    (has_media && !names.is_empty()).then(|| {
        format!(
            "These videos were recorded in several files, and the export names only the first: {}. Import the whole card into the NLE so that it joins the files. If it doesn't, as with GoPro chapters, export with edit proxies instead.",
            names.join(", ")
        )
    })
}

/// Collects a video with its subclips and markers, referring to the original by file name only.
pub(crate) fn source(catalog: &Catalog, id: VideoId) -> Result<Source, EditError> {
    exported(catalog, MediaFiles::Originals, id).map(|exported| exported.source)
}

/// Collects a video with all its subclips and markers.
pub(crate) fn exported(
    catalog: &Catalog,
    media: MediaFiles,
    id: VideoId,
) -> Result<Exported, EditError> {
    let video = catalog.video(id).ok_or(EditError::VideoNotFound(id))?;
    let probe = video.probe.as_deref();
    let probe = probe.ok_or_else(|| EditError::no_probe(video))?;
    let clock = Clock::of(probe).ok_or_else(|| {
        let detail = format!(
            "{:?} has a frame rate of {} fps, which timecode doesn't support.",
            video.filename, probe.video.frame_rate
        );
        EditError::invalid("no_timecode", detail)
    })?;
    let proxy = match media {
        MediaFiles::Originals => None,
        MediaFiles::Proxies => newest_proxy(catalog, id),
    };
    let size = proxy.and_then(|proxy| proxy.preset.size(&probe.video).ok());
    // If the camera recorded a raw file alongside a proxy, the NLE should link to the raw file.
    let raw = catalog.raw_original_of(video).filter(|_| proxy.is_none());
    let original = raw.map_or(video, |(_, raw)| raw);
    let sequence = video.first_frame_number().map(|first| Sequence {
        first,
        pattern: video
            .sequence()
            .filter(|_| proxy.is_none())
            .map(|it| it.pattern.clone()),
    });
    let frame_files = sequence
        .as_ref()
        .and_then(|it| it.filename(probe.video.frames));
    let filename = match proxy {
        None => frame_files.unwrap_or_else(|| original.filename.clone()),
        Some(proxy) => view::proxy_file_name(video, proxy),
    };
    // Keep the user's order, so that the NLE shows the same order.
    let subclips: Vec<Subclip> = catalog
        .subclips_of_video(id)
        .map(|subclip| Subclip {
            name: subclip.name.clone(),
            frames: subclip.frames,
            position: 0,
        })
        .collect();

    let link = Link::new(catalog, original, &filename, proxy.is_some());
    let (recording, recorded) = recording(catalog, video).unzip();
    let source = Source {
        location: Location::Name(filename.clone()),
        filename,
        kind: kind_of(probe),
        reel: reel(catalog, video, probe),
        clock,
        timecode: timecode_origin(probe, proxy.is_some()),
        frames: probe.video.frames,
        sequence,
        frame_format: FrameFormat::of(&probe.video, size.unwrap_or(probe.video.coded)),
        audio: channels(video),
        sample_rate: probe.audio.first().map_or(0, |track| track.sample_rate),
        recording,
        subclips,
        markers: markers(catalog, id),
        approvals: approvals(catalog, id),
        grade: video.grade(),
        logging: Logging {
            description: video.annotation.description.clone(),
            tags: video.labels.tags.iter().cloned().collect(),
            rating: video.annotation.rating,
            fields: (*video.fields).clone(),
            field_labels: video.field_labels.clone(),
        },
    };
    Ok(Exported {
        video: id,
        source,
        original: video.plain_filename(),
        proxy: proxy.map(|proxy| proxy.id),
        link,
        recorded: recorded.unwrap_or_default(),
        files: if video.is_joined_take() {
            1
        } else {
            1 + video.span().parts.len()
        },
    })
}

/// The number of channels of each audio track in a file.
fn channels(file: &Video) -> Vec<u16> {
    file.own_audio()
        .iter()
        .map(|track| track.channels)
        .collect()
}

/// The external audio recording that is synced to a video, if any. A joined take is its own
/// recording, so that the NLE gets all its files.
fn recording(catalog: &Catalog, video: &Video) -> Option<(Recording, Vec<Link>)> {
    let (id, videos, start_ns) = if video.is_joined_take() {
        (video.id, vec![video], 0)
    } else {
        let pair = catalog.active_recording(video.id)?;
        (pair.recording, catalog.take_files(pair), pair.start_ns)
    };
    let audio = catalog.video(id)?;
    let probe = audio.probe.as_deref()?;
    let sample_rate = probe.audio.first()?.sample_rate;
    let samples = u128::from(probe.audio.first()?.duration_ns) * u128::from(sample_rate);
    let files = videos.into_iter().flat_map(|video| catalog.sources(video));
    let files = files.map(|file| {
        let described = AudioFile {
            location: Location::Name(file.filename.clone()),
            filename: file.filename.clone(),
            audio: channels(file),
        };
        (described, Link::new(catalog, file, &file.filename, false))
    });
    let (files, links): (Vec<AudioFile>, Vec<Link>) = files.unzip();

    let recording = Recording {
        files,
        embedded_tracks: 0,
        sample_rate,
        samples: u64::try_from((samples + 500_000_000) / 1_000_000_000).unwrap_or(u64::MAX),
        first_sample: probe.found.recording.first_sample.unwrap_or(0),
        start_ns,
    };
    Some((recording, links))
}

/// The newest edit proxy that has a file, even if that is outdated.
pub(crate) fn newest_proxy(catalog: &Catalog, video: VideoId) -> Option<&Proxy> {
    let finished = catalog
        .proxies_of_video(video)
        .filter(|proxy| proxy.preset.is_for_editing())
        .filter(|proxy| catalog.file_of_proxy(proxy).is_some());
    finished.last().map(AsRef::as_ref)
}

/// Returns where the exported file stores its timecode. An edit proxy has a timecode track whenever
/// its original has a timecode.
fn timecode_origin(probe: &Probe, is_proxy: bool) -> TimecodeOrigin {
    match probe.timecode.as_ref().map(|found| found.source.as_str()) {
        None => TimecodeOrigin::None,
        Some("tmcd" | "mxf") => TimecodeOrigin::Track,
        Some(_) if is_proxy => TimecodeOrigin::Track,
        Some(_) => TimecodeOrigin::Metadata,
    }
}

pub(crate) fn reel(catalog: &Catalog, video: &Video, probe: &Probe) -> Reel {
    match &probe.reel {
        Some(name) => Reel::OfFile(name.clone()),
        None => Reel::None {
            filename: video.filename.clone(),
            namesake: if has_namesake(catalog, video) {
                video.id.to_string()
            } else {
                String::new()
            },
        },
    }
}

/// Whether the library has another video with this name, ignoring the extension. This is common:
/// every card has a C0001.
fn has_namesake(catalog: &Catalog, video: &Video) -> bool {
    /// Maximum number of videos to inspect, enough for the files that share one name. Missing a
    /// match only affects the short form of the reel name.
    const SCAN_LIMIT: usize = 16;

    let stem = |filename: &str| {
        let lower = filename.to_lowercase();
        match lower.rsplit_once('.') {
            Some((stem, _)) => stem.to_owned(),
            None => lower,
        }
    };
    let own = stem(&video.filename);
    let page = catalog.page_of_videos(&VideoQuery {
        order: VideoOrder::Filename,
        after: Some(VideoCursor {
            key: format!("{own}."),
            id: VideoId::from_uuid(uuid::Uuid::nil()),
        }),
        limit: SCAN_LIMIT,
        ..VideoQuery::default()
    });
    let mut others = page.items.iter().filter(|other| other.id != video.id);
    others.any(|other| other.is_media() && stem(&other.filename) == own)
}

/// Replies are appended to the marker's text, since the exported formats have no replies.
fn markers(catalog: &Catalog, id: VideoId) -> Vec<Marker> {
    catalog
        .sorted_comments(id)
        .map(|comment| {
            let text = std::iter::once(comment.text.clone()).chain(replies(catalog, comment.id));
            Marker {
                text: text
                    .filter(|text| !text.is_empty())
                    .collect::<Vec<_>>()
                    .join(" | "),
                ..without_replies(comment)
            }
        })
        .collect()
}

fn without_replies(comment: &catalog::review::comment::Comment) -> Marker {
    Marker {
        frames: comment.frames,
        colour: comment.colour,
        text: comment.text.clone(),
        author: comment.author.clone(),
        resolved: comment.resolved.is_some(),
    }
}

/// The replies to a comment, each prefixed with its author's name.
fn replies(catalog: &Catalog, comment: CommentId) -> impl Iterator<Item = String> {
    let replies = catalog.replies_of_comment(comment);
    replies.map(|reply| {
        if reply.author.is_empty() {
            reply.text.clone()
        } else {
            format!("{}: {}", reply.author, reply.text)
        }
    })
}

fn approvals(catalog: &Catalog, id: VideoId) -> Vec<Approval> {
    let approvals = catalog.approvals(id).into_iter();
    let approvals = approvals.map(|approval| Approval {
        name: approval.name.clone(),
        is_approved: approval.decision == Decision::Approved,
    });
    approvals.collect()
}

/// The exported comments and approvals of a video, so that they are recognised when an NLE's
/// markers in `frames` are imported again.
pub(crate) fn known(catalog: &Catalog, id: VideoId, frames: FrameRange) -> KnownComments {
    let mut known = KnownComments::default();
    for approval in approvals(catalog, id) {
        known.add_approval(&approval);
    }
    for comment in catalog.comments_in(id, frames) {
        let replies: Vec<String> = replies(catalog, comment.id).collect();
        known.add(&without_replies(comment), &replies);
    }
    known
}
