//! Tests of jobs.

use api_types::Page;
use api_types::editing::subclip::Subclip;
use api_types::job::{Job, JobState, RenderedAgain};
use api_types::library::video::Video;
use catalog::Command;
use catalog::access::caller::Caller;
use catalog::library::in_place::{FoundFile, FoundFiles, InPlaceCommand};
use catalog::render::scheduler::PUBLISHING_TASK;
use protocol::cluster::alert::Alert;
use protocol::cluster::node_status::{NodeProblem, ProblemKind, StatusReport};
use protocol::media::Lazy;
use protocol::time::Timestamp;
use protocol::upload::FileState;
use testkit::commands;

use super::*;

#[tokio::test]
async fn jobs_are_listed_retried_and_cancelled() {
    let node = Node::new().await;
    let (id, _) = fixture::probed(&node.catalog, 1, "a.mov", ORIGINAL).await;
    let page: Page<Job> = node
        .get(&format!("/api/v1/jobs?video={id}&state=waiting"))
        .await
        .json();
    assert!(!page.items.is_empty());
    for job in &page.items {
        assert_eq!(
            (job.state, job.filename.as_str()),
            (JobState::Waiting, "a.mov")
        );
        assert!(!job.waiting_because.is_empty(), "{job:?}");
    }
    let mut seen = Vec::new();
    let mut cursor = String::new();
    loop {
        let page: Page<Job> = node
            .get(&format!("/api/v1/jobs?limit=1{cursor}"))
            .await
            .json();
        seen.extend(page.items.iter().map(|job| job.id));
        match page.next_cursor {
            Some(next) => cursor = format!("&cursor={next}"),
            None => break,
        }
    }
    assert_eq!(seen.len(), page.items.len() + 1, "the probe, too");
    let job = &page.items[0];
    let cancelled: Job = node
        .call(
            Method::POST,
            &format!("/api/v1/jobs/{}/cancel", job.id),
            &[],
            "",
        )
        .await
        .json();
    assert_eq!(cancelled.state, JobState::Cancelled);
    assert_eq!(
        cancelled.cancellation.unwrap(),
        "The other unfinished playback jobs of a.mov were cancelled too, and the video is marked as failed. Retry one of its jobs to resume them all."
    );
    let retried: Job = node
        .call(
            Method::POST,
            &format!("/api/v1/jobs/{}/retry", job.id),
            &[],
            "",
        )
        .await
        .json();
    assert_eq!(retried.state, JobState::Waiting);
    let again = node
        .call(
            Method::POST,
            &format!("/api/v1/jobs/{}/retry", job.id),
            &[],
            "",
        )
        .await;
    assert!(again.status.is_success() || again.status == StatusCode::CONFLICT);
}

/// Cancels the queued job of `video` that `select` accepts, and checks that this removes it.
async fn check_removed_by_cancelling(node: &Node, video: VideoId, select: impl Fn(&Job) -> bool) {
    let queued = format!("/api/v1/jobs?video={video}&state=waiting");
    let page: Page<Job> = node.get(&queued).await.json();
    let job = page.items.into_iter().find(select).expect("queued");
    let path = format!("/api/v1/jobs/{}", job.id);

    let answer = node
        .call(Method::POST, &format!("{path}/cancel"), &[], "")
        .await;

    assert_eq!(answer.status, StatusCode::OK);
    let cancelled: Job = answer.json();
    assert_eq!(
        (cancelled.id, cancelled.state, cancelled.kind),
        (job.id, JobState::Cancelled, job.kind)
    );
    assert_eq!(cancelled.filename, job.filename);
    node.get(&path).await.check_problem(404, "job_not_found");
}

#[tokio::test]
async fn cancelling_a_repeated_probe_succeeds() {
    let node = Node::new().await;
    let (video, _) = node.ready().await;
    let path = format!("/api/v1/videos/{video}/render");
    let answer = node.json(Method::POST, &path, "{}").await;
    assert_eq!(answer.status, StatusCode::OK);

    check_removed_by_cancelling(&node, video, |job| job.kind == "probe").await;
}

