//! `reelmesh markers`: imports markers from an NLE into a video.

use std::path::PathBuf;

use protocol::http::editing::marker_import::{ListedMarker, MarkerList, MarkerOutcome};

use super::timeline_import::read_file;
use crate::client::Client;
use crate::progress::print_notice;
use crate::{Error, Shared, table};

#[derive(Debug, clap::Subcommand)]
pub(crate) enum Action {
    /// Import markers from a file: an EDL of timeline markers from Resolve, a text file from Media
    /// Composer, a CSV from Premiere, FCPXML, Final Cut Pro 7 XML, or a CSV written by `export`.
    ///
    /// Markers that the video already has are skipped.
    Import(ImportArgs),
}

#[derive(Debug, clap::Args)]
pub(crate) struct ImportArgs {
    /// Id or file name of the video that was rendered from the timeline.
    video: String,
    /// Marker file to import.
    list: PathBuf,
    /// Timeline timecode at the first frame of the video [default: inferred from the file and the
    /// video].
    #[arg(long, value_name = "TIMECODE")]
    start: Option<String>,
    /// Only show what would be created.
    #[arg(long)]
    dry_run: bool,
}

pub(crate) async fn run(shared: &Shared, action: Action) -> Result<(), Error> {
    let Action::Import(args) = action;
    let list = read_file(&args.list)?;
    let client = Client::new(shared)?;
    let video = client.video(&args.video).await?.id;
    let mut query = vec![("dry_run", args.dry_run.to_string())];
    query.extend(args.start.clone().map(|start| ("start", start)));
    let path = format!("/videos/{video}/markers/import");
    let result: MarkerList = client.post_file(&path, &query, list).await?;
    show(shared, &args, &result);
    Ok(())
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
fn show(shared: &Shared, args: &ImportArgs, result: &MarkerList) {
    if shared.json {
        println!("{}", serde_json::json!(result));
        return;
    }
    let row = |marker: &ListedMarker| {
        let outcome = match marker.outcome {
            MarkerOutcome::New => "new",
            MarkerOutcome::Known => "there already",
            MarkerOutcome::Missed => "missed",
        };
        let frame = marker.in_frame.map(|frame| frame.to_string());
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
    table::print(["MARKER", "FRAME", "TEXT"], &rows);
    for remark in &result.remarks {
        print_notice(remark);
    }
    let start = result
        .start
        .as_ref()
        .map(|start| format!(", with the first frame of the video at {start} on the timeline"));
    println!(
        "{} {}{}",
        if args.dry_run {
            "would create"
        } else {
            "created"
        },
        table::count(result.new_markers, "marker"),
        start.unwrap_or_default(),
    );
}
