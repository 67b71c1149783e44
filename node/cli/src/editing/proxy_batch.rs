//! `reelmesh proxies create --card` and `--bin`: creates a proxy of each video that can have one.

use std::convert::Infallible;

use api_types::editing::file::FileStatus;
use api_types::editing::proxy::{NewProxy, Proxy};
use api_types::estimate::CardProgress;
use api_types::library::video::{Video, VideoStatus};
use protocol::search::MediaKind;
use serde_json::json;

use super::file::{self, ESTIMATE_EVERY, estimate_of};
use super::proxy::describe;
use crate::client::Client;
use crate::library::filter::Filter;
use crate::library::ls;
use crate::missing::{self, Missing};
use crate::progress::{Bars, StatusLine};
use crate::render::estimate;
use crate::{Error, Kind, Shared, output, table};

pub(super) async fn create(
    shared: &Shared,
    client: &Client,
    filter: &Filter,
    new: &NewProxy,
    waits: bool,
    partial: missing::Args,
) -> Result<(), Error> {
    let bars = Bars::new(shared);
    let parameters = Box::pin(filter.parameters(client)).await?;
    let mut videos = Box::pin(find(client, &bars, &parameters, waits)).await?;
    if videos.is_empty() {
        return Err(Error::new(Kind::NotFound, "no videos match"));
    }
    // The scheduler starts with the oldest video.
    videos.sort_by_key(|video| video.created_at);

    let mut missing = Missing::new(&bars, partial);
    let mut proxies = Vec::new();
    for video in &videos {
        let path = format!("/videos/{}/proxies", video.id);
        match client.create::<Proxy>(&path, new).await {
            Ok((proxy, is_new)) => {
                if is_new || proxy.file.status != FileStatus::Ready {
                    output::report(None, describe(shared, &proxy));
                } else {
                    skip(&bars, video, "It already has this proxy.");
                }
                proxies.push(proxy);
            }
            Err(error) if concerns_all(&error) => return Err(error),
            Err(error) if !needs_proxy(video) => skip(&bars, video, &error.to_string()),
            Err(error) => {
                let fields = json!({ "video": video.id });
                missing.add_with(&video.filename, &explain(video, &error), fields);
            }
        }
    }

    if waits {
        let card = parameters.iter().find(|(name, _)| *name == "card");
        let card = card.map(|(_, id)| id.as_str());
        Box::pin(wait(client, &bars, &proxies, card, &mut missing)).await?;
    }
    missing.check("set of proxies", "file")
}

/// Lists the videos. With `waits`, it does so after their analysis, which can join several files
/// into one recording.
async fn find(
    client: &Client,
    bars: &Bars,
    parameters: &[(&'static str, String)],
    waits: bool,
) -> Result<Vec<Video>, Error> {
    loop {
        let videos = ls::find(client, parameters, usize::MAX).await?;
        if !waits || videos.iter().all(|it| it.status != VideoStatus::Probing) {
            return Ok(videos);
        }

        for video in videos {
            match Box::pin(client.analysed(bars, video)).await {
                // A deleted video isn't in the next list.
                Err(error) if error.kind() != Kind::NotFound => return Err(error),
                _ => {}
            }
        }
    }
}

/// Whether the other videos would fail in the same way.
fn concerns_all(error: &Error) -> bool {
    error.kind() == Kind::Unreachable || matches!(error.code(), "preset_not_found" | "forbidden")
}

fn needs_proxy(video: &Video) -> bool {
    use MediaKind::{Audio, Document, Still};
    !matches!(video.kind, Some(Audio | Still | Document))
}

/// Why `video` got no proxy.
fn explain(video: &Video, error: &Error) -> String {
    match (error.code(), video.status) {
        ("video_not_probed", VideoStatus::Failed) => "Its analysis failed.".to_owned(),
        ("video_not_probed", VideoStatus::Probing) => {
            "It isn't analysed yet. Add --wait to wait for that.".to_owned()
        }
        _ => error.to_string(),
    }
}

fn skip(bars: &Bars, video: &Video, reason: &str) {
    let text = table::printable(&format!("Skipped {}: {reason}", video.filename));
    let fields = json!({ "video": video.id, "filename": video.filename, "reason": reason });
    bars.report(&text, "skipped", fields);
}

/// Waits for each proxy in turn, and shows the progress of `card` or else of the proxies.
async fn wait(
    client: &Client,
    bars: &Bars,
    proxies: &[Proxy],
    card: Option<&str>,
    missing: &mut Missing,
) -> Result<(), Error> {
    let status = bars.status_line();
    let mut ready = 0;

    for proxy in proxies {
        let result = tokio::select! {
            result = Box::pin(file::wait(client, bars, proxy.clone(), None)) => result,
            never = Box::pin(show(client, bars, &status, card, ready, proxies)) => match never {},
        };
        match result {
            Ok(_) => ready += 1,
            Err(error) if error.kind() == Kind::Unreachable => {
                return Err(error.hint("the proxies stay queued; run the command again to wait"));
            }
            Err(error) => {
                let fields = json!({ "video": proxy.video_id });
                missing.add_with(&proxy.filename, &error.to_string(), fields);
            }
        }
    }

    drop(status);
    let all = estimate::proxies_ready(ready, ready + missing.count());
    bars.say(&format!("{all} ready"));
    Ok(())
}

/// Keeps the summary on a terminal current.
async fn show(
    client: &Client,
    bars: &Bars,
    status: &StatusLine,
    card: Option<&str>,
    ready: u64,
    proxies: &[Proxy],
) -> Infallible {
    loop {
        if bars.is_watched() {
            status.set(summary(client, card, ready, proxies).await);
        }
        tokio::time::sleep(ESTIMATE_EVERY).await;
    }
}

async fn summary(client: &Client, card: Option<&str>, ready: u64, proxies: &[Proxy]) -> String {
    if let Some(card) = card
        && let Ok(progress) = client
            .fetch::<CardProgress>(&format!("/cards/{card}/progress"), &[])
            .await
        && let Some(line) = estimate::card_line(&progress)
    {
        return line;
    }

    // The last proxy is the last to start.
    let last = match proxies.last() {
        Some(last) => estimate_of(client, last).await,
        None => None,
    };
    let counts = estimate::proxies_ready(ready, proxies.len() as u64);
    estimate::with_estimate(&counts, last.as_ref())
}
