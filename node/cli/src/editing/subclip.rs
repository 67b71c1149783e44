//! `reelmesh subclips`: lists, creates, downloads and deletes subclips.

use std::path::{Path, PathBuf};
use std::time::Duration;

use api_types::editing::subclip::{NewSubclip, Subclip, SubclipChange, SubclipStatus};
use api_types::library::video::Video;
use clap::Subcommand;
use protocol::id::{SubclipId, VideoId};
use reqwest::Method;

use super::download::Target;
use super::quality::{self, QualityArgs};
use super::{export, format, timeline_import};
use crate::client::{Client, filename_in, unknown};
use crate::library::ls;
use crate::library::trash_items::report_deleted;
use crate::output::{self, Interrupt, Part, interruptible};
use crate::progress::{Bars, print_notice};
use crate::{Error, Kind, Shared, examples, position, table};

/// Time between two polls while a subclip renders.
const POLL: Duration = Duration::from_millis(100);

const CHANGED: &str = "the subclip was changed while it was being rendered";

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
    /// Download a subclip, rendering it first if necessary.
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
    let file = args.output.as_deref();
    if file.is_some() {
        video = Box::pin(client.analysed(&Bars::new(shared), video)).await?;
    }
    let new = new(&args, &video)?;
    crate::library::sequence::print_warnings(&video);
    let subclip = if let Some(file) = file {
        Box::pin(save(shared, &client, video.id, &new, file, args.force)).await?
    } else {
        let subclip = client.mark(video.id, &new).await?;
        format::print(shared, subclip.format.as_ref());
        print_warnings(&subclip.name, &warnings(&subclip));
        subclip
    };
    if shared.json {
        output::report(file, crate::json!(subclip));
    } else {
        let (points, frames) = (
            points(&subclip),
            table::count(subclip.duration_frames, "frame"),
        );
        let (name, url) = (&subclip.name, url(&client, &subclip).await);
        output::report(
            file,
            format!("Created subclip {name:?}: {points}, {frames}.\n{url}"),
        );
        if let Some(path) = file {
            output::report(file, format!("Downloaded to {}.", output::name(path)));
        }
    }
    Ok(())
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
                    format::cell(subclip.format.as_ref()),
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
        ("format", format::cell(subclip.format.as_ref())),
        ("method", subclip.made_by.clone()),
        ("status", status(&subclip)),
        ("created", table::time(subclip.created_at)),
        ("url", url(&client, &subclip).await),
    ];
    print_warnings(&subclip.name, &warnings(&subclip));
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
    // A subclip without a file shows `smart`, although it would get the default format.
    let is_virtual = subclip.status == SubclipStatus::Virtual;
    if !choice.accepts(&subclip) || (is_virtual && choice.mode().is_some()) {
        let change = SubclipChange {
            mode: choice.mode(),
            original_quality: choice.is_original(),
            preset: choice.preset(),
            ..SubclipChange::default()
        };
        subclip = client.send_json(Method::PATCH, &path, &change).await?;
    }
    // Rendering may need a permission that downloading doesn't.
    if matches!(
        subclip.status,
        SubclipStatus::Virtual | SubclipStatus::Failed
    ) {
        subclip = client.post_json(&format!("{path}/render"), &()).await?;
    }
    let subclip = Box::pin(follow_render(shared, &client, subclip)).await?;
    if !choice.accepts(&subclip) {
        return Err(Error::new(Kind::Failed, CHANGED).hint("run the command again"));
    }
    let source = format!("/clips/{id}/download");
    let name = timeline_import::files::plain(&client.filename(&source).await?);
    let file = target.save(&client, &source, &name).await?;
    if shared.json {
        let value = crate::json!({ "file": file, "clip": subclip });
        output::report(Some(&file), value);
    } else {
        output::report(
            Some(&file),
            format!("Downloaded to {}.", output::name(&file)),
        );
    }
    Ok(())
}

/// Waits until the subclip is rendered. Prints its format and its warnings before the render, and
/// its format and any new warnings afterwards.
async fn follow_render(
    shared: &Shared,
    client: &Client,
    subclip: Subclip,
) -> Result<Subclip, Error> {
    let mut printed = Vec::new();
    if subclip.status != SubclipStatus::Ready {
        format::print_expected(shared, subclip.format.as_ref());
        printed = warnings(&subclip);
        print_warnings(&subclip.name, &printed);
    }

    let subclip = client.wait_for_subclip(&Bars::new(shared), subclip).await?;
    format::print(shared, subclip.format.as_ref());
    let mut added = warnings(&subclip);
    added.retain(|warning| !printed.contains(warning));
    print_warnings(&subclip.name, &added);
    Ok(subclip)
}

fn warnings(subclip: &Subclip) -> Vec<String> {
    format::warnings(&subclip.warnings, subclip.format.as_ref())
}

/// Prints the `warnings` of the subclip, proxy or string-out `name` to standard error.
pub(super) fn print_warnings(name: &str, warnings: &[String]) {
    for warning in warnings {
        print_notice(&table::printable(&format!("Warning: {name}: {warning}")));
    }
}

