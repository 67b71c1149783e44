//! `reelmesh jobs retry` and `jobs priority` for a video, a card or all failed jobs.

use api_types::job::{ChangedJobs, PrioritiseJobs, RetryJobs};
use protocol::id::{CardId, VideoId};
use protocol::job::Priority;
use serde::Serialize;

use super::jobs::priority_name;
use crate::client::Client;
use crate::client::matching::Accept;
use crate::missing::{self, Missing};
use crate::progress::Bars;
use crate::upload::cards;
use crate::{Error, Shared, output, table};

/// A request is rejected if one of its jobs finishes at that moment, and is then repeated this often.
const CONFLICTS_MAX: u32 = 5;

#[derive(Debug, clap::Args)]
pub(super) struct Selection {
    /// The jobs of the video with this name or ID, instead of one job.
    #[arg(long, value_name = "NAME", conflicts_with = "card")]
    video: Option<String>,
    /// The jobs of the videos on the card with this name or ID.
    #[arg(long, value_name = "NAME")]
    card: Option<String>,
    #[command(flatten)]
    partial: missing::Args,
}

impl Selection {
    async fn find(&self, client: &Client) -> Result<(Option<VideoId>, Option<CardId>), Error> {
        if let Some(name) = &self.video {
            return Ok((Some(client.video(name).await?.id), None));
        }
        let Some(name) = &self.card else {
            return Ok((None, None));
        };
        let card = Box::pin(cards::find(client, name, Accept::AnyCase)).await?;
        Ok((None, Some(card)))
    }
}

pub(super) async fn retry(
    shared: &Shared,
    client: &Client,
    selection: &Selection,
    all: bool,
) -> Result<(), Error> {
    let (video, card) = selection.find(client).await?;
    let request = RetryJobs { video, card, all };
    let counts = change_all(client, "/jobs/retry", &request).await?;

    let text = match counts.changed {
        0 => "No failed jobs to retry.".to_owned(),
        changed => format!("Retrying {}.", table::count(changed, "render")),
    };
    report(shared, counts, &text, selection.partial)
}

pub(super) async fn prioritise(
    shared: &Shared,
    client: &Client,
    selection: &Selection,
    priority: Priority,
) -> Result<(), Error> {
    let (video, card) = selection.find(client).await?;
    let request = PrioritiseJobs {
        video,
        card,
        priority,
    };
    let counts = change_all(client, "/jobs/priority", &request).await?;

    let name = priority_name(priority);
    let text = match counts.changed {
        0 => "No jobs needed a change.".to_owned(),
        changed => format!(
            "Set {} to {name} priority.",
            table::count(changed, "render")
        ),
    };
    report(shared, counts, &text, selection.partial)
}

/// Repeats a request until nothing remains.
async fn change_all(
    client: &Client,
    path: &str,
    request: &impl Serialize,
) -> Result<ChangedJobs, Error> {
    let mut changed = 0;
    let mut conflicts = 0;
    let mut remaining = u64::MAX;

    loop {
        match client.post_json::<ChangedJobs>(path, request).await {
            // Jobs that fail again as fast as they are retried must not keep the command running.
            Ok(counts) if counts.remaining == 0 || counts.remaining >= remaining => {
                return Ok(ChangedJobs {
                    changed: changed + counts.changed,
                    ..counts
                });
            }
            Ok(counts) => {
                changed += counts.changed;
                remaining = counts.remaining;
            }
            Err(error) if error.code() == "wrong_state" && conflicts < CONFLICTS_MAX => {
                conflicts += 1;
            }
            Err(error) => return Err(error),
        }
    }
}

fn report(
    shared: &Shared,
    counts: ChangedJobs,
    text: &str,
    partial: missing::Args,
) -> Result<(), Error> {
    if shared.json {
        output::report(None, crate::json!(counts));
    } else {
        output::report(None, text);
    }

    let mut missing = Missing::new(&Bars::new(shared), partial);
    for (count, reason) in [
        (counts.not_retryable, "A retry can't fix a rejected file."),
        (counts.not_permitted, "You can't edit the project."),
        (counts.remaining, "Its jobs keep failing."),
    ] {
        missing.add_several(count, "render", reason);
    }
    missing.check("change", "render")
}
