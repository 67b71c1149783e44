//! `reelmesh subclips`: lists, creates, downloads and deletes subclips.

use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::{Subcommand, ValueEnum};
use protocol::http::editing::subclip::{Clip, ClipStatus, NewClip};
use protocol::http::library::video::Video;
use protocol::id::{ClipId, VideoId};
use protocol::subclip::Mode;
use reqwest::Method;

use super::download::Target;
use super::{export, timeline_import};
use crate::access::users::print;
use crate::client::Client;
use crate::library::ls;
use crate::output::{self, Interrupt, Part, interruptible};
use crate::progress::print_notice;
use crate::{Error, Kind, Shared, examples, position, table};

/// Time between two polls while a subclip renders.
const POLL: Duration = Duration::from_millis(100);

const NOT_RENDERED: &str = "not rendered";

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
        subclip: ClipId,
    },
    /// Create a subclip, and optionally download it.
    #[command(after_help = examples!("subclips create interview.mov --in 10s --out 25s --name Intro", "subclips create interview.mov --in 01:00:10:00 --out 01:00:25:00 -o intro.mp4"))]
    Create(CreateArgs),
    /// Download a subclip, rendering it first if necessary.
    #[command(after_help = examples!("subclips download 019b7a3c-5e21-7c4d-8a10-3f2b9c6d1e07 -o intro.mp4"))]
    Download {
        /// Subclip ID.
        subclip: ClipId,
        #[command(flatten)]
        target: Target,
    },
    /// Move a subclip to the trash.
    ///
    /// You can restore it with `reelmesh trash subclips`.
    #[command(after_help = examples!("subclips rm 019b7a3c-5e21-7c4d-8a10-3f2b9c6d1e07"))]
    Rm {
        /// Subclip ID.
        subclip: ClipId,
    },
    /// Import a timeline from an NLE, and turn its events into subclips, files or a new timeline.
    #[command(after_help = examples!("subclips import cut.edl --dry-run", "subclips import cut.edl --handles 12 --files Pulls"))]
    Import(Box<timeline_import::Args>),
    /// Export subclips and comments for an NLE.
    #[command(after_help = examples!("subclips export interview.mov --format fcpxml -o selects.fcpxml"))]
    Export(export::Args),
}

#[derive(Debug, Default, clap::Args)]
pub(crate) struct ListArgs {
    /// Name or ID of the video [default: all videos].
    video: Option<String>,
}

#[derive(Debug, clap::Args)]
pub(crate) struct CreateArgs {
    /// Name or ID of the video.
    video: String,
    /// In point: a source timecode (01:00:10:00), seconds from the start (1.5s), or a frame number
    /// counted from 0. For an image sequence, use the number in the file name, such as 1001.
    #[arg(long = "in", value_name = "POSITION", allow_negative_numbers = true)]
    start: String,
    /// Out point, in the same formats. It is exclusive: the first frame after the subclip.
    #[arg(long = "out", value_name = "POSITION", allow_negative_numbers = true)]
    end: String,
    /// How to render the subclip.
    #[arg(long, value_enum, default_value_t = ModeArg::Smart)]
    mode: ModeArg,
    /// Subclip name [default: based on the video's name and the in point].
    #[arg(long)]
    name: Option<String>,
    /// Render the subclip and download it to this file.
    #[arg(short, long, value_name = "FILE")]
    output: Option<PathBuf>,
    /// Replace an existing file without asking.
    #[arg(long, requires = "output")]
    force: bool,
}

/// [`Mode`] as a command-line value.
#[derive(Debug, Clone, Copy, ValueEnum)]
pub(crate) enum ModeArg {
    /// Copy the original's frames where possible, and re-encode only around the cuts.
    Smart,
    /// Copy without re-encoding. Some players may show extra frames before the in point.
    Instant,
    /// Re-encode all frames.
    Encode,
}

impl From<ModeArg> for Mode {
    fn from(way: ModeArg) -> Self {
        match way {
            ModeArg::Smart => Self::Smart,
            ModeArg::Instant => Self::Instant,
            ModeArg::Encode => Self::Encode,
        }
    }
}

pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let action = args.action;
    match action.unwrap_or_else(|| Action::Ls(ListArgs::default())) {
        Action::Ls(args) => list(shared, args).await,
        Action::Show { subclip } => show(shared, subclip).await,
        Action::Create(args) => Box::pin(create(shared, args, false)).await,
        Action::Download { subclip, target } => {
            interruptible(Box::pin(download(shared, subclip, &target))).await
        }
        Action::Rm { subclip } => {
            let client = Client::new(shared)?;
            client.delete(&format!("/clips/{subclip}")).await?;
            print(shared, &serde_json::json!({ "deleted": subclip }), || {
                format!("Deleted subclip {subclip}.")
            });
            if table::is_terminal() && !shared.json {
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

/// Runs `reelmesh clip`, the released form of `subclips create`.
pub(crate) async fn run_clip(shared: &Shared, args: CreateArgs) -> Result<(), Error> {
    Box::pin(create(shared, args, !table::is_terminal())).await
}

/// With `is_for_script`, prints the released output: a line that starts with the id, then the HLS
/// URL.
async fn create(shared: &Shared, args: CreateArgs, is_for_script: bool) -> Result<(), Error> {
    let client = Client::new(shared)?;
    let video = client.video(&args.video).await?;
    let file = args.output.as_deref();
    let new = new(&args, &video)?;
    crate::library::sequence::print_warnings(&video);
    let clip = match file {
        Some(file) => save(&client, video.id, &new, file, args.force).await?,
        None => client.mark(video.id, &new).await?,
    };
    if shared.json {
        output::report(file, crate::json!(clip));
    } else if is_for_script {
        output::report(file, line(&clip));
        if let Some(path) = file {
            output::report(file, format!("{}\nwrote {}", clip.made_by, path.display()));
        } else if let Some(url) = &clip.hls_url {
            let base = client.page_url().await;
            output::report(file, format!("{base}{url}"));
        }
    } else {
        let (points, frames) = (points(&clip), table::count(clip.duration_frames, "frame"));
        let (name, url) = (&clip.name, url(&client, &clip).await);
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
pub(crate) async fn list(shared: &Shared, args: ListArgs) -> Result<(), Error> {
    let client = Client::new(shared)?;
    let videos = match &args.video {
        Some(name) => vec![client.video(name).await?],
        None => ls::find(&client, &[], usize::MAX).await?,
    };
    let mut rows = Vec::new();
    for video in &videos {
        for clip in &video.clips {
            if shared.json {
                println!("{}", crate::json!(clip));
            } else {
                rows.push([
                    clip.name.clone(),
                    video.filename.clone(),
                    points(clip),
                    clip.duration_frames.to_string(),
                    status(clip, NOT_RENDERED),
                    clip.id.to_string(),
                ]);
            }
        }
    }
    if !rows.is_empty() {
        table::print(["NAME", "VIDEO", "RANGE", "FRAMES", "STATUS", "ID"], &rows);
    } else if !shared.json {
        println!("No subclips yet. Create one with `reelmesh subclips create`.");
    }
    Ok(())
}

async fn show(shared: &Shared, id: ClipId) -> Result<(), Error> {
    let client = Client::new(shared)?;
    let clip: Clip = client.fetch(&format!("/clips/{id}"), &[]).await?;
    let video = client.video(&clip.video_id.to_string()).await?;
    let fields = [
        ("name", clip.name.clone()),
        ("id", id.to_string()),
        ("video", video.filename),
        ("range", points(&clip)),
        ("frames", clip.duration_frames.to_string()),
        ("mode", clip.mode.to_string()),
        ("method", clip.made_by.clone()),
        ("status", status(&clip, NOT_RENDERED)),
        ("created", table::time(clip.created_at)),
        ("url", url(&client, &clip).await),
    ];
    print_warnings(&clip.name, &clip.warnings);
    table::details(shared, &clip, &fields);
    Ok(())
}

async fn download(shared: &Shared, id: ClipId, target: &Target) -> Result<(), Error> {
    let client = Client::new(shared)?;
    let mut clip: Clip = client.fetch(&format!("/clips/{id}"), &[]).await?;
    // Rendering may need a permission that downloading doesn't.
    if matches!(clip.status, ClipStatus::Virtual | ClipStatus::Failed) {
        let path = format!("/clips/{id}/render");
        clip = client.post_json(&path, &()).await?;
    }
    let clip = client.rendered(clip).await?;
    let source = format!("/clips/{id}/download");
    let name = timeline_import::files::plain(&client.filename(&source).await?);
    let file = target.save(&client, &source, &name).await?;
    if shared.json {
        let value = crate::json!({ "file": file, "clip": clip });
        output::report(Some(&file), value);
    } else {
        output::report(
            Some(&file),
            format!("Downloaded to {}.", output::name(&file)),
        );
    }
    Ok(())
}

/// Prints the `warnings` of the subclip, proxy or string-out `name` to standard error.
pub(super) fn print_warnings(name: &str, warnings: &[String]) {
    for warning in warnings {
        print_notice(&table::printable(&format!("Warning: {name}: {warning}")));
    }
}

/// The subclip's address in the web UI.
async fn url(client: &Client, clip: &Clip) -> String {
    let base = client.page_url().await;
    format!("{base}/videos/{}?clip={}", clip.video_id, clip.id)
}

/// Creates, renders and downloads a subclip. If that fails, the subclip is deleted again.
async fn save(
    client: &Client,
    video: VideoId,
    new: &NewClip,
    file: &Path,
    force: bool,
) -> Result<Clip, Error> {
    let mut interrupt = Interrupt::listen();
    let mut part = Part::replacing(file)?.asking(force);
    // Not interruptible: the rollback needs the id in the response.
    let clip = client.mark(video, new).await?;
    let path = format!("/clips/{}", clip.id);
    let work = async {
        let clip = client.rendered(clip).await?;
        client
            .download(&format!("{path}/download"), &mut part)
            .await?;
        part.commit()?;
        Ok(clip)
    };
    match interrupt.guard(Box::pin(work)).await {
        Ok(clip) => Ok(clip),
        Err(error) => Err(client.roll_back(&mut interrupt, &[path], error).await),
    }
}

fn new(args: &CreateArgs, video: &Video) -> Result<NewClip, Error> {
    position::check_start(&args.start, video)?;
    let to_frame = |text: &str| position::frame(text, video);
    let (in_frame, in_timecode) = point(&args.start, to_frame)?;
    let (out_frame, out_timecode) = point(&args.end, to_frame)?;
    Ok(NewClip {
        name: args.name.clone(),
        in_frame,
        out_frame,
        in_frame_number: None,
        out_frame_number: None,
        in_timecode,
        out_timecode,
        mode: args.mode.into(),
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

fn points(clip: &Clip) -> String {
    if let Some((start, end)) = clip.in_frame_number.zip(clip.out_frame_number) {
        return format!("{start} to {end}");
    }
    match (&clip.in_timecode, &clip.out_timecode) {
        (Some(start), Some(end)) => format!("{start} to {end}"),
        _ => format!("{} to {}", clip.in_frame, clip.out_frame),
    }
}

/// Formats the status. `without_file` is the term for a subclip that has not been rendered.
fn status(clip: &Clip, without_file: &str) -> String {
    match clip.status {
        ClipStatus::Virtual => without_file.to_owned(),
        ClipStatus::Queued => "queued".to_owned(),
        ClipStatus::Rendering => format!("rendering {}", table::percent(clip.progress_permille)),
        ClipStatus::Ready => {
            let size = clip.size_bytes.map_or_else(String::new, table::bytes);
            format!("ready, {size}")
        }
        ClipStatus::Failed => {
            let error = clip.error.as_ref();
            let message = error.map_or("", |error| error.message.as_str());
            format!("failed: {message}")
        }
    }
}

/// Formats a subclip as one line.
pub(crate) fn line(clip: &Clip) -> String {
    let Clip { id, name, mode, .. } = clip;
    let (points, frames) = (points(clip), clip.duration_frames);
    let status = status(clip, table::term(NOT_RENDERED, "virtual"));
    if table::is_terminal() {
        format!("{name}: {points}, {status} ({id})")
    } else {
        format!("{id} {points} ({frames} frames, {mode}, {status}) {name}")
    }
}

impl Client {
    async fn mark(&self, video: VideoId, new: &NewClip) -> Result<Clip, Error> {
        let path = format!("/videos/{video}/clips");
        self.send_json(Method::POST, &path, new).await
    }

    /// Waits until the subclip is rendered, and prints its warnings.
    pub(crate) async fn rendered(&self, mut clip: Clip) -> Result<Clip, Error> {
        loop {
            match clip.status {
                ClipStatus::Ready => {
                    print_warnings(&clip.name, &clip.warnings);
                    return Ok(clip);
                }
                ClipStatus::Failed | ClipStatus::Virtual => {
                    let message = clip.error.map(|error| error.message);
                    let message = message.unwrap_or_else(|| {
                        "the subclip was changed while it was being rendered".to_owned()
                    });
                    return Err(Error::new(Kind::Failed, message));
                }
                ClipStatus::Queued | ClipStatus::Rendering => {}
            }
            tokio::time::sleep(POLL).await;
            clip = self.fetch(&format!("/clips/{}", clip.id), &[]).await?;
        }
    }
}

#[cfg(test)]
mod tests {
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
        let mut clip = Clip {
            id: ClipId::from_uuid(Uuid::from_u128(1)),
            video_id: VideoId::from_uuid(Uuid::from_u128(2)),
            name: "take 3".to_owned(),
            mode: Mode::Instant,
            made_by: String::new(),
            status: ClipStatus::Virtual,
            progress_permille: 0,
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
            line(&clip),
            format!("{id} 01:00:00;10 to 01:00:01;10 (30 frames, instant, virtual) take 3")
        );
        clip.status = ClipStatus::Ready;
        clip.size_bytes = Some(2048);
        clip.in_timecode = None;
        assert_eq!(
            line(&clip),
            format!("{id} 10 to 40 (30 frames, instant, ready, 2.05 kB) take 3")
        );
        (clip.in_frame_number, clip.out_frame_number) = (Some(1011), Some(1041));
        assert_eq!(points(&clip), "1011 to 1041");
    }
}