/// The subclip's address in the web UI.
async fn url(client: &Client, subclip: &Subclip) -> String {
    let base = client.page_url().await;
    format!("{base}/videos/{}?clip={}", subclip.video_id, subclip.id)
}

/// Creates, renders and downloads a subclip. If that fails, the subclip is deleted again.
async fn save(
    shared: &Shared,
    client: &Client,
    video: VideoId,
    new: &NewSubclip,
    file: &Path,
    force: bool,
) -> Result<Subclip, Error> {
    let mut interrupt = Interrupt::listen();
    let mut part = Part::named(file, force)?;
    // Not interruptible: the rollback needs the id in the response.
    let subclip = client.mark(video, new).await?;
    let path = format!("/clips/{}", subclip.id);
    let work = async {
        let subclip = follow_render(shared, client, subclip).await?;
        let source = format!("{path}/download");
        let headers = client
            .download_observed(&source, &mut part, &mut |_| ())
            .await?;
        if let Some(name) = filename_in(&headers) {
            format::check_zip(file, &name)?;
        }
        part.commit()?;
        Ok(subclip)
    };
    match interrupt.guard(Box::pin(work)).await {
        Ok(subclip) => Ok(subclip),
        Err(error) => Err(client.roll_back(&mut interrupt, &[path], error).await),
    }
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

fn status(subclip: &Subclip) -> String {
    if let Some(status) = unknown::value(subclip.id, "status") {
        return status;
    }

    match subclip.status {
        SubclipStatus::Virtual => "not rendered".to_owned(),
        SubclipStatus::Queued => "queued".to_owned(),
        SubclipStatus::Rendering => {
            format!("rendering {}", table::percent(subclip.progress_permille))
        }
        SubclipStatus::Ready => match subclip.size_bytes {
            Some(size_bytes) => format!("ready, {}", table::bytes(size_bytes)),
            None => "ready".to_owned(),
        },
        SubclipStatus::Failed => {
            let error = subclip.error.as_ref();
            let message = error.map_or("", |error| error.message.as_str());
            format!("failed: {message}")
        }
    }
}

/// Formats a subclip as one line.
pub(crate) fn line(subclip: &Subclip) -> String {
    let Subclip { id, name, .. } = subclip;
    format!("{name}: {}, {} ({id})", points(subclip), status(subclip))
}

impl Client {
    async fn mark(&self, video: VideoId, new: &NewSubclip) -> Result<Subclip, Error> {
        let path = format!("/videos/{video}/clips");
        self.send_json(Method::POST, &path, new).await
    }

    /// Waits until the subclip is rendered, and prints its warnings.
    pub(crate) async fn rendered(&self, bars: &Bars, subclip: Subclip) -> Result<Subclip, Error> {
        let subclip = self.wait_for_subclip(bars, subclip).await?;
        print_warnings(&subclip.name, &warnings(&subclip));
        Ok(subclip)
    }

    async fn wait_for_subclip(&self, bars: &Bars, mut subclip: Subclip) -> Result<Subclip, Error> {
        loop {
            match subclip.status {
                SubclipStatus::Ready => return Ok(subclip),
                SubclipStatus::Failed | SubclipStatus::Virtual => {
                    let message = subclip.error.map(|error| error.message);
                    let message = message.unwrap_or_else(|| CHANGED.to_owned());
                    return Err(Error::new(Kind::Failed, message));
                }
                SubclipStatus::Queued | SubclipStatus::Rendering => {}
            }
            bars.waiting(
                &subclip.name,
                subclip.progress_permille,
                &subclip.waiting_because,
            );
            tokio::time::sleep(POLL).await;
            subclip = self
                .fetch_with_retry(&format!("/clips/{}", subclip.id), &[])
                .await?;
        }
    }
}

#[cfg(test)]
mod tests {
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
            format: None,
            status: SubclipStatus::Virtual,
            progress_permille: 0,
            waiting_because: Vec::new(),
            in_frame: 10,
            out_frame: 40,
            in_frame_number: None,
            out_frame_number: None,
            in_timecode: Some("01:00:00;10".to_owned()),
            out_timecode: Some("01:00:01;10".to_owned()),
            duration_frames: 30,
            hls_url: None,
            size_bytes: None,
            created_at: Timestamp::default(),
            error: None,
            warnings: Vec::new(),
        };
        let id = "00000000-0000-0000-0000-000000000001";
        assert_eq!(
            line(&subclip),
            format!("take 3: 01:00:00;10 to 01:00:01;10, not rendered ({id})")
        );
        subclip.status = SubclipStatus::Ready;
        subclip.size_bytes = Some(2048);
        subclip.in_timecode = None;
        assert_eq!(
            line(&subclip),
            format!("take 3: 10 to 40, ready, 2.05 kB ({id})")
        );
        (subclip.in_frame_number, subclip.out_frame_number) = (Some(1011), Some(1041));
        assert_eq!(points(&subclip), "1011 to 1041");
    }
}
