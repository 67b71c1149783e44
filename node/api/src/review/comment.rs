//! Comments on videos (`/api/v1/markers`) and replies to them (`/api/v1/comments`).

use api_types::Page;
use api_types::problem::Problem;
use api_types::review::{Comment, CommentChange, NewComment, NewReply, ReplyChange};
use axum::extract::State;
use axum::http::StatusCode;
use catalog::Catalog;
use catalog::access::caller::Caller;
use catalog::review::ReviewCommand;
use catalog::review::comment::{ChangeComment, ChangeReply, CreateComment, CreateReply};
use protocol::id::{CommentId, ReplyId, VideoId};
use protocol::media::FrameRange;

use super::drawing;
use crate::access::permissions::Access;
use crate::editing::subclip::{Point, Source};
use crate::error::Error;
use crate::library::bins_and_tags::propose;
use crate::server::extract::{Id, Json};
use crate::server::idempotency_header::new_id;
use crate::state::Api;
use crate::view;

/// List the comments on a video in frame order
///
/// In the API, a comment is a `Marker`, and its replies are its `comments`.
#[utoipa::path(get, path = "/api/v1/videos/{id}/markers", tag = "review",
    params(("id" = VideoId, Path)),
    responses((status = 200, body = Page<Comment>), (status = 404, body = Problem)))]
pub(crate) async fn list(
    State(api): State<Api>,
    Id(video): Id<VideoId>,
) -> Result<Json<Page<Comment>>, Error> {
    of_video(&api, video).map(Json)
}

pub(crate) fn of_video(api: &Api, video: VideoId) -> Result<Page<Comment>, Error> {
    let items = api.catalog.read(|catalog| {
        catalog
            .video(video)
            .ok_or_else(|| Error::video_not_found(video))?;
        let comments = catalog.sorted_comments(video);
        Ok::<Vec<Comment>, Error>(
            comments
                .map(|comment| view::comment(catalog, comment))
                .collect(),
        )
    })?;
    Ok(Page {
        total: items.len() as u64,
        items,
        next_cursor: None,
    })
}

/// Add a comment to a frame or a range
#[utoipa::path(post, path = "/api/v1/videos/{id}/markers", tag = "review",
    params(("id" = VideoId, Path)), request_body = NewComment,
    responses(
        (status = 201, body = Comment),
        (status = 404, body = Problem),
        (status = 409, body = Problem),
        (status = 422, body = Problem)))]
pub(crate) async fn pin(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Id(video): Id<VideoId>,
    Json(new): Json<NewComment>,
) -> Result<(StatusCode, Json<Comment>), Error> {
    let source = Source::of(&api, video)?;
    let start = source.point(
        Point::In,
        new.in_frame,
        new.in_frame_number,
        new.in_timecode.as_deref(),
    )?;
    let start = start.ok_or_else(|| {
        let detail = "A comment needs an in point, as a frame number or a timecode.";
        Error::bad_request("marker_point_missing", detail)
    })?;
    let end = source.point(
        Point::Out,
        new.out_frame,
        new.out_frame_number,
        new.out_timecode.as_deref(),
    )?;
    let frames = source.checked(FrameRange {
        start,
        end: end.unwrap_or_else(|| start.saturating_add(1)),
    })?;
    let comment = CommentId::from_uuid(new_id());
    let create = CreateComment {
        comment,
        video,
        frames,
        colour: new.colour,
        text: text(&new.text),
        author: author(&api, &access, &new.author),
        is_shared: new.shared,
        ..Default::default()
    };
    let command = drawing::with_drawings(create, new.strokes);
    api.catalog.propose(caller, command).await?;
    shown(&api, comment).map(|comment| (StatusCode::CREATED, Json(comment)))
}

/// Get a comment with its replies
#[utoipa::path(get, path = "/api/v1/markers/{id}", tag = "review",
    params(("id" = CommentId, Path)),
    responses((status = 200, body = Comment), (status = 404, body = Problem)))]
pub(crate) async fn one(
    State(api): State<Api>,
    Id(id): Id<CommentId>,
) -> Result<Json<Comment>, Error> {
    shown(&api, id).map(Json)
}

/// Move, edit or resolve a comment
#[utoipa::path(patch, path = "/api/v1/markers/{id}", tag = "review",
    params(("id" = CommentId, Path)), request_body = CommentChange,
    responses((status = 200, body = Comment), (status = 404, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn change(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Id(id): Id<CommentId>,
    Json(change): Json<CommentChange>,
) -> Result<Json<Comment>, Error> {
    let old = shown(&api, id)?;
    let source = Source::of(&api, old.video_id)?;
    let start = source.point(
        Point::In,
        change.in_frame,
        change.in_frame_number,
        change.in_timecode.as_deref(),
    )?;
    let end = source.point(
        Point::Out,
        change.out_frame,
        change.out_frame_number,
        change.out_timecode.as_deref(),
    )?;
    let frames = match (start, end) {
        (None, None) => None,
        // Moving only the in point keeps the length of the range.
        (Some(start), None) => Some(FrameRange {
            start,
            end: start.saturating_add(old.out_frame - old.in_frame),
        }),
        (start, Some(end)) => Some(FrameRange {
            start: start.unwrap_or(old.in_frame),
            end,
        }),
    };
    let command = ReviewCommand::ChangeComment(ChangeComment {
        comment: id,
        frames: frames.map(|frames| source.checked(frames)).transpose()?,
        colour: change.colour,
        text: change.text.as_deref().map(text),
        resolved: change.resolved,
        by: author(&api, &access, &change.by),
        previous: change.previous_text.clone(),
        is_shared: change
            .shared
            .or_else(|| change.all_links.filter(|is_on| *is_on)),
        is_on_all_links: change.all_links,
    });
    let changed = propose(&api, caller, command).await;
    let current = shown(&api, id)?;
    check_previous(changed, change.previous_text.as_deref(), &current.text)?;
    Ok(Json(current))
}

/// Delete a comment and its replies
///
/// They are moved to the trash. If an author who is not a manager deletes a comment that others
/// have replied to, the thread is kept and the comment's text becomes `[deleted]`.
#[utoipa::path(delete, path = "/api/v1/markers/{id}", tag = "review",
    params(("id" = CommentId, Path)),
    responses((status = 204), (status = 404, body = Problem)))]
