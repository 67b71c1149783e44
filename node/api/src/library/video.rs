//! Serves `/api/v1/videos`: the library.

#![expect(
    clippy::large_stack_arrays,
    reason = "the description of the filters, which is made once"
)]

use std::collections::BTreeSet;
use std::sync::Arc;

use api_types::Page;
use api_types::library::video::{Video, VideoChange, VideoStatus};
use api_types::problem::Problem;
use axum::extract::State;
use axum::response::Response;
use catalog::access::caller::Caller;
use catalog::access::users::Permission;
use catalog::command::RenameVideo;
use catalog::library::annotation::{Annotate, RATING_MAX};
use catalog::library::in_place::InPlaceCommand;
use catalog::library::query::{SpokenTerms, VideoOrder, VideoQuery};
use catalog::library::trash::TrashCommand;
use catalog::library::video::Status;
use catalog::placement::SafetyFilter;
use catalog::review::pending_approval::ReviewerFilter;
use catalog::{Catalog, Command};
use node_base::runtime::{blocking, spawn};
use node_transcripts::Search;
use protocol::id::{BinId, BlobHash, CardId, FolderId, ProjectId, VideoId};
use protocol::media::FrameRate;
use protocol::name::TAGS_PER_VIDEO_MAX;
use protocol::review_link::ReviewState;
use protocol::search::MediaKind;
use protocol::time::Timestamp;
use protocol::upload;
use serde::Deserialize;

use super::cursor;
use super::fields::FieldQuery;
use crate::access::permissions::Access;
use crate::error::Error;
use crate::render::stalled;
use crate::server::extract::{Id, Json, Query};
use crate::server::wait::{self, Held, Wait};
use crate::state::Api;
use crate::storage::kept_copies::Candidates;
use crate::storage::last_use;
use crate::view;

/// Default page size.
const LIMIT_DEFAULT: usize = 50;

/// Maximum page size.
pub(crate) const LIMIT_MAX: usize = 200;

/// Maximum length of a search query in characters, the same as for a file name.
const TEXT_MAX: usize = upload::NAME_BYTES_MAX;

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
pub(crate) struct List {
    /// Only videos with this status.
    status: Option<VideoStatus>,
    /// Only items of this kind.
    kind: Option<MediaKind>,
    /// Search terms in any order, ignoring case and accents. Each term must match the video's file
    /// name, one of its tags, bins, cards, folders, subclips, markers or comments, its camera or reel,
    /// its description, the value of one of its fields, or its recording date, such as `2026-12-20`.
    /// A term also matches if it is a whole word in a transcript, and words in double quotes match
    /// a spoken phrase.
    q: Option<String>,
    /// Only videos that have all of these comma-separated tags.
    tags: Option<String>,
    /// Only videos in this bin.
    #[param(value_type = Option<String>)]
    bin: Option<BinId>,
    /// Only videos from this camera card.
    #[param(value_type = Option<String>)]
    card: Option<CardId>,
    /// Only videos whose original is in this folder of an external storage, such as `san/Day 4`, or
    /// in one of its subfolders. With `card`, it can be a folder of that card, such as `Interviews`.
    folder: Option<String>,
    /// Only items in this folder of a project, or in one of its subfolders.
    #[param(value_type = Option<String>)]
    in_folder: Option<FolderId>,
    /// `false` for only the videos directly in `in_folder`, or else in `folder`, or else in the top
    /// folder of `card`.
    subfolders: Option<bool>,
    /// Only videos with this frame rate, such as `25`, `30000/1001` or `29.97`.
    rate: Option<String>,
    /// Only videos whose original has this BLAKE3 hash.
    blake3: Option<String>,
    /// Only videos whose original is stored at this site.
    site: Option<String>,
    /// Only videos whose original is `at_risk`, `unreachable` or `lost`; `unsafe` means any of them.
    /// `/originals/files` also lists sidecar files and the trash.
    original: Option<String>,
    /// `true` for only the videos whose original is in an archive and no longer on the nodes,
    /// `false` for only the others.
    archived: Option<bool>,
    /// Only videos from this camera, by make and model as listed in `facets`.
    camera: Option<String>,
    /// Only videos from this reel.
    reel: Option<String>,
    /// Only videos that were recorded on this day, such as `2026-12-20`.
    shot: Option<String>,
    /// `true` for HDR videos only, `false` for SDR videos only.
    hdr: Option<bool>,
    /// Only videos with this bit depth.
    bits: Option<u8>,
    /// Only videos with at least this many stars, 1 to 5; `0` lists unrated videos.
    rating: Option<u8>,
    /// Only videos with this approval status.
    #[param(value_type = Option<String>)]
    review: Option<ReviewState>,
    /// Only videos awaiting approval from this reviewer: a user's id or name, or `me`. For guests,
    /// the title of their review link also works.
    waits_for: Option<String>,
    /// `newest` leaves out videos that have a newer version. `newest_match` lists each version
    /// stack once, as the newest of its versions that match. `all` is the default.
    #[param(inline)]
    versions: Option<Versions>,
    /// Only videos that were added at or after this time (RFC 3339).
    #[param(value_type = Option<String>)]
    from: Option<Timestamp>,
    /// Only videos that were added before this time (RFC 3339).
    #[param(value_type = Option<String>)]
    to: Option<Timestamp>,
    /// Only videos in this project.
    #[param(value_type = Option<String>)]
    project: Option<ProjectId>,
    /// `created_at`, `filename`, `duration`, `size`, `timecode` or `recorded_at`, with a leading
    /// `-` for descending order; the default is `-created_at`. A video without a recording time
    /// sorts by the time when it was added, and one without a timecode starts at 00:00:00:00.
    /// Numbers in file names sort by value.
    sort: Option<String>,
    /// Page size, 1 to 200; the default is 50.
    limit: Option<usize>,
    /// `next_cursor` of the previous page.
    cursor: Option<String>,
    /// Number of videos to skip, for jumping into the middle of a list.
    offset: Option<usize>,
}

