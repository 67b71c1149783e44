//! `reelmesh stringouts render`: renders a string-out, then downloads it or saves it as a video.

use std::path::{Path, PathBuf};

use api_types::editing::file::FileStatus;
use api_types::library::video::Video;

use super::find;
use crate::client::Client;
use crate::client::matching::Accept;
use crate::editing::file::{self, Download, Rendered as _};
use crate::missing::{self, Missing};
use crate::output;
use crate::progress::Bars;
use crate::{Error, Shared};

#[derive(Debug, clap::Args)]
pub(super) struct Args {
    /// Name or ID of the string-out.
    stringout: String,
    /// Download the MP4 to this file.
    #[arg(short, long, value_name = "FILE")]
    output: Option<PathBuf>,
    /// Replace an existing file.
    #[arg(long, requires = "output")]
    force: bool,
    /// Save the result as a new video in the string-out's project.
    #[arg(long)]
    as_video: bool,
    #[command(flatten)]
    partial: missing::Args,
}

pub(super) async fn run(shared: &Shared, client: &Client, args: Args) -> Result<(), Error> {
    let mut stringout = find(client, &args.stringout, Accept::Partial).await?;
    let (output, path) = (args.output.as_deref(), stringout.path());
    let download = output
        .map(|it| Download::open(it, args.force))
        .transpose()?;
    let bars = Bars::for_output(shared, output.unwrap_or_else(|| Path::new(".")));
    let mut missing = Missing::new(&bars, args.partial);
    for (item, number) in stringout.items.iter().zip(1..) {
        if item.source.is_none() {
            let reason = "Its video is unavailable, so it is rendered as a black and silent gap.";
            missing.add(&format!("item {number}"), reason);
        }
    }
    missing.check("string-out", "item")?;

    // Rendering needs a permission that downloading doesn't.
    if matches!(
        stringout.file.status,
        FileStatus::Virtual | FileStatus::Failed
    ) {
        stringout = client.post_json(&format!("{path}/render"), &()).await?;
    }
    let stringout = Box::pin(file::follow(shared, client, &bars, stringout)).await?;

    let say = |text: String| {
        if !shared.json {
            output::report(output, text);
        }
    };
    say(format!("Rendered string-out {:?}.", stringout.name));
    let mut saved = None;
    if let Some(download) = download {
        let path = saved.insert(download.save(client, &stringout).await?);
        file::report_saved(shared, path, None);
    }
    let mut video = None;
    if args.as_video {
        let saved: Video = client.post_json(&format!("{path}/video"), &()).await?;
        say(format!(
            "Saved as video {:?} ({}).",
            saved.filename, saved.id
        ));
        video = Some(saved);
    }
    if shared.json {
        let value = crate::json!({ "stringout": stringout, "file": saved, "video": video });
        output::report(output, value);
    }
    Ok(())
}