#[tokio::test]
async fn cancelling_an_on_demand_render_succeeds() {
    let node = Node::new().await;
    let catalog = &node.catalog;
    let mut settings = catalog.read(|catalog| catalog.settings().clone());
    settings.ladder.lazy = Lazy::Always;
    let lazy = Command::SetSettings { settings };
    catalog.propose(Caller::Node, lazy).await.unwrap();
    let (video, parent) =
        fixture::probed_as(catalog, 1, "a.mov", ORIGINAL, fixture::long_probe()).await;
    node.play(video).await;
    fixture::request_segment(catalog, parent, 1).await;

    check_removed_by_cancelling(&node, video, |job| job.on_demand).await;
}

#[tokio::test]
async fn a_video_and_its_job_say_that_the_cpu_is_busy() {
    let mut node = Node::new().await;
    let (id, _) = fixture::probed(&node.catalog, 1, "a.mov", ORIGINAL).await;
    let (job, me) = (
        fixture::waiting(&node.catalog, id)[0].0,
        node.catalog.node(),
    );
    let until = Timestamp::from_millis(i64::MAX / 2);
    let assign = Command::AssignJob(catalog::command::AssignJob::new(job, me, until));
    node.catalog.propose(Caller::Node, assign).await.unwrap();
    let report = StatusReport {
        is_cpu_busy: true,
        ..StatusReport::empty(me, node_base::runtime::now())
    };
    node.api.live.vitals = watch::channel(Arc::new([(me, report)].into())).1;
    node.router = server::router(node.api.clone(), Router::new(), Router::new(), true);
    let expected = ["Rendering is slow, because other programs are using the CPU of alpha."];
    let video: Video = node.get(&format!("/api/v1/videos/{id}")).await.json();
    assert_eq!(video.waiting_because, expected);
    let job: Job = node.get(&format!("/api/v1/jobs/{job}")).await.json();
    assert_eq!(job.waiting_because, expected);
}

#[tokio::test]
async fn a_video_and_its_jobs_say_that_they_wait_for_the_origin() {
    let node = Node::new().await;
    let (id, _) = fixture::probed(&node.catalog, 1, "a.mov", ORIGINAL).await;
    let units = fixture::waiting(&node.catalog, id).len();
    fixture::render(&node.catalog, id, &node.outbox()).await;
    let path = format!("/api/v1/videos/{id}");
    let video: Video = node.get(&path).await.json();
    assert!(
        video.waiting_because.concat().contains("alpha"),
        "{video:?}"
    );
    let videos: Page<Video> = node.get("/api/v1/videos").await.json();
    assert_eq!(videos.items[0].waiting_because, video.waiting_because);

    let unpublished = "/api/v1/jobs?unpublished=true&limit=1";
    let mut page: Page<Job> = node.get(unpublished).await.json();
    let mut jobs = page.items;
    while let Some(cursor) = page.next_cursor {
        page = node
            .get(&format!("{unpublished}&cursor={cursor}"))
            .await
            .json();
        jobs.extend(page.items);
    }
    assert_eq!(jobs.len(), units);
    for job in &jobs {
        assert!(job.waiting_because.concat().contains("alpha"), "{job:?}");
    }

    node.publish_until(|c| c.video(id).unwrap().published.is_some())
        .await;
    assert!(
        node.get(&path)
            .await
            .json::<Video>()
            .waiting_because
            .is_empty()
    );
    assert_eq!(node.get(unpublished).await.json::<Page<Job>>().total, 0);
}