/// Which versions of a video to list.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
enum Versions {
    All,
    Newest,
    NewestMatch,
}

/// List videos
#[utoipa::path(get, path = "/api/v1/videos", tag = "videos", params(List,
        ("field" = Option<Vec<String>>, Query, description = "Only videos whose field has this value, ignoring case, such as `shot=sh010`. Can be repeated; all must match.")),
    responses((status = 200, body = Page<Video>), (status = 400, body = Problem)))]
pub(crate) async fn list(
    State(api): State<Api>,
    access: Access,
    query: FieldQuery<List>,
) -> Result<Json<Page<Video>>, Error> {
    if let Some(hash) = &query.rest.blake3 {
        return duplicates(&api, &access, hash).map(Json);
    }
    let project = query.rest.project;
    let mut query = self::query(&api, &access, query)?;
    query.projects = api.catalog.read(|catalog| seen(catalog, &access, project));
    let Some(search) = spoken_search(&api, &query) else {
        return Ok(Json(page(&api, &query)));
    };
    let permit = Arc::clone(&api.transient.spoken_searches).acquire_owned();
    let (permit, api) = (permit.await, Box::new(api));
    let page = blocking(move || {
        query.spoken = search.terms();
        let mut page = page(&api, &query);
        add_spoken_matches(&api, &search, &mut page.items);
        drop(permit);
        page
    });
    Ok(Json(page.await))
}

/// The search in transcripts for `query`; `None` if it has no text or this node has no index.
pub(crate) fn spoken_search(api: &Api, query: &VideoQuery) -> Option<Search> {
    api.transcripts.search(query.text.as_deref()?)
}

/// Blocks, because it reads the index.
fn add_spoken_matches(api: &Api, search: &Search, videos: &mut [Video]) {
    for video in videos {
        let (transcripts, record) = api.catalog.read(|catalog| {
            (
                catalog.transcripts(video.id),
                catalog.video(video.id).cloned(),
            )
        });
        let ready = transcripts.iter().filter(|info| info.source.is_some());
        let ids: Vec<_> = ready.map(|info| info.id).collect();
        let probe = record.as_ref().and_then(|it| it.probe.as_deref());
        video.spoken_matches = search.hits(video.id, &ids, probe);
    }
}

