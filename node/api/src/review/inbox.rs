//! Serves `/api/v1/inbox`: recent comments, replies, mentions and approvals, with their read state.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use api_types::Page;
use api_types::problem::Problem;
use api_types::review::inbox::{InboxChange, InboxItem, InboxStringout};
use axum::extract::State;
use axum::http::StatusCode;
use catalog::Catalog;
use catalog::access::caller::{AuthorId, Caller};
use catalog::review::comment::Comment;
use catalog::review::inbox::{INBOX_ITEMS_MAX, Item, MarkRead, Post, Reader};
use protocol::id::{CommentId, ReplyId};
use protocol::subclip::Clock;
use protocol::time::Timestamp;
use serde::Deserialize;

use crate::access::permissions::Access;
use crate::error::Error;
use crate::library::{cursor, video};
use crate::server::extract::{Json, Query};
use crate::state::Api;
use crate::view;

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
pub(crate) struct InboxQuery {
    /// Only unread items.
    #[serde(default)]
    unread: bool,
    /// Only items that mention you.
    #[serde(default)]
    mentions: bool,
    /// Also list approvals and change requests.
    #[serde(default)]
    approvals: bool,
    /// In a cluster without users: the name under which you comment. Each name has its own inbox.
    author: Option<String>,
    /// Page size, 1 to 200; the default is 50.
    limit: Option<usize>,
    /// `next_cursor` of the previous page.
    cursor: Option<String>,
}

/// List recent comments and replies by others
///
/// Lists the newest 500 matching items of the last 30 days in your projects, newest first.
#[utoipa::path(get, path = "/api/v1/inbox", tag = "review", params(InboxQuery),
    responses((status = 200, body = Page<InboxItem>), (status = 400, body = Problem)))]
pub(crate) async fn list_inbox(
    State(api): State<Api>,
    access: Access,
    Query(query): Query<InboxQuery>,
) -> Result<Json<Page<InboxItem>>, Error> {
    let limit = video::limit(query.limit)?;
    let after = query.cursor.as_deref().map(|text| cursor::read(text, 0));
    let after: Option<(Timestamp, u8, ReplyId)> = after.transpose()?;
    let reader = reader(&access, query.author.as_deref());
    Ok(Json(api.catalog.read(|catalog| {
        let mentions = |item: &Item<'_>| catalog.mentions(item.text, &reader, item.video.project);
        let matches = |item: &Item<'_>| {
            let is_hidden = query.unread && item.is_read;
            !is_hidden && (!query.mentions || mentions(item))
        };
        let comments = catalog.inbox(&access.0, &reader).filter(matches);
        let mut items: Vec<_> = comments.take(INBOX_ITEMS_MAX).collect();
        if query.approvals {
            let approvals = catalog.inbox_approvals(&access.0, &reader);
            items.extend(approvals.into_iter().filter(matches));
            items.sort_by_key(|item| Reverse(position(item)));
            items.truncate(INBOX_ITEMS_MAX);
        }
        let total = items.len() as u64;
        items.retain(|item| after.is_none_or(|after| position(item) < after));
        let last = items.get(limit - 1).filter(|_| items.len() > limit);
        Page {
            next_cursor: last.map(|item| cursor::write(position(item), 0)),
            items: items
                .iter()
                .take(limit)
                .map(|item| shown(&api, catalog, item, mentions(item)))
                .collect(),
            total,
        }
    })))
}

