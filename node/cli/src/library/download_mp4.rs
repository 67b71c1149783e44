//! `reelmesh download --mp4`: downloads videos as MP4 files that are remuxed from a rendition.

use std::collections::BTreeMap;
use std::path::Path;

use api_types::library::video::Video;
use protocol::name;
use protocol::search::MediaKind;

use super::sequence;
use crate::client::Client;
use crate::missing::{self, Missing};
use crate::output::{self, Folder, Part};
use crate::progress::{Bars, Progress};
use crate::{Error, Kind, Shared};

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
        let folder = output::is_folder(self.output).then(|| Folder::new(self.output, self.force));
        let (path, mut part) = match &folder {
            Some(folder) => (self.output.join(name), folder.stage(name)?),
            None => (
                self.output.to_owned(),
                Part::named(self.output, self.force)?,
            ),
        };
        let query = self.rendition.map(|name| format!("?rendition={name}"));
        let source = format!("/videos/{}/mp4{}", video.id, query.unwrap_or_default());
        // Only the response's header is read, for the length of the progress bar.
        let size_bytes = client.open_from(&source, 0, "").await?.content_length();
        let progress = Progress::new(bars, &path, name, size_bytes.unwrap_or(0));
        let mut see = |bytes: &[u8]| {
            progress.advance(bytes.len() as u64);
        };
        let downloaded = client.download_observed(&source, &mut part, &mut see).await;
        progress.clear();
        downloaded?;
        let size_bytes = part.size_bytes();
        match folder {
            Some(folder) => drop(folder.commit(vec![part]).await?),
            None => part.commit()?,
        }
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
