//! `reelmesh proxies create --card` and `--bin`: creates a proxy of each video that can have one.

use std::time::Duration;

use api_types::editing::proxy::{NewProxy, Proxy, ProxyStatus};
use api_types::estimate::CardProgress;
use api_types::library::video::Video;
use serde_json::json;

use super::proxy::{describe, estimate_of};
use crate::client::Client;
use crate::library::filter::Filter;
use crate::library::ls;
use crate::library::outcomes::Outcomes;
use crate::progress::Bars;
use crate::render::estimate;
use crate::{Error, Kind, Shared, output, table};

/// Time between two polls of the proxy that is waited for.
const POLL: Duration = Duration::from_secs(1);

pub(super) async fn create(
    shared: &Shared,
    client: &Client,
    filter: &Filter,
    new: &NewProxy,
    waits: bool,
) -> Result<(), Error> {
    let parameters = Box::pin(filter.parameters(client)).await?;
    let mut videos = Box::pin(ls::find(client, &parameters, usize::MAX)).await?;
    if videos.is_empty() {
        return Err(Error::new(Kind::NotFound, "no videos match"));
    }
    // The scheduler starts with the oldest video.
    videos.sort_by_key(|video| video.created_at);

    let bars = Bars::new(shared);
    let mut outcomes = Outcomes::new(shared, videos.len());
    let mut proxies = Vec::new();
    for video in &videos {
        let path = format!("/videos/{}/proxies", video.id);
        match client.create::<Proxy>(&path, new).await {
            Ok((proxy, true)) => {
                output::report(None, describe(shared, &proxy));
                proxies.push(proxy);
            }
            Ok((proxy, false)) => {
                skip(&bars, video, "It already has this proxy.");
                proxies.push(proxy);
            }
            Err(error) if error.code() == "preset_not_found" => return Err(error),
            Err(error) if error.code() == "video_not_probed" && video.error.is_some() => {
                skip(&bars, video, "Its analysis failed.");
            }
            Err(error) if is_unsuitable(&error) => skip(&bars, video, &error.to_string()),
            Err(error) => {
                outcomes.check::<()>(&video.filename, Err(error))?;
            }
        }
    }

    if waits {
        let card = parameters.iter().find(|(name, _)| *name == "card");
        let card = card.map(|(_, id)| id.as_str());
        Box::pin(wait(client, &bars, &proxies, card, &mut outcomes)).await?;
    }
    outcomes.finish()
}

/// Whether the video can't have the proxy, for example because it is a still or isn't analysed yet.
fn is_unsuitable(error: &Error) -> bool {
    error.kind() == Kind::Usage || matches!(error.code(), "wrong_state" | "video_not_probed")
}

fn skip(bars: &Bars, video: &Video, reason: &str) {
    bars.say(&table::printable(&format!(
        "Skipped {}: {reason}",
        video.filename
    )));
    let fields = json!({ "video": video.id, "filename": video.filename, "reason": reason });
    bars.event("skipped", fields);
}

/// Waits for each proxy in turn, and shows the progress of `card` or else of the proxies.
async fn wait(
    client: &Client,
    bars: &Bars,
    proxies: &[Proxy],
    card: Option<&str>,
    outcomes: &mut Outcomes,
) -> Result<(), Error> {
    let status = bars.status_line();
    let mut ready = 0;

    for Proxy { id, filename, .. } in proxies {
        let result = loop {
            let path = format!("/proxies/{id}");
            let proxy = match client.fetch_with_retry::<Proxy>(&path, &[]).await {
                Ok(proxy) => proxy,
                Err(error) if error.kind() == Kind::Unreachable => {
                    return Err(
                        error.hint("the proxies stay queued; run the command again to wait")
                    );
                }
                Err(error) => break Err(error),
            };
            match proxy.status {
                ProxyStatus::Ready => break Ok(()),
                ProxyStatus::Failed => break Err(super::proxy::failure(proxy)),
                ProxyStatus::Queued | ProxyStatus::Rendering => {}
            }

            bars.waiting(filename, proxy.progress_permille, &proxy.waiting_because);
            if bars.is_watched() {
                status.set(Box::pin(summary(client, card, ready, proxies)).await);
            }
            tokio::time::sleep(POLL).await;
        };
        let finished = bars.suspend(|| outcomes.check(filename, result))?;
        ready += u64::from(finished.is_some());
    }

    drop(status);
    let all = estimate::proxies_ready(ready, proxies.len() as u64);
    bars.say(&format!("{all} ready"));
    Ok(())
}

async fn summary(client: &Client, card: Option<&str>, ready: u64, proxies: &[Proxy]) -> String {
    // Older nodes don't report a card's progress.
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