/// Parses the parameters of a list. The caller must restrict `projects` to the visible ones.
pub(crate) fn query(
    api: &Api,
    access: &Access,
    parameters: FieldQuery<List>,
) -> Result<VideoQuery, Error> {
    let FieldQuery { rest: list, fields } = parameters;
    if list.blake3.is_some() {
        return Err(Error::bad_query("`blake3` can't be part of a search."));
    }
    let order = order(list.sort.as_deref())?;
    let limit = limit(list.limit)?;
    let text = search_text(list.q)?;
    if list.rating.is_some_and(|rating| rating > RATING_MAX) {
        return Err(Error::bad_query("`rating` must be between 0 and 5."));
    }
    let states = list.original.as_deref().map(super::safety::states);
    Ok(VideoQuery {
        status: list.status.map(status),
        kind: list.kind,
        text,
        spoken: SpokenTerms::default(),
        tags: tags(list.tags.as_deref())?,
        fields,
        bin: list.bin,
        card: list.card,
        folder: list.folder,
        in_folder: list.in_folder,
        excludes_subfolders: list.subfolders == Some(false),
        rate: list.rate.as_deref().map(rate).transpose()?,
        site: list.site,
        original: states.transpose()?.map(|states| SafetyFilter {
            states,
            online: api.live.reachable(),
        }),
        is_archived: list.archived,
        camera: list.camera,
        reel: list.reel,
        shot: list.shot,
        hdr: list.hdr,
        bits: list.bits,
        rating: list.rating,
        from: list.from,
        to: list.to,
        review: list.review,
        waits_for: list
            .waits_for
            .as_deref()
            .map(|who| waits_for(access, who))
            .transpose()?,
        is_newest: list.versions == Some(Versions::Newest),
        collapses_stacks: list.versions == Some(Versions::NewestMatch),
        projects: list.project.map(|project| [project].into()),
        order,
        after: list
            .cursor
            .as_deref()
            .map(|text| cursor::read(text, order as u8))
            .transpose()?,
        offset: list.offset.unwrap_or_default(),
        limit,
    })
}

/// Validates the `q` parameter.
pub(super) fn search_text(text: Option<String>) -> Result<Option<String>, Error> {
    match text {
        Some(text) if text.chars().count() > TEXT_MAX => Err(Error::bad_query(format!(
            "The search text (`q`) can be at most {TEXT_MAX} characters long."
        ))),
        text => Ok(text.filter(|text| !text.is_empty())),
    }
}

/// Videos with identical content. There are never many, so the list is not paginated.
fn duplicates(api: &Api, access: &Access, hash: &str) -> Result<Page<Video>, Error> {
    let hash: BlobHash = hash.parse().map_err(|_| {
        Error::bad_query("`blake3` must be a file's BLAKE3 hash: 64 hexadecimal digits.".to_owned())
    })?;
    let figures = api.live.snapshot();
    let mut page = api.catalog.read(|catalog| {
        let videos = catalog.videos_of_blob(&hash);
        let is_shown = |video: &&Arc<catalog::library::video::Video>| {
            video.is_listed() && access.0.sees(video.project)
        };
        let videos: Vec<_> = videos.filter(is_shown).collect();
        let shown = videos.iter().take(LIMIT_MAX);
        Page {
            items: shown
                .map(|video| view::video(catalog, &figures, video))
                .collect(),
            next_cursor: None,
            total: videos.len() as u64,
        }
    });
    stalled::explain(api, &figures, &mut page.items);
    Ok(page)
}

/// The projects to list videos from: the requested one, or all that the account can see.
pub(crate) fn seen(
    catalog: &Catalog,
    access: &Access,
    requested: Option<ProjectId>,
) -> Option<BTreeSet<ProjectId>> {
    match requested {
        Some(requested) => Some(
            [requested]
                .into_iter()
                .filter(|id| access.0.sees(*id))
                .collect(),
        ),
        None => catalog.visible(&access.0),
    }
}

/// Parses the `waits_for` filter into a reviewer.
fn waits_for(access: &Access, who: &str) -> Result<ReviewerFilter, Error> {
    if who == "me" {
        let user = access.0.user.ok_or_else(|| {
            Error::bad_query(
                "`waits_for=me` requires a signed-in user. Specify a reviewer's name instead.",
            )
        })?;
        return Ok(ReviewerFilter::User(user));
    }
    let named = || ReviewerFilter::Name(who.to_owned());
    Ok(who.parse().map_or_else(|_| named(), ReviewerFilter::User))
}

