//! Builds the response bodies for guests.
//!
//! They never contain hashes, paths, node names, tags, email addresses or internal comments.

use api_types::library::sequence::Sequence;
use api_types::library::video::Thumbnail;
use api_types::review::review_link as body;
use catalog::Catalog;
use catalog::access::caller::AuthorId;
use catalog::editing::stringout::render::RenderState;
use catalog::library::video::Video;
use catalog::review::approval::Reviewer;
use catalog::review::comment::Comment;
use catalog::review::review_link::Leading;
use media::hls::names;
use node_storage::playlists::has_waveform;
use protocol::id::{GenerationId, SubclipId, VideoId};
use protocol::review_link::Download;
use protocol::search::MediaKind;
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
        .review_link
        .ends_at
        .map(|date| ClientClock::of_cluster(api).shown(date));

    api.catalog.read(|catalog| {
        let review_link = &guest.review_link;
        let visit = catalog.visit(review_link.id, guest.id);
        let videos = catalog.shared_by_name(review_link).into_iter();
        let videos = videos.filter_map(|(id, subclip)| {
            let grant = grants::for_guests(api, catalog, guest.review_link.id, id, now, ends_at);
            video(catalog, location, guest, id, subclip, grant.as_ref())
        });
        let timelines = catalog.shared_timelines(review_link).into_iter();
        let timelines = timelines.filter_map(|id| catalog.timeline(id));
        let timelines = timelines.map(|it| timeline::video(catalog, guest, &it));
        let sender = review_link.created_by.and_then(|id| catalog.user(id));
        body::Review {
            title: review_link.title.clone(),
            welcome: review_link.welcome.clone(),
            comments: review_link.comments,
            approvals: review_link.approvals,
            download: review_link.downloads.iter().copied().collect(),
            ends_at,
            name: visit.map_or_else(String::new, |visit| visit.name.clone()),
            sender: sender.map(|user| public_name(user.shown(), false)),
            studio: crate::access::branding::studio(catalog),
            logo_url: crate::access::branding::logo_url(catalog),
            watermark: review_link.options.has_watermark,
            videos: timelines.chain(videos).collect(),
            leading: catalog
                .leading(review_link.id)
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
    subclip: Option<SubclipId>,
    grant: Option<&GuestGrant>,
) -> Option<body::ReviewVideo> {
    let video = catalog.video(id)?;
    let subclip = subclip.and_then(|subclip| catalog.subclip(subclip));
    let probe = video.probe.as_deref();
    let (plays, stored) = (view::plays(catalog, video), view::stored(catalog, video));
    let seekable = view::is_seekable(catalog, video);
    let url = |url: String| match grant {
        Some(grant) => grant.url(&url),
        // A public CDN may read from the bucket, which has only the uncorrected track.
        None if !catalog.corrected_tracks(id).is_empty() => url,
        None => format!("{}{url}", view::cdn_prefix(catalog, location, video)),
    };
    let hls = |generation| match subclip {
        // The video's own playlist would show frames outside the subclip.
        Some(subclip) => {
            seekable.then(|| names::subclip_master_url(id, generation, subclip.frames))
        }
        None => Some(master_url(catalog, id, generation)),
    };
    let versions = catalog.versions(id);
    let version = versions.iter().position(|version| *version == id);
    // A guest who is shown a subclip only sees the comments that overlap it.
    let is_within = |comment: &&Comment| {
        subclip.is_none_or(|subclip| {
            comment.frames.start < subclip.frames.end && subclip.frames.start < comment.frames.end
        })
    };
    let comments = catalog
        .sorted_comments(id)
        .filter(|comment| catalog.shares_thread(&guest.review_link, comment))
        .filter(is_within);
    let peaks = |generation| match &subclip {
        Some(_) => has_audio(catalog, generation).then(|| names::peaks_url(id, generation)),
        None => peaks_url(catalog, id, generation),
    };
    let offers_mp4 = guest.review_link.options.offers_mp4 && subclip.is_none();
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
        subclip: subclip.map(|subclip| body::ReviewSubclip {
            id: subclip.id,
            name: subclip.name.clone(),
            in_frame: subclip.frames.start,
            out_frame: subclip.frames.end,
        }),
        version: version.map_or(1, |version| version as u64 + 1),
        versions: versions.len() as u64,
        comments: comments
            .map(|comment| shared_comment(catalog, guest, comment))
            .collect(),
        approvals: subclip.map_or_else(|| approvals(catalog, guest, id), |_| Vec::new()),
        files: files(catalog, guest, video, subclip.map(|subclip| subclip.id)),
        mp4_url: (offers_mp4 && has_mp4(catalog, video)).then(|| guest.mp4_url(id)),
        is_mp4_pending: offers_mp4 && is_mp4_pending(catalog, id),
        timeline: None,
        transcripts_revision: crate::transcript::revision(catalog, [id]),
    })
}

