//! Simulates a viewer who seeks in a long video while the node that renders the segment is lost.

use std::time::Duration;

use catalog::library::video::Status;
use catalog::playback::DeliveryCommand;
use catalog::render::generation::Stage;
use catalog::render::on_demand::{RequestSegment, Stream, Viewer};
use catalog::{Catalog, Command, invariant};
use protocol::cluster::settings::Settings;
use protocol::job::Unit;
use tokio::time::{Instant, sleep, timeout};

use super::cluster::Cluster;
use super::random::Shared;
use super::{PATIENCE, farm, leader_of, propose_with_retry, raise_level, system, world};

const STREAM: Stream = Stream::Video(1);

/// Polls the leader's catalogue until `find` returns a value.
async fn until<T>(cluster: &Cluster, find: impl Fn(&Catalog) -> Option<T>) -> T {
    loop {
        if let Some(found) = leader_of(cluster).await.handle.read(&find) {
            return found;
        }
        sleep(Duration::from_millis(5)).await;
    }
}

async fn seek_and_lose_a_node() {
    let cluster = Cluster::large(&Shared::new(1, false));
    cluster.form(3).await;
    let settings = Settings::default();
    let lease = Duration::from_millis(settings.lease.as_millis());
    propose_with_retry(&cluster, Command::SetSettings { settings }).await;
    raise_level(&cluster).await;
    farm::upload(&cluster, 1).await;
    farm::probe(&cluster, 1).await;
    let video = world::video_id(1);
    let generation = until(&cluster, |catalog| catalog.video(video)?.building).await;
    let holders = until(&cluster, |it| Some(it.video(video)?.copies.clone())).await;
    sleep(Duration::from_secs(3)).await;

    // Viewers keep seeking until a render runs on a node that doesn't hold the only original.
    let mut segment = 5000;
    let lost = loop {
        segment += 100;
        let request = DeliveryCommand::RequestSegment(RequestSegment {
            generation,
            stream: STREAM,
            segment,
            viewer: Viewer(segment.into()),
            prefetch: 0,
            abandoned: Vec::new(),
        });
        let began = Instant::now();
        propose_with_retry(&cluster, Command::Delivery(request)).await;
        let running_on = |catalog: &Catalog| {
            let render = catalog.on_demand_render(generation, STREAM, segment)?;
            let job = catalog.job_of_unit(render.id, Unit::Piece(0))?;
            job.attempt_nodes().next()
        };
        let node = until(&cluster, running_on).await;
        let waited = began.elapsed();
        assert!(waited < Duration::from_millis(500), "{waited:?}");
        if !holders.contains(&node) {
            break node;
        }
    };
    cluster.kill(lost);
    let began = Instant::now();
    let published = |catalog: &Catalog| {
        let render = catalog.on_demand_render(generation, STREAM, segment)?;
        (render.stage == Stage::Published).then_some(())
    };
    until(&cluster, published).await;
    assert!(began.elapsed() < lease, "{:?}", began.elapsed());
    leader_of(&cluster).await.handle.read(|catalog| {
        let status = catalog.video(video).map(|video| video.status);
        assert_eq!(status, Some(Status::Rendering));
        assert_eq!(invariant::check(catalog), []);
    });
}

#[test]
fn a_requested_segment_starts_at_once_and_survives_the_loss_of_its_node() {
    let thread = std::thread::spawn(|| {
        system::seed_this_thread(1);
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_time()
            .start_paused(true)
            .build()
            .expect("a runtime");
        runtime.block_on(async { timeout(PATIENCE, Box::pin(seek_and_lose_a_node())).await })
    });
    thread.join().expect("no panic").expect("in time");
}
