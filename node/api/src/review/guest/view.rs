//! Builds the response bodies for guests.
//!
//! They never contain hashes, paths, node names, tags, email addresses or internal comments.

use catalog::Catalog;
use catalog::access::caller::AuthorId;
use catalog::library::video::Video;
use catalog::review::approval::Reviewer;
use catalog::review::comment::Marker;
use catalog::review::review_link::Leading;
use media::hls::names;
use node_storage::playlists::has_waveform;
use protocol::http::library::sequence::Sequence;
use protocol::http::library::video::{MediaKind, Thumbnail};
use protocol::http::review::review_link as body;
use protocol::id::{ClipId, GenerationId, VideoId};
use protocol::review_link::Download;
use protocol::subclip::Clock;
use protocol::time::Timestamp;

use super::link::Guest;
use super::timeline;
use crate::editing::colour_transform;
use crate::playback::grants::{self, GuestGrant};
use crate::playback::hls_audio_sync::{master_url, peaks_url};
use crate::playback::offline::Location;
use crate::server::client_clock::ClientClock;
use crate::state::Api;
use crate::view;

/// The current contents of the review link.
pub(super) fn review(api: &Api, guest: &Guest) -> body::Review {
    let (now, location) = (api.catalog.time_of_day(), api.live.location());
    let ends_at = guest
        .share
        .ends_at
        .map(|date| ClientClock::of_cluster(api).shown(date));

    api.catalog.read(|catalog| {
        let share = &guest.share;
        let visit = catalog.visit(share.id, guest.id);
        let videos = catalog.shared_by_name(share).into_iter();
        let videos = videos.filter_map(|(id, clip)| {
            let grant = grants::for_guests(api, catalog, id, now, ends_at);
            video(catalog, location, guest, id, clip, grant.as_ref())
        });
        let timelines = catalog.shared_timelines(share).into_iter();
        let timelines = timelines.filter_map(|id| catalog.timeline(id));
        let timelines = timelines.map(|it| timeline::video(catalog, guest, &it));
        let sender = share.created_by.and_then(|id| catalog.user(id));
        body::Review {
            title: share.title.clone(),
            welcome: share.welcome.clone(),
            comments: share.comments,
            approvals: share.approvals,
            download: share.downloads.iter().copied().collect(),
            ends_at,
            name: visit.map_or_else(String::new, |visit| visit.name.clone()),
            sender: sender.map(|user| public_name(user.shown(), false)),
            studio: crate::access::branding::studio(catalog),
            logo_url: crate::access::branding::logo_url(catalog),
            watermark: share.options.has_watermark,
            videos: timelines.chain(videos).collect(),
            leading: catalog
                .leading(share.id)
                .map(|leading| self::leading(guest, leading, now)),
        }
    })
}

pub(super) fn leading(guest: &Guest, leading: &Leading, now: Timestamp) -> body::Leading {
    body::Leading {
        name: leading.name.clone(),
        is_me: leading.guest == guest.id,
        video: leading.video,
        frame: leading.frame,
        is_playing: leading.is_playing,
        at: leading.at,
        now,
    }
}

