//! `reelmesh fields import`: imports the fields of videos from a CSV or an ALE.

use std::path::PathBuf;

use api_types::library::field_import::{FieldImport, FieldImportOutcome, FieldImportRow};

use crate::access::projects::find_project;
use crate::client::Client;
use crate::client::places::Places;
use crate::editing::timeline_import::read_file;
use crate::missing::{self, Missing};
use crate::output::print;
use crate::progress::{Bars, print_notice};
use crate::{Error, Shared, table};

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// A CSV or an ALE with a column such as Name, File, Shot, Reel, Folder or Video ID.
    file: PathBuf,
    /// Only match videos in this project.
    #[arg(long, value_name = "NAME")]
    project: Option<String>,
    /// Import only these columns, separated by commas. HEADING=FIELD also chooses the field's name.
    #[arg(long, value_name = "HEADINGS")]
    columns: Vec<String>,
    /// Apply a row that matches several videos, such as the versions of a shot, to all of them.
    #[arg(long)]
    all_matches: bool,
    /// Show the matches, without changing anything.
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    partial: missing::Args,
}

pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let file = read_file(&args.file)?;
    let client = Client::new(shared)?;
    let mut query = vec![
        ("dry_run", args.dry_run.to_string()),
        ("all_matches", args.all_matches.to_string()),
        ("columns", args.columns.join(",")),
    ];
    if let Some(name) = &args.project {
        query.push(("project", find_project(&client, name).await?.id.to_string()));
    }
    let result: FieldImport = client.post_file("/fields/import", &query, file).await?;
    if !shared.json {
        let videos = result.rows.iter().flat_map(|it| &it.videos);
        let videos = videos
            .map(|it| (it.video_id, it.filename.as_str()))
            .collect();
        let places = Places::fetch(&client, videos).await;
        let rows: Vec<_> = result
            .rows
            .iter()
            .map(|it| row(it, &result, &places))
            .collect();
        table::print(["ROW", "RESULT", "SOURCE", "MATCH", "DETAILS"], &rows);
        for warning in &result.warnings {
            print_notice(&table::printable(warning));
        }
    }
    print(shared, &result, || summary(&result, args.dry_run));

    let mut missing = Missing::new(&Bars::new(shared), args.partial);
    for row in &result.rows {
        if let Some(reason) = &row.reason {
            missing.add(&format!("row {} ({})", row.row, row.name), reason);
        }
    }
    missing.check("import", "row")
}

fn row(row: &FieldImportRow, import: &FieldImport, places: &Places) -> [String; 5] {
    let outcome = match row.outcome {
        FieldImportOutcome::Unmatched => "unmatched",
        FieldImportOutcome::Ambiguous => "ambiguous",
        FieldImportOutcome::Invalid => "invalid",
        FieldImportOutcome::Unchanged => "unchanged",
        FieldImportOutcome::Changed => "changed",
    };
    let videos = row.videos.iter();
    let videos: Vec<String> = videos
        .map(|it| places.name(it.video_id, &it.filename))
        .collect();
    let values = row.values.iter().map(|(name, value)| {
        let column = import
            .columns
            .iter()
            .find(|it| it.field.as_ref() == Some(name));
        let shown = column.map_or(name.as_str(), |it| it.heading.as_str());
        match row.videos.iter().find_map(|it| it.replaced.get(name)) {
            Some(old) => format!("{shown}={value} (was {old})"),
            None => format!("{shown}={value}"),
        }
    });
    let values: Vec<String> = values.collect();
    [
        row.row.to_string(),
        outcome.to_owned(),
        row.name.clone(),
        videos.join(", "),
        row.reason.clone().unwrap_or_else(|| values.join(", ")),
    ]
}

fn summary(result: &FieldImport, is_dry_run: bool) -> String {
    let count = |is_counted: fn(&FieldImportRow) -> bool| {
        result.rows.iter().filter(|row| is_counted(row)).count() as u64
    };
    let invalid = count(|row| row.outcome == FieldImportOutcome::Invalid);
    if invalid > 0 {
        let rows = table::count(invalid, "invalid row");
        return format!(
            "The import would fail because of {rows}. Correct the file, or choose the columns with --columns."
        );
    }
    let videos = table::count(result.changed_videos, "video");
    let skipped = table::count(count(|row| row.reason.is_some()), "row");
    if is_dry_run {
        format!("Would change {videos} and skip {skipped}.")
    } else {
        format!("Changed {videos} and skipped {skipped}.")
    }
}
