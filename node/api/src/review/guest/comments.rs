//! Guests' comments, replies and drawings.

use api_types::problem::Problem;
use api_types::review::review_link::{
    GuestCommentChange, NewGuestComment, NewReply, NewStroke, SharedComment,
};
use axum::extract::State;
use axum::http::StatusCode;
use catalog::Command;
use catalog::editing::stringout::timeline::Timeline;
use catalog::review::ReviewCommand;
use catalog::review::comment::{ChangeComment, ChangeReply, Comment, CreateComment, CreateReply};
use protocol::id::{CommentId, ReplyId, StrokeId, VideoId};
use protocol::media::FrameRange;

use super::link::Guest;
use super::{timeline, view, visits};
use crate::editing::subclip::{Point, Source};
use crate::error::Error;
use crate::review::comment::text;
use crate::review::drawing;
use crate::server::extract::Json;
use crate::server::idempotency_header::new_id;
use crate::state::Api;

/// Add a comment to a frame or a range
#[utoipa::path(post, path = "/r/{link}/videos/{video}/notes", tag = "guests",
    params(("link" = String, Path), ("video" = VideoId, Path)), request_body = NewGuestComment,
    responses((status = 201, body = SharedComment), (status = 403, body = Problem), (status = 404, body = Problem), (status = 422, body = Problem)))]
pub(super) async fn create(
    State(api): State<Api>,
    guest: Guest,
    Json(mut new): Json<NewGuestComment>,
) -> Result<(StatusCode, Json<SharedComment>), Error> {
    let on = guest.timeline(&api);
    let (video, frames) = match &on {
        Some(on) => api
            .catalog
            .read(|catalog| timeline::source_range(catalog, on, &mut new))?,
        None => source_range(&api, &guest, &new)?,
    };
    if new.text.trim().is_empty() && new.strokes.is_empty() {
        let detail = "A comment needs text or a drawing.";
        return Err(Error::bad_request("note_is_empty", detail));
    }
    let comment = CommentId::from_uuid(new_id());
    let create = CreateComment {
        comment,
        video,
        frames,
        text: text(&new.text),
        author: guest.called(&api, &new.name)?,
        is_shared: true,
        ..Default::default()
    };
    store_visit(&api, &guest).await?;
    guest
        .propose(&api, drawing::with_drawings(create, new.strokes))
        .await?;
    let created = shown_on(&api, &guest, comment, on.as_ref())?;
    Ok((StatusCode::CREATED, Json(created)))
}

/// The video and the frames of a new comment that isn't on a timeline.
fn source_range(
    api: &Api,
    guest: &Guest,
    new: &NewGuestComment,
) -> Result<(VideoId, FrameRange), Error> {
    let video = guest.video(api)?;
    let source = Source::of(api, video)?;
    let start = source.point(Point::In, new.in_frame, new.in_frame_number, None)?;
    let start = start.ok_or_else(|| {
        let detail = "A comment needs `in_frame` or `in_frame_number`.";
        Error::bad_request("marker_point_missing", detail)
    })?;
    let end = source.point(Point::Out, new.out_frame, new.out_frame_number, None)?;
    let frames = source.checked(FrameRange {
        start,
        end: end.unwrap_or_else(|| start.saturating_add(1)),
    })?;
    let shown = api
        .catalog
        .read(|catalog| catalog.shared_frames(&guest.review_link, video, frames));
    let detail = "This frame is outside the subclip. Comment on one of the subclip's frames.";
    let frames = shown.ok_or_else(|| Error::bad_subclip("frame_outside_subclip", detail))?;
    Ok((video, frames))
}

/// Edit your own comment
#[utoipa::path(patch, path = "/r/{link}/notes/{note}", tag = "guests",
    params(("link" = String, Path), ("note" = CommentId, Path)), request_body = GuestCommentChange,
    responses((status = 200, body = SharedComment), (status = 403, body = Problem), (status = 404, body = Problem)))]
