//! Converts videos into response bodies, with their status and progress.

use std::collections::BTreeSet;
use std::sync::Arc;

use api_types as body;
use catalog::Catalog;
use catalog::library::in_place::Loss;
use catalog::library::video::{Status, Video};
use catalog::render::generation::{Generation, UnitState};
use catalog::render::job::{Kind, State};
use media::hls::names;
use node_render::preview::uploading::EarlyRender;
use node_storage::playlists::{playable, published_audio};
use node_storage::renditions::as_served;
use protocol::failure::Failure;
use protocol::id::{FolderId, GenerationId, NodeId, UploadId};
use protocol::job::Unit;
use protocol::media::FrameRange;
use protocol::media::probe::Probe;

use super::job::job_permille;
use super::node::node_name;
use super::review::{approvals, awaited};
use super::stills::thumbnails;
use super::subclip::subclip;
use super::{sequence, span, warnings};
use crate::editing::colour_transform;
use crate::playback::hls_audio_sync::{master_url, peaks_url};
use crate::playback::offline::{self, Location};
use crate::playback::on_demand;
use crate::render::audio_choice;
use crate::state::LiveStats;

/// Cost of rendering a generation's audio and its stills, in thousandths of the cost of its video.
const AUDIO_SHARE: u64 = 60;

const STILLS_SHARE: u64 = 15;

/// The generation to play: the published one, or else one that is still being rendered and has
/// something to play.
pub(crate) fn plays(catalog: &Catalog, video: &Video) -> Option<GenerationId> {
    stored(catalog, video).or_else(|| Some(on_demand_generation(catalog, video)?.id))
}

/// The generation to play, if nodes serve it with full playlists.
pub(crate) fn on_demand_generation<'a>(
    catalog: &'a Catalog,
    video: &Video,
) -> Option<&'a Arc<Generation>> {
    let generation = catalog.generation(video.published.or(video.building)?)?;
    on_demand::is_active(catalog, generation).then_some(generation)
}

/// Whether nodes can play the whole duration.
pub(crate) fn is_seekable(catalog: &Catalog, video: &Video) -> bool {
    video.published.is_some()
        || on_demand_generation(catalog, video).is_some()
        || offline::is_seekable(catalog, video.id)
}

/// The prefix for URLs that must play everything that a node does.
///
/// A CDN may read from the origin instead of from the nodes, and then has no on-demand segments. It
/// can't do that if playback is private, because the origin has no paths with grants.
pub(crate) fn cdn_prefix<'a>(catalog: &'a Catalog, location: Location, video: &Video) -> &'a str {
    if !catalog.is_playback_private() && on_demand_generation(catalog, video).is_some() {
        ""
    } else {
        location.base_url(catalog, video.id)
    }
}

/// The generation to play, once its beginning is in the origin or was rendered offline.
pub(crate) fn stored(catalog: &Catalog, video: &Video) -> Option<GenerationId> {
    video.published.or_else(|| {
        let building = catalog.generation(video.building?)?;
        (!playable(&as_served(catalog, building)).is_empty()).then_some(building.id)
    })
}

