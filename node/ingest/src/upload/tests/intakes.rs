//! Tests of uploads that carry an intake.

use catalog::Command;
use catalog::command::AssignJob;
use node_storage::blob::fixture::{announce, propose};
use protocol::failure::FailureClass;
use protocol::upload::{Detect, Intake};
use testkit::commands::fail_job;
use testkit::world::{at_ms, failure};

use super::*;

fn from(folder: &str) -> Intake {
    Intake {
        source_folder: folder.to_owned(),
        detect: Detect::ALL,
        ..Default::default()
    }
}

async fn send(node: &Node, path: &std::path::Path, folder: &str, is_fresh: bool) -> Finished {
    let mut source = Source::open(path).unwrap().unwrap();
    source.intake = Some(Box::new(from(folder)));
    let options = upload_client::Begin {
        is_fresh,
        is_here: false,
    };

    let connection = node.connect().await;
    upload_client::upload(&connection, &Arc::new(source), options, |_| {})
        .await
        .unwrap()
}

#[tokio::test]
async fn the_source_decides_what_is_a_duplicate_and_the_resume_key_does_not() {
    let world = World::new();
    let node = world.start();
    let (path, hash) = world.file("a.mov", 100);

    let first = send(&node, &path, "/show/ep01", false).await;
    let second = send(&node, &path, "/show/ep02", false).await;
    assert!(second.video != first.video && !second.was_there);

    let again = send(&node, &path, "/show/ep02", true).await;
    assert!(again.was_sent && again.was_there);
    assert_eq!(again.video, second.video);

    let intake = from("show/ep02");
    let adopted = node
        .handle
        .adopt(Caller::Node, hash, 100, "a.mov", None, Some(&intake));
    assert_eq!(Box::pin(adopted).await.unwrap(), Some((second.video, true)));
    node.stop().await;
}

#[tokio::test]
async fn a_finished_upload_is_not_resumed_once_its_video_has_failed() {
    let world = World::new();
    propose(&world.catalogue, announce(NodeId(1), "")).await;
    let node = world.start();
    let (path, _) = world.file("a.mov", 100);
    let first = send(&node, &path, "/show", false).await;
    assert_eq!(send(&node, &path, "/show", false).await.video, first.video);

    let probe = world
        .catalogue
        .read(|all| all.jobs().next().map(|job| (job.id, job.epoch)));
    let (job, epoch) = probe.unwrap();
    let assign = AssignJob::new(job, NodeId(1), at_ms(15_000));
    propose(&world.catalogue, Command::AssignJob(assign)).await;
    let fail = fail_job(job, epoch + 1, NodeId(1), failure(FailureClass::Input));
    propose(&world.catalogue, fail).await;

    let second = send(&node, &path, "/show", false).await;
    assert!(second.video != first.video && !second.was_there);
    assert_eq!(world.catalogue.read(|all| all.videos().count()), 2);
    node.stop().await;
}