/// The first page of the library in its default order, with only the latest version of each video.
pub(crate) fn newest(api: &Api, access: &Access, limit: usize) -> Page<Video> {
    let query = VideoQuery {
        projects: api.catalog.read(|catalog| catalog.visible(&access.0)),
        limit,
        is_newest: true,
        ..VideoQuery::default()
    };
    page(api, &query)
}

fn page(api: &Api, query: &VideoQuery) -> Page<Video> {
    let figures = api.live.snapshot();
    let mut page = api.catalog.read(|catalog| {
        let page = catalog.page_of_videos(query);
        Page {
            items: page
                .items
                .iter()
                .map(|video| Video {
                    matches: query
                        .text
                        .as_deref()
                        .map(|text| catalog.search_matches(video, text))
                        .unwrap_or_default(),
                    ..view::video(catalog, &figures, video)
                })
                .collect(),
            next_cursor: page
                .next
                .map(|after| cursor::write(after, query.order as u8)),
            total: page.total,
        }
    });
    stalled::explain(api, &figures, &mut page.items);
    page
}

/// Get a video
#[utoipa::path(get, path = "/api/v1/videos/{id}", tag = "videos",
    params(("id" = VideoId, Path), Wait),
    responses(
        (status = 200, body = Video, headers(("Reelmesh-Pending" = bool, description = "With `wait`: the render has not finished"))),
        (status = 404, body = Problem)))]
pub(crate) async fn one(
    State(api): State<Api>,
    access: Access,
    Id(id): Id<VideoId>,
    Query(wait): Query<Wait>,
) -> Result<Held<Video>, Error> {
    // The uploader of a duplicate knows only the id that it had before its sync.
    let merged = api.catalog.read(|catalog| {
        let video = catalog.merged_into(id)?;
        let is_visible = access.check(catalog, Permission::Watch, video).is_ok();
        is_visible.then_some(video)
    });
    let id = merged.unwrap_or(id);
    probe_in_place(&api, id);
    let hold = wait.hold(&api, wait::Subject::Video(id))?;
    let mut video = shown(&api, id)?;
    last_use::opened(&api, [id]);
    super::sequence::status::name_bad_frames(&api, &mut video).await;
    Ok((hold, Json(video)))
}

/// Queues the probe of an in-place video that a user has opened, ahead of the rest of its folder.
fn probe_in_place(api: &Api, id: VideoId) {
    let unprobed = api.catalog.read(|catalog| {
        let video = catalog.video(id)?;
        let is_new = video.state_in_place().is_some()
            && video.probe.is_none()
            && video.failure.is_none()
            && catalog.jobs_of_video(id).next().is_none();
        video.blob.filter(|_| is_new)
    });
    // Files in a bucket are downloaded only within its read budget.
    if unprobed.is_none_or(|blob| api.blobs.object(&blob).is_some()) {
        return;
    }
    let catalog = api.catalog.clone();
    let command = Command::InPlace(InPlaceCommand::Render { videos: vec![id] });
    spawn(async move {
        if let Err(error) = catalog.propose(Caller::Node, command).await {
            tracing::debug!(video = %id, %error, "cannot queue the probe of an opened video");
        }
    });
}