/// Converts a video. [`crate::render::stalled::explain`] adds why it is not progressing.
pub(crate) fn video(
    catalog: &Catalog,
    figures: &LiveStats,
    video: &Video,
) -> body::library::video::Video {
    let early = early(catalog, figures, video);
    let probe = video.probe.as_deref();
    let probe = probe.or_else(|| early.map(|early| &*early.probe));
    let published = video.published;
    let stored = stored(catalog, video).filter(|_| early.is_none());
    let versions = catalog.versions(video.id);
    let version = versions.iter().position(|id| *id == video.id);
    let shown = published
        .or(video.building)
        .and_then(|id| catalog.generation(id))
        .or_else(|| early.map(|early| &early.generation));
    // Clients poll an uploaded file until it is ready or has failed.
    let whole = span::owner(catalog, video).unwrap_or(video);
    // A card's sidecar file can still name a folder that was deleted, or that is in another project.
    let folder = whole
        .folder
        .filter(|id| catalog.project_of_folder(*id) == Some(video.project))
        .unwrap_or_else(|| FolderId::top(video.project));
    let current_warnings = warnings::current(catalog, video);
    body::library::video::Video {
        id: video.id,
        filename: video.filename.clone(),
        size_bytes: video.media_bytes(),
        blake3: video
            .blob
            .filter(|_| !video.is_unread() && video.sequence().is_none())
            .map(|blob| blob.to_string()),
        status: status(whole.status),
        progress_permille: progress_permille(catalog, figures, whole),
        created_at: video.created_at,
        duration_frames: probe.map(|probe| probe.video.frames),
        frame_rate: probe.map(|probe| probe.video.frame_rate),
        start_timecode: probe.and_then(|probe| Some(probe.timecode.as_ref()?.text.clone())),
        width: probe.map(|probe| probe.video.display.width),
        height: probe.map(|probe| probe.video.display.height),
        video_codec: probe.map(|probe| probe.video.codec.clone()),
        hdr: probe.map(|probe| probe.video.hdr),
        bit_depth: probe.map(|probe| probe.video.bit_depth),
        log: probe.and_then(|probe| probe.found.recording.log.clone()),
        colour_transform: colour_transform::shown(catalog, video),
        source_colour: colour_transform::source_colour(video),
        grade: video.grade(),
        camera: probe.and_then(|probe| probe.found.recording.camera.clone()),
        reel: probe.and_then(|probe| probe.reel.clone()),
        scene: probe.and_then(|probe| probe.found.recording.scene.clone()),
        take: probe.and_then(|probe| probe.found.recording.take.clone()),
        circled: probe.and_then(circled),
        note: probe.and_then(|probe| probe.found.recording.note.clone()),
        recorded_at: probe.and_then(|probe| probe.found.recording.at.clone()),
        container: probe.map(|probe| probe.container.clone()),
        audio_tracks: probe.map(audio_tracks).unwrap_or_default(),
        audio_selection: audio_choice::selection(catalog, video),
        renditions: shown
            .map(|generation| renditions(generation))
            .unwrap_or_default(),
        encoded_because: shown.and_then(|generation| encoded_because(generation)),
        hls_url: hls_url(catalog, figures, video, stored, early),
        direct_hls_url: direct_hls_url(catalog, figures.location, video),
        seekable: is_seekable(catalog, video),
        private: catalog.is_playback_private(),
        project: video.project,
        sprites_url: stored
            .or_else(|| early.map(|early| early.generation.id))
            .map(|generation| names::sprites_url(video.id, generation)),
        peaks_url: stored.and_then(|generation| peaks_url(catalog, video.id, generation)),
        thumbnails: thumbnails(catalog, video),
        generation: published,
        subclips: catalog
            .subclips_of_video(video.id)
            .map(|subclip| self::subclip(catalog, figures, subclip))
            .collect(),
        kind: Some(video.media_kind()),
        tags: sorted_tags(video),
        fields: (*video.fields).clone(),
        field_labels: video.field_labels.clone(),
        first_frame_number: video.first_frame_number(),
        rating: video.annotation.rating,
        description: video.annotation.description.clone(),
        proxy_status: super::proxy::overall_status(catalog, video.id),
        matches: Vec::new(),
        spoken_matches: Vec::new(),
        transcripts_revision: crate::transcript::revision(catalog, [video.id]),
        bins: video.labels.bins.iter().copied().collect(),
        open_comments: catalog.count_of_open_comments(video.id),
        copies: copies(catalog, figures, video),
        original: span::safety(catalog, video, figures),
        archive: super::archive::of_video(catalog, video),
        waiting_to_sync: catalog.is_waiting_to_sync(video.id),
        at_work: at_work(catalog, video),
        waiting_because: Vec::new(),
        notices: [notices(video), current_warnings.clone()].concat(),
        warnings: [warnings::stored(video), current_warnings].concat(),
        is_still: probe.is_some_and(Probe::is_still),
        sequence: sequence(catalog, video),
        parts: span::parts(catalog, video),
        part_of: (whole.id != video.id).then_some(whole.id),
        joining: video.is_joining(),
        grading: whole.is_grading(),
        error: whole.failure.as_deref().map(error),
        upload: video
            .upload
            .and_then(|upload| self::upload(catalog, upload)),
        version: version.map_or(1, |version| version as u64 + 1),
        versions: versions.len() as u64,
        approvals: approvals(catalog, video.id),
        review: catalog.review_state(video.id),
        waits_for: awaited(catalog, video.id),
        folder_id: Some(folder),
        folder_path: catalog.folder_path(folder),
        cards: cards(catalog, video),
        in_place: storage_location(catalog, video),
    }
}

