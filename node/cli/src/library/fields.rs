//! `reelmesh fields`: lists, sets, removes and imports the free-form fields of videos.

use protocol::fields::{Changes, label};
use protocol::http::library::video::Video;
use reqwest::Method;

use super::field_import;
use crate::access::users::print;
use crate::client::Client;
use crate::table::{self, printable_lines};
use crate::{Error, Shared, examples};

#[derive(Debug, clap::Args)]
#[command(subcommand_negates_reqs = true, disable_help_subcommand = true)]
pub(crate) struct Args {
    #[command(subcommand)]
    action: Option<Action>,
    /// Name or ID of the video.
    #[arg(required = true)]
    video: Option<String>,
    /// Fields to add or change, by name or label. An empty value removes the field.
    #[arg(value_name = "NAME=VALUE", value_parser = label::parse_pair)]
    set: Vec<(String, String)>,
    /// Remove a field. Can be repeated.
    #[arg(long, value_name = "NAME", value_parser = label::parse)]
    remove: Vec<String>,
    /// Set a field's display label. An empty label removes it. Can be repeated.
    #[arg(long = "label", value_name = "NAME=LABEL", value_parser = protocol::fields::parse)]
    labels: Vec<(String, String)>,
}

#[derive(Debug, clap::Subcommand)]
enum Action {
    /// Import the fields of many videos from a CSV or an ALE.
    ///
    /// Rows that match no video, or several, are listed and skipped. An empty cell leaves its field
    /// unchanged.
    #[command(after_help = examples!("fields import day04.ale --dry-run", "fields import shots.csv --project Coast --columns Artist,Status=state"))]
    Import(field_import::Args),
}

/// `NAME=VALUE`, or on a terminal `LABEL (NAME)=VALUE` if the field has a label.
pub(super) fn describe(video: &Video, name: &str, value: &str) -> String {
    match video
        .field_labels
        .get(name)
        .filter(|_| table::is_terminal())
    {
        Some(label) => format!("{label} ({name})={value}"),
        None => format!("{name}={value}"),
    }
}

pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    if let Some(Action::Import(args)) = args.action {
        return Box::pin(field_import::run(shared, args)).await;
    }
    let client = Client::new(shared)?;
    let name = args.video.expect("it is required without a subcommand");
    let mut video: Video = client.video(&name).await?;
    let removed = args.remove.into_iter().map(|name| (name, None));
    let set = args
        .set
        .into_iter()
        .map(|(name, value)| (name, Some(value)));
    let changes: Changes = removed.chain(set).collect();
    if !args.labels.is_empty() {
        let labels: label::FieldLabels = args.labels.into_iter().collect();
        let body = serde_json::json!({ "videos": [video.id], "fields": changes, "labels": labels });
        client.change(Method::PATCH, "/fields", &body).await?;
        video = client.video(&video.id.to_string()).await?;
    } else if !changes.is_empty() {
        let path = format!("/videos/{}/fields", video.id);
        video = client.send_json(Method::PATCH, &path, &changes).await?;
    }
    print(shared, &video.fields, || {
        let mut lines: Vec<String> = video
            .fields
            .iter()
            .map(|(name, value)| describe(&video, name, value))
            .collect();
        if lines.is_empty() {
            lines.push(format!("{} has no fields.", video.filename));
        }
        printable_lines(&lines)
    });
    Ok(())
}
