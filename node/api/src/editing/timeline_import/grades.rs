//! Serves `/api/v1/grades/import`: gives many videos their grades from one file.

use std::collections::{BTreeMap, BTreeSet};

use api_types::editing::grade::{GradeImport, GradedVideo, ImportedGrade};
use api_types::problem::Problem;
use axum::body::Bytes;
use axum::extract::State;
use catalog::access::caller::Caller;
use catalog::access::users::Permission;
use catalog::editing::grade::SetGrade;
use catalog::library::video::Video;
use catalog::{Catalog, Command};
use media::interchange::read::grades::Grades;
use media::interchange::read::{Doubt, Match, Reason};
use node_base::runtime::blocking;
use protocol::grade::Cdl;
use protocol::id::{ProjectId, VideoId};
use serde::Deserialize;

use super::candidates::CandidateVideos;
use crate::access::permissions::Access;
use crate::editing::grade::{place, unusable};
use crate::editing::impact;
use crate::error::{Error, sentence};
use crate::route::ALREADY_IMPORTED;
use crate::server::extract::{Json, Query};
use crate::state::Api;

/// Maximum number of candidates that are listed for a skipped grade.
const LISTED: usize = 10;

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
pub(crate) struct GradeImportQuery {
    /// Match only the videos of this project.
    #[serde(default)]
    project: Option<ProjectId>,
    /// The name of the file, which also identifies the video if the file has only one grade.
    #[serde(default)]
    filename: Option<String>,
    /// Report the result without changing anything.
    #[serde(default)]
    dry_run: bool,
    /// Apply a grade that matches several videos to all of them, instead of skipping it.
    #[serde(default)]
    all_matches: bool,
}

/// Import the grades of many videos
///
/// The body is a `.cdl`, `.cc` or `.ccc` file, an EDL or an ALE. Its grades are matched to the videos
/// that you can edit: events as in a timeline import, and otherwise by the name of the video or of its
/// shot. A grade that is invalid, matches nothing or is ambiguous is skipped, and has a `reason`.
#[utoipa::path(post, path = "/api/v1/grades/import", tag = "videos", params(GradeImportQuery),
    request_body(content = String, content_type = "application/octet-stream"),
    responses((status = 200, body = GradeImport), (status = 422, body = Problem)))]
pub(crate) async fn import_grades(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Query(query): Query<GradeImportQuery>,
    body: Bytes,
) -> Result<Json<GradeImport>, Error> {
    let (project, filename, all_matches) = (query.project, query.filename, query.all_matches);
    if project.is_some() {
        access.project(&api.catalog, project)?;
    }
    let file = blocking(move || Grades::parse(&body, filename.as_deref())).await;
    let file = file.map_err(|error| unusable("file", &error))?;
    let catalog = Box::new(api.catalog.read(Catalog::clone));
    let (ids, matches, named, file) = blocking(move || {
        let catalog = &*catalog;
        let editable: Vec<&Video> = catalog
            .mentioned_videos(&file.mentions())
            .into_iter()
            .filter(|video| video.is_gradable() && project.is_none_or(|id| id == video.project))
            .filter(|video| catalog.permits(&access.0, Permission::Edit, video.project))
            .collect();
        let mut named = vec![BTreeMap::new(); file.cuts.len()];
        for video in &editable {
            let own = place(catalog, video);
            for index in file.named(&video.stem(), &own) {
                named[index].insert(video.id, file.nearness(index, &own));
            }
        }

        let CandidateVideos { ids, library } =
            CandidateVideos::among(catalog, editable.into_iter(), &file.cuts);
        (ids, library.find(&file.cuts), named, file)
    })
    .await;

    let is_retry = !query.dry_run && api.catalog.is_retry();
    let (grades, commands) = api.catalog.read(|catalog| {
        let all = file.cuts.iter().zip(matches).zip(named);
        let all = all.map(|((cut, found), named)| {
            let (videos, doubt) = resolve(catalog, &found, &ids, named, all_matches);
            let invalid = cut.grade.as_ref().and_then(|grade| grade.as_ref().err());
            ImportedGrade {
                name: cut.media().to_owned(),
                grade: cut.grade.clone().and_then(Result::ok),
                videos: listed(catalog, videos, doubt.is_some()),
                reason: invalid.map(|error| sentence(error)).or(doubt),
            }
        });
        let mut grades: Vec<ImportedGrade> = all.collect();
        skip_contradictions(&mut grades);
        if is_retry {
            skip_changes(catalog, &mut grades);
        }
        let commands = changes(catalog, &grades);
        (grades, commands)
    });
    let changed_videos = commands.len() as u64;
    let files = impact::of(&api, caller, commands.clone()).await?;
    if !query.dry_run {
        api.catalog.propose_difference(caller, commands).await?;
    }
    Ok(Json(GradeImport {
        grades,
        changed_videos,
        files,
    }))
}