#[tokio::test]
async fn a_subclip_says_why_it_is_queued_and_why_it_is_not_published() {
    let mut node = Node::new().await;
    let (video, _) = node.ready().await;
    let new = r#"{"name": "a", "in_frame": 0, "out_frame": 10, "mode": "encode"}"#;
    let created = node
        .json(Method::POST, &format!("/api/v1/videos/{video}/clips"), new)
        .await;
    let path = format!("/api/v1/clips/{}", created.json::<Subclip>().id);
    node.json(Method::POST, &format!("{path}/render"), "").await;

    let subclip: Subclip = node.get(&path).await.json();
    assert!(
        subclip.file.waiting_because.concat().contains("alpha"),
        "{subclip:?}"
    );

    fixture::render(&node.catalog, video, &node.outbox()).await;
    let me = node.catalog.node();
    let report = StatusReport {
        problems: vec![NodeProblem {
            kind: ProblemKind::Task,
            name: PUBLISHING_TASK.to_owned(),
            text: "the store is full".to_owned(),
        }],
        ..StatusReport::empty(me, node_base::runtime::now())
    };
    node.api.live.vitals = watch::channel(Arc::new([(me, report)].into())).1;
    node.router = server::router(node.api.clone(), Router::new(), Router::new(), true);

    let expected = ["Node alpha can't publish, because the store is full."];
    let subclip: Subclip = node.get(&path).await.json();
    assert_eq!(subclip.file.waiting_because, expected);
    let jobs: Page<Job> = node.get("/api/v1/jobs?unpublished=true").await.json();
    assert_eq!(jobs.items[0].waiting_because, expected);

    let alerts: Page<Alert> = node.get("/api/v1/alerts").await.json();
    let mut about_node = alerts
        .items
        .iter()
        .filter(|it| it.summary.contains("the store is full"));
    assert_eq!(about_node.next().unwrap().name, "ReelmeshPublishingFails");
    assert_eq!(about_node.next(), None);
}

#[tokio::test]
async fn a_node_without_an_encoder_stays_ready_with_a_warning_and_alerts() {
    let node = Node::new().await;
    fixture::probed(&node.catalog, 1, "a.mov", ORIGINAL).await;
    let me = node.catalog.node();
    let mut record = node.catalog.read(|it| (**it.node(me).unwrap()).clone());
    (record.encoders, record.sandbox) = (Vec::new(), "full".to_owned());
    let announce = commands::announce(record);
    node.catalog.propose(Caller::Node, announce).await.unwrap();

    let readiness: serde_json::Value = node.get("/readyz").await.json();
    assert_eq!(readiness["ready"], true);
    assert!(
        readiness["warnings"]
            .to_string()
            .contains("no working encoder")
    );

    let alerts: Page<Alert> = node.get("/api/v1/alerts").await.json();
    let has = |name| alerts.items.iter().any(|alert| alert.name == name);
    assert!(
        has("ReelmeshNoEncoder") && has("ReelmeshJobsBlocked"),
        "{alerts:?}"
    );
}

#[tokio::test]
async fn a_job_has_a_priority_and_a_log() {
    let node = Node::new().await;
    node.ready().await;
    let json = [("content-type", "application/json")];
    let post =
        async |path: &str, body: &'static str| node.call(Method::POST, path, &json, body).await;
    let jobs: Page<Job> = node.get("/api/v1/jobs").await.json();
    let open = jobs.items.iter().find(|job| job.state == JobState::Waiting);
    if let Some(job) = open {
        let path = format!("/api/v1/jobs/{}/priority", job.id);
        let job: Job = post(&path, "{\"priority\":\"high\"}").await.json();
        assert_eq!(job.priority, protocol::job::Priority::High);
    }
    let done = jobs.items.iter().find(|job| job.state == JobState::Done);
    let job = done.expect("one is done");
    let path = format!("/api/v1/jobs/{}/priority", job.id);
    let refused = post(&path, "{\"priority\":\"low\"}").await;
    assert_eq!(refused.status.as_u16(), 409);
    node.api.logs.logs.log_line(job.id, "one\ntwo");
    let log: api_types::job::JobLog = node
        .get(&format!("/api/v1/jobs/{}/log", job.id))
        .await
        .json();
    if log.node.is_some() {
        let own = node
            .catalog
            .read(|catalog| catalog.job(job.id).and_then(|job| job.last_node));
        if own == Some(node.catalog.node()) {
            assert_eq!(log.lines.len(), 2);
        } else {
            assert!(log.missing_because.is_some());
        }
    }
}