fn video(
    catalog: &Catalog,
    location: Location,
    guest: &Guest,
    id: VideoId,
    clip: Option<ClipId>,
    grant: Option<&GuestGrant>,
) -> Option<body::ReviewVideo> {
    let video = catalog.video(id)?;
    let clip = clip.and_then(|clip| catalog.clip(clip));
    let probe = video.probe.as_deref();
    let (plays, stored) = (view::plays(catalog, video), view::stored(catalog, video));
    let seekable = view::is_seekable(catalog, video);
    let url = |url: String| match grant {
        Some(grant) => grant.url(&url),
        // A public CDN may read from the bucket, which has only the uncorrected track.
        None if !catalog.corrected_tracks(id).is_empty() => url,
        None => format!("{}{url}", view::cdn_prefix(catalog, location, video)),
    };
    let hls = |generation| match clip {
        // The video's own playlist would show frames outside the subclip.
        Some(clip) => seekable.then(|| names::clip_master_url(id, generation, clip.frames)),
        None => Some(master_url(catalog, id, generation)),
    };
    let versions = catalog.versions(id);
    let version = versions.iter().position(|version| *version == id);
    // A guest who is shown a subclip only sees the comments that overlap it.
    let is_within = |marker: &&Marker| {
        clip.is_none_or(|clip| {
            marker.frames.start < clip.frames.end && clip.frames.start < marker.frames.end
        })
    };
    let comments = catalog
        .sorted_markers(id)
        .filter(|marker| catalog.shares_thread(&guest.share, marker))
        .filter(is_within);
    let peaks = |generation| match &clip {
        Some(_) => has_audio(catalog, generation).then(|| names::peaks_url(id, generation)),
        None => peaks_url(catalog, id, generation),
    };
    let has_mp4 = video.published.is_some() && probe.is_some_and(|probe| !probe.is_still());
    let offers_mp4 = guest.share.options.offers_mp4 && clip.is_none() && has_mp4;
    Some(body::ReviewVideo {
        id,
        filename: video.filename.clone(),
        status: view::status(video.status),
        duration_frames: probe.map(|probe| probe.video.frames),
        frame_rate: probe.map(|probe| probe.video.frame_rate),
        start_timecode: probe.and_then(|probe| Some(probe.timecode.as_ref()?.text.clone())),
        width: probe.map(|probe| probe.video.display.width),
        height: probe.map(|probe| probe.video.display.height),
        log: probe
            .filter(|probe| !probe.video.hdr)
            .and_then(|probe| probe.found.recording.log.clone()),
        colour_transform: colour_transform::shown(catalog, video),
        first_frame_number: video.first_frame_number(),
        sequence: view::sequence(catalog, video).map(|sequence| Sequence {
            folder: String::new(),
            ..sequence
        }),
        generation: video.published,
        hls_url: plays.and_then(hls).map(url),
        seekable,
        sprites_url: stored.map(|generation| url(names::sprites_url(id, generation))),
        peaks_url: stored.and_then(peaks).map(url),
        renew_at: grant.map(|grant| grant.renew_at),
        thumbnails: thumbnails(catalog, guest, video),
        clip: clip.map(|clip| body::ReviewClip {
            id: clip.id,
            name: clip.name.clone(),
            in_frame: clip.frames.start,
            out_frame: clip.frames.end,
        }),
        version: version.map_or(1, |version| version as u64 + 1),
        versions: versions.len() as u64,
        comments: comments
            .map(|marker| shared_comment(catalog, guest, marker))
            .collect(),
        approvals: approvals(catalog, guest, id),
        files: files(catalog, guest, video, clip.map(|clip| clip.id)),
        mp4_url: offers_mp4.then(|| guest.mp4_url(id)),
        timeline: None,
        transcripts_revision: crate::transcript::revision(catalog, [id]),
    })
}

fn has_audio(catalog: &Catalog, id: GenerationId) -> bool {
    catalog.generation(id).is_some_and(|of| has_waveform(of))
}

/// The poster images, with URLs under the link's path. An audio file has none.
fn thumbnails(catalog: &Catalog, guest: &Guest, video: &Video) -> Vec<Thumbnail> {
    if video.media_kind() == MediaKind::Audio {
        return Vec::new();
    }
    let below = |url: String| url.replacen("/api/v1", &guest.path, 1);
    let thumbnails = view::thumbnails(catalog, video).into_iter();
    thumbnails
        .map(|thumbnail| Thumbnail {
            url: below(thumbnail.url),
            webp_url: below(thumbnail.webp_url),
            ..thumbnail
        })
        .collect()
}

pub(super) fn shared_comment(
    catalog: &Catalog,
    guest: &Guest,
    marker: &Marker,
) -> body::SharedComment {
    let video = catalog.video(marker.video);
    let probe = video.and_then(|video| video.probe.as_deref());
    let clock = probe.and_then(Clock::of);
    let timecode = |frame| clock.map(|clock| clock.at(frame).to_string());
    let is_guest = |by: Option<AuthorId>| matches!(by, Some(AuthorId::Guest(_)));
    let is_mine = |by: Option<AuthorId>| by == Some(AuthorId::Guest(guest.id));
    let comments = catalog
        .comments_of_marker(marker.id)
        .filter(|comment| catalog.shares_reply(&guest.share, comment));
    let mut strokes = view::strokes(catalog, marker.id);
    strokes.retain(|shown| {
        catalog
            .stroke(marker.id, shown.id)
            .is_some_and(|stroke| catalog.shares_feedback_by(&guest.share, stroke.by))
    });

    body::SharedComment {
        id: marker.id,
        in_frame: marker.frames.start,
        out_frame: marker.frames.end,
        in_frame_number: view::frame_number(video, marker.frames.start),
        out_frame_number: view::frame_number(video, marker.frames.end),
        in_timecode: timecode(marker.frames.start),
        out_timecode: timecode(marker.frames.end),
        colour: marker.colour,
        text: public_text(catalog, &marker.text),
        author: public_name(&marker.author, is_guest(marker.by)),
        is_guest: is_guest(marker.by),
        is_mine: is_mine(marker.by),
        created_at: marker.created_at,
        edited_at: marker.edited_at,
        resolved_at: marker.resolved.as_ref().map(|resolved| resolved.at),
        strokes,
        carried_from_version: catalog.carried_from_version(marker),
        comments: comments
            .map(|comment| body::ReviewComment {
                id: comment.id,
                text: public_text(catalog, &comment.text),
                author: public_name(&comment.author, is_guest(comment.by)),
                is_guest: is_guest(comment.by),
                is_mine: is_mine(comment.by),
                created_at: comment.created_at,
                edited_at: comment.edited_at,
            })
            .collect(),
    }
}

