//! `reelmesh fields`: lists, sets and removes the free-form fields of a video.

use protocol::fields::{self, Changes};
use protocol::http::library::video::Video;
use reqwest::Method;

use crate::access::users::print;
use crate::client::Client;
use crate::table::printable_lines;
use crate::{Error, Shared};

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Name or ID of the video.
    video: String,
    /// Fields to add or change. An empty value removes the field.
    #[arg(value_name = "NAME=VALUE", value_parser = fields::parse)]
    set: Vec<(String, String)>,
    /// Remove a field. Can be repeated.
    #[arg(long, value_name = "NAME", value_parser = parse_name)]
    remove: Vec<String>,
}

fn parse_name(name: &str) -> Result<String, fields::Error> {
    fields::check_name(name).map(|()| name.to_owned())
}

pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let client = Client::new(shared)?;
    let mut video: Video = client.video(&args.video).await?;
    let removed = args.remove.into_iter().map(|name| (name, None));
    let set = (args.set.into_iter()).map(|(name, value)| (name, Some(value)));
    let changes: Changes = removed.chain(set).collect();
    if !changes.is_empty() {
        let path = format!("/videos/{}/fields", video.id);
        video = client.send_json(Method::PATCH, &path, &changes).await?;
    }
    print(shared, &video.fields, || {
        let mut lines: Vec<String> = (video.fields.iter())
            .map(|(name, value)| format!("{name}={value}"))
            .collect();
        if lines.is_empty() {
            lines.push(format!("{} has no fields.", video.filename));
        }
        printable_lines(&lines)
    });
    Ok(())
}
