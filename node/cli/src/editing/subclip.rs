//! `reelmesh subclips`: lists, creates, downloads and deletes subclips.

use std::path::{Path, PathBuf};

use api_types::editing::file::FileStatus;
use api_types::editing::subclip::{NewSubclip, Subclip, SubclipChange};
use api_types::library::video::Video;
use clap::Subcommand;
use protocol::id::SubclipId;
use reqwest::Method;

use super::file::{self, Download, Target, status};
use super::quality::{self, QualityArgs};
use super::{export, format, timeline_import};
use crate::client::Client;
use crate::library::ls;
use crate::library::trash_items::report_deleted;
use crate::output::{self, interruptible};
use crate::progress::{Bars, print_notice};
use crate::{Error, Kind, Shared, examples, position, table};

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    #[command(subcommand)]
    action: Option<Action>,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// List subclips for one video or all videos.
    #[command(after_help = examples!("subclips ls interview.mov"))]
    Ls(ListArgs),
    /// Show the details of a subclip.
    #[command(after_help = examples!("subclips show 019b7a3c-5e21-7c4d-8a10-3f2b9c6d1e07"))]
    Show {
        /// Subclip ID.
        subclip: SubclipId,
    },
    /// Create a subclip, and optionally download it.
    #[command(after_help = examples!("subclips create interview.mov --in 10s --out 25s --name Intro", "subclips create interview.mov --in 01:00:10:00 --out 01:00:25:00 -o intro.mov", "subclips create A001C003.mxf --in 10 --out 38 --mode encode -o shot.mov"))]
    Create(CreateArgs),
    /// Download a subclip, rendering it first if it has no file or an outdated one.
    ///
    /// If --mode or --preset differs from the subclip's, the subclip is changed and rendered again.
    /// That replaces its file for all users.
    #[command(after_help = examples!("subclips download 019b7a3c-5e21-7c4d-8a10-3f2b9c6d1e07 -o Selects/", "subclips download 019b7a3c-5e21-7c4d-8a10-3f2b9c6d1e07 --preset prores-hq"))]
    Download {
        /// Subclip ID.
        subclip: SubclipId,
        #[command(flatten)]
        target: Target,
        #[command(flatten)]
        quality: QualityArgs,
    },
    /// Move a subclip to the trash.
    ///
    /// You can restore it with `reelmesh trash subclips`.
    #[command(after_help = examples!("subclips rm 019b7a3c-5e21-7c4d-8a10-3f2b9c6d1e07"))]
    Rm {
        /// Subclip ID.
        subclip: SubclipId,
    },
    /// Import a timeline from an NLE, and turn its events into subclips, files or a new timeline.
    #[command(after_help = examples!("subclips import cut.edl --dry-run", "subclips import cut.edl --handles 12 --files Pulls"))]
    Import(Box<timeline_import::Args>),
    /// Export subclips and comments for an NLE.
    #[command(after_help = examples!("subclips export interview.mov --format fcpxml -o selects.fcpxml"))]
    Export(export::Args),
}

#[derive(Debug, Default, clap::Args)]
struct ListArgs {
    /// Name or ID of the video [default: all videos].
    video: Option<String>,
}

#[derive(Debug, clap::Args)]
struct CreateArgs {
    /// Name or ID of the video.
    video: String,
    /// In point: a source timecode (01:00:10:00), seconds from the start (1.5s), or a frame number
    /// counted from 0. For an image sequence, use the number in the file name, such as 1001.
    #[arg(long = "in", value_name = "POSITION", allow_negative_numbers = true)]
    start: String,
    /// Out point, in the same formats. It is exclusive: the first frame after the subclip.
    #[arg(long = "out", value_name = "POSITION", allow_negative_numbers = true)]
    end: String,
    #[command(flatten)]
    quality: QualityArgs,
    /// Subclip name [default: based on the video's name and the in point].
    #[arg(long)]
    name: Option<String>,
    /// Render the subclip and download it to this file.
    #[arg(short, long, value_name = "FILE")]
    output: Option<PathBuf>,
    /// Replace an existing file.
    #[arg(long, requires = "output")]
    force: bool,
}

pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let action = args.action;
    match action.unwrap_or_else(|| Action::Ls(ListArgs::default())) {
        Action::Ls(args) => list(shared, args).await,
        Action::Show { subclip } => show(shared, subclip).await,
        Action::Create(args) => Box::pin(create(shared, args)).await,
        Action::Download {
            subclip,
            target,
            quality,
        } => interruptible(Box::pin(download(shared, subclip, &target, &quality))).await,
        Action::Rm { subclip } => {
            let client = Client::new(shared)?;
            client.delete(&format!("/clips/{subclip}")).await?;
            if report_deleted(shared, &client, "clips", "subclip", subclip).await {
                print_notice(&format!(
                    "To undo, run `reelmesh trash subclips --restore {subclip}`."
                ));
            }
            Ok(())
        }
        Action::Import(args) => Box::pin(timeline_import::run(shared, *args)).await,
        Action::Export(args) => export::run(shared, args).await,
    }
}

