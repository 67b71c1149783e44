//! Measures the time from the end of an upload to the final playlists, on workers that start with
//! the end of the upload.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, timeout};

use super::{Farm, simulate};
use crate::tell;

/// Returns the time until a video of `minutes` is complete, and prints the timeline.
fn time_to_complete(minutes: u64, workers: u64) -> Duration {
    simulate(1, async move |farm: Arc<Farm>| {
        let token = farm.create_token(0).await;
        let start = Instant::now();
        farm.upload(1, minutes * 60).await;
        for number in 0..workers {
            tokio::spawn(Arc::clone(&farm).run_worker(number, token));
        }
        let ready = timeout(Duration::from_mins(5), farm.wait_until_ready(1)).await;
        let took = start.elapsed();
        let (jobs, table) = (
            farm.timeline.count("publish unit"),
            farm.timeline.table(start),
        );
        tell(&format!(
            "{minutes} minutes of 1080p30 on {workers} workers: {jobs} units in {took:.1?}\n{table}"
        ));
        assert!(ready.is_ok(), "the video is not complete");
        assert!(
            farm.timeline.count("send result") > jobs / 2,
            "the pool did most of the work"
        );
        took
    })
}

/// A tenth of the full size, with the same load on each worker.
#[test]
fn six_minutes_are_complete_within_30_s_on_30_workers() {
    let took = time_to_complete(6, 30);
    assert!(took <= Duration::from_secs(30), "{took:?}");
}

#[test]
#[ignore = "takes too long for every run: make long-test ONLY=pool-hour"]
fn an_hour_is_complete_within_60_s_on_300_workers() {
    let took = time_to_complete(60, 300);
    assert!(took <= Duration::from_mins(1), "{took:?}");
}
