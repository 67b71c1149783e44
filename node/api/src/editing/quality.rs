//! Chooses the format of subclips, and serves `/api/v1/videos/{id}/formats`, which lists the choices.

use api_types::editing::format::{OutputChoice, OutputChoices};
use api_types::problem::Problem;
use axum::extract::State;
use catalog::access::users::Permission;
use catalog::command::{ChangeSubclip, SetSubclipQuality};
use catalog::editing::file::Status;
use catalog::editing::subclip::Subclip;
use catalog::library::video::Video;
use catalog::rejection::Reason;
use catalog::{Catalog, Command, Rejection};
use protocol::file::{CopyMode, Output};
use protocol::id::{SubclipId, VideoId};
use protocol::media::FrameRange;
use protocol::media::format::Format;
use protocol::preset::Preset;
use protocol::subclip::Mode;
use serde::Deserialize;
use worker::jobs::file::method::predict;

use super::source::Source;
use crate::access::permissions::Access;
use crate::error::Error;
use crate::server::extract::{Id, Json, Query};
use crate::state::Api;
use crate::view;

const ENCODED_INSTEAD: &str =
    "The file is encoded, because you don't have permission to download originals.";
const USE_ENCODE: &str =
    "A subclip that is encoded as H.264 (`--mode encode`) doesn't need that permission.";
const CREATE_YOUR_OWN: &str = "This subclip's file counts as an original, so you can't download or replace it. Create your own subclip of the frames that you need, and render it as H.264 (`reelmesh subclips create --mode encode`).";

/// The format that a request asks for a subclip's file to have.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Choice {
    Mode(Mode),
    Original,
    /// By its name.
    Preset(String),
}

impl Choice {
    /// Reads the fields of a request; `None` if it has no choice. Original quality and a preset
    /// replace the mode.
    pub(crate) fn parse(
        mode: Option<Mode>,
        original_quality: bool,
        preset: Option<&str>,
    ) -> Result<Option<Self>, Error> {
        match (original_quality, preset) {
            (false, None) => Ok(mode.map(Self::Mode)),
            (true, None) => Ok(Some(Self::Original)),
            (false, Some(name)) => Ok(Some(Self::Preset(name.to_owned()))),
            (true, Some(_)) => {
                let detail = "Specify either `original_quality` or `preset`, not both.";
                Err(Error::bad_subclip("mode_not_offered", detail))
            }
        }
    }

    /// The format of a file for which the caller chose none. Also returns a warning if the caller's
    /// permissions prevent the original's quality.
    pub(crate) fn default_for(
        catalog: &Catalog,
        access: &Access,
        video: VideoId,
    ) -> (Self, Option<String>) {
        if access
            .check(catalog, Permission::DownloadOriginal, video)
            .is_err()
        {
            return (Self::Mode(Mode::Encode), Some(ENCODED_INSTEAD.to_owned()));
        }

        let has_original = catalog
            .video(video)
            .is_some_and(|it| it.shown_from.is_none());
        if has_original {
            (Self::Original, None)
        } else {
            (Self::Mode(Mode::Smart), None)
        }
    }

    /// Checks that the caller can have the subclips of `video` rendered like this.
    pub(crate) fn check(
        &self,
        catalog: &Catalog,
        access: &Access,
        video: VideoId,
    ) -> Result<(), Error> {
        let source = Source::in_catalog(catalog, video)?;
        let record = catalog.video(video);
        let record = record.ok_or_else(|| Error::video_not_found(video))?;
        let counts_as_original = match self {
            Self::Mode(mode) => {
                source.check_mode(*mode)?;
                catalog.mode_counts_as_original(video, *mode)
            }
            Self::Original if record.shown_from.is_some() => {
                return Err(Rejection::from(Reason::OnlyCameraProxy).into());
            }
            Self::Original => true,
            Self::Preset(name) => {
                catalog
                    .preset(name)
                    .ok_or_else(|| Error::preset_not_found(name))?;
                catalog.preset_for_range(record, name)?.counts_as_original()
            }
        };

        if counts_as_original {
            check_original(catalog, access, video, USE_ENCODE)?;
        }
        Ok(())
    }

    /// Checks that the caller can give an existing `subclip` this format, which discards its file.
    /// A format is protected even without a file, because a subclip in the trash has none.
    pub(crate) fn check_change(
        &self,
        catalog: &Catalog,
        access: &Access,
        subclip: &Subclip,
    ) -> Result<(), Error> {
        if !catalog.awaits_format(subclip) {
            if self.is_of(catalog, subclip) {
                return Ok(());
            }
            check_file(catalog, access, subclip)?;
        }

        match self {
            // A subclip plays in any mode, so the source's support is only checked for a render.
            Self::Mode(mode) if catalog.mode_counts_as_original(subclip.video, *mode) => {
                check_original(catalog, access, subclip.video, USE_ENCODE)
            }
            Self::Mode(_) => Ok(()),
            _ => self.check(catalog, access, subclip.video),
        }
    }

    /// The command that gives a subclip this format. It changes nothing if the subclip has it.
    pub(crate) fn command(&self, subclip: SubclipId) -> Command {
        let quality = |preset| Command::SetSubclipQuality(SetSubclipQuality { subclip, preset });
        match self {
            Self::Mode(mode) => Command::ChangeSubclip(ChangeSubclip {
                subclip,
                name: None,
                frames: None,
                mode: Some(*mode),
            }),
            Self::Original => quality(None),
            Self::Preset(name) => quality(Some(name.clone())),
        }
    }