fn has_mp4(catalog: &Catalog, video: &Video) -> bool {
    if let Some(id) = catalog.mp4_timeline(video.id) {
        let timeline = catalog.timeline(id);
        return timeline.is_some_and(|it| catalog.rendered(&it).is_some());
    }
    video.published.is_some() && video.probe.as_ref().is_some_and(|probe| !probe.is_still())
}

fn is_mp4_pending(catalog: &Catalog, video: VideoId) -> bool {
    let timeline = catalog
        .mp4_timeline(video)
        .and_then(|id| catalog.timeline(id));
    timeline.is_some_and(|it| matches!(catalog.render_state(&it), RenderState::Incomplete { .. }))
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
    comment: &Comment,
) -> body::SharedComment {
    let video = catalog.video(comment.video);
    let probe = video.and_then(|video| video.probe.as_deref());
    let clock = probe.and_then(Clock::of);
    let timecode = |frame| clock.map(|clock| clock.at(frame).to_string());
    let is_guest = |by: Option<AuthorId>| matches!(by, Some(AuthorId::Guest(_)));
    let is_mine = |by: Option<AuthorId>| by == Some(AuthorId::Guest(guest.id));
    let replies = catalog
        .replies_of_comment(comment.id)
        .filter(|reply| catalog.shares_reply(&guest.review_link, reply));
    let mut strokes = view::strokes(catalog, comment.id);
    strokes.retain(|shown| {
        catalog.stroke(comment.id, shown.id).is_some_and(|stroke| {
            catalog.shares_feedback_by(&guest.review_link, comment, stroke.by)
        })
    });

    body::SharedComment {
        id: comment.id,
        in_frame: comment.frames.start,
        out_frame: comment.frames.end,
        in_frame_number: view::frame_number(video, comment.frames.start),
        out_frame_number: view::frame_number(video, comment.frames.end),
        in_timecode: timecode(comment.frames.start),
        out_timecode: timecode(comment.frames.end),
        colour: comment.colour,
        text: public_text(catalog, &comment.text),
        author: public_name(&comment.author, is_guest(comment.by)),
        is_guest: is_guest(comment.by),
        is_mine: is_mine(comment.by),
        created_at: comment.created_at,
        edited_at: comment.edited_at,
        resolved_at: comment.resolved.as_ref().map(|resolved| resolved.at),
        strokes,
        carried_from_version: catalog.carried_from_version(comment),
        replies: replies
            .map(|reply| body::ReviewReply {
                id: reply.id,
                text: public_text(catalog, &reply.text),
                author: public_name(&reply.author, is_guest(reply.by)),
                is_guest: is_guest(reply.by),
                is_mine: is_mine(reply.by),
                created_at: reply.created_at,
                edited_at: reply.edited_at,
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
        .filter(|approval| match approval.reviewer {
            Reviewer::Guest(other) => catalog.is_guest_of(&guest.review_link, other),
            Reviewer::User(_) | Reviewer::Named(_) => true,
        })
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
    subclip: Option<SubclipId>,
) -> Vec<body::ReviewFile> {
    let allows = |kind| guest.review_link.downloads.contains(&kind);
    let file = |kind: Download, id: String, name: String, size_bytes| body::ReviewFile {
        kind,
        name,
        size_bytes,
        url: format!("{}/files/{}/{id}", guest.path, kind.as_str()),
        outdated: false,
    };
    let rendered = |kind, id, name, generation: Option<GenerationId>| {
        let generation = catalog.generation(generation?)?;
        Some(body::ReviewFile {
            outdated: catalog.is_outdated(generation.id),
            ..file(kind, id, name, view::file::size_bytes(generation))
        })
    };

    let mut files = Vec::new();
    if let Some(subclip) = subclip.and_then(|subclip| catalog.subclip(subclip)) {
        // A link to a subclip never offers the whole video.
        if catalog.offers_subclip_file(&guest.review_link, subclip) {
            let (id, name) = (subclip.id.to_string(), subclip.name.clone());
            files.extend(rendered(Download::Subclip, id, name, subclip.rendered));
        }
        return files;
    }
    if allows(Download::Proxy) {
        let proxies = catalog.proxies_of_video(video.id);
        let proxies = proxies.filter(|proxy| catalog.offers_proxy(&guest.review_link, proxy));
        files.extend(proxies.filter_map(|proxy| {
            // Guests know a video only by its current name.
            let extension = format!(".{}", proxy.preset.codec.extension());
            let name = protocol::name::fitted(&video.stem(), &extension);
            rendered(Download::Proxy, proxy.id.to_string(), name, proxy.rendered)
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