/// Mark inbox items as read or unread
#[utoipa::path(patch, path = "/api/v1/inbox", tag = "review", request_body = InboxChange,
    responses((status = 204), (status = 403, body = Problem), (status = 409, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn mark_inbox(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Json(change): Json<InboxChange>,
) -> Result<StatusCode, Error> {
    let read = change.read.iter().map(|id| (*id, true));
    let marks = read.chain(change.unread.iter().map(|id| (*id, false)));
    let posts = api.catalog.read(|catalog| {
        let approvals: BTreeSet<_> = catalog.recent_approvals().map(|(id, _)| id).collect();
        let post = |id: ReplyId| match catalog.reply(id) {
            Some(_) => Post::Reply(id),
            None if approvals.contains(&id) => Post::Approval(id),
            None => Post::Comment(CommentId::from_uuid(*id.as_uuid())),
        };
        marks.map(|(id, is_read)| (post(id), is_read)).collect()
    });
    let command = MarkRead {
        reader: reader(&access, change.author.as_deref()),
        until: change.read_until,
        posts,
    };
    api.catalog.propose(caller, command.into()).await?;
    Ok(StatusCode::NO_CONTENT)
}

fn reader(access: &Access, author: Option<&str>) -> Reader {
    let named = || Reader::Named(author.unwrap_or_default().trim().to_owned());
    access.user().map_or_else(named, Reader::User)
}

/// The sort key of an item, which ends with its ID. A cursor can't contain the [`Post`] itself,
/// because it is encoded at the first format level.
fn position(item: &Item<'_>) -> (Timestamp, u8, ReplyId) {
    match item.post {
        Post::Comment(id) => (item.at, 0, ReplyId::from_uuid(*id.as_uuid())),
        Post::Reply(id) => (item.at, 1, id),
        Post::Approval(id) => (item.at, 2, id),
    }
}

fn shown(api: &Api, catalog: &Catalog, item: &Item<'_>, mentioned: bool) -> InboxItem {
    let (thread, stringout) = guest_thread(api, catalog, item).map_or_else(
        || (item.comment, approved_stringout(catalog, item)),
        |(thread, stringout)| (Some(thread), stringout),
    );
    let video = thread.and_then(|it| catalog.video(it.video));
    let video = video.map_or(item.video, |it| it);
    let frame = thread.map_or(0, |it| it.frames.start);
    let probe = video
        .probe
        .as_deref()
        .filter(|probe| thread.is_some() && !probe.is_still());
    InboxItem {
        id: position(item).2,
        comment_id: thread.map_or(CommentId::LEAST, |it| it.id),
        reply: matches!(item.post, Post::Reply(_)),
        video_id: video.id,
        filename: video.filename.clone(),
        project: video.project,
        thumbnail_url: view::small_poster_url(catalog, video),
        frame,
        timecode: probe
            .and_then(Clock::of)
            .map(|clock| clock.at(frame).to_string()),
        text: item.text.to_owned(),
        author: item.author.to_owned(),
        guest: item.is_by_guest,
        mentioned,
        resolved: thread.is_some_and(|it| it.resolved.is_some()),
        read: item.is_read,
        created_at: item.at,
        stringout,
        approval: item.approval.map(|it| it.decision),
        outdated: item
            .approval
            .is_some_and(|it| catalog.is_outdated_approval(it)),
    }
}

fn approved_stringout(catalog: &Catalog, item: &Item<'_>) -> Option<InboxStringout> {
    let stringout = catalog.stringout(item.approval?.stringout()?)?;
    let timeline = catalog.timeline_of(stringout);
    let clock = view::stringout::record_clock(catalog, &timeline);
    Some(InboxStringout {
        id: stringout.id,
        name: stringout.name.clone(),
        frame: 0,
        timecode: clock.start().to_string(),
        frame_rate: timeline.format.rate,
    })
}

/// The copy of a guest's thread that their review link shows now, so that a reply reaches them.
/// Versions and their string-outs are in one project, which the reader can see.
fn guest_thread<'a>(
    api: &Api,
    catalog: &'a Catalog,
    item: &Item<'a>,
) -> Option<(&'a Comment, Option<InboxStringout>)> {
    let Some(AuthorId::Guest(guest)) = item.comment?.by else {
        return None;
    };
    let link = catalog.review_links().find(|it| {
        it.project == item.video.project
            && (catalog.visit(it.id, guest).is_some()
                || api.transient.visits.contains(it.id, guest))
    })?;
    catalog
        .with_copies(item.comment?)
        .into_iter()
        .find_map(|thread| {
            let stringout = link.options.stringouts.iter().find_map(|id| {
                let timeline = catalog.timeline_of(catalog.stringout(*id)?);
                let frame = timeline.locate(thread.video, thread.frames)?.start;
                let clock = view::stringout::record_clock(catalog, &timeline);
                Some(InboxStringout {
                    id: *id,
                    frame,
                    timecode: clock.at(frame).to_string(),
                    frame_rate: timeline.format.rate,
                    name: timeline.name,
                })
            });
            let is_shown = stringout.is_some() || catalog.shares_video(link, thread.video);
            is_shown.then_some((thread, stringout))
        })
}
