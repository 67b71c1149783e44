//! `reelmesh download --all`: downloads a project or the whole library to a folder, resumably.
//!
//! Originals go to `originals/PROJECT/NAME` or `originals/PROJECT/CARD/PATH`, and each video's
//! metadata to the same path below `metadata`. Videos are processed one page at a time. The frames
//! of an image sequence go to `originals/PROJECT/SHOT`.

mod metadata;
mod originals;
mod report;
mod transcripts;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use api_types::Page;
use api_types::access::users::Project;
use api_types::library::video::{Video, VideoStatus};
use api_types::upload::card::{Card, CardContents, CardFile};
use futures::future::join_all;
use node_base::listing::frames::split;
use protocol::id::{BinId, CardId, ProjectId, VideoId};
use protocol::name::fitted;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};

use crate::client::transfer::Failure;
use crate::client::{Client, unknown};
use crate::missing::{self, Missing};
use crate::output::folder::{Conflicts, Folder, Layout};
use crate::progress::Bars;
use crate::upload::cards::files;
use crate::{Error, Kind, Shared};
use metadata::{Bin, Review};
use report::Report;

const LAYOUT: Layout = Layout {
    state: ".reelmesh-download",
    title: "library",
    ignored: &[],
    conflicts: Conflicts::Number,
};

const ORIGINALS: &str = "originals";
const METADATA: &str = "metadata";
/// Number of videos whose details or comments are fetched concurrently.
const PARALLEL: usize = 8;
/// Number of videos whose originals are downloaded before their metadata.
const BATCH: usize = 32;

/// A video as the node sent it.
type Fields = Map<String, Value>;

type Item = (Video, Fields);

struct Export<'a> {
    client: &'a Client,
    folder: Folder,
    report: Report,
    only: Option<ProjectId>,
    projects: BTreeMap<ProjectId, String>,
    bins: BTreeMap<BinId, Bin>,
    /// The card files and parts that have been handled.
    seen: BTreeSet<VideoId>,
    /// The card files that have been handled only for some of their cards.
    sidecars: BTreeSet<VideoId>,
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
    let mut download = Export {
        client,
        folder: Folder::open(folder, LAYOUT, false)?,
        report: Report {
            missing: Missing::new(&bars, partial),
            bars,
            in_trash: 0,
        },
        only,
        projects: projects
            .iter()
            .map(|one| (one.id, one.name.clone()))
            .collect(),
        bins: bins.items.into_iter().map(|bin| (bin.id, bin)).collect(),
        seen: BTreeSet::new(),
        sidecars: BTreeSet::new(),
        subtitle_files: BTreeMap::new(),
        cards: BTreeMap::new(),
    };
    download.folder.should_verify = should_verify;

    let result = Box::pin(async {
        download.videos().await?;
        download.cards().await?;
        download.unattached_subtitles().await?;
        download.report.unlisted(client, &projects, only).await
    });
    let result = result.await;
    download.report.bars.finish();
    // The saved files get their checksums even after a failure.
    let finished = download.folder.finish();
    let result = result.and(finished);
    result.map_err(|error| error.hint("run the same command again to continue"))?;
    download
        .report
        .finish(folder, download.folder.totals, shared.json)
}

