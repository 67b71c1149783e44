//! `reelmesh download --all`: downloads a project or the whole library to a folder, resumably.
//!
//! Originals go to `originals/PROJECT/NAME` or `originals/PROJECT/CARD/PATH`, and each video's
//! metadata to the same path below `metadata`. Videos are processed one page at a time. The frames
//! of an image sequence go to `originals/PROJECT/SHOT`.

mod metadata;
mod report;
mod transcripts;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use api_types::Page;
use api_types::access::users::Project;
use api_types::library::sequence::Sequence;
use api_types::library::video::{Video, VideoStatus};
use api_types::upload::card::{Card, CardContents};
use futures::future::join_all;
use protocol::id::{BinId, CardId, ProjectId, VideoId};
use protocol::name::fitted;
use protocol::name::{portable, portable_name};
use serde::de::DeserializeOwned;
use serde_json::{Map, Value, json};

use super::sequence::{frames, shot_name};
use crate::client::transfer::{self, Failure, cannot_write};
use crate::client::{Client, unknown};
use crate::missing::{self, Missing};
use crate::output::mirror::{Expected, Mirror};
use crate::progress::{Bars, Progress};
use crate::{Error, Kind, Shared};
use metadata::{Bin, Review};
use report::{Report, Totals};

const ORIGINALS: &str = "originals";
const METADATA: &str = "metadata";
/// Number of videos whose comments are fetched concurrently.
const PARALLEL: usize = 8;

/// A video as the node sent it.
type Fields = Map<String, Value>;

/// The id and name of a card, and a path on it.
type OnCard<'a> = (CardId, &'a str, &'a str);

struct Download<'a> {
    client: &'a Client,
    mirror: Mirror,
    report: Report,
    only: Option<ProjectId>,
    projects: BTreeMap<ProjectId, String>,
    bins: BTreeMap<BinId, Bin>,
    /// The card files and parts that have been handled.
    seen: BTreeSet<VideoId>,
    /// The paths of the subtitle files that have been handled.
    subtitle_files: BTreeMap<VideoId, Vec<String>>,
    /// For each card with a file in the download, the project that gets its empty files.
    cards: BTreeMap<CardId, ProjectId>,
}

/// Downloads the project `only`, or all projects, to `folder`.
pub(super) async fn run(
    shared: &Shared,
    client: &Client,
    only: Option<ProjectId>,
    folder: &Path,
    should_verify: bool,
    partial: missing::Args,
) -> Result<(), Error> {
    // The first request is not retried, so that a wrong address fails at once.
    let bins: Page<Bin> = client.fetch("/bins", &[]).await?;
    let projects: Page<Project> = client.fetch_with_retry("/projects", &[]).await?;
    let projects = projects.items;
    let bars = Bars::new(shared);
    let mut download = Download {
        client,
        mirror: Mirror::open(folder, should_verify).map_err(|error| cannot_write(&error))?,
        report: Report {
            missing: Missing::new(&bars, partial),
            bars,
            totals: Totals::default(),
        },
        only,
        projects: projects
            .iter()
            .map(|one| (one.id, one.name.clone()))
            .collect(),
        bins: bins.items.into_iter().map(|bin| (bin.id, bin)).collect(),
        seen: BTreeSet::new(),
        subtitle_files: BTreeMap::new(),
        cards: BTreeMap::new(),
    };
    let result = Box::pin(async {
        download.videos().await?;
        download.cards().await?;
        download.unattached_subtitles().await?;
        download.report.unlisted(client, &projects, only).await
    });
    let result = result.await;
    download.report.bars.finish();
    let finished = download.mirror.finish().await;
    let result = result.and_then(|()| finished.map_err(|error| cannot_write(&error)));
    result.map_err(|error| error.hint("run the same command again to continue"))?;
    download.report.finish(folder, shared.json)
}

