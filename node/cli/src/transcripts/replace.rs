//! `reelmesh transcripts replace`: finds and replaces text in a transcript, or undoes that.

use std::mem;
use std::path::{Path, PathBuf};

use api_types::library::video::Video;
use api_types::transcript::{TranscriptReplacement, TranscriptText};
use reqwest::Method;

use super::text::{Selection, timecode};
use crate::client::Client;
use crate::editing::timeline_import::read_file;
use crate::output::print;
use crate::{Error, Kind, Shared, table};

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    #[command(flatten)]
    selection: Selection,
    /// Text to find.
    #[arg(required_unless_present = "undo")]
    find: Option<String>,
    /// New text. An empty text deletes the matches.
    #[arg(required_unless_present = "undo")]
    replacement: Option<String>,
    /// Distinguish upper and lower case.
    #[arg(long)]
    match_case: bool,
    /// Also match inside words.
    #[arg(long)]
    partial_words: bool,
    /// Show the result without changing anything.
    #[arg(long)]
    dry_run: bool,
    /// Undo the replacement whose `--json` output is in this file.
    #[arg(long, value_name = "FILE", conflicts_with_all = ["find", "match_case", "partial_words"])]
    undo: Option<PathBuf>,
}

pub(super) async fn run(shared: &Shared, client: &Client, args: Args) -> Result<(), Error> {
    let (video, path) = args.selection.locate(client).await?;
    let plan: TranscriptReplacement = if let Some(file) = &args.undo {
        read_reversed(file)?
    } else {
        let query = [
            ("find", args.find.unwrap_or_default()),
            ("replace", args.replacement.unwrap_or_default()),
            ("match_case", args.match_case.to_string()),
            ("partial_words", args.partial_words.to_string()),
        ];
        client.fetch(&format!("{path}/replacement"), &query).await?
    };

    if !args.dry_run && plan.matches > 0 {
        let path = format!("/videos/{}/transcripts/{}", video.id, plan.transcript);
        let _text: TranscriptText = client.send_json(Method::PATCH, &path, &plan.change).await?;
    }

    let verb = if args.dry_run {
        "Would change"
    } else {
        "Changed"
    };
    print(shared, &plan, || describe(&video, &plan, verb));
    Ok(())
}

/// Reads a saved replacement, and returns the one that undoes it.
fn read_reversed(file: &Path) -> Result<TranscriptReplacement, Error> {
    let parsed = serde_json::from_slice::<TranscriptReplacement>(&read_file(file)?);
    let mut plan = parsed.map_err(|error| {
        let message = format!("{} is not a saved replacement: {error}", file.display());
        Error::new(Kind::Usage, message)
            .hint("use the output of `reelmesh transcripts replace --json`")
    })?;

    mem::swap(&mut plan.change, &mut plan.undo);
    plan.skipped_cues = 0;
    Ok(plan)
}

fn describe(video: &Video, plan: &TranscriptReplacement, verb: &str) -> String {
    let mut lines = Vec::new();
    // `undo` expects the resulting texts. `change` lacks them where it only discards a correction.
    for cue in &plan.undo.cues {
        let text = cue.expected_text.as_deref().unwrap_or_default();
        lines.push(format!("{}  {text}", timecode(video, cue.start_ms)));
    }

    lines.push(format!(
        "{verb} {}.",
        table::count(plan.matches, "occurrence")
    ));
    if plan.skipped_cues > 0 {
        let skipped = table::count(plan.skipped_cues, "subtitle");
        lines.push(format!(
            "Skipped {skipped} with too much text for a correction."
        ));
    }
    table::printable_lines(&lines)
}
