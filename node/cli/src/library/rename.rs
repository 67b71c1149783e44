//! `reelmesh rename`: renames a video.

use api_types::library::video::{Video, VideoChange};
use reqwest::Method;

use crate::client::Client;
use crate::output::print;
use crate::table::printable;
use crate::{Error, Shared};

#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:\n  reelmesh rename A001C003.mov interview.mov")]
pub(crate) struct Args {
    /// Name or ID of the video.
    video: String,
    /// New name, including the file extension.
    new_name: String,
}

pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let client = Client::new(shared)?;
    let old = client.video(&args.video).await?;
    let change = VideoChange {
        filename: Some(args.new_name),
        ..VideoChange::default()
    };
    let path = format!("/videos/{}", old.id);
    let new: Video = client.send_json(Method::PATCH, &path, &change).await?;
    print(shared, &new, || {
        printable(&format!("Renamed {} to {}.", old.filename, new.filename))
    });
    Ok(())
}
