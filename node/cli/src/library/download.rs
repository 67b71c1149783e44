//! `reelmesh download`: downloads one video as a plain file, or several into a folder or a ZIP archive.

use std::path::{Path, PathBuf};

use api_types::library::download::{ArchiveSummary, DownloadList};
use api_types::library::video::Video;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use protocol::id::{ProjectId, VideoId};
use protocol::search::MediaKind;
use protocol::sequence::set::FrameSet;
use serde_json::json;

use super::filter::Filter;
use super::{download_all, download_mp4, ls, sequence};
use crate::client::Client;
use crate::client::matching::{self, Accept};
use crate::client::transfer::warn_outdated;
use crate::missing::{self, Missing};
use crate::output::folder::Totals;
use crate::output::{self, Folder, Part};
use crate::progress::{Bars, Progress};
use crate::{Error, Kind, Shared, table};

const ALL_HINT: &str =
    "to download every video and card file, use `reelmesh download --all -o FOLDER`";

#[derive(Debug, clap::Args)]
#[expect(clippy::struct_excessive_bools, reason = "command-line flags")]
pub(crate) struct Args {
    /// Exact name or full ID of a video, or search terms as in `reelmesh ls`.
    query: Option<String>,
    #[command(flatten)]
    filter: Filter,
    /// Download the latest proxy of each video instead of its original.
    #[arg(long)]
    proxies: bool,
    /// Download each video's proxy, review file or master with this preset.
    #[arg(long, value_name = "NAME", conflicts_with_all = ["mp4", "frames", "all"])]
    preset: Option<String>,
    /// Download each video as an MP4 file with H.264 and AAC, remuxed from its largest rendition.
    /// A video with a LUT or a grade is rendered with them, unless you pass `--rendition`.
    /// `--output` is then a file or a folder, and defaults to the current folder.
    #[arg(long, conflicts_with_all = ["proxies", "frames", "all"])]
    mp4: bool,
    /// With `--mp4`, the rendition to download, such as 720p.
    #[arg(long, value_name = "NAME", value_parser = download_mp4::parse_rendition, requires = "mp4")]
    rendition: Option<String>,
    /// Output file. To save a single video directly instead of as a ZIP archive, give this file the
    /// same extension as the video (`.mov` with `--proxies`). The default is `videos.zip`. It is
    /// a folder with `--all`, or if it ends with `/`. For one image sequence, it is a folder unless
    /// it ends in `.zip`, and the default is the name of the shot.
    #[arg(short, long, value_name = "PATH")]
    output: Option<PathBuf>,
    /// Download only these frames of an image sequence, such as 1001-1010, 1001-1009x2 or
    /// 1001,1005.
    #[arg(long, value_name = "RANGE", allow_hyphen_values = true, conflicts_with_all = ["proxies", "all"])]
    frames: Option<FrameSet>,
    /// Put different files with the same name into separate folders, so that an NLE
    /// doesn't link to the wrong one. With `=false`, they are numbered instead [default: true].
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true", conflicts_with_all = ["mp4", "all"])]
    separate_names: Option<bool>,
    #[command(flatten)]
    partial: missing::Args,
    /// Replace existing files.
    #[arg(long)]
    force: bool,
    /// Download the whole library, or all of `--project`, to a folder: originals, all card files,
    /// checksum files, and comments and subclips as JSON. Run it again to resume or to add new
    /// files.
    #[arg(long, requires = "output", conflicts_with_all = ["query", "proxies", "force"])]
    all: bool,
    /// With `--all`, hash the files that are already in the folder instead of comparing their size
    /// and modification time.
    #[arg(long, requires = "all")]
    verify: bool,
}

impl Args {
    const fn is_for_proxies(&self) -> bool {
        self.proxies || self.preset.is_some()
    }

    /// The form that selects the files of `videos`.
    fn form(&self, videos: &[Video]) -> String {
        let ids: Vec<String> = videos.iter().map(|video| video.id.to_string()).collect();
        let files = match &self.preset {
            Some(name) => format!("preset={}", encoded(name)),
            None if self.proxies => "media=proxies".to_owned(),
            None => "media=originals".to_owned(),
        };
        format!("{files}&videos={}", ids.join(","))
    }

    fn route(&self, path: &str) -> String {
        match self.separate_names {
            Some(false) => format!("{path}?separate_names=false"),
            _ => path.to_owned(),
        }
    }
}

pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let client = Client::new(shared)?;
    let filter = args.filter.parameters(&client).await?;
    let target = args.output.clone().unwrap_or_else(|| "videos.zip".into());
    if args.all {
        let project = only_project(&filter)?;
        return Box::pin(download_all::run(
            shared,
            &client,
            project,
            &target,
            args.verify,
            args.partial,
        ))
        .await;
    }
    let is_for_card_files = filter.contains(&("status", "kept".to_owned()));
    let mut videos = Box::pin(select(&client, args.query.as_deref(), filter)).await?;
    if args.mp4 {
        videos.retain(|video| video.kind != Some(MediaKind::Document));
    }
    if videos.is_empty() {
        let error = Error::new(Kind::NotFound, "no videos match");
        return Err(if is_for_card_files {
            error.hint(ALL_HINT)
        } else {
            error
        });
    }
    if args.mp4 || args.is_for_proxies() {
        for video in &videos {
            sequence::print_warnings(video);
        }
    }
    if args.mp4 {
        let download = download_mp4::Download {
            output: args.output.as_deref().unwrap_or_else(|| Path::new(".")),
            rendition: args.rendition.as_deref(),
            force: args.force,
            partial: args.partial,
        };
        return Box::pin(download.run(shared, &client, &videos)).await;
    }
    if let Some(folder) = frames_folder(&args, &videos)? {
        let list = frames(&client, &args, &videos[0]).await?;
        return Box::pin(save_folder(shared, &client, &args, list, &folder, "frame")).await;
    }
    if output::is_folder(&target) {
        let (route, form) = (args.route("/downloads"), args.form(&videos));
        let list = client.slow_fetch(&route, Some(&form)).await?;
        return Box::pin(save_folder(shared, &client, &args, list, &target, "file")).await;
    }
    Box::pin(save_file(shared, &client, &args, &videos, &target)).await
}

/// The folder to write frames to; `None` unless one image sequence is downloaded without an archive.
fn frames_folder(args: &Args, videos: &[Video]) -> Result<Option<PathBuf>, Error> {
    let only = match videos {
        [video] if !args.is_for_proxies() => video.sequence.as_ref(),
        _ => None,
    };
    let folder = only.and_then(|found| match &args.output {
        Some(path) => {
            let is_zip = path
                .extension()
                .is_some_and(|it| it.eq_ignore_ascii_case("zip"));
            (!is_zip && !output::is_stdout(path)).then(|| path.clone())
        }
        // A filter gives `videos.zip`, however many videos match.
        None => (args.query.is_some() || args.frames.is_some())
            .then(|| output::plain_name(&sequence::shot_name(found)).into()),
    });
    if folder.is_none() && args.frames.is_some() {
        let message = "--frames works only for one image sequence that is downloaded to a folder";
        return Err(Error::new(Kind::Usage, message)
            .hint("use an ID from `reelmesh ls`, and name a folder with -o"));
    }
    Ok(folder)
}

/// Downloads the frames of one image sequence, or the files of `videos`, into the folder `root`.
async fn save_folder(
    shared: &Shared,
    client: &Client,
    args: &Args,
    mut list: DownloadList,
    root: &Path,
    item: &str,
) -> Result<(), Error> {
    let bars = Bars::new(shared);
    let mut missing = Missing::new(&bars, args.partial);
    let absent = args
        .frames
        .as_ref()
        .and_then(|set| Some((set, list.missing.pop()?)));

    let mut folder = Folder::new(root, args.force);
    let saved = folder.save_list(client, &bars, &list, &mut missing).await?;
    let Totals {
        downloaded,
        present,
        ..
    } = folder.totals;
    let size_bytes: u64 = saved.iter().map(|file| file.digest.size_bytes).sum();
    let result = json!({
        "file": root, "files": saved.len(), "size_bytes": size_bytes, "left_out": missing.count(),
        "downloaded": downloaded, "present": present,
    });
    output::print(shared, &result, || {
        let rest = match present {
            0 => String::new(),
            _ => format!("; {present} already there"),
        };
        format!(
            "Downloaded {} to {}{rest}.",
            table::count(downloaded, item),
            root.display()
        )
    });

    if let Some((set, first)) = absent {
        missing.add_several(set.count() - list.files.len() as u64, item, &first.reason);
    }
    missing.check("download", item)
}

async fn frames(client: &Client, args: &Args, video: &Video) -> Result<DownloadList, Error> {
    let set = args.frames.as_ref();
    let query = set.map(|set| format!("?frames={}", encoded(&set.to_string())));
    let route = format!(
        "/videos/{}/downloads{}",
        video.id,
        query.unwrap_or_default()
    );

    let list: DownloadList = client.slow_fetch(&route, None).await?;
    if list.files.is_empty() {
        let suffix = set.map(|set| format!(" in {set}"));
        let name = table::printable(&video.filename);
        let message = format!("{name} has no frames{}", suffix.unwrap_or_default());
        return Err(Error::new(Kind::NotFound, message));
    }
    Ok(list)
}

