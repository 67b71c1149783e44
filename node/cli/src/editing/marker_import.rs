//! `reelmesh comments import`: imports markers from an NLE as comments.

use std::path::PathBuf;

use api_types::editing::marker_import::{ListedMarker, MarkerList, MarkerOutcome};

use super::timeline_import::read_file;
use crate::client::Client;
use crate::missing::{self, Missing};
use crate::progress::{Bars, print_notice};
use crate::{Error, Shared, table};

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Name or ID of the video that was rendered from the timeline.
    video: String,
    /// Marker file: a marker EDL from Resolve, a text file from Media Composer, a CSV from Premiere
    /// or Reelmesh, FCPXML, or FCP 7 XML. Markers that are already on the video are skipped.
    #[arg(value_name = "FILE")]
    list: PathBuf,
    /// Timeline timecode at the first frame of the video [default: inferred from the file and the
    /// video].
    #[arg(long, value_name = "TIMECODE")]
    start: Option<String>,
    /// Show what would be imported, without changing anything.
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    partial: missing::Args,
}

pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let list = read_file(&args.list)?;
    let client = Client::new(shared)?;
    let video = client.video(&args.video).await?;
    let frames = crate::position::frame_numbers(&video);
    let mut query = vec![("dry_run", args.dry_run.to_string())];
    query.extend(args.start.clone().map(|start| ("start", start)));
    let path = format!("/videos/{}/markers/import", video.id);
    let result: MarkerList = client.post_file(&path, &query, list).await?;
    show(shared, &args, &result, frames.map_or(0, |it| it.first));

    let mut missing = Missing::new(&Bars::new(shared), args.partial);
    for marker in result
        .markers
        .iter()
        .filter(|it| it.outcome == MarkerOutcome::Missed)
    {
        let name = format!("marker {:?}", marker.text);
        missing.add(&name, marker.reason.as_deref().unwrap_or_default());
    }
    missing.check("import", "marker")
}

/// `first` is the number of the video's first frame.
#[expect(clippy::print_stdout, reason = "this is the command line")]
fn show(shared: &Shared, args: &Args, result: &MarkerList, first: i64) {
    if shared.json {
        println!("{}", crate::json!(result));
        return;
    }
    let row = |marker: &ListedMarker| {
        let outcome = match marker.outcome {
            MarkerOutcome::New => "new",
            MarkerOutcome::Known => "exists",
            MarkerOutcome::Missed => "skipped",
        };
        let frame = marker
            .in_frame
            .map(|frame| first.saturating_add_unsigned(frame).to_string());
        let text = marker.text.lines().next().unwrap_or_default().to_owned();
        [
            outcome.to_owned(),
            frame.unwrap_or_default(),
            match &marker.reason {
                Some(reason) => format!("{text} ({reason})"),
                None => text,
            },
        ]
    };
    let rows: Vec<_> = result.markers.iter().map(row).collect();
    table::print(["RESULT", "FRAME", "TEXT"], &rows);
    for warning in &result.warnings {
        print_notice(warning);
    }
    let start = result
        .start
        .as_ref()
        .map(|start| format!(" The video starts at {start} on the timeline."));
    println!(
        "{} {}.{}",
        if args.dry_run {
            "Would create"
        } else {
            "Created"
        },
        table::count(result.new_markers, "comment"),
        start.unwrap_or_default(),
    );
}
