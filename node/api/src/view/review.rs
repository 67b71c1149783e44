//! Converts comment threads, approvals, bins and saved searches into response bodies.

use api_types as body;
use catalog::Catalog;
use catalog::access::caller::AuthorId;
use catalog::access::users::Permissions;
use catalog::library::bins::Bin;
use catalog::library::saved_search::SavedSearch;
use catalog::review::approval::Reviewer;
use catalog::review::comment::Comment;
use protocol::id::{CommentId, UserId, VideoId};
use protocol::name::natural_key;
use protocol::subclip::Clock;

use super::sequence::frame_number;

/// Converts a comment with its replies.
pub(crate) fn comment(catalog: &Catalog, comment: &Comment) -> body::review::Comment {
    let video = catalog.video(comment.video);
    let probe = video.and_then(|video| video.probe.as_deref());
    let clock = probe.and_then(Clock::of);
    let timecode = |frame| clock.map(|clock| clock.at(frame).to_string());
    let resolved = comment.resolved.as_ref();
    body::review::Comment {
        id: comment.id,
        video_id: comment.video,
        in_frame: comment.frames.start,
        out_frame: comment.frames.end,
        in_frame_number: frame_number(video, comment.frames.start),
        out_frame_number: frame_number(video, comment.frames.end),
        in_timecode: timecode(comment.frames.start),
        out_timecode: timecode(comment.frames.end),
        colour: comment.colour,
        text: comment.text.clone(),
        author: comment.author.clone(),
        author_id: user(comment.by),
        shared: comment.is_shared,
        all_links: comment.is_on_all_links,
        guest: is_guest(comment.by),
        strokes: strokes(catalog, comment.id),
        carried_from: comment.carried.map(|carried| carried.from),
        carried_from_version: catalog.carried_from_version(comment),
        is_doubtful: comment.carried.is_some_and(|carried| !carried.is_sure),
        created_at: comment.created_at,
        edited_at: comment.edited_at,
        resolved_at: resolved.map(|resolved| resolved.at),
        resolved_by: resolved.map(|resolved| resolved.by.clone()),
        replies: catalog
            .replies_of_comment(comment.id)
            .map(|reply| body::review::Reply {
                id: reply.id,
                text: reply.text.clone(),
                author: reply.author.clone(),
                author_id: user(reply.by),
                shared: reply.is_shared,
                guest: is_guest(reply.by),
                created_at: reply.created_at,
                edited_at: reply.edited_at,
            })
            .collect(),
    }
}

fn user(by: Option<AuthorId>) -> Option<UserId> {
    match by {
        Some(AuthorId::User(user)) => Some(user),
        Some(AuthorId::Guest(_) | AuthorId::Token(_)) | None => None,
    }
}

fn is_guest(by: Option<AuthorId>) -> bool {
    matches!(by, Some(AuthorId::Guest(_)))
}

/// The drawings attached to a comment.
pub(crate) fn strokes(
    catalog: &Catalog,
    comment: CommentId,
) -> Vec<body::review::review_link::Stroke> {
    let strokes = catalog.strokes(comment);
    strokes
        .map(|stroke| body::review::review_link::Stroke {
            id: stroke.id,
            shape: stroke.shape,
            colour: stroke.colour,
            width: stroke.width,
            points: stroke.points.clone(),
        })
        .collect()
}

/// The approvals and change requests for a version or a string-out, oldest first.
pub(crate) fn approvals(
    catalog: &Catalog,
    video: VideoId,
) -> Vec<body::review::review_link::Approval> {
    let approvals = catalog.approvals(video).into_iter();
    approvals
        .map(|approval| body::review::review_link::Approval {
            name: approval.name.clone(),
            decision: approval.decision,
            at: approval.at,
            user: match approval.reviewer {
                Reviewer::User(user) => Some(user),
                Reviewer::Guest(_) | Reviewer::Named(_) => None,
            },
            link: approval.link.clone(),
            is_outdated: catalog.is_outdated_approval(approval),
        })
        .collect()
}

/// The reviewers who have yet to decide on a version.
pub(crate) fn awaited(
    catalog: &Catalog,
    video: VideoId,
) -> Vec<body::review::review_link::Awaited> {
    let awaited = catalog.awaited(video).into_iter();
    awaited
        .map(|one| body::review::review_link::Awaited {
            name: one.name,
            user: one.user,
            link: one.link,
        })
        .collect()
}

/// Converts a bin. `videos` is the number of videos in it.
pub(crate) fn bin(bin: &Bin, videos: u64) -> body::review::Bin {
    body::review::Bin {
        id: bin.id,
        name: bin.name.clone(),
        videos,
        created_at: bin.created_at,
        project: bin.project,
        parent: bin.parent,
    }
}

pub(crate) fn search(search: &SavedSearch) -> body::review::SavedSearch {
    body::review::SavedSearch {
        id: search.id,
        name: search.name.clone(),
        query: search.query.clone(),
        project: search.project,
        created_at: search.created_at,
    }
}

/// The saved searches that an account can see, in alphabetical order.
pub(crate) fn searches(
    catalog: &Catalog,
    permissions: &Permissions,
) -> Vec<body::review::SavedSearch> {
    let seen = catalog
        .searches()
        .filter(|search| permissions.sees(search.project));
    let mut searches: Vec<_> = seen.map(search).collect();
    searches.sort_by_cached_key(|search| (natural_key(&search.name), search.created_at));
    searches
}