fn sorted_tags(video: &Video) -> Vec<String> {
    let mut tags: Vec<String> = video.labels.tags.iter().cloned().collect();
    tags.sort_by_cached_key(|tag| protocol::name::natural_key(tag));
    tags
}

fn encoded_because(generation: &Generation) -> Option<String> {
    Some(generation.encoded_because.clone()).filter(|reason| !reason.is_empty())
}

fn circled(probe: &Probe) -> Option<bool> {
    let recording = &probe.found.recording;
    recording.take.as_ref().map(|_| recording.circled)
}

fn cards(catalog: &Catalog, video: &Video) -> Vec<body::library::video::CardLocation> {
    let locations = video.slots.iter().filter_map(|slot| {
        Some(body::library::video::CardLocation {
            card: slot.card,
            name: catalog.card(slot.card)?.name.clone(),
            path: slot.path.clone(),
        })
    });
    locations.collect()
}

/// URL of the multivariant playlist, once there is something to play.
fn hls_url(
    catalog: &Catalog,
    figures: &LiveStats,
    video: &Video,
    stored: Option<GenerationId>,
    early: Option<&EarlyRender>,
) -> Option<String> {
    if let Some(generation) = stored {
        let base = offline::base_url(catalog, video.id);
        return Some(format!(
            "{base}{}",
            master_url(catalog, video.id, generation)
        ));
    }
    if let Some(generation) = on_demand_generation(catalog, video) {
        let path = master_url(catalog, video.id, generation.id);
        let base = cdn_prefix(catalog, figures.location, video);
        return Some(format!("{base}{path}"));
    }
    // These generations exist only on this node, so the URL has no CDN prefix.
    let early = early.map(|early| early.generation.id);
    let generation = early.or_else(|| growing(catalog, figures, video))?;
    Some(names::master_url(video.id, generation))
}

/// URL of the multivariant playlist on this node, if players should prefer it to the CDN.
fn direct_hls_url(catalog: &Catalog, location: Location, video: &Video) -> Option<String> {
    if cdn_prefix(catalog, location, video) == catalog.settings().delivery_base_url {
        return None;
    }
    Some(master_url(catalog, video.id, plays(catalog, video)?))
}

/// The early render made during the upload, until the video's own playlists have caught up with it.
fn early<'a>(catalog: &Catalog, figures: &'a LiveStats, video: &Video) -> Option<&'a EarlyRender> {
    if is_played_from_cdn(catalog) {
        return None;
    }
    let early = figures.early.get(&video.id)?;
    let is_overtaken =
        on_demand_generation(catalog, video).is_some() || early.is_overtaken(catalog);
    (early.plays() && !is_overtaken).then_some(early)
}

/// The generation whose first piece this node is rendering, once it has playable video and audio.
fn growing(catalog: &Catalog, figures: &LiveStats, video: &Video) -> Option<GenerationId> {
    let building = catalog.generation(video.building?)?;
    let plays = figures.so_far.contains_key(&building.id) && published_audio(building).1 > 0;
    (plays && !is_played_from_cdn(catalog)).then_some(building.id)
}

/// Whether playback grants point to a CDN, which cannot serve files that exist only on this node.
fn is_played_from_cdn(catalog: &Catalog) -> bool {
    catalog.is_playback_private() && !catalog.settings().delivery_base_url.is_empty()
}

