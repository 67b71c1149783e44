//! Lists some of the frames of an image sequence.

use api_types::library::download::{DownloadList, MissingFile};
use api_types::problem::Problem;
use axum::extract::State;
use protocol::id::VideoId;
use protocol::media::FrameRange;
use protocol::name::portable;
use protocol::sequence::FrameNumber;
use protocol::sequence::list::Frame;
use protocol::sequence::set::FrameSet;
use serde::Deserialize;

use super::list::{Download, List};
use crate::error::Error;
use crate::library::sequence::frames::Frames;
use crate::server::extract::{Id, Json, Query};
use crate::state::Api;

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
pub(crate) struct FramesQuery {
    /// Only these frames, such as `1001-1010`, `1001-1009x2` or `1001,1005`.
    frames: Option<String>,
}

/// List the frames of an image sequence to download
#[utoipa::path(get, path = "/api/v1/videos/{id}/downloads", tag = "videos",
    params(("id" = VideoId, Path), FramesQuery),
    responses((status = 200, body = DownloadList), (status = 400, body = Problem), (status = 404, body = Problem), (status = 409, body = Problem, description = "The video is not an image sequence")))]
pub(crate) async fn list_frame_downloads(
    State(api): State<Api>,
    Id(id): Id<VideoId>,
    Query(query): Query<FramesQuery>,
) -> Result<Json<DownloadList>, Error> {
    let set = query.frames.map(|text| text.parse::<FrameSet>());
    let set = set.transpose().map_err(|error| {
        Error::bad_query(format!("The `frames` parameter is invalid: {error}."))
    })?;
    let frames = Frames::readable(&api, id).await?;

    let files = frames
        .files()
        .filter(|frame| set.as_ref().is_none_or(|set| set.contains(frame.number)))
        .map(|frame| Download::frame("", &frames, frame));
    let mut list = List::from(files.collect::<Vec<_>>());

    let is_absent = |number: &FrameNumber| !frames.list.get(*number).is_some_and(Frame::has_file);
    if let Some(set) = &set
        && let Some(first) = set.numbers().find(is_absent)
    {
        list.missing.push(MissingFile {
            name: frames.list.pattern.filename(first),
            reason: format!("The sequence lacks part of {set}, starting with frame {first}."),
        });
    }
    Ok(Json(list.body()))
}

/// The files that `range` of an image sequence shows, in `folder`, and their range. It starts earlier
/// if the first frame holds a previous one, as in a shot on twos.
pub(crate) async fn of_range(
    api: &Api,
    video: VideoId,
    mut range: FrameRange,
    folder: &str,
) -> Result<(FrameRange, Vec<Download>), Error> {
    let frames = Frames::readable(api, video).await?;
    let first = first_number(api, video);
    let start = first.saturating_add_unsigned(range.start);
    if let Some(shown) = frames.list.up_to(start).last() {
        range.start = range.start.saturating_sub(start.abs_diff(shown.number));
    }

    let numbers = (range.start..range.end).map(|index| first.saturating_add_unsigned(index));
    let files = numbers.filter_map(|number| frames.list.get(number).filter(|it| it.has_file()));
    let downloads = files.map(|frame| {
        let mut download = Download::frame(folder, &frames, frame);
        download.path = portable(&download.path);
        download
    });
    Ok((range, downloads.collect()))
}

/// The number of the frame at index 0.
pub(crate) fn first_number(api: &Api, video: VideoId) -> FrameNumber {
    let first = api.catalog.read(|catalog| {
        let probe = catalog.video(video)?.probe.as_deref()?;
        Some(probe.sequence()?.first)
    });
    first.unwrap_or_default()
}