/// The videos of a grade, and the reason if it must be skipped. `found` is its match as an event,
/// and `named` are the videos whose names begin with its name, with their nearness.
fn resolve(
    catalog: &Catalog,
    found: &Match,
    ids: &[(VideoId, ProjectId)],
    mut named: BTreeMap<VideoId, usize>,
    all_matches: bool,
) -> (BTreeSet<VideoId>, Option<String>) {
    match &found.reason {
        // Timecodes can't decide these cases.
        Some(
            Reason::Nameless
            | Reason::NoName(_)
            | Reason::NoReel(_)
            | Reason::Neither(..)
            | Reason::Unprobed(_)
            | Reason::Doubt(Doubt::Whole),
        ) => {}
        reason => {
            let offered = found.offers.iter().map(|offer| ids[offer.index].0);
            let is_accepted = all_matches
                && matches!(reason, Some(Reason::Several { count, .. }) if *count == found.offers.len());
            let reason = reason.as_ref().filter(|_| !is_accepted);
            return (offered.collect(), reason.map(|it| sentence(it)));
        }
    }
    for offer in &found.offers {
        if matches!(offer.doubt, Some(Doubt::Conflict(_))) {
            named.remove(&ids[offer.index].0);
        }
    }
    let nearest = named.values().max().copied();
    named.retain(|_, nearness| Some(*nearness) == nearest);
    let named: BTreeSet<VideoId> = named.into_keys().collect();
    let stacks: BTreeSet<VideoId> = named.iter().map(|id| catalog.newest_version(*id)).collect();
    let reason = match stacks.len() {
        0 => Some("No video that you can edit has this name and folder.".to_owned()),
        count if count == 1 || all_matches => None,
        _ => Some(format!(
            "{} videos match. Set the grade on each one, or import with --all-matches.",
            named.len()
        )),
    };
    (named, reason)
}

fn listed(catalog: &Catalog, ids: BTreeSet<VideoId>, is_skipped: bool) -> Vec<GradedVideo> {
    let videos = ids.into_iter().filter_map(|id| catalog.video(id));
    let videos = videos.take(if is_skipped { LISTED } else { usize::MAX });
    let videos = videos.map(|video| GradedVideo {
        video_id: video.id,
        filename: video.filename.clone(),
    });
    videos.collect()
}

/// Skips the grades that would give one video different values.
fn skip_contradictions(grades: &mut [ImportedGrade]) {
    let (mut first, mut contradicted) = (BTreeMap::new(), BTreeSet::new());
    for (video, grade) in applied(grades) {
        if *first.entry(video).or_insert(grade) != grade {
            contradicted.insert(video);
        }
    }
    for grade in grades.iter_mut().filter(|grade| grade.reason.is_none()) {
        if grade
            .videos
            .iter()
            .any(|video| contradicted.contains(&video.video_id))
        {
            grade.reason = Some("The file has different grades for this video.".to_owned());
        }
    }
}

fn changes(catalog: &Catalog, grades: &[ImportedGrade]) -> Vec<Command> {
    let all: BTreeMap<VideoId, Cdl> = applied(grades).collect();
    let changed = all.into_iter().filter_map(|(video, grade)| {
        let current = catalog.video(video)?.grade().unwrap_or(Cdl::IDENTITY);
        let grade = Some(grade);
        (grade != Some(current)).then_some(SetGrade { video, grade })
    });
    changed.map(Command::from).collect()
}

/// Skips the grades that a retry would have to apply again.
fn skip_changes(catalog: &Catalog, grades: &mut [ImportedGrade]) {
    for grade in grades {
        if !changes(catalog, std::slice::from_ref(grade)).is_empty() {
            grade.reason = Some(format!("Skipped: {ALREADY_IMPORTED}."));
        }
    }
}

fn applied(grades: &[ImportedGrade]) -> impl Iterator<Item = (VideoId, Cdl)> {
    let grades = grades.iter().filter(|grade| grade.reason.is_none());
    grades.flat_map(|it| {
        it.videos
            .iter()
            .filter_map(|video| Some((video.video_id, it.grade?)))
    })
}