fn notices(video: &Video) -> Vec<String> {
    let probe = video.probe.as_deref();
    let mut notices = probe.map_or_else(Vec::new, |probe| probe.notices.clone());
    if video.is_joined_take() {
        notices.push("This recording has one file per track.".to_owned());
    }
    if video.shown_from.is_some() {
        let text = "This file can't be decoded, so the camera's own proxy is shown instead.";
        notices.insert(0, text.to_owned());
    }
    let fallback = video
        .probe
        .as_ref()
        .and_then(|it| it.found.fallback.as_ref());
    notices.extend(fallback.map(|fallback| {
        let (how, why) = (fallback.path.describe(), fallback.reason());
        format!("The video was {how}, because {why}.")
    }));
    notices.extend(span::notice(video));
    notices.extend(video.span().warning.clone());
    notices
        .iter()
        .map(|text| protocol::name::unescape_marks(text))
        .collect()
}

fn storage_location(
    catalog: &Catalog,
    video: &Video,
) -> Option<body::library::video::StorageLocation> {
    use body::library::video::InPlaceState;
    if let Some(sequence) = video.sequence() {
        let state = match catalog.frame_readers(video).as_slice() {
            _ if sequence.is_missing => InPlaceState::Missing,
            [] => InPlaceState::Away,
            _ => InPlaceState::There,
        };
        return Some(body::library::video::StorageLocation {
            folder: sequence.storage()?.to_owned(),
            path: sequence.path(),
            state,
            missing_since: None,
        });
    }
    let location = video.in_place.as_deref()?;
    let folder = catalog.folder(&location.folder);
    let state = match location.missing.map(|missing| missing.why) {
        Some(Loss::Gone) => InPlaceState::Missing,
        Some(Loss::Replaced) => InPlaceState::Replaced,
        None if folder.is_none_or(|folder| folder.nodes.is_empty()) => InPlaceState::Away,
        None if video.status == Status::Probing
            && catalog.jobs_of_video(video.id).next().is_none() =>
        {
            InPlaceState::Listed
        }
        None => InPlaceState::There,
    };
    Some(body::library::video::StorageLocation {
        folder: location.folder.clone(),
        path: location.path.clone(),
        state,
        missing_since: location.missing.map(|missing| missing.since),
    })
}

/// The video's upload while it is open.
fn upload(catalog: &Catalog, id: UploadId) -> Option<body::library::video::VideoUpload> {
    let open = catalog.upload(id)?;
    let name = |node| catalog.node(node).map(|node| node.name.clone());
    Some(body::library::video::VideoUpload {
        id,
        node: name(open.node).unwrap_or_default(),
        second_node: open.mirror.and_then(|mirror| name(mirror.node)),
        sent_again_if_lost: !open.mirror.is_some_and(|mirror| mirror.is_complete),
    })
}

/// The nodes that are working on making the video playable. Work on files derived from a playable
/// video is not included.
fn at_work(catalog: &Catalog, video: &Video) -> Vec<String> {
    let nodes: BTreeSet<String> = match video.status {
        Status::Kept | Status::Ready | Status::Failed => return Vec::new(),
        Status::Uploading => {
            let open = video.upload.and_then(|upload| catalog.upload(upload));
            open.map(|open| node_name(catalog, open.node))
                .into_iter()
                .collect()
        }
        Status::Probing | Status::Rendering => catalog
            .jobs_of_video(video.id)
            .filter(|job| !job.is_on_demand() && !job.is_speech())
            .flat_map(|job| job.attempt_nodes())
            .map(|node| node_name(catalog, node))
            .collect(),
    };
    nodes.into_iter().collect()
}

fn copies(
    catalog: &Catalog,
    figures: &LiveStats,
    video: &Video,
) -> Vec<body::library::video::Copy> {
    let copy = |id: NodeId| {
        let site = catalog.node(id).map(|node| node.site.clone());
        body::library::video::Copy {
            node: node_name(catalog, id),
            site: site.unwrap_or_default(),
            is_offline: !figures.reachable.contains(&id),
        }
    };
    let holders = sequence::holders(catalog, video);
    holders.into_iter().map(copy).collect()
}

pub(crate) fn error(failure: &Failure) -> body::library::video::VideoError {
    body::library::video::VideoError {
        code: failure.code.to_string(),
        message: failure.message.clone(),
        detail: failure.detail.clone(),
        retryable: failure.class.is_retryable(),
    }
}

