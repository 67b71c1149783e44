//! `reelmesh download --mp4`: downloads videos as MP4 files that look as they do in the player.

use std::collections::BTreeMap;
use std::path::Path;

use api_types::editing::file::FileStatus;
use api_types::editing::proxy::{NewProxy, Proxies, Proxy};
use api_types::library::video::Video;
use protocol::name;
use protocol::search::MediaKind;

use super::sequence;
use crate::client::Client;
use crate::editing::file::{self, Rendered as _};
use crate::missing::{self, Missing};
use crate::output::{self, Destination};
use crate::progress::{Bars, Progress};
use crate::{Error, Kind, Shared};

/// The preset whose files have a video's LUT and grade, which its renditions lack.
const PRESET: &str = "h264";

/// The options of the download.
#[derive(Debug)]
pub(super) struct Download<'a> {
    /// A file for one video, or else a folder.
    pub(super) output: &'a Path,
    pub(super) rendition: Option<&'a str>,
    pub(super) force: bool,
    pub(super) partial: missing::Args,
}

impl Download<'_> {
    pub(super) async fn run(
        &self,
        shared: &Shared,
        client: &Client,
        videos: &[Video],
    ) -> Result<(), Error> {
        if videos.len() > 1 && !output::is_folder(self.output) {
            let (count, path) = (videos.len(), self.output.display());
            let message = format!("{count} videos match, but {path} can hold only one");
            return Err(Error::new(Kind::Usage, message)
                .hint("use an ID from `reelmesh ls`, or end the path with / to name a folder"));
        }
        let bars = Bars::new(shared);
        let mut missing = Missing::new(&bars, self.partial);
        for (video, name) in videos.iter().zip(filenames(videos)) {
            match Box::pin(self.save(shared, client, &bars, video, &name)).await {
                // A still or an unfinished video doesn't stop the others.
                Err(error) if videos.len() > 1 && error.kind() != Kind::Unreachable => {
                    if video.kind == Some(MediaKind::Still) {
                        bars.warn(&format!("Skipped {}: {error}", video.filename));
                    } else {
                        missing.add(&video.filename, &error.to_string());
                    }
                }
                result => result?,
            }
        }
        missing.check("download", "video")
    }

    async fn save(
        &self,
        shared: &Shared,
        client: &Client,
        bars: &Bars,
        video: &Video,
        name: &str,
    ) -> Result<(), Error> {
        let destination = Destination::open(self.output, self.force)?;
        let source = Box::pin(self.source(client, bars, video)).await?;

        let size_bytes = client.size_of(&source).await?;
        let progress = Progress::new(bars, &self.output.join(name), name, size_bytes);
        let saved = destination
            .save(client, &source, name, Some(&progress))
            .await;
        progress.clear();
        let (path, size_bytes) = saved?;

        let line = if shared.json {
            serde_json::json!({ "video": video.id, "file": path, "size_bytes": size_bytes })
                .to_string()
        } else if output::is_stdout(&path) {
            "Downloaded to standard output.".to_owned()
        } else {
            format!("Downloaded {}.", path.display())
        };
        output::report(Some(&path), line);
        Ok(())
    }

    /// The API path of the video's MP4 file.
    async fn source(&self, client: &Client, bars: &Bars, video: &Video) -> Result<String, Error> {
        let transform = video.colour_transform.as_ref();
        let has_look =
            transform.is_some_and(|it| it.colour_transform != "off" || it.grade.is_some());

        if has_look && video.kind != Some(MediaKind::Still) {
            if self.rendition.is_none()
                && let Some(proxy) = review_file(client, video).await?
            {
                let proxy = file::wait(client, bars, proxy, Some(bars.status_line())).await?;
                return Ok(format!("{}/download", proxy.path()));
            }
            bars.warn(&format!(
                "{}: This MP4 file lacks the LUT or grade that the player shows. An editor can render them with `reelmesh proxies create --preset {PRESET}`.",
                video.filename
            ));
        }

        let query = self.rendition.map(|name| format!("?rendition={name}"));
        Ok(format!(
            "/videos/{}/mp4{}",
            video.id,
            query.unwrap_or_default()
        ))
    }
}

/// The video's current review file, which is requested if necessary; `None` if the node refuses
/// that, or if the original is in a cold archive.
async fn review_file(client: &Client, video: &Video) -> Result<Option<Proxy>, Error> {
    let path = format!("/videos/{}/proxies", video.id);
    let new = NewProxy {
        preset: Some(PRESET.to_owned()),
    };
    if !video.archive.as_ref().is_some_and(|it| it.is_cold) {
        match client.post_json(&path, &new).await {
            // A viewer can't request the file, but an editor may have done so.
            Err(error) if error.kind() != Kind::Unreachable => {}
            requested => return requested.map(Some),
        }
    }

    let all: Proxies = client.fetch(&path, &[]).await?;
    Ok(all.items.into_iter().rfind(|proxy| {
        proxy.preset == PRESET && proxy.file.status == FileStatus::Ready && !proxy.file.outdated
    }))
}

/// Validates the name of a rendition, which becomes part of a URL.
pub(super) fn parse_rendition(text: &str) -> Result<String, &'static str> {
    let is_name = !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_alphanumeric());
    let name = is_name.then(|| text.to_ascii_lowercase());
    name.ok_or("expected the name of a rendition, such as 720p")
}

/// A file name for each video. Videos with the same name are told apart by their IDs.
fn filenames(videos: &[Video]) -> Vec<String> {
    let stem = |video: &Video| {
        output::plain_name(&match (&video.sequence, video.filename.rsplit_once('.')) {
            (Some(found), _) => sequence::shot_name(found),
            (None, Some((stem, _))) => stem.to_owned(),
            (None, None) => video.filename.clone(),
        })
    };
    let mut counts: BTreeMap<String, usize> = BTreeMap::new();
    for video in videos {
        *counts.entry(name::folded(&stem(video))).or_default() += 1;
    }
    let filename = |video: &Video| match counts[&name::folded(&stem(video))] {
        1 => name::fitted(&stem(video), ".mp4"),
        _ => name::fitted(&stem(video), &format!(" {}.mp4", video.id)),
    };
    videos.iter().map(filename).collect()
}