pub(crate) async fn remove(
    State(api): State<Api>,
    caller: Caller,
    Id(comment): Id<CommentId>,
) -> Result<StatusCode, Error> {
    shown(&api, comment)?;
    propose(&api, caller, ReviewCommand::DeleteComment { comment }).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Reply to a comment
#[utoipa::path(post, path = "/api/v1/markers/{id}/comments", tag = "review", operation_id = "comment",
    params(("id" = CommentId, Path)), request_body = NewReply,
    responses((status = 201, body = Comment), (status = 404, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn create_reply(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Id(comment): Id<CommentId>,
    Json(new): Json<NewReply>,
) -> Result<(StatusCode, Json<Comment>), Error> {
    shown(&api, comment)?;
    let command = ReviewCommand::CreateReply(CreateReply {
        reply: ReplyId::from_uuid(new_id()),
        comment,
        text: text(&new.text),
        author: author(&api, &access, &new.author),
        is_shared: new.shared,
    });
    propose(&api, caller, command).await?;
    shown(&api, comment).map(|comment| (StatusCode::CREATED, Json(comment)))
}

/// Edit a reply
#[utoipa::path(patch, path = "/api/v1/comments/{id}", tag = "review",
    params(("id" = ReplyId, Path)), request_body = ReplyChange,
    responses((status = 200, body = Comment), (status = 404, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn reword(
    State(api): State<Api>,
    caller: Caller,
    Id(reply): Id<ReplyId>,
    Json(change): Json<ReplyChange>,
) -> Result<Json<Comment>, Error> {
    let (comment, old) = find_reply(&api, reply)?;
    let command = ReviewCommand::ChangeReply(ChangeReply {
        reply,
        text: change.text.as_deref().map_or(old, text),
        is_shared: change.shared,
        previous: change.previous_text.clone(),
    });
    let changed = propose(&api, caller, command).await;
    let comment = shown(&api, comment)?;
    let current = comment.replies.iter().find(|known| known.id == reply);
    let current = current.map_or("", |known| known.text.as_str());
    check_previous(changed, change.previous_text.as_deref(), current)?;
    Ok(Json(comment))
}

/// Reports a rejected edit as a conflict if the text was changed concurrently.
fn check_previous<T>(
    changed: Result<T, Error>,
    previous: Option<&str>,
    current: &str,
) -> Result<(), Error> {
    match changed {
        Err(_) if previous.is_some_and(|previous| previous != current) => {
            Err(Error::changed_meanwhile(current))
        }
        changed => changed.map(drop),
    }
}

/// Delete a reply
///
/// It is moved to the trash.
#[utoipa::path(delete, path = "/api/v1/comments/{id}", tag = "review",
    params(("id" = ReplyId, Path)),
    responses((status = 204), (status = 404, body = Problem)))]
pub(crate) async fn retract(
    State(api): State<Api>,
    caller: Caller,
    Id(reply): Id<ReplyId>,
) -> Result<StatusCode, Error> {
    find_reply(&api, reply)?;
    propose(&api, caller, ReviewCommand::DeleteReply { reply }).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Returns the parent comment and the text of a reply.
fn find_reply(api: &Api, id: ReplyId) -> Result<(CommentId, String), Error> {
    let found = api.catalog.read(|catalog| {
        catalog
            .reply(id)
            .map(|reply| (reply.comment, reply.text.clone()))
    });
    found.ok_or_else(|| Error::reply_not_found(id))
}

pub(crate) fn shown(api: &Api, id: CommentId) -> Result<Comment, Error> {
    api.catalog.read(|catalog| {
        let comment = catalog
            .comment(id)
            .ok_or_else(|| Error::comment_not_found(id))?;
        Ok(view::comment(catalog, comment))
    })
}

/// The name of the signed-in user, or else the name that the client supplied.
pub(crate) fn author(api: &Api, access: &Access, typed: &str) -> String {
    let known = access.user().and_then(|id| {
        let name = |catalog: &Catalog| catalog.user(id).map(|user| user.shown().to_owned());
        api.catalog.read(name)
    });
    known.unwrap_or_else(|| typed.trim().to_owned())
}

/// Normalises line endings, which differ between operating systems, and replaces tabs with spaces.
pub(crate) fn text(text: &str) -> String {
    text.replace("\r\n", "\n")
        .replace(['\r', '\t'], " ")
        .trim()
        .to_owned()
}