impl Download<'_> {
    /// Downloads the videos, oldest first, so that the oldest of several gets the plain name.
    async fn videos(&mut self) -> Result<(), Error> {
        let mut query = vec![("sort", "created_at".to_owned())];
        query.extend(self.only.map(|id| ("project", id.to_string())));
        let mut cursor: Option<String> = None;
        loop {
            let page: Page<Fields> =
                fetch_page(self.client, "/videos", &query, cursor.as_deref()).await?;
            if cursor.is_none() {
                let total = usize::try_from(page.total).unwrap_or(usize::MAX);
                self.report.bars.count(total);
            }
            for chunk in page.items.chunks(PARALLEL) {
                let videos: Vec<Video> = chunk.iter().map(parse).collect::<Result<_, _>>()?;
                let reviews = videos.iter().map(|video| Review::fetch(self.client, video));
                let reviews = join_all(reviews).await;
                for ((video, fields), review) in videos.iter().zip(chunk).zip(reviews) {
                    self.video(video, fields, Some(review)).await?;
                    Box::pin(self.parts(video)).await?;
                    self.report.bars.one_more();
                }
            }
            cursor = page.next_cursor;
            if cursor.is_none() {
                return Ok(());
            }
        }
    }

    /// Downloads the later files of a spanned recording. No list has them once their card is gone.
    async fn parts(&mut self, video: &Video) -> Result<(), Error> {
        for part in &video.parts {
            if !self.seen.insert(part.id) {
                continue;
            }
            let path = format!("/videos/{}", part.id);
            let fields = self.client.fetch_with_retry::<Fields>(&path, &[]).await;
            let fields = fields.map_err(Failure::from);
            if let Some(fields) = self.report.check(&part.filename, Some(part.id), fields)? {
                let file: Video = parse(&fields)?;
                self.video(&file, &fields, None).await?;
            }
        }
        Ok(())
    }

    /// Downloads the card files that are not in the list of videos.
    async fn cards(&mut self) -> Result<(), Error> {
        let (mut cards, mut cursor) = (Vec::new(), None::<String>);
        loop {
            let page: Page<Card> =
                fetch_page(self.client, "/cards", &[], cursor.as_deref()).await?;
            cards.extend(page.items.into_iter().map(|card| (card.id, card.name)));
            cursor = page.next_cursor;
            if cursor.is_none() {
                break;
            }
        }
        for (id, name) in cards.into_iter().rev() {
            let path = format!("/cards/{id}");
            let card = self
                .client
                .fetch_with_retry::<CardContents>(&path, &[])
                .await;
            let name = format!("card {name}");
            if let Some(card) = self
                .report
                .check(&name, None, card.map_err(Failure::from))?
            {
                self.card(&card).await?;
            }
        }
        Ok(())
    }

    async fn card(&mut self, contents: &CardContents) -> Result<(), Error> {
        let card = &contents.card;
        let recordings = contents.recordings.iter();
        let files = recordings.flat_map(|one| one.parts.iter().chain(&one.sidecars));
        let files: Vec<_> = files.chain(&contents.others).collect();
        for file in &files {
            let Some(id) = file.id.filter(|id| !self.seen.contains(id)) else {
                continue;
            };
            // A video that was not in the project's list belongs to another project.
            let is_listed = !matches!(
                file.status,
                Some(VideoStatus::Kept | VideoStatus::Uploading)
            );
            if self.only.is_some() && is_listed {
                continue;
            }
            let path = format!("/videos/{id}");
            let fields = self.client.fetch_with_retry::<Fields>(&path, &[]).await;
            let name = format!("{}/{}", card.name, file.path);
            let Some(fields) = self
                .report
                .check(&name, Some(id), fields.map_err(Failure::from))?
            else {
                continue;
            };
            let video = parse(&fields)?;
            if self.only.is_none_or(|only| only == video.project) {
                let review = match video.status {
                    VideoStatus::Kept => None,
                    _ if video.part_of.is_some() => None,
                    _ => Some(Review::fetch(self.client, &video).await),
                };
                self.video(&video, &fields, review).await?;
            }
        }
        // A card with only empty files belongs to no project.
        let has_no_project = files.iter().all(|file| file.id.is_none());
        let default = Some(ProjectId::LIBRARY)
            .filter(|id| has_no_project && self.only.is_none_or(|only| only == *id));
        let Some(project) = self.cards.get(&card.id).copied().or(default) else {
            return Ok(());
        };
        for file in files.iter().filter(|file| file.id.is_none()) {
            let location = (card.id, card.name.as_str(), file.path.as_str());
            let result = self.file(project, None, Some(location)).await;
            let name = format!("{}/{}", card.name, file.path);
            self.report.check(&name, None, result)?;
        }
        Ok(())
    }

    /// Downloads a video's original to each of its paths, and returns them.
    async fn original(&mut self, video: &Video) -> Result<Vec<String>, Error> {
        let mut locations = Vec::new();
        for location in &video.cards {
            self.seen.insert(video.id);
            self.cards.entry(location.card).or_insert(video.project);
            locations.push(Some((
                location.card,
                location.name.as_str(),
                location.path.as_str(),
            )));
        }
        if locations.is_empty() {
            locations.push(None);
        }
        let mut files = Vec::new();
        for location in &locations {
            let result = match &video.sequence {
                Some(sequence) => Box::pin(self.frames(video, sequence)).await,
                None => self.file(video.project, Some(video), *location).await,
            };
            let name = location.map_or_else(
                || video.filename.clone(),
                |(_, card, path)| format!("{card}/{path}"),
            );
            files.extend(self.report.check(&name, Some(video.id), result)?);
        }
        Ok(files)
    }

    /// Downloads a video's original. With `review`, also saves its transcripts and its metadata.
    async fn video(
        &mut self,
        video: &Video,
        fields: &Fields,
        review: Option<Result<Review, Error>>,
    ) -> Result<(), Error> {
        let files = Box::pin(self.original(video)).await?;
        let Some(review) = review else {
            return Ok(());
        };
        // The comments and transcripts are saved even if the original is missing.
        let written = async {
            let card = video.cards.first();
            let card = card.map(|it| (it.card, it.name.as_str(), it.path.as_str()));
            let original = match files.first() {
                Some(path) => path.clone(),
                None => self.preferred_path(video.project, &video.filename, card)?,
            };
            let transcripts = Box::pin(self.transcripts(video, &original)).await?;
            let review = review?;
            let relative = original.strip_prefix(ORIGINALS).unwrap_or(&original);
            let (folder, name) = relative.rsplit_once('/').unwrap_or(("", relative));
            let path = format!("{METADATA}/{folder}/{}", fitted(name, ".json"));
            let project = project_name(&self.projects, video.project);
            let (fields, bins) = (fields.clone(), &self.bins);
            let document =
                metadata::document(video, fields, &review, &project, bins, &files, &transcripts);
            let key = format!("metadata {}", video.id);
            self.mirror.put(&key, &path, &document).await?;
            Ok::<(), Failure>(())
        };
        let written = Box::pin(written).await;
        let name = format!("the metadata of {}", video.filename);
        self.report.check(&name, Some(video.id), written).map(drop)
    }

    /// Downloads one file unless it is present, and returns its path. Without a video, it is empty.
    async fn file(
        &mut self,
        project: ProjectId,
        video: Option<&Video>,
        location: Option<OnCard<'_>>,
    ) -> Result<String, Failure> {
        let empty = blake3::hash(b"").to_hex();
        let expected = Expected {
            size_bytes: video.map_or(0, |video| video.size_bytes),
            blake3: video.map_or(Some(empty.as_str()), |video| video.blake3.as_deref()),
        };
        if video.is_some_and(|video| video.status == VideoStatus::Uploading) {
            let reason =
                "it has not finished uploading; resume the upload, or delete it with `reelmesh rm`";
            return Err(Failure::Item(reason.to_owned()));
        }
        let id = video.map_or(VideoId::LEAST, |video| video.id);
        let key = match location {
            Some((card, _, path)) => format!("file {id} {card} {path}"),
            None => format!("file {id}"),
        };
        let name = video.map_or("", |video| video.filename.as_str());
        let preferred = self.preferred_path(project, name, location)?;
        let source = format!("/videos/{id}/original");
        self.save(&key, &preferred, &source, expected).await
    }

    /// Downloads the frames of an image sequence, and returns the path of their folder.
    async fn frames(&mut self, video: &Video, sequence: &Sequence) -> Result<String, Failure> {
        let id = video.id;
        let files = match frames::list(self.client, id, None).await {
            Ok(files) => files,
            Err(error) => {
                self.client.fail_over().await.map_err(Failure::Fatal)?;
                let again = frames::list(self.client, id, None).await;
                again.map_err(|_| Failure::Item(error.to_string()))?
            }
        };
        let parent = self.project_folder(video.project)?;
        let key = format!("sequence {id} {}", video.project);
        let folder = self.mirror.folder(&key, &parent, &shot_name(sequence))?;
        for file in &files {
            let expected = Expected {
                size_bytes: file.size_bytes,
                blake3: file.blake3.as_deref(),
            };
            let key = format!("frame {id} {}", file.number);
            let preferred = format!("{folder}/{}", portable_name(&file.filename));
            let source = format!("/videos/{id}/frames/{}", file.number);
            let result = self.save(&key, &preferred, &source, expected).await;
            self.report.check(&file.filename, Some(id), result)?;
        }
        Ok(folder)
    }

    /// Downloads the API path `source` unless the file is present, and returns the file's path.
    async fn save(
        &mut self,
        key: &str,
        preferred: &str,
        source: &str,
        expected: Expected<'_>,
    ) -> Result<String, Failure> {
        let location = self.mirror.locate(key, preferred, expected).await?;
        let path = location.path;
        if let Some(changed) = location.changed {
            self.report.notice(&format!(
                "{changed} differs from the original and was left unchanged. The original is saved as {path}."
            ));
        }
        if location.is_present {
            self.report.totals.present += 1;
        } else {
            let mut partial = self.mirror.partial(key).await?;
            let bars = &self.report.bars;
            let progress = Progress::new(bars, Path::new(&path), &path, expected.size_bytes);
            let received =
                transfer::download(self.client, source, expected, &mut partial, &progress);
            let received = Box::pin(received).await;
            progress.clear();
            received?;
            self.mirror.place(key, &path, partial)?;
            progress.event("downloaded", json!({ "size_bytes": expected.size_bytes }));
            self.report.totals.downloaded += 1;
            self.report.totals.downloaded_bytes += expected.size_bytes;
        }
        if expected.blake3.is_none() {
            self.report.totals.unverified += 1;
            self.report.notice(&format!(
                "{path} was verified only by its size, because the cluster has not hashed it yet."
            ));
        }
        let checkpoint = self.mirror.checkpoint().await;
        checkpoint.map_err(|error| Failure::Fatal(cannot_write(&error)))?;
        Ok(path)
    }

    fn project_folder(&mut self, project: ProjectId) -> Result<String, Failure> {
        let title = project_name(&self.projects, project);
        Ok(self
            .mirror
            .folder(&format!("project {project}"), ORIGINALS, &title)?)
    }

    /// The path that a file gets unless it is taken.
    fn preferred_path(
        &mut self,
        project: ProjectId,
        name: &str,
        location: Option<OnCard<'_>>,
    ) -> Result<String, Failure> {
        let folder = self.project_folder(project)?;
        let Some((card, title, path)) = location else {
            return Ok(format!("{folder}/{}", portable_name(name)));
        };
        let key = format!("card {card} {project}");
        let folder = self.mirror.folder(&key, &folder, title)?;
        Ok(format!("{folder}/{}", portable(path)))
    }
}

fn project_name(projects: &BTreeMap<ProjectId, String>, id: ProjectId) -> String {
    match projects.get(&id) {
        Some(name) => name.clone(),
        // The default project has no record until the first user is created.
        None if id == ProjectId::LIBRARY => "Library".to_owned(),
        None => id.to_string(),
    }
}

fn parse(fields: &Fields) -> Result<Video, Error> {
    unknown::parse(Value::Object(fields.clone()).to_string().as_bytes()).map_err(|error| {
        Error::new(
            Kind::Failed,
            format!("unexpected response from the node: {error}"),
        )
        .hint("check that the CLI and the node are the same version")
    })
}

async fn fetch_page<T: DeserializeOwned>(
    client: &Client,
    path: &str,
    query: &[(&str, String)],
    cursor: Option<&str>,
) -> Result<Page<T>, Error> {
    let mut query = query.to_vec();
    query.push(("limit", "200".to_owned()));
    query.extend(cursor.map(|cursor| ("cursor", cursor.to_owned())));
    client.fetch_with_retry(path, &query).await
}