pub(super) async fn change(
    State(api): State<Api>,
    guest: Guest,
    Json(change): Json<GuestCommentChange>,
) -> Result<Json<SharedComment>, Error> {
    let comment = shared_comment(&api, &guest)?;
    let change = ReviewCommand::ChangeComment(ChangeComment {
        comment,
        text: Some(text(&change.text)),
        ..Default::default()
    });
    guest.propose(&api, Command::Review(change)).await?;
    shown(&api, &guest, comment).map(Json)
}

/// Delete your own comment
#[utoipa::path(delete, path = "/r/{link}/notes/{note}", tag = "guests",
    params(("link" = String, Path), ("note" = CommentId, Path)),
    responses((status = 204), (status = 403, body = Problem), (status = 404, body = Problem)))]
pub(super) async fn remove(State(api): State<Api>, guest: Guest) -> Result<StatusCode, Error> {
    let comment = shared_comment(&api, &guest)?;
    let delete = ReviewCommand::DeleteComment { comment };
    guest.propose(&api, Command::Review(delete)).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Reply to a comment
#[utoipa::path(post, path = "/r/{link}/notes/{note}/comments", tag = "guests",
    params(("link" = String, Path), ("note" = CommentId, Path)), request_body = NewReply,
    responses((status = 201, body = SharedComment), (status = 403, body = Problem), (status = 404, body = Problem), (status = 422, body = Problem)))]
pub(super) async fn reply(
    State(api): State<Api>,
    guest: Guest,
    Json(new): Json<NewReply>,
) -> Result<(StatusCode, Json<SharedComment>), Error> {
    let comment = shared_comment(&api, &guest)?;
    let create = ReviewCommand::CreateReply(CreateReply {
        reply: ReplyId::from_uuid(new_id()),
        comment,
        text: text(&new.text),
        author: guest.called(&api, &new.name)?,
        is_shared: true,
    });
    store_visit(&api, &guest).await?;
    guest.propose(&api, Command::Review(create)).await?;
    shown(&api, &guest, comment).map(|comment| (StatusCode::CREATED, Json(comment)))
}

/// Edit your own reply
#[utoipa::path(patch, path = "/r/{link}/comments/{comment}", tag = "guests",
    params(("link" = String, Path), ("comment" = ReplyId, Path)), request_body = GuestCommentChange,
    responses((status = 200, body = SharedComment), (status = 403, body = Problem), (status = 404, body = Problem)))]
pub(super) async fn reword(
    State(api): State<Api>,
    guest: Guest,
    Json(change): Json<GuestCommentChange>,
) -> Result<Json<SharedComment>, Error> {
    let (comment, reply) = shared_reply(&api, &guest)?;
    let change = ReviewCommand::ChangeReply(ChangeReply {
        reply,
        text: text(&change.text),
        ..Default::default()
    });
    guest.propose(&api, Command::Review(change)).await?;
    shown(&api, &guest, comment).map(Json)
}

/// Delete your own reply
#[utoipa::path(delete, path = "/r/{link}/comments/{comment}", tag = "guests",
    params(("link" = String, Path), ("comment" = ReplyId, Path)),
    responses((status = 204), (status = 403, body = Problem), (status = 404, body = Problem)))]
pub(super) async fn retract(State(api): State<Api>, guest: Guest) -> Result<StatusCode, Error> {
    let (_, reply) = shared_reply(&api, &guest)?;
    let delete = ReviewCommand::DeleteReply { reply };
    guest.propose(&api, Command::Review(delete)).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Add a drawing to a comment
#[utoipa::path(post, path = "/r/{link}/notes/{note}/strokes", tag = "guests",
    params(("link" = String, Path), ("note" = CommentId, Path)), request_body = NewStroke,
    responses((status = 201, body = SharedComment), (status = 403, body = Problem), (status = 404, body = Problem), (status = 422, body = Problem)))]
