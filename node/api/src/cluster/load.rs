//! Records the load of the cluster for the last 24 hours, in this node's memory.

use std::collections::VecDeque;
use std::convert::Infallible;
use std::time::Duration;

use api_types::Page;
use api_types::estimate::LoadSample;
use axum::extract::State;
use node_base::runtime::now;
use parking_lot::Mutex;
use protocol::time::Span;
use tokio_util::sync::CancellationToken;

use crate::render::estimate::Estimator;
use crate::server::extract::Json;
use crate::state::Api;

const SAMPLE_EVERY: Duration = Duration::from_mins(5);
/// Right after a start, the other nodes haven't reported yet, and would count as offline.
const FIRST_SAMPLE_AFTER: Duration = Duration::from_secs(20);
const KEPT_FOR: Span = Span::from_secs(24 * 3600);

/// The samples, oldest first.
#[derive(Debug, Default)]
pub(crate) struct History(Mutex<VecDeque<LoadSample>>);

impl History {
    fn push(&self, sample: LoadSample) {
        let mut samples = self.0.lock();
        // A clock that was set back leaves samples in the future.
        samples.retain(|old| old.at <= sample.at && sample.at.since(old.at) <= KEPT_FOR);
        samples.push_back(sample);
    }
}

/// Takes samples until `shutdown`.
pub async fn run(api: Api, shutdown: CancellationToken) {
    let round = || async {
        sample(&api).await;
        Ok::<(), Infallible>(())
    };
    let work = async {
        tokio::time::sleep(FIRST_SAMPLE_AFTER).await;
        health::repeat("load history", SAMPLE_EVERY, round).await;
    };
    shutdown.run_until_cancelled(work).await;
}

pub(crate) async fn sample(api: &Api) {
    let estimator = Estimator::of(api).await;
    let outlook = &estimator.outlook;
    let estimate = estimator.body(outlook.of_queue(None));

    api.transient.load_history.push(LoadSample {
        at: now(),
        slots: outlook.slots,
        slots_busy: outlook.slots_busy,
        backlog_s: estimate.map_or(Some(0), |estimate| estimate.seconds_left),
    });
}

/// Get the load of the cluster in the last 24 hours
///
/// There is a sample about every five minutes, oldest first. Each node keeps its own samples in
/// memory, so they start again when it restarts.
#[utoipa::path(get, path = "/api/v1/queue/history", tag = "nodes",
    responses((status = 200, body = Page<LoadSample>)))]
pub(crate) async fn get_queue_history(State(api): State<Api>) -> Json<Page<LoadSample>> {
    let samples = api.transient.load_history.0.lock().clone();
    Json(Page::of_all(samples.into()))
}

#[cfg(test)]
mod tests {
    use protocol::time::Timestamp;

    use super::*;

    #[test]
    fn samples_are_kept_for_a_day() {
        let history = History::default();
        for hour in 0..30 {
            history.push(LoadSample {
                at: Timestamp::from_millis(hour * 3_600_000),
                slots: 2,
                slots_busy: 1,
                backlog_s: Some(0),
            });
        }
        let samples = history.0.lock();
        assert_eq!(samples.len(), 25);
        assert_eq!(samples[0].at, Timestamp::from_millis(5 * 3_600_000));
    }
}
