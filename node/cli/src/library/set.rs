//! `reelmesh set`: sets the rating, description and first frame number of videos.

use api_types::library::video::{Video, VideoChange};
use reqwest::Method;

use super::outcomes::Outcomes;
use crate::client::Client;
use crate::output::print;
use crate::table::printable;
use crate::{Error, Shared};

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Names or IDs of the videos.
    #[arg(required = true, value_name = "VIDEO")]
    videos: Vec<String>,
    /// Star rating from 1 to 5, or 0 to remove the rating.
    #[arg(long, value_name = "STARS", required_unless_present_any = ["description", "first_frame"], value_parser = clap::value_parser!(u8).range(..=5))]
    rating: Option<u8>,
    /// Searchable description. An empty text removes it.
    #[arg(long, value_name = "TEXT")]
    description: Option<String>,
    /// Number of the first frame, such as 1001, or 0 to remove it. Comments and subclips stay on
    /// their frames.
    #[arg(
        long,
        visible_alias = "start-frame",
        value_name = "NUMBER",
        allow_negative_numbers = true
    )]
    first_frame: Option<i32>,
}

pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let client = Client::new(shared)?;
    let change = VideoChange {
        filename: None,
        rating: args.rating,
        description: args.description,
        first_frame_number: args.first_frame,
    };
    let mut outcomes = Outcomes::new(shared, args.videos.len());
    for name in &args.videos {
        let updated = async {
            let path = format!("/videos/{}", client.video(name).await?.id);
            client
                .send_json::<Video>(Method::PATCH, &path, &change)
                .await
        };
        if let Some(video) = outcomes.check(name, updated.await)? {
            print(shared, &video, || {
                printable(&format!("Updated {}.", video.filename))
            });
        }
    }
    outcomes.finish()
}