/// Change the name, rating, description or first frame number of a video
#[utoipa::path(patch, path = "/api/v1/videos/{id}", tag = "videos",
    params(("id" = VideoId, Path)), request_body = VideoChange,
    responses((status = 200, body = Video), (status = 404, body = Problem), (status = 409, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn change(
    State(api): State<Api>,
    caller: Caller,
    Id(id): Id<VideoId>,
    Json(change): Json<VideoChange>,
) -> Result<Json<Video>, Error> {
    let max = api
        .catalog
        .read(|catalog| catalog.settings().filename_max_chars);
    let filename = change.filename.map(|name| checked_filename(&name, max));
    let filename = filename.transpose()?;
    // Check that the video exists first, because a missing video has its own error code.
    let is_sequence = shown(&api, id)?.sequence.is_some();
    let first_frame_number = change.first_frame_number;
    if first_frame_number.is_some() && is_sequence {
        let detail = "An image sequence has the frame numbers of its files. To change them, rename the files and upload them as a new version.";
        return Err(Error::conflict("numbered_by_files", detail));
    }
    let mut commands = Vec::new();
    if change.rating.is_some() || change.description.is_some() || first_frame_number.is_some() {
        if api
            .catalog
            .read(|catalog| catalog.listed_file(id).is_none())
        {
            let detail = "A sidecar file can't have a rating, a description or a first frame number. Change the video that it belongs to.";
            return Err(Error::conflict("wrong_state", detail));
        }
        let printable = |text: String| text.replace("\r\n", "\n").replace('\t', " ");
        let command = Annotate {
            videos: vec![id],
            rating: change.rating,
            description: change.description.map(printable),
            first_frame_number,
        };
        commands.push(Command::from(command));
    }
    if let Some(filename) = filename {
        commands.push(Command::RenameVideo(RenameVideo {
            video: id,
            filename,
        }));
    }
    api.catalog.propose_all(caller, commands).await?;
    shown(&api, id).map(Json)
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct RemoveQuery {
    /// Skips the trash. If that isn't permitted, nothing changes.
    #[serde(default)]
    permanently: bool,
}

/// Delete a video and everything made from it
///
/// The video moves to the trash, where it can be restored for a limited time.
#[utoipa::path(delete, path = "/api/v1/videos/{id}", tag = "videos",
    params(("id" = VideoId, Path), RemoveQuery),
    responses((status = 204, headers(("Reelmesh-Kept" = String, description = "JSON that lists the copies that outlast a permanent deletion, if there are any"))),
        (status = 403, body = Problem), (status = 404, body = Problem), (status = 409, body = Problem)))]
pub(crate) async fn remove(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Id(id): Id<VideoId>,
    Query(query): Query<RemoveQuery>,
) -> Result<Response, Error> {
    let project = shown(&api, id)?.project;
    let candidates = Candidates::read(&api, |catalog| catalog.files_purged_with(id));
    let commands = api.catalog.read(|catalog| {
        let put = catalog.deletion(id);
        // An unfinished upload skips the trash anyway.
        let is_stored = catalog.video(id).is_some_and(|video| video.blob.is_some());
        if !query.permanently || !is_stored {
            return Ok(vec![put]);
        }
        if !catalog.permits(&access.0, Permission::Manage, project) {
            return Err(Error::lacks(Permission::Manage));
        }
        let purge = TrashCommand::Delete { video: id };
        Ok(vec![put, Command::Trash(purge)])
    })?;
    api.catalog.propose_all(caller, commands).await?;
    Ok(candidates.response(&api))
}

pub(crate) fn shown(api: &Api, id: VideoId) -> Result<Video, Error> {
    let figures = api.live.snapshot();
    let video = api.catalog.read(|catalog| {
        let video = catalog.video(id)?;
        Some(view::video(catalog, &figures, video))
    });
    let mut video = video.ok_or_else(|| Error::video_not_found(id))?;
    stalled::explain(api, &figures, [&mut video]);
    Ok(video)
}

/// Validates a file name: one line, not empty, not too long.
fn checked_filename(text: &str, max_chars: u32) -> Result<String, Error> {
    let text = text.trim();
    if text.is_empty() {
        return Err(Error::bad_filename("The file name is empty."));
    }
    if text.chars().any(char::is_control) {
        return Err(Error::bad_filename(
            "The file name contains a control character.",
        ));
    }
    if text.chars().count() > usize::try_from(max_chars).unwrap_or(usize::MAX) {
        return Err(Error::bad_filename(format!(
            "The file name is longer than {max_chars} characters."
        )));
    }
    Ok(text.to_owned())
}

const fn status(status: VideoStatus) -> Status {
    match status {
        VideoStatus::Uploading => Status::Uploading,
        VideoStatus::Probing => Status::Probing,
        VideoStatus::Rendering => Status::Rendering,
        VideoStatus::Ready => Status::Ready,
        VideoStatus::Failed => Status::Failed,
        VideoStatus::Kept => Status::Kept,
    }
}

fn order(sort: Option<&str>) -> Result<VideoOrder, Error> {
    match sort {
        None | Some("-created_at") => Ok(VideoOrder::CreatedAtDescending),
        Some("created_at") => Ok(VideoOrder::CreatedAt),
        Some("filename") => Ok(VideoOrder::Filename),
        Some("-filename") => Ok(VideoOrder::FilenameDescending),
        Some("duration") => Ok(VideoOrder::Length),
        Some("-duration") => Ok(VideoOrder::LengthDescending),
        Some("size") => Ok(VideoOrder::Size),
        Some("-size") => Ok(VideoOrder::SizeDescending),
        Some("timecode") => Ok(VideoOrder::Timecode),
        Some("-timecode") => Ok(VideoOrder::TimecodeDescending),
        Some("recorded_at") => Ok(VideoOrder::Shot),
        Some("-recorded_at") => Ok(VideoOrder::ShotDescending),
        Some(_) => Err(Error::bad_query(
            "`sort` must be created_at, filename, duration, size, timecode or recorded_at, with a leading - for descending order.",
        )),
    }
}

/// Parses a comma-separated list of tags.
fn tags(text: Option<&str>) -> Result<Vec<String>, Error> {
    let tags: Vec<String> = text
        .unwrap_or_default()
        .split(',')
        .map(|tag| tag.trim().to_owned())
        .filter(|tag| !tag.is_empty())
        .collect();
    if tags.len() > TAGS_PER_VIDEO_MAX || tags.iter().any(|tag| tag.len() > TEXT_MAX) {
        return Err(Error::bad_query(format!(
            "`tags` can list at most {TAGS_PER_VIDEO_MAX} tags of up to {TEXT_MAX} bytes each."
        )));
    }
    Ok(tags)
}

/// Parses a frame rate: a fraction, an integer, or the usual decimal for an NTSC rate, such as
/// 29.97.
fn rate(text: &str) -> Result<FrameRate, Error> {
    FrameRate::parse(text).ok_or_else(|| {
        Error::bad_query("`rate` must be a frame rate, such as 25, 30000/1001 or 29.97.")
    })
}

pub(crate) fn limit(limit: Option<usize>) -> Result<usize, Error> {
    match limit {
        None => Ok(LIMIT_DEFAULT),
        Some(limit @ 1..=LIMIT_MAX) => Ok(limit),
        Some(_) => Err(Error::bad_query(format!(
            "`limit` must be between 1 and {LIMIT_MAX}."
        ))),
    }
}

#[cfg(test)]
mod tests {
    use catalog::library::query::VideoCursor;

    use super::*;

    #[test]
    fn cursors_are_bound_to_their_order() {
        let after = VideoCursor {
            key: "clip.mov".to_owned(),
            id: VideoId::from_uuid(uuid::Uuid::from_u128(7)),
        };
        let text = cursor::write(after.clone(), VideoOrder::Filename as u8);
        assert_eq!(
            cursor::read::<VideoCursor>(&text, VideoOrder::Filename as u8).unwrap(),
            after
        );
        assert!(cursor::read::<VideoCursor>(&text, VideoOrder::CreatedAt as u8).is_err());
        for bad in [
            "",
            "AQ",
            "!!",
            "AQAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA",
            &text[1..],
        ] {
            assert_eq!(
                cursor::read::<VideoCursor>(bad, VideoOrder::Filename as u8)
                    .unwrap_err()
                    .code(),
                "bad_cursor"
            );
        }
    }

    #[test]
    fn common_notations_of_frame_rates_are_parsed() {
        let check = |text: &str, num, den| {
            assert_eq!(
                rate(text).unwrap(),
                FrameRate::new(num, den).unwrap(),
                "{text}"
            );
        };
        check("25", 25, 1);
        check("25.00", 25, 1);
        check("30000/1001", 30000, 1001);
        check("29.97", 30000, 1001);
        check("23.976", 24000, 1001);
        check("23.98", 24000, 1001);
        check("59.94", 60000, 1001);
        for bad in ["", "x", "0", "1/0", "29.", "4294967295.9", "29.97.1", "-1"] {
            assert_eq!(rate(bad).unwrap_err().code(), "bad_query", "{bad:?}");
        }
    }

    #[test]
    fn filenames_are_one_line_of_text() {
        assert_eq!(checked_filename(" été 名.mov ", 20).unwrap(), "été 名.mov");
        for bad in ["", "  ", "a\nb", "a\0b", "123456"] {
            assert_eq!(
                checked_filename(bad, 5).unwrap_err().code(),
                "bad_filename",
                "{bad:?}"
            );
        }
    }
}