impl Export<'_> {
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

            for batch in page.items.chunks(BATCH) {
                let batch: Vec<Item> =
                    batch.iter().cloned().map(parse).collect::<Result<_, _>>()?;
                Box::pin(self.items(&batch, |_| true)).await?;

                // No list has the later files of a spanned recording once their card is gone.
                let parts = batch.iter().flat_map(|(video, _)| &video.parts);
                let parts = parts.map(|part| (part.id, part.filename.clone()));
                let parts = self.fetch_unseen(parts.collect()).await?;
                Box::pin(self.items(&parts, |_| false)).await?;
                for _ in &batch {
                    self.report.bars.one_more();
                }
            }
            cursor = page.next_cursor;
            if cursor.is_none() {
                return Ok(());
            }
        }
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
            let card = self
                .client
                .fetch_with_retry(&format!("/cards/{id}"), &[])
                .await;
            let card = card.map_err(Failure::from);
            if let Some(card) = self.report.check(&format!("card {name}"), None, card)? {
                Box::pin(self.card(&card)).await?;
            }
        }
        Ok(())
    }

    async fn card(&mut self, contents: &CardContents) -> Result<(), Error> {
        let card = &contents.card;
        let name = |file: &CardFile| format!("{}/{}", card.name, file.path);

        // The card has all the details of a complete file that isn't a video.
        let is_sidecar = |file: &&CardFile| {
            file.status == Some(VideoStatus::Kept)
                && file.project.is_some()
                && file.blake3.is_some()
        };
        let (sidecars, others): (Vec<_>, Vec<_>) = files(contents).partition(is_sidecar);

        // A video that was not in the project's list belongs to another project.
        let unlisted = others.into_iter().filter(|file| {
            self.only.is_none()
                || matches!(
                    file.status,
                    Some(VideoStatus::Kept | VideoStatus::Uploading)
                )
        });
        let unlisted = unlisted.filter_map(|file| Some((file.id?, name(file))));
        let mut items = self.fetch_unseen(unlisted.collect()).await?;
        items.retain(|(video, _)| self.only.is_none_or(|only| only == video.project));
        let is_video = |video: &Video| video.status != VideoStatus::Kept && video.part_of.is_none();
        Box::pin(self.items(&items, is_video)).await?;

        let mut plain = Vec::new();
        for file in sidecars {
            let project = file
                .project
                .filter(|id| self.only.is_none_or(|only| only == *id));
            if let Some((id, project)) = file.id.zip(project)
                && !self.seen.contains(&id)
            {
                self.sidecars.insert(id);
                self.cards.entry(card.id).or_insert(project);
                plain.push((project, file));
            }
        }

        // A card with only empty files belongs to no project.
        let has_no_project = files(contents).all(|file| file.id.is_none());
        let default = Some(ProjectId::LIBRARY)
            .filter(|id| has_no_project && self.only.is_none_or(|only| only == *id));
        if let Some(project) = self.cards.get(&card.id).copied().or(default) {
            let empty = files(contents).filter(|file| file.id.is_none());
            plain.extend(empty.map(|file| (project, file)));
        }
        Box::pin(self.card_files(card, plain)).await
    }

    /// Fetches those of the `files`, which are given with their names, that haven't been handled.
    async fn fetch_unseen(
        &mut self,
        mut files: Vec<(VideoId, String)>,
    ) -> Result<Vec<Item>, Error> {
        files.retain(|(id, _)| self.seen.insert(*id));
        let client = self.client;
        let fetch =
            async |id: VideoId| client.fetch_with_retry(&format!("/videos/{id}"), &[]).await;

        let mut items = Vec::new();
        for chunk in files.chunks(PARALLEL) {
            let fetched = join_all(chunk.iter().map(|(id, _)| fetch(*id))).await;
            for ((id, name), fields) in chunk.iter().zip(fetched) {
                let fields = fields.map_err(Failure::from);
                let fields = self.report.check(name, Some(*id), fields)?;
                items.extend(fields.map(parse).transpose()?);
            }
        }
        Ok(items)
    }

    /// Downloads the originals of `items`, and the transcripts and the metadata of the videos.
    async fn items(&mut self, items: &[Item], is_video: fn(&Video) -> bool) -> Result<(), Error> {
        let videos: Vec<&Video> = items.iter().map(|(video, _)| video).collect();
        let paths = Box::pin(self.originals(&videos)).await?;

        let mut described: Vec<_> = items.iter().zip(&paths).collect();
        described.retain(|((video, _), _)| is_video(video));
        for chunk in described.chunks(PARALLEL) {
            let reviews = chunk
                .iter()
                .map(|((video, _), _)| Review::fetch(self.client, video));
            for ((item, paths), review) in chunk.iter().zip(join_all(reviews).await) {
                let written = Box::pin(self.describe(item, paths, review)).await;
                let name = format!("the metadata of {}", item.0.filename);
                self.report.check(&name, Some(item.0.id), written)?;
            }
        }
        Ok(())
    }

    /// Saves a video's transcripts and metadata, even if its original is at none of its `paths`.
    async fn describe(
        &mut self,
        (video, fields): &Item,
        paths: &[String],
        review: Result<Review, Error>,
    ) -> Result<(), Failure> {
        let card = video.cards.first();
        let card = card.map(|it| (it.card, it.name.as_str(), it.path.as_str()));
        let original = match paths.first() {
            Some(path) => path.clone(),
            None => self.preferred_path(video.project, &video.filename, card)?,
        };
        let transcripts = Box::pin(self.transcripts(video, &original)).await?;

        let project = project_name(&self.projects, video.project);
        let (fields, bins) = (fields.clone(), &self.bins);
        let document =
            metadata::document(video, fields, &review?, &project, bins, paths, &transcripts);

        let (folder, name) = split(original.strip_prefix(ORIGINALS).unwrap_or(&original));
        let path = format!("{METADATA}/{folder}/{}", fitted(name, ".json"));
        let key = format!("metadata {}", video.id);
        self.folder.put(&key, &path, &document).await.map(drop)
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

fn parse(fields: Fields) -> Result<Item, Error> {
    let video = unknown::parse(Value::Object(fields.clone()).to_string().as_bytes());
    video.map(|video| (video, fields)).map_err(|error| {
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
