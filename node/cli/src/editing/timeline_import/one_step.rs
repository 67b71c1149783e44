//! `reelmesh clips`: the older form of `reelmesh subclips`, kept for the output of its `import`.

use std::path::PathBuf;

use api_types::editing::subclip::{Cut, CutOutcome, SubclipImport};

use crate::client::Client;
use crate::editing::subclip;
use crate::missing::{self, Missing};
use crate::progress::Bars;
use crate::{Error, Shared, table};

#[derive(Debug, clap::Subcommand)]
pub(crate) enum Action {
    /// Create subclips and markers from a timeline: EDL, FCPXML, FCP 7 XML, OTIO, ALE, or a CSV
    /// exported by Reelmesh.
    ///
    /// Each event becomes a subclip of the video that matches its reel or file name and its
    /// timecodes. This is the older form of `reelmesh subclips import`, which has more options.
    Import(ImportArgs),
    /// List subclips for one video or all videos.
    Ls(subclip::ListArgs),
}

#[derive(Debug, clap::Args)]
pub(crate) struct ImportArgs {
    /// Timeline file to import.
    #[arg(value_name = "FILE")]
    list: PathBuf,
    /// Show the matches, without creating anything.
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    partial: missing::Args,
}

pub(crate) async fn run(shared: &Shared, action: Action) -> Result<(), Error> {
    let args = match action {
        Action::Import(args) => args,
        Action::Ls(args) => return subclip::list(shared, args).await,
    };
    let list = super::read_file(&args.list)?;
    let client = Client::new(shared)?;
    let query = [("dry_run", args.dry_run.to_string())];
    let result: SubclipImport = client.post_file("/clips/import", &query, list).await?;
    show(shared, &args, &result);

    let mut missing = Missing::new(&Bars::new(shared), args.partial);
    for cut in &result.cuts {
        if let Some(reason) = &cut.reason {
            missing.add(&cut.media, reason);
        }
    }
    missing.check("import", "event")
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
fn show(shared: &Shared, args: &ImportArgs, result: &SubclipImport) {
    if shared.json {
        println!("{}", crate::json!(result));
        return;
    }
    let row = |cut: &Cut| {
        let outcome = match cut.outcome {
            CutOutcome::New => "new",
            CutOutcome::Known => table::term("exists", "there already"),
            CutOutcome::Marker => "marker",
            CutOutcome::Missed => table::term("skipped", "missed"),
        };
        let frame = |number: Option<i64>, index: Option<u64>| match number {
            Some(number) => number.to_string(),
            None => index.map_or_else(String::new, |index| index.to_string()),
        };
        let said = cut.reason.clone().or_else(|| cut.name.clone());
        [
            outcome.to_owned(),
            cut.filename.clone().unwrap_or_else(|| cut.media.clone()),
            frame(cut.in_frame_number, cut.in_frame),
            frame(cut.out_frame_number, cut.out_frame),
            said.unwrap_or_default(),
        ]
    };
    let rows: Vec<_> = result.cuts.iter().map(row).collect();
    table::print_released(["CUT", "MEDIA", "IN", "OUT", "NAME"], &rows);
    println!(
        "{} {} and {}",
        if args.dry_run {
            "would create"
        } else {
            "created"
        },
        table::count(result.new_subclips, "subclip"),
        table::count(result.new_markers, "marker"),
    );
}
