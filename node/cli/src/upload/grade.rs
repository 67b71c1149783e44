//! Applies the `.cdl` or `.cc` file that is next to an uploaded video or image sequence.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use api_types::library::video::{Video, VideoStatus};
use media::interchange::read::Place;
use media::interchange::read::grades::{Grades, shot_names};
use protocol::grade::Cdl;
use protocol::id::VideoId;
use protocol::sequence::Format;
use protocol::upload::{Detect, card};
use reqwest::Method;

use super::choices::Choices;
use super::folder::Item;
use super::listing::Listed;
use super::sequence::planned::ShotPlan;
use crate::client::Client;
use crate::editing::timeline_import::read_file;
use crate::progress::Bars;
use crate::{Error, Kind, table};

/// How long `--wait` waits for the node to read a grade file, which may be on an offline node.
const PAIRED_WITHIN: Duration = Duration::from_mins(1);
const POLL_EVERY: Duration = Duration::from_millis(50);

/// Which side applies the grades of a listing.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Grading {
    #[default]
    Off,
    Client,
    /// The grade files are uploaded with their folder, and the node pairs them.
    Node,
}

impl Grading {
    pub(super) fn of(choices: &Choices<'_>, listed: &Listed) -> Self {
        if !choices.allows(Detect::GRADES) {
            Self::Off
        } else if listed.is_folder() {
            Self::Node
        } else {
            Self::Client
        }
    }
}

/// Waits until the node has read the grade files of `videos`. A delay doesn't fail the upload.
pub(super) async fn wait_for_node(client: &Client, bars: &Bars, videos: &[VideoId]) {
    let began = Instant::now();

    for id in videos {
        let path = format!("/videos/{id}");
        let problem = loop {
            match client.fetch::<Video>(&path, &[]).await {
                Ok(video) if !video.grading => break None,
                Ok(_) if began.elapsed() < PAIRED_WITHIN => tokio::time::sleep(POLL_EVERY).await,
                Ok(_) => break Some("the cluster hasn't read their files".to_owned()),
                Err(error) => break Some(error.to_string()),
            }
        };
        if let Some(problem) = problem {
            bars.warn(&format!(
                "Warning: some grades may not be applied yet: {problem}"
            ));
            return;
        }
    }
}

/// Grades each video file among `uploaded` that has a grade with its own name beside it.
pub(super) async fn of_files(client: &Client, bars: &Bars, uploaded: &[(&Item, VideoId)]) {
    for &(item, video) in uploaded {
        if item.grading != Grading::Client {
            continue;
        }

        let path = &item.path;
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        if let Some(folder) = path.parent().filter(|_| card::is_video(&name)) {
            let stem = path.file_stem().unwrap_or_default().to_string_lossy();
            let file = find(&[folder], &[&*stem]);
            apply(client, bars, file, &stem, video).await;
        }
    }
}

/// Grades a sequence with the file in its folder or in the folder above.
pub(super) async fn of_shot(client: &Client, bars: &Bars, plan: &ShotPlan, video: VideoId) {
    let shot = &plan.shot;
    let folder = std::path::absolute(shot.dir.join(".")).unwrap_or_default();
    let folders: Vec<&Path> = folder.ancestors().take(2).collect();
    let text = folder.to_string_lossy();
    let stem = shot.pattern.shot(&text);
    // Frames in other formats often have their shot's grade baked in, so they need their full name.
    let is_render = matches!(shot.pattern.format(), Some(Format::Exr | Format::Dpx));
    let names = shot_names(stem).take(if is_render { usize::MAX } else { 1 });
    let file = find(&folders, &names.collect::<Vec<_>>());

    let file = file.filter(|file| match plan.grading {
        Grading::Off => false,
        Grading::Client => true,
        // The node doesn't get a file that is above the uploaded folder.
        Grading::Node => !plan.planned.path.contains('/') && !file.starts_with(&folder),
    });
    apply(client, bars, file, stem, video).await;
}

/// The file with the first possible of `names`, in the first possible of `folders`.
fn find(folders: &[&Path], names: &[&str]) -> Option<PathBuf> {
    let files = names
        .iter()
        .flat_map(|name| ["cdl", "cc"].map(|it| format!("{name}.{it}")));
    let mut paths = files.flat_map(|file| folders.iter().map(move |folder| folder.join(&file)));
    paths.find(|path| path.is_file())
}

/// A problem with the grade doesn't fail the upload.
async fn apply(client: &Client, bars: &Bars, file: Option<PathBuf>, stem: &str, video: VideoId) {
    let Some(file) = file else {
        return;
    };
    let name = table::printable(&file.to_string_lossy());
    match Box::pin(set(client, &file, stem, video)).await {
        Ok(true) => bars.say(&format!("Applied the grade in {name}")),
        Ok(false) => {}
        Err(error) => bars.warn(&format!("Warning: {name} was not applied: {error}")),
    }
}

/// Returns whether the video was changed. It keeps a grade that it already has, because a user may
/// have corrected it since an earlier upload.
async fn set(client: &Client, file: &Path, stem: &str, id: VideoId) -> Result<bool, Error> {
    let grade = Grades::parse(&read_file(file)?, None)
        .and_then(|it| it.select(None, stem, &Place::default()));
    let grade = grade.map_err(|error| Error::new(Kind::Refused, error.to_string()))?;
    let video: Video = client.fetch(&format!("/videos/{id}"), &[]).await?;
    if video.status == VideoStatus::Kept || video.grade.unwrap_or(Cdl::IDENTITY) == grade {
        return Ok(false);
    }
    if video.grade.is_some() {
        let message = "the video has another grade; replace it with `reelmesh grades set`";
        return Err(Error::new(Kind::Refused, message));
    }
    let path = format!("/videos/{id}/grade");
    client.change(Method::PUT, &path, &grade).await?;
    Ok(true)
}