/// Downloads `videos` to one file: a ZIP archive, unless it has the extension of the only video.
async fn save_file(
    shared: &Shared,
    client: &Client,
    args: &Args,
    videos: &[Video],
    target: &Path,
) -> Result<(), Error> {
    let is_plain = if args.is_for_proxies() {
        has_extension_of(target, "proxy.mov")
            || (args.preset.is_some() && has_extension_of(target, "review.mp4"))
    } else {
        videos
            .iter()
            .any(|it| has_extension_of(target, &it.filename))
    };
    if is_plain && videos.len() > 1 {
        let (count, path) = (videos.len(), target.display());
        let message = format!("{count} videos match, but {path} can hold only one");
        return Err(Error::new(Kind::Usage, message)
            .hint("use an ID from `reelmesh ls`, or download to a .zip file"));
    }
    let mut part = Part::named(target, args.force)?;
    let bars = Bars::for_output(shared, target);
    let mut missing = Missing::new(&bars, args.partial);
    let (name, form) = (output::name(target), args.form(videos));

    let (files, size_bytes, left_out) = if is_plain {
        for other in videos[0].parts.iter().filter(|_| !args.is_for_proxies()) {
            let reason = "The recording consists of several files. To get all of them, download it to a .zip file.";
            missing.add(&other.filename, reason);
        }
        // A file with the recording's name would be taken for all of it.
        missing.check("download", "file")?;

        let mut source = format!("/videos/{}/original", videos[0].id);
        let mut size_bytes = videos[0].size_bytes;
        if args.is_for_proxies() {
            let list: DownloadList = client.slow_fetch("/downloads", Some(&form)).await?;
            let proxy = list.files.into_iter().next().unwrap_or_default();
            (source, size_bytes) = (proxy.url.replacen("/api/v1", "", 1), proxy.size_bytes);
        }
        let progress = Progress::new(&bars, target, &name, size_bytes);
        client
            .download_file(&source, &mut part, Some(&progress))
            .await?;
        progress.clear();
        (1, size_bytes, 0)
    } else {
        let summary = format!("{form}&summary=true");
        let route = args.route("/archive");
        let summary: ArchiveSummary = client.slow_fetch(&route, Some(&summary)).await?;
        missing.add_files(&summary.missing);
        for path in &summary.outdated {
            warn_outdated(path);
        }
        if !args.is_for_proxies() && videos.iter().any(|video| !video.cards.is_empty()) {
            bars.say("Other files on camera cards, such as sidecars and camera raw files, are not included. To get them, use `reelmesh cards download` or `reelmesh download --all -o FOLDER`.");
        }

        let progress = Progress::new(&bars, target, &name, summary.size_bytes);
        let headers = client
            .download_form(&route, &form, &mut part, &progress)
            .await?;
        progress.clear();
        missing.add_unlisted(&headers);
        let left_out = videos.len() as u64 - summary.files;
        (summary.files + summary.parts, summary.size_bytes, left_out)
    };
    part.commit()?;

    let line = if shared.json {
        json!({ "file": target, "files": files, "size_bytes": size_bytes, "left_out": left_out })
            .to_string()
    } else {
        format!("Downloaded {} to {name}.", table::count(files, "file"))
    };
    output::report(Some(target), line);
    missing.check("download", "file")
}

fn encoded(text: &str) -> String {
    utf8_percent_encode(text, NON_ALPHANUMERIC).to_string()
}

/// Returns the project in `filter`, and refuses all other filters.
fn only_project(filter: &[(&'static str, String)]) -> Result<Option<ProjectId>, Error> {
    match filter {
        [] => Ok(None),
        // A saved search can contain any text as its project.
        [("project", id)] => id
            .parse::<ProjectId>()
            .map(Some)
            .map_err(|error| Error::new(Kind::Usage, error.to_string())),
        _ => Err(Error::new(
            Kind::Usage,
            "the only filter that works with --all is --project",
        )),
    }
}

/// Returns the videos that match `filter` and have `query` as their id or name. Other text is
/// searched for, unless it is a complete file name.
async fn select(
    client: &Client,
    query: Option<&str>,
    mut filter: Vec<(&'static str, String)>,
) -> Result<Vec<Video>, Error> {
    let is_filtered = filter.iter().any(|(name, _)| *name != "sort");
    let Some(text) = query else {
        if is_filtered {
            return ls::find(client, &filter, usize::MAX).await;
        }
        let message = "specify the videos to download with a name, search terms or a filter";
        let error = Error::new(Kind::Usage, message);
        return Err(error.hint(ALL_HINT));
    };
    if let Ok(id) = text.parse::<VideoId>() {
        if !is_filtered {
            return Ok(vec![client.video_exact(text).await?]);
        }
        let mut videos = ls::find(client, &filter, usize::MAX).await?;
        videos.retain(|video| video.id == id);
        return Ok(videos);
    }
    filter.retain(|(known, _)| *known != "q");
    filter.push(("q", text.to_owned()));
    let videos = ls::find(client, &filter, usize::MAX).await?;
    if matching::is_file_name(text) {
        let named = matching::best(videos, text, Accept::AnyCase);
        if named.is_empty() && !is_filtered {
            // Says whether the video is in the trash, and suggests similar names.
            return Ok(vec![client.video(text).await?]);
        }
        return Ok(named);
    }
    let named = matching::best(&videos, text, Accept::Exact);
    let named: Vec<Video> = named.into_iter().cloned().collect();
    Ok(if named.is_empty() { videos } else { named })
}

fn has_extension_of(path: &Path, filename: &str) -> bool {
    let extensions = path.extension().zip(Path::new(filename).extension());
    extensions.is_some_and(|(one, other)| {
        one.eq_ignore_ascii_case(other) && !one.eq_ignore_ascii_case("zip")
    })
}