pub(super) async fn draw(
    State(api): State<Api>,
    guest: Guest,
    Json(mut new): Json<NewStroke>,
) -> Result<(StatusCode, Json<SharedComment>), Error> {
    let comment = shared_comment(&api, &guest)?;
    if let Some((on, video)) = timeline_of(&api, &guest, comment) {
        let letterbox = api
            .catalog
            .read(|catalog| timeline::letterbox(catalog, &on, video));
        letterbox.to_source(&mut new.points);
    }
    let draw = Command::Review(drawing::command(comment, new));
    store_visit(&api, &guest).await?;
    guest.propose(&api, draw).await?;
    shown(&api, &guest, comment).map(|comment| (StatusCode::CREATED, Json(comment)))
}

/// Delete your own drawing
#[utoipa::path(delete, path = "/r/{link}/notes/{note}/strokes/{stroke}", tag = "guests",
    params(("link" = String, Path), ("note" = CommentId, Path), ("stroke" = StrokeId, Path)),
    responses((status = 204), (status = 403, body = Problem), (status = 404, body = Problem)))]
pub(super) async fn erase(State(api): State<Api>, guest: Guest) -> Result<StatusCode, Error> {
    let stroke: StrokeId = guest.named("stroke")?;
    let stroke = (shared_comment(&api, &guest)?, stroke);
    let delete = ReviewCommand::DeleteStroke { stroke };
    guest.propose(&api, Command::Review(delete)).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Stores a guest's visit before their feedback. Webhooks find a string-out through it, and at
/// earlier format levels it decides which link shows the feedback.
pub(super) async fn store_visit(api: &Api, guest: &Guest) -> Result<(), Error> {
    if guest.review_link.has_stringouts() || !api.catalog.level().keeps_feedback_on_link() {
        api.transient.visits.opened(guest, api.catalog.now());
        visits::store_first(api, guest).await?;
    }
    Ok(())
}

/// The comment in the request path, if it is visible to guests.
fn shared_comment(api: &Api, guest: &Guest) -> Result<CommentId, Error> {
    let id = guest.named("note")?;
    shown(api, guest, id).map(|_| id)
}

/// The reply in the request path and its parent comment, if both are visible to guests.
fn shared_reply(api: &Api, guest: &Guest) -> Result<(CommentId, ReplyId), Error> {
    let id: ReplyId = guest.named("comment")?;
    let comment = api.catalog.read(|catalog| {
        let reply = catalog
            .reply(id)
            .filter(|reply| catalog.shares_reply(&guest.review_link, reply));
        reply.map(|reply| reply.comment)
    });
    let comment = comment.ok_or_else(|| Error::reply_not_found(id))?;
    shown(api, guest, comment)?;
    Ok((comment, id))
}

/// The timeline on which the guest sees a comment, and the comment's video. `None` if the link
/// shares the video itself.
fn timeline_of(api: &Api, guest: &Guest, id: CommentId) -> Option<(Timeline, VideoId)> {
    api.catalog.read(|catalog| {
        let comment = catalog.comment(id);
        let direct = |it: &Comment| catalog.shared_frames(&guest.review_link, it.video, it.frames);
        let comment = comment.filter(|it| direct(it).is_none())?;
        let timelines = catalog.shared_timelines(&guest.review_link).into_iter();
        let mut timelines = timelines.filter_map(|id| catalog.timeline(id));
        let found = timelines.find(|it| it.locate(comment.video, comment.frames).is_some())?;
        Some((found, comment.video))
    })
}

fn shown(api: &Api, guest: &Guest, id: CommentId) -> Result<SharedComment, Error> {
    let on = timeline_of(api, guest, id).map(|(on, _)| on);
    shown_on(api, guest, id, on.as_ref())
}

fn shown_on(
    api: &Api,
    guest: &Guest,
    id: CommentId,
    on: Option<&Timeline>,
) -> Result<SharedComment, Error> {
    let found = api.catalog.read(|catalog| {
        let comment = catalog
            .comment(id)
            .filter(|comment| catalog.shares_thread(&guest.review_link, comment))?;
        if let Some(on) = on {
            return timeline::comment(catalog, guest, on, comment);
        }
        catalog.shared_frames(&guest.review_link, comment.video, comment.frames)?;
        Some(view::shared_comment(catalog, guest, comment))
    });
    found.ok_or_else(|| Error::comment_not_found(id))
}
