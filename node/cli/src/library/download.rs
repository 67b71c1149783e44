//! `reelmesh download`: downloads one video as a plain file, or several as a ZIP archive.

use std::path::{Path, PathBuf};

use api_types::editing::proxy::{Proxies, ProxyStatus};
use api_types::library::video::{ArchiveSummary, MISSING_FILES_HEADER, Video};
use protocol::id::{ProjectId, VideoId};
use protocol::search::MediaKind;
use protocol::sequence::set::FrameSet;
use reqwest::header::HeaderMap;

use super::filter::Filter;
use super::{download_all, download_mp4, ls, sequence};
use crate::client::Client;
use crate::client::matching::{self, Accept};
use crate::missing::{self, Missing};
use crate::output::{self, Part};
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
    /// Download each video as an MP4 file with H.264 and AAC, remuxed from its largest rendition.
    /// `--output` is then a file or a folder, and defaults to the current folder.
    #[arg(long, conflicts_with_all = ["proxies", "frames", "all"])]
    mp4: bool,
    /// With `--mp4`, the rendition to download, such as 720p.
    #[arg(long, value_name = "NAME", value_parser = download_mp4::parse_rendition, requires = "mp4")]
    rendition: Option<String>,
    /// Output file. To save a single video directly instead of as a ZIP archive, give this file the
    /// same extension as the video (`.mov` with `--proxies`). The default is `videos.zip`. With
    /// `--all`, this is a folder. For one image sequence, it is a folder unless it ends in `.zip`,
    /// and the default is the name of the shot.
    #[arg(short, long, value_name = "PATH")]
    output: Option<PathBuf>,
    /// Download only these frames of an image sequence, such as 1001-1010, 1001-1009x2 or
    /// 1001,1005.
    #[arg(long, value_name = "RANGE", allow_hyphen_values = true, conflicts_with_all = ["proxies", "all"])]
    frames: Option<FrameSet>,
    /// In a ZIP archive, put different files with the same name into separate folders, so that an NLE
    /// doesn't link to the wrong one. With `=false`, they are numbered instead [default: true].
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true", conflicts_with_all = ["mp4", "all"])]
    separate_names: Option<bool>,
    #[command(flatten)]
    partial: missing::Args,
    /// Replace an existing file.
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
    if args.mp4 || args.proxies {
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
        let (video, range) = (&videos[0], args.frames.as_ref());
        let frames = sequence::download::run(
            shared,
            &client,
            video,
            range,
            &folder,
            args.force,
            args.partial,
        );
        return Box::pin(frames).await;
    }
    Box::pin(save(shared, &client, &args, &videos, target)).await
}

/// The folder to write frames to; `None` unless one image sequence is downloaded without an archive.
fn frames_folder(args: &Args, videos: &[Video]) -> Result<Option<PathBuf>, Error> {
    let only = match videos {
        [video] if !args.proxies => video.sequence.as_ref(),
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

/// Downloads `videos` to one file.
async fn save(
    shared: &Shared,
    client: &Client,
    args: &Args,
    videos: &[Video],
    target: PathBuf,
) -> Result<(), Error> {
    let is_plain = videos.iter().any(|video| {
        let name = if args.proxies {
            "proxy.mov"
        } else {
            &video.filename
        };
        has_extension_of(&target, name)
    });
    if is_plain && videos.len() > 1 {
        let message = format!(
            "{} videos match, but {} can hold only one",
            videos.len(),
            target.display()
        );
        return Err(Error::new(Kind::Usage, message)
            .hint("use an ID from `reelmesh ls`, or download to a .zip file"));
    }
    let mut part = Part::named(&target, args.force)?;
    let ids: Vec<String> = videos.iter().map(|video| video.id.to_string()).collect();
    let media = if args.proxies { "proxies" } else { "originals" };
    let form = format!("media={media}&videos={}", ids.join(","));

    let summary: ArchiveSummary = client
        .post_form("/archive", &format!("{form}&summary=true"))
        .await?;
    let left_out = ids.len() as u64 - summary.files;
    let bars = Bars::for_output(shared, &target);
    let mut missing = Missing::new(&bars, args.partial);
    if is_plain && !args.proxies {
        for other in &videos[0].parts {
            let reason = "The recording consists of several files. To get all of them, download it to a .zip file.";
            missing.add(&other.filename, reason);
        }
        // A file with the recording's name would be taken for all of it.
        missing.check("download", "file")?;
    } else {
        for file in &summary.missing {
            missing.add(&file.name, &file.reason);
        }
    }
    if !is_plain && !args.proxies && videos.iter().any(|video| !video.cards.is_empty()) {
        bars.say("Other files on camera cards, such as sidecars and camera raw files, are not included. To get them, use `reelmesh cards download` or `reelmesh download --all -o FOLDER`.");
    }

    let (files, size_bytes) = match videos {
        [video] if is_plain && summary.parts > 0 => (1, video.size_bytes),
        _ => (summary.files + summary.parts, summary.size_bytes),
    };
    let name = output::name(&target);
    let progress = Progress::new(&bars, &target, &name, size_bytes);
    let mut see = |bytes: &[u8]| {
        progress.advance(bytes.len() as u64);
    };
    let headers = if is_plain {
        let source = source(client, &videos[0], args.proxies).await?;
        client.download_observed(&source, &mut part, &mut see).await
    } else {
        let path = match args.separate_names {
            Some(false) => "/archive?separate_names=false",
            _ => "/archive",
        };
        client.download_form(path, &form, &mut part, &mut see).await
    }?;
    progress.clear();
    part.commit()?;
    if shared.json {
        let line = serde_json::json!({
            "file": target, "files": files, "size_bytes": size_bytes, "left_out": left_out
        });
        output::report(Some(&target), line);
    } else {
        let files = table::count(files, "file");
        output::report(Some(&target), format!("Downloaded {files} to {name}."));
    }

    missing.check("download", "file")?;
    if args.partial.is_accepted() {
        return Ok(());
    }
    // A file can have become unavailable after the summary.
    check_complete(&headers)
}

/// Fails if the response headers of a ZIP file say that it lacks originals.
pub(crate) fn check_complete(headers: &HeaderMap) -> Result<(), Error> {
    let Some(count) = headers.get(MISSING_FILES_HEADER) else {
        return Ok(());
    };
    let count = count.to_str().ok().and_then(|count| count.parse().ok());
    let files = table::count(count.unwrap_or(1), "file");
    let message = format!("the ZIP file is incomplete: {files} could not be read");
    Err(Error::new(Kind::Failed, message)
        .hint("see `MISSING FILES.txt` in it for the reasons")
        .hint("if they are in a cold archive, a manager can restore them with `reelmesh originals restore`"))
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

/// The API path of a video's original, or of its newest finished proxy that is not a master.
async fn source(client: &Client, video: &Video, is_proxy: bool) -> Result<String, Error> {
    if !is_proxy {
        return Ok(format!("/videos/{}/original", video.id));
    }
    let proxies: Proxies = client
        .fetch(&format!("/videos/{}/proxies", video.id), &[])
        .await?;
    let ready = proxies
        .items
        .iter()
        .filter(|proxy| proxy.status == ProxyStatus::Ready && !proxy.codec.is_master());
    let newest = ready.max_by_key(|proxy| proxy.created_at).ok_or_else(|| {
        Error::new(
            Kind::NotFound,
            format!("{} has no finished proxy", video.filename),
        )
    })?;
    Ok(format!("/proxies/{}/download", newest.id))
}