pub(super) fn approvals(
    catalog: &Catalog,
    guest: &Guest,
    video: VideoId,
) -> Vec<body::ReviewApproval> {
    let approvals = catalog.approvals(video).into_iter();
    approvals
        .filter(|approval| !catalog.is_outdated_approval(approval))
        .map(|approval| body::ReviewApproval {
            name: public_name(
                &approval.name,
                matches!(approval.reviewer, Reviewer::Guest(_)),
            ),
            decision: approval.decision,
            at: approval.at,
            is_mine: approval.reviewer == Reviewer::Guest(guest.id),
        })
        .collect()
}

/// A user without a full name is shown by their sign-in name, which is usually an email address.
/// Guests get only the part before the `@`.
fn public_name(name: &str, is_guest: bool) -> String {
    let local_part = name.split_once('@').filter(|_| !is_guest);
    local_part.map_or(name, |(local, _)| local).to_owned()
}

/// Shortens mentions such as `@ana@studio.example` in the same way.
fn public_text(catalog: &Catalog, text: &str) -> String {
    let mut text = text.to_owned();
    if text.matches('@').count() > 1 {
        for user in catalog.users().filter(|user| user.name.contains('@')) {
            let mention = format!("@{}", user.name);
            if text.contains(&mention) {
                text = text.replace(&mention, &format!("@{}", public_name(&user.name, false)));
            }
        }
    }
    text
}

/// The files that exist and that the link allows guests to download.
fn files(
    catalog: &Catalog,
    guest: &Guest,
    video: &Video,
    clip: Option<ClipId>,
) -> Vec<body::ReviewFile> {
    let allows = |kind| guest.share.downloads.contains(&kind);
    let file = |kind: Download, id: String, name: String, size_bytes| body::ReviewFile {
        kind,
        name,
        size_bytes,
        url: format!("{}/files/{}/{id}", guest.path, kind.as_str()),
    };
    let mut files = Vec::new();
    if let Some(clip) = clip.and_then(|clip| catalog.clip(clip)) {
        // A link to a subclip never offers the whole video.
        let rendered = clip.rendered.and_then(|id| catalog.generation(id));
        if let Some(rendered) = rendered.filter(|_| allows(Download::Subclip)) {
            let size_bytes = view::size_bytes(rendered);
            let (id, name) = (clip.id.to_string(), clip.name.clone());
            files.push(file(Download::Subclip, id, name, size_bytes));
        }
        return files;
    }
    if allows(Download::Proxy) {
        let proxies = catalog.proxies_of_video(video.id);
        files.extend(proxies.filter_map(|proxy| {
            let rendered = catalog.generation(proxy.rendered?)?;
            let size_bytes = view::size_bytes(rendered);
            let name = view::proxy_file_name(video, proxy);
            Some(file(
                Download::Proxy,
                proxy.id.to_string(),
                name,
                size_bytes,
            ))
        }));
    }
    if allows(Download::Original) && video.blob.is_some() {
        // A spanned recording has several files.
        for original in std::iter::once(video).chain(catalog.sources(video).skip(1)) {
            let name = match original.sequence() {
                Some(_) => format!("{}.zip", original.stem()),
                None => original.filename.clone(),
            };
            let id = original.id.to_string();
            files.push(file(Download::Original, id, name, original.media_bytes()));
        }
    }
    files
}
