//! `reelmesh fields`: lists, sets, removes and imports the free-form fields of videos.

use api_types::library::video::Video;
use protocol::fields::{Changes, check_name, label};
use reqwest::Method;

use super::field_import;
use crate::client::Client;
use crate::output::print;
use crate::table::printable_lines;
use crate::{Error, Kind, Shared, examples};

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

/// `NAME=VALUE`, or `LABEL (NAME)=VALUE` if the field has a label.
pub(super) fn describe(video: &Video, name: &str, value: &str) -> String {
    match video.field_labels.get(name) {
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
        video = client
            .send_json(Method::PATCH, &path, &changes)
            .await
            .map_err(|error| prefer_invalid_name(error, &changes))?;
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

/// A cluster without labels accepts only names, so an invalid name is a usage error there, even if
/// the cluster has no fields yet.
fn prefer_invalid_name(error: Error, changes: &Changes) -> Error {
    match changes.keys().find_map(|name| check_name(name).err()) {
        Some(invalid) if error.code() == "format_level_too_low" => {
            Error::new(Kind::Usage, invalid.to_string()).hint(error.to_string())
        }
        _ => error,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_invalid_name_is_a_usage_error_in_a_cluster_without_fields() {
        for (name, code, expected) in [
            ("Shot", "format_level_too_low", Kind::Usage),
            ("shot", "format_level_too_low", Kind::Refused),
            ("Shot", "token_unknown", Kind::Refused),
        ] {
            let error = Error::new(Kind::Refused, "refused").coded(code.to_owned());
            let changes = Changes::from([(name.to_owned(), Some("a".to_owned()))]);
            assert_eq!(prefer_invalid_name(error, &changes).kind(), expected);
        }
    }
}
