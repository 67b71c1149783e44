//! `reelmesh stringouts render`: renders a string-out, then downloads it or saves it as a video.

use std::path::{Path, PathBuf};
use std::time::Duration;

use api_types::editing::stringout::Stringout;
use api_types::editing::subclip::SubclipStatus;
use api_types::library::video::Video;

use super::{find, warnings};
use crate::client::Client;
use crate::client::matching::Accept;
use crate::editing::format;
use crate::editing::subclip::print_warnings;
use crate::missing::{self, Missing};
use crate::output::{self, Part};
use crate::progress::{Bars, Progress};
use crate::{Error, Kind, Shared, table};

/// Time between two polls. Each response lists all items.
const POLL: Duration = Duration::from_millis(500);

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
    let (file, path) = (
        args.output.as_deref(),
        format!("/stringouts/{}", stringout.id),
    );
    // Fail before rendering if the file can't be written.
    let part = file.map(|file| Part::named(file, args.force)).transpose()?;
    let bars = Bars::for_output(shared, file.unwrap_or_else(|| Path::new(".")));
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
        stringout.status,
        SubclipStatus::Virtual | SubclipStatus::Failed
    ) {
        stringout = client.post_json(&format!("{path}/render"), &()).await?;
    }
    if stringout.status != SubclipStatus::Ready {
        format::print_expected(shared, stringout.format.as_ref());
    }
    let printed = warnings(&stringout);
    print_warnings(&stringout.name, &printed);
    let progress = Progress::new(
        &bars,
        Path::new(&stringout.name),
        &table::printable(&stringout.name),
        1000,
    );
    let rendered = wait(client, stringout, &progress).await;
    progress.clear();
    let stringout = rendered?;
    format::print(shared, stringout.format.as_ref());
    let mut added = warnings(&stringout);
    added.retain(|warning| !printed.contains(warning));
    print_warnings(&stringout.name, &added);
    let say = |text: String| {
        if !shared.json {
            output::report(file, text);
        }
    };
    say(format!("Rendered string-out {:?}.", stringout.name));
    if let Some((mut part, file)) = part.zip(file) {
        client
            .download(&format!("{path}/download"), &mut part)
            .await?;
        part.commit()?;
        say(format!("Downloaded to {}.", output::name(file)));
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
        let value = crate::json!({ "stringout": stringout, "file": file, "video": video });
        output::report(file, value);
    }
    Ok(())
}

async fn wait(
    client: &Client,
    mut stringout: Stringout,
    progress: &Progress,
) -> Result<Stringout, Error> {
    let path = format!("/stringouts/{}", stringout.id);
    loop {
        let stage = match stringout.status {
            SubclipStatus::Ready => return Ok(stringout),
            SubclipStatus::Queued => "queued",
            SubclipStatus::Rendering => "rendering",
            SubclipStatus::Failed | SubclipStatus::Virtual => {
                let changed =
                    || "the string-out was changed while it was being rendered".to_owned();
                let message = stringout.error.map_or_else(changed, |error| error.message);
                return Err(Error::new(Kind::Failed, message));
            }
        };
        progress.waiting(
            stage,
            stringout.progress_permille,
            &stringout.waiting_because,
        );
        tokio::time::sleep(POLL).await;
        stringout = client.fetch_with_retry(&path, &[]).await?;
    }
}