#[tokio::test]
async fn a_lazy_video_renders_on_demand_until_all_renditions_are_requested() {
    let node = Node::new().await;
    let catalog = &node.catalog;
    let mut settings = catalog.read(|c| c.settings().clone());
    settings.ladder.lazy = Lazy::Always;
    let lazy = Command::SetSettings { settings };
    catalog.propose(Caller::Node, lazy).await.unwrap();
    let (id, parent) =
        fixture::probed_as(catalog, 1, "a.mov", ORIGINAL, fixture::long_probe()).await;
    node.play(id).await;

    fixture::request_segment(catalog, parent, 7).await;
    let page: Page<Job> = node.get("/api/v1/jobs?state=waiting").await.json();
    let flags: Vec<bool> = page.items.iter().map(|job| job.on_demand).collect();
    assert_eq!(flags, [true]);

    let path = format!("/api/v1/videos/{id}/render");
    let both = r#"{"all_renditions": true, "missing": true}"#;
    let answer = node.json(Method::POST, &path, both).await;
    assert_eq!(answer.status, StatusCode::BAD_REQUEST);
    for is_queued in [true, false] {
        let answer = node
            .json(Method::POST, &path, r#"{"all_renditions": true}"#)
            .await;
        assert_eq!(answer.json::<RenderedAgain>().renditions, is_queued);
    }
    let (published, building) = catalog.read(|c| {
        let video = c.video(id).unwrap();
        (video.published, video.building)
    });
    assert_eq!(published, Some(parent));
    assert!(catalog.read(|c| !c.generation(building.unwrap()).unwrap().is_lazy));
}

/// Adds an in-place video, opens it, and waits for the probe that opening queues.
pub(super) async fn open_in_place(node: &Node) -> VideoId {
    let catalog = &node.catalog;
    let id = VideoId::from_uuid(uuid::Uuid::now_v7());
    let mount = commands::mount("san", catalog.node());
    let found = InPlaceCommand::Found(FoundFiles {
        folder: "san".to_owned(),
        files: vec![FoundFile {
            video: id,
            path: "a.mov".to_owned(),
            state: FileState {
                size_bytes: 3,
                modified_ns: 0,
            },
        }],
    });
    for command in [mount, found] {
        let command = Command::InPlace(command);
        catalog.propose(Caller::Node, command).await.unwrap();
    }
    let mut changes = catalog.changes();
    let opened = node.get(&format!("/api/v1/videos/{id}")).await;
    assert_eq!(opened.status, StatusCode::OK);
    while catalog.read(|c| c.jobs_of_video(id).next().is_none()) {
        changes.changed().await.unwrap();
    }
    id
}

#[tokio::test]
async fn a_video_without_an_original_keeps_its_renditions() {
    let node = Node::new().await;
    let catalog = &node.catalog;
    let mut settings = catalog.read(|c| c.settings().clone());
    settings.ladder.lazy = Lazy::Always;
    let lazy = Command::SetSettings { settings };
    catalog.propose(Caller::Node, lazy).await.unwrap();
    let id = open_in_place(&node).await;
    let parent = fixture::finish_probe(catalog, id, fixture::long_probe()).await;
    let path = format!("/api/v1/videos/{id}/render");
    let bodies = ["{}", r#"{"all_renditions": true}"#];
    for body in bodies {
        let answer = node.json(Method::POST, &path, body).await;
        answer.check_problem(409, "not_finished");
        assert!(String::from_utf8_lossy(&answer.body).contains("a.mov"));
    }

    node.play(id).await;
    let lose = Command::InPlace(InPlaceCommand::Lost {
        folder: "san".to_owned(),
        videos: vec![id],
    });
    catalog.propose(Caller::Node, lose).await.unwrap();
    for body in bodies {
        let answer = node.json(Method::POST, &path, body).await;
        answer.check_problem(404, "original_not_found");
    }
    let video = catalog.read(|c| Arc::clone(c.video(id).unwrap()));
    assert_eq!((video.published, video.building), (Some(parent), None));
}