pub(crate) const fn status(status: Status) -> body::library::video::VideoStatus {
    match status {
        Status::Uploading => body::library::video::VideoStatus::Uploading,
        Status::Probing => body::library::video::VideoStatus::Probing,
        Status::Rendering => body::library::video::VideoStatus::Rendering,
        Status::Ready => body::library::video::VideoStatus::Ready,
        Status::Failed => body::library::video::VideoStatus::Failed,
        Status::Kept => body::library::video::VideoStatus::Kept,
    }
}

fn audio_tracks(probe: &Probe) -> Vec<body::library::video::AudioTrack> {
    let track = |track: &protocol::media::probe::AudioTrack| body::library::video::AudioTrack {
        codec: track.codec.clone(),
        channels: track.channels,
        sample_rate: track.sample_rate,
        data_channels: track.role.data_channels.clone(),
        language: track.language.clone(),
        label: track.label.clone(),
    };
    probe.audio.iter().map(track).collect()
}

fn renditions(generation: &Generation) -> Vec<body::library::video::Rendition> {
    let rendition = |(index, rendition): (usize, &protocol::media::Rendition)| {
        body::library::video::Rendition {
            name: rendition.name.clone(),
            resolution: rendition.resolution,
            codec: rendition.codec,
            video_kbps: rendition.video_kbps,
            copy: index == 0 && generation.keeps_top(),
            on_demand: on_demand::is_lazy_rendition(generation, &rendition.name),
        }
    };
    generation
        .renditions
        .iter()
        .enumerate()
        .map(rendition)
        .collect()
}

fn progress_permille(catalog: &Catalog, figures: &LiveStats, video: &Video) -> u16 {
    match video.status {
        Status::Ready | Status::Kept => 1000,
        Status::Uploading => {
            let received = video.upload.and_then(|upload| figures.uploads.get(&upload));
            permille(received.copied().unwrap_or(0), video.size_bytes)
        }
        Status::Probing => 0,
        Status::Rendering | Status::Failed => video
            .building
            .and_then(|id| catalog.generation(id))
            .map_or(0, |generation| rendered(catalog, figures, generation)),
    }
}

/// Progress of a generation in thousandths, with each unit weighted by its share of the work. It
/// reaches 1000 only when the generation is published.
fn rendered(catalog: &Catalog, figures: &LiveStats, generation: &Generation) -> u16 {
    let frames: u64 = generation.pieces.iter().map(|piece| piece.len()).sum();
    let length = |ranges: &[FrameRange], number: u32| {
        let range = usize::try_from(number).ok().and_then(|n| ranges.get(n));
        range.map_or(0, |range| range.len())
    };
    let share = |unit: Unit| match unit {
        Unit::Piece(number) => length(&generation.pieces, number).saturating_mul(1000),
        Unit::Audio(number) => length(&generation.audio, number).saturating_mul(AUDIO_SHARE),
        Unit::Stills => frames.saturating_mul(STILLS_SHARE),
        Unit::Subclip
        | Unit::Proxy
        | Unit::FilePiece(_)
        | Unit::FileAudio
        | Unit::Subtitles
        | Unit::Speech(_) => 0,
    };
    let total: u64 = generation.units.keys().map(|&unit| share(unit)).sum();
    let finished: u64 = generation
        .units
        .iter()
        .filter(|(_, state)| !matches!(state, UnitState::Pending))
        .map(|(&unit, _)| share(unit))
        .sum();
    let running: u64 = catalog
        .jobs_of_video(generation.video)
        .filter_map(|job| match job.kind {
            Kind::Unit {
                generation: id,
                unit,
            } if id == generation.id => {
                let part = u64::from(job_permille(figures, job));
                let running = matches!(job.state, State::Running { .. });
                running.then(|| share(unit) / 1000 * part)
            }
            _ => None,
        })
        .sum();
    permille(finished.saturating_add(running), total).min(999)
}

pub(super) fn permille(done: u64, total: u64) -> u16 {
    protocol::job::Progress { done, total }.permille()
}
