//! `reelmesh clip`: marks a subclip, and renders and downloads it on request.

use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::ValueEnum;
use protocol::http::editing::subclip::{Clip, ClipStatus, NewClip};
use protocol::id::VideoId;
use protocol::subclip::Mode;
use reqwest::Method;

use crate::client::Client;
use crate::output::{self, Interrupt, Part};
use crate::{Error, Kind, Shared, table};

/// Time between two polls while a subclip renders.
const POLL: Duration = Duration::from_millis(100);

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Id or file name of the video.
    video: String,
    /// First frame: a timecode of the source, or a frame number counted from 0.
    #[arg(long = "in", value_name = "TC")]
    start: String,
    /// End of the subclip, exclusive: the first frame after it, in the same notation.
    #[arg(long = "out", value_name = "TC")]
    end: String,
    /// How the subclip is rendered.
    #[arg(long, value_enum, default_value_t = ModeArg::Smart)]
    mode: ModeArg,
    /// Name of the subclip [default: made from the video's name and the in point].
    #[arg(long)]
    name: Option<String>,
    /// Render the subclip, wait for it, and download it to this file.
    #[arg(short, long, value_name = "FILE")]
    output: Option<PathBuf>,
}

/// [`Mode`] as a command-line value.
#[derive(Debug, Clone, Copy, ValueEnum)]
pub(crate) enum ModeArg {
    /// Copy the source where possible, and re-encode only around the cuts.
    Smart,
    /// Copy everything; an edit list hides the frames before the in point.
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
    let client = Client::new(shared)?;
    let video = client.video(&args.video).await?;
    let file = args.output.as_deref();
    let clip = match file {
        Some(file) => save(&client, video.id, &new(&args), file).await?,
        None => client.mark(video.id, &new(&args)).await?,
    };
    if shared.json {
        output::report(file, serde_json::json!(clip));
    } else {
        output::report(file, line(&clip));
        if let Some(path) = file {
            output::report(file, format!("{}\nwrote {}", clip.made_by, path.display()));
        } else if let Some(url) = &clip.hls_url {
            output::report(file, format!("{}{url}", client.shown()));
        }
    }
    Ok(())
}

/// Creates, renders and downloads a subclip. If that fails, the subclip is deleted again.
async fn save(client: &Client, video: VideoId, new: &NewClip, file: &Path) -> Result<Clip, Error> {
    let mut interrupt = Interrupt::listen();
    let mut part = Part::replacing(file)?;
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

fn new(args: &Args) -> NewClip {
    let (in_frame, in_timecode) = point(&args.start);
    let (out_frame, out_timecode) = point(&args.end);
    NewClip {
        name: args.name.clone(),
        in_frame,
        out_frame,
        in_timecode,
        out_timecode,
        mode: args.mode.into(),
        render: args.output.is_some(),
    }
}

/// A number is a frame; anything else is a timecode, which the node parses.
fn point(text: &str) -> (Option<u64>, Option<String>) {
    match text.parse() {
        Ok(frame) => (Some(frame), None),
        Err(_) => (None, Some(text.to_owned())),
    }
}

/// Formats a subclip as one line.
pub(crate) fn line(clip: &Clip) -> String {
    let points = match (&clip.in_timecode, &clip.out_timecode) {
        (Some(start), Some(end)) => format!("{start} to {end}"),
        _ => format!("{} to {}", clip.in_frame, clip.out_frame),
    };
    let status = match clip.status {
        ClipStatus::Virtual => "virtual".to_owned(),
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
    };
    format!(
        "{} {points} ({} frames, {}, {status}) {}",
        clip.id, clip.duration_frames, clip.mode, clip.name
    )
}

impl Client {
    async fn mark(&self, video: VideoId, new: &NewClip) -> Result<Clip, Error> {
        let path = format!("/videos/{video}/clips");
        self.send_json(Method::POST, &path, new).await
    }

    /// Waits until the subclip is rendered.
    pub(crate) async fn rendered(&self, mut clip: Clip) -> Result<Clip, Error> {
        loop {
            match clip.status {
                ClipStatus::Ready => return Ok(clip),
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
    use protocol::id::ClipId;
    use protocol::time::Timestamp;
    use uuid::Uuid;

    use super::*;

    #[test]
    fn a_number_is_a_frame_and_other_text_a_timecode() {
        assert_eq!(point("100"), (Some(100), None));
        for text in ["01:00:00:00", "01:00:00;00", "", "-1", "1.5"] {
            assert_eq!(point(text), (None, Some(text.to_owned())));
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
            in_timecode: Some("01:00:00;10".to_owned()),
            out_timecode: Some("01:00:01;10".to_owned()),
            duration_frames: 30,
            hls_url: None,
            size_bytes: None,
            created_at: Timestamp::default(),
            error: None,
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
    }
}