    /// Whether `subclip` has this format, with the current version of a preset.
    pub(crate) fn is_of(&self, catalog: &Catalog, subclip: &Subclip) -> bool {
        match self {
            Self::Mode(mode) => subclip.quality.is_none() && subclip.mode == *mode,
            Self::Original => subclip.has_original_quality(),
            Self::Preset(name) => subclip.preset() == catalog.preset(name).as_ref(),
        }
    }
}

/// Checks that the caller can trim `subclip`, which discards its file.
pub(super) fn check_trim(
    catalog: &Catalog,
    access: &Access,
    subclip: &Subclip,
) -> Result<(), Error> {
    match catalog.status_of_subclip(subclip) {
        Status::Virtual | Status::Failed => Ok(()),
        Status::Queued | Status::Rendering | Status::Ready => check_file(catalog, access, subclip),
    }
}

/// Checks that the caller can render, download or replace the file of `subclip`, if that counts as
/// an original. All users share this one file.
pub(super) fn check_file(
    catalog: &Catalog,
    access: &Access,
    subclip: &Subclip,
) -> Result<(), Error> {
    if catalog.counts_as_original(subclip) {
        check_original(catalog, access, subclip.video, CREATE_YOUR_OWN)?;
    }
    Ok(())
}

fn check_original(
    catalog: &Catalog,
    access: &Access,
    video: VideoId,
    advice: &str,
) -> Result<(), Error> {
    access.check(catalog, Permission::Watch, video)?;
    let checked = access.check(catalog, Permission::DownloadOriginal, video);
    checked.map_err(|error| error.followed_by(advice))
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
pub(crate) struct RangeQuery {
    /// The subclip's first frame, counted from 0. Its format can depend on whether that is a keyframe.
    in_frame: Option<u64>,
    /// The first frame after the subclip.
    out_frame: Option<u64>,
}

/// List the formats that a video can be rendered in
///
/// Each choice for a subclip or a proxy is compared with the original, without rendering anything.
#[utoipa::path(get, path = "/api/v1/videos/{id}/formats", tag = "clips", operation_id = "list_formats",
    params(("id" = VideoId, Path), RangeQuery),
    responses(
        (status = 200, body = OutputChoices),
        (status = 404, body = Problem),
        (status = 409, body = Problem),
        (status = 422, body = Problem)))]
pub(crate) async fn list_formats(
    State(api): State<Api>,
    access: Access,
    Id(id): Id<VideoId>,
    Query(query): Query<RangeQuery>,
) -> Result<Json<OutputChoices>, Error> {
    api.catalog.read(|catalog| {
        let source = Source::in_catalog(catalog, id)?;
        let video = catalog
            .video(id)
            .ok_or_else(|| Error::video_not_found(id))?;
        let probe = video.probe.as_deref();
        let probe = probe.ok_or_else(|| Error::video_not_probed(id))?;
        let frames = source.checked(FrameRange {
            start: query.in_frame.unwrap_or(0),
            end: query.out_frame.unwrap_or(probe.video.frames),
        })?;

        let mut presets = catalog.presets();
        presets.sort_by(|one, other| protocol::natural_cmp(&one.name, &other.name));
        let for_ranges = presets
            .iter()
            .filter(|preset| preset.is_for_ranges() && !probe.is_audio());
        let choices = [Choice::Original]
            .into_iter()
            .chain(Mode::ALL.map(Choice::Mode))
            .chain(for_ranges.map(|preset| Choice::Preset(preset.name.clone())));
        let subclips = choices.map(|choice| {
            let refusal = choice.check(catalog, &access, id).err();
            subclip_choice(catalog, video, frames, &choice, refusal.as_ref())
        });

        Ok(Json(OutputChoices {
            original: (!probe.is_audio()).then(|| Format::of(probe).to_string()),
            subclips: subclips.collect(),
            proxies: presets.iter().map(|it| proxy_choice(video, it)).collect(),
        }))
    })
}

fn subclip_choice(
    catalog: &Catalog,
    video: &Video,
    frames: FrameRange,
    choice: &Choice,
    refusal: Option<&Error>,
) -> OutputChoice {
    let probe = video.probe.as_deref().filter(|_| refusal.is_none());
    let mut body = OutputChoice {
        unavailable: refusal.map(|error| error.detail().to_owned()),
        ..OutputChoice::default()
    };

    match choice {
        Choice::Original => {
            body.original_quality = true;
            body.format = probe.and_then(|probe| {
                if video.sequence().is_some() {
                    return view::format::of_original(video);
                }
                let method = predict(probe, frames, &Output::Copy(CopyMode::Original));
                view::format::of_subclip(catalog, video, None, method)
            });
        }
        Choice::Mode(mode) => {
            body.mode = Some(*mode);
            body.format = probe.and_then(|probe| {
                let method = predict(probe, frames, &Output::of_mode(*mode));
                view::format::of_subclip(catalog, video, Some(*mode), method)
            });
        }
        Choice::Preset(name) => {
            body.preset = Some(name.clone());
            let preset = probe.and_then(|_| catalog.preset(name));
            body.format = preset.and_then(|preset| view::format::of_range(video, &preset));
        }
    }
    body
}

fn proxy_choice(video: &Video, preset: &Preset) -> OutputChoice {
    let probe = video.probe.as_deref();
    let fits = probe.is_some_and(|it| !it.is_still() && preset.size(&it.video).is_ok());
    let unavailable = "This preset doesn't support the video's frame size or kind.";

    OutputChoice {
        preset: Some(preset.name.clone()),
        format: view::format::of_preset(video, preset).filter(|_| fits),
        unavailable: (!fits).then(|| unavailable.to_owned()),
        ..OutputChoice::default()
    }
}
