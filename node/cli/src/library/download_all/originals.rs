//! Lists the originals of videos with their paths in the folder, and saves them.

use api_types::library::download::{Download, DownloadList};
use api_types::library::video::{Video, VideoStatus};
use api_types::upload::card::{Card, CardFile};
use protocol::id::{CardId, ProjectId, VideoId};
use protocol::name::{portable, portable_name};

use super::{Export, ORIGINALS, project_name};
use crate::Error;
use crate::client::transfer::Failure;
use crate::library::sequence::shot_name;

/// The ID and name of a card, and a path on it.
pub(super) type OnCard<'a> = (CardId, &'a str, &'a str);

impl Export<'_> {
    /// Downloads each video's original to each of its paths, and returns those that it is at.
    pub(super) async fn originals(&mut self, videos: &[&Video]) -> Result<Vec<Vec<String>>, Error> {
        let mut paths = vec![Vec::new(); videos.len()];
        let (mut files, mut owners) = (Vec::new(), Vec::new());
        for (index, video) in videos.iter().enumerate() {
            for place in &video.cards {
                self.seen.insert(video.id);
                self.cards.entry(place.card).or_insert(video.project);
            }
            if video.sequence.is_some() {
                let folder = Box::pin(self.frames(video)).await;
                paths[index].extend(self.report.check(&video.filename, Some(video.id), folder)?);
                continue;
            }

            let places = video.cards.iter();
            let places = places.map(|it| Some((it.card, it.name.as_str(), it.path.as_str())));
            for place in places.chain(video.cards.is_empty().then_some(None)) {
                let name = place.map_or_else(
                    || video.filename.clone(),
                    |(_, card, path)| format!("{card}/{path}"),
                );
                let file = self.file(video, place);
                if let Some(file) = self.report.check(&name, Some(video.id), file)? {
                    files.push(file);
                    owners.push((index, name));
                }
            }
        }

        let results = self.save(files).await?;
        for ((index, name), result) in owners.into_iter().zip(results) {
            paths[index].extend(self.report.check(&name, Some(videos[index].id), result)?);
        }
        Ok(paths)
    }

    /// The key and the download of a video's original.
    fn file(
        &mut self,
        video: &Video,
        place: Option<OnCard<'_>>,
    ) -> Result<(String, Download), Failure> {
        if video.status == VideoStatus::Uploading {
            return Err(Failure::item(
                "it has not finished uploading; resume the upload, or delete it with `reelmesh rm`",
            ));
        }
        let path = self.preferred_path(video.project, &video.filename, place)?;
        Ok(download(
            video.id,
            place,
            path,
            video.size_bytes,
            video.blake3.clone(),
        ))
    }

    /// Saves the sidecar files and the empty files of a card, each in the given project.
    pub(super) async fn card_files(
        &mut self,
        card: &Card,
        files: Vec<(ProjectId, &CardFile)>,
    ) -> Result<(), Error> {
        let (mut downloads, mut owners) = (Vec::new(), Vec::new());
        for (project, file) in files {
            let name = format!("{}/{}", card.name, file.path);
            let place = Some((card.id, card.name.as_str(), file.path.as_str()));
            let path = self.preferred_path(project, "", place);
            if let Some(path) = self.report.check(&name, file.id, path)? {
                let empty = || Some(blake3::hash(b"").to_string());
                let (id, hash) = (
                    file.id.unwrap_or(VideoId::LEAST),
                    file.blake3.clone().or_else(empty),
                );
                downloads.push(download(id, place, path, file.size_bytes, hash));
                owners.push((name, file.id));
            }
        }

        for ((name, id), result) in owners.into_iter().zip(self.save(downloads).await?) {
            self.report.check(&name, id, result)?;
        }
        Ok(())
    }

    /// Returns the path that each file has got.
    pub(super) async fn save(
        &mut self,
        files: Vec<(String, Download)>,
    ) -> Result<Vec<Result<String, Failure>>, Error> {
        let hashed: Vec<bool> = files.iter().map(|(_, it)| it.blake3.is_some()).collect();
        let results = Box::pin(self.folder.save(self.client, &self.report.bars, files)).await?;

        let results = results.into_iter().zip(hashed).map(|(result, is_hashed)| {
            let path = result.map_err(Failure::Item)?.path;
            if !is_hashed {
                self.report.notice(&format!(
                    "{path} was verified only by its size, because the cluster has not hashed it yet."
                ));
            }
            Ok(path)
        });
        Ok(results.collect())
    }

    /// The path that a file gets unless it is taken.
    pub(super) fn preferred_path(
        &mut self,
        project: ProjectId,
        name: &str,
        place: Option<OnCard<'_>>,
    ) -> Result<String, Failure> {
        let folder = self.project_folder(project)?;
        let Some((card, title, path)) = place else {
            return Ok(format!("{folder}/{}", portable_name(name)));
        };
        let key = format!("card {card} {project}");
        let folder = self.folder.subfolder(&key, &folder, title)?;
        Ok(format!("{folder}/{}", portable(path)))
    }

    /// Downloads the frames of an image sequence, and returns the path of their folder.
    async fn frames(&mut self, video: &Video) -> Result<String, Failure> {
        let (id, route) = (video.id, format!("/videos/{}/downloads", video.id));
        let mut list = self.client.slow_fetch(&route, None).await;
        if list.as_ref().is_err_and(|error| error.code().is_empty()) {
            self.client.fail_over().await.map_err(Failure::Fatal)?;
            list = self.client.slow_fetch(&route, None).await;
        }
        let DownloadList { files, .. } = list.map_err(Failure::Item)?;

        let parent = self.project_folder(video.project)?;
        let name = video.sequence.as_ref().map(shot_name).unwrap_or_default();
        let key = format!("sequence {id} {}", video.project);
        let folder = self.folder.subfolder(&key, &parent, &name)?;

        let keyed = files.iter().map(|file| {
            let number = file.url.rsplit('/').next().unwrap_or_default();
            let path = format!("{folder}/{}", portable_name(&file.path));
            (
                format!("frame {id} {number}"),
                Download {
                    path,
                    ..file.clone()
                },
            )
        });
        let results = self.save(keyed.collect()).await.map_err(Failure::Fatal)?;
        for (file, result) in files.iter().zip(results) {
            self.report.check(&file.path, Some(id), result)?;
        }
        Ok(folder)
    }

    fn project_folder(&mut self, project: ProjectId) -> Result<String, Failure> {
        let (key, title) = (
            format!("project {project}"),
            project_name(&self.projects, project),
        );
        Ok(self.folder.subfolder(&key, ORIGINALS, &title)?)
    }
}

/// The download of an original, with its key in the journal.
fn download(
    id: VideoId,
    place: Option<OnCard<'_>>,
    path: String,
    size_bytes: u64,
    blake3: Option<String>,
) -> (String, Download) {
    let key = match place {
        Some((card, _, path)) => format!("file {id} {card} {path}"),
        None => format!("file {id}"),
    };
    let download = Download {
        path,
        url: format!("/api/v1/videos/{id}/original"),
        size_bytes,
        blake3,
        outdated: false,
    };
    (key, download)
}