async fn create(shared: &Shared, args: CreateArgs) -> Result<(), Error> {
    let client = Client::new(shared)?;
    let mut video = client.video(&args.video).await?;
    if args.output.is_some() {
        video = Box::pin(client.analysed(&Bars::new(shared), video)).await?;
    }
    let new = new(&args, &video)?;
    crate::library::sequence::print_warnings(&video);
    let path = format!("/videos/{}/clips", video.id);

    let Some(output) = &args.output else {
        let subclip: Subclip = client.post_json(&path, &new).await?;
        file::announce(shared, &subclip, &[]);
        report_created(shared, &client, &subclip, None).await;
        return Ok(());
    };

    let saving = file::create_and_save(shared, &client, &path, &new, output, args.force);
    let (subclip, saved) = Box::pin(saving).await?;
    report_created(shared, &client, &subclip, Some(&saved)).await;
    file::report_saved(shared, &saved, None);
    Ok(())
}

async fn report_created(shared: &Shared, client: &Client, subclip: &Subclip, file: Option<&Path>) {
    if shared.json {
        output::report(file, crate::json!(subclip));
        return;
    }

    let (name, points) = (&subclip.name, points(subclip));
    let frames = table::count(subclip.duration_frames, "frame");
    let url = url(client, subclip).await;
    output::report(
        file,
        format!("Created subclip {name:?}: {points}, {frames}.\n{url}"),
    );
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
async fn list(shared: &Shared, args: ListArgs) -> Result<(), Error> {
    let client = Client::new(shared)?;
    let videos = match &args.video {
        Some(name) => vec![client.video(name).await?],
        None => ls::find(&client, &[], usize::MAX).await?,
    };
    let mut rows = Vec::new();
    for video in &videos {
        for subclip in &video.subclips {
            if shared.json {
                println!("{}", crate::json!(subclip));
            } else {
                rows.push([
                    subclip.name.clone(),
                    video.filename.clone(),
                    points(subclip),
                    subclip.duration_frames.to_string(),
                    status(subclip),
                    subclip.id.to_string(),
                    format::cell(subclip.file.format.as_ref()),
                ]);
            }
        }
    }
    if rows.is_empty() {
        if !shared.json {
            println!("No subclips yet. Create one with `reelmesh subclips create`.");
        }
        return Ok(());
    }
    table::print(
        ["NAME", "VIDEO", "RANGE", "FRAMES", "STATUS", "ID", "FORMAT"],
        &rows,
    );
    Ok(())
}

async fn show(shared: &Shared, id: SubclipId) -> Result<(), Error> {
    let client = Client::new(shared)?;
    let subclip: Subclip = client.fetch(&format!("/clips/{id}"), &[]).await?;
    let video = client.video(&subclip.video_id.to_string()).await?;
    let fields = [
        ("name", subclip.name.clone()),
        ("id", id.to_string()),
        ("video", video.filename),
        ("range", points(&subclip)),
        ("frames", subclip.duration_frames.to_string()),
        ("mode", quality::name(&subclip)),
        ("format", format::cell(subclip.file.format.as_ref())),
        ("method", subclip.made_by.clone()),
        ("status", status(&subclip)),
        ("outdated", file::why_outdated(&subclip.file)),
        ("created", table::time(subclip.created_at)),
        ("url", url(&client, &subclip).await),
    ];
    file::print_warnings(&subclip, &[]);
    table::details(shared, &subclip, &fields);
    Ok(())
}

async fn download(
    shared: &Shared,
    id: SubclipId,
    target: &Target,
    choice: &QualityArgs,
) -> Result<(), Error> {
    let client = Client::new(shared)?;
    let path = format!("/clips/{id}");
    let mut subclip: Subclip = client.fetch(&path, &[]).await?;
    let download = Download::open(&target.output, target.force)?;

    // A subclip without a file shows `smart`, although it would get the default format.
    let is_virtual = subclip.file.status == FileStatus::Virtual;
    if !choice.accepts(&subclip) || (is_virtual && choice.mode().is_some()) {
        let change = SubclipChange {
            mode: choice.mode(),
            original_quality: choice.is_original(),
            preset: choice.preset(),
            ..SubclipChange::default()
        };
        subclip = client.send_json(Method::PATCH, &path, &change).await?;
    }

    // Rendering needs a permission that downloading doesn't. Without it, the user gets the outdated
    // file with a warning.
    let has_none = matches!(
        subclip.file.status,
        FileStatus::Virtual | FileStatus::Failed
    );
    if has_none || subclip.file.outdated {
        match client.post_json(&format!("{path}/render"), &()).await {
            Err(error) if !has_none && error.code() == "forbidden" => {}
            rendering => subclip = rendering?,
        }
    }

    let subclip = file::follow(shared, &client, &Bars::new(shared), subclip).await?;
    if !choice.accepts(&subclip) {
        let message = "the subclip was changed while it was being rendered";
        return Err(Error::new(Kind::Failed, message).hint("run the command again"));
    }
    let saved = download.save(&client, &subclip).await?;

    let json = crate::json!({ "file": saved, "clip": subclip });
    file::report_saved(shared, &saved, Some(json));
    Ok(())
}

/// The subclip's address in the web UI.
async fn url(client: &Client, subclip: &Subclip) -> String {
    let base = client.page_url().await;
    format!("{base}/videos/{}?clip={}", subclip.video_id, subclip.id)
}

fn new(args: &CreateArgs, video: &Video) -> Result<NewSubclip, Error> {
    position::check_start(&args.start, video)?;
    let to_frame = |text: &str| position::frame(text, video);
    let (in_frame, in_timecode) = point(&args.start, to_frame)?;
    let (out_frame, out_timecode) = point(&args.end, to_frame)?;
    Ok(NewSubclip {
        name: args.name.clone(),
        in_frame,
        out_frame,
        in_frame_number: None,
        out_frame_number: None,
        in_timecode,
        out_timecode,
        mode: args.quality.mode(),
        original_quality: args.quality.is_original(),
        preset: args.quality.preset(),
        render: args.output.is_some(),
    })
}

/// Leaves a timecode for the node to parse, and converts any other position to a frame.
fn point(
    text: &str,
    to_frame: impl Fn(&str) -> Result<u64, Error>,
) -> Result<(Option<u64>, Option<String>), Error> {
    if position::is_timecode(text) {
        return Ok((None, Some(text.to_owned())));
    }
    Ok((Some(to_frame(text)?), None))
}

fn points(subclip: &Subclip) -> String {
    if let Some((start, end)) = subclip.in_frame_number.zip(subclip.out_frame_number) {
        return format!("{start} to {end}");
    }
    match (&subclip.in_timecode, &subclip.out_timecode) {
        (Some(start), Some(end)) => format!("{start} to {end}"),
        _ => format!("{} to {}", subclip.in_frame, subclip.out_frame),
    }
}

/// Formats a subclip as one line.
pub(crate) fn line(subclip: &Subclip) -> String {
    let Subclip { id, name, .. } = subclip;
    format!("{name}: {}, {} ({id})", points(subclip), status(subclip))
}

impl Client {
    /// Waits until the subclip is rendered, and prints its warnings.
    pub(crate) async fn rendered(&self, bars: &Bars, subclip: Subclip) -> Result<Subclip, Error> {
        let subclip = file::wait(self, bars, subclip, None).await?;
        file::print_warnings(&subclip, &[]);
        Ok(subclip)
    }
}

#[cfg(test)]
mod tests {
    use api_types::editing::file::FileState;
    use protocol::id::VideoId;
    use protocol::subclip::Mode;
    use protocol::time::Timestamp;
    use uuid::Uuid;

    use super::*;

    #[test]
    fn only_timecodes_are_left_to_the_node() {
        let parsed = |text: &str| point(text, |_| Ok(100)).unwrap();
        for text in ["100", "4s"] {
            assert_eq!(parsed(text), (Some(100), None));
        }
        for text in ["01:00:00:00", "01:00:00;00"] {
            assert_eq!(parsed(text), (None, Some(text.to_owned())));
        }
    }

    #[test]
    fn a_subclip_is_formatted_as_one_line() {
        let mut subclip = Subclip {
            id: SubclipId::from_uuid(Uuid::from_u128(1)),
            video_id: VideoId::from_uuid(Uuid::from_u128(2)),
            name: "take 3".to_owned(),
            mode: Mode::Instant,
            original_quality: false,
            needs_original_permission: false,
            preset: None,
            made_by: String::new(),
            in_frame: 10,
            out_frame: 40,
            in_frame_number: None,
            out_frame_number: None,
            in_timecode: Some("01:00:00;10".to_owned()),
            out_timecode: Some("01:00:01;10".to_owned()),
            duration_frames: 30,
            hls_url: None,
            created_at: Timestamp::default(),
            file: FileState::default(),
        };
        let id = "00000000-0000-0000-0000-000000000001";
        assert_eq!(
            line(&subclip),
            format!("take 3: 01:00:00;10 to 01:00:01;10, not rendered ({id})")
        );
        subclip.file.status = FileStatus::Ready;
        subclip.file.size_bytes = Some(2048);
        subclip.in_timecode = None;
        assert_eq!(
            line(&subclip),
            format!("take 3: 10 to 40, ready, 2.05 kB ({id})")
        );
        (subclip.in_frame_number, subclip.out_frame_number) = (Some(1011), Some(1041));
        assert_eq!(points(&subclip), "1011 to 1041");
    }
}
