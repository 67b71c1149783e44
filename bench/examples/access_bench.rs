//! Benchmarks listing videos over HTTP with restricted project access.
//!
//! It compares tokens that can see only some projects with an administrator's, by default with 100
//! 000 videos in 100 projects. Usage: `access_bench [VIDEOS]`.

#![allow(clippy::print_stdout, reason = "that is what it is for")]

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use anyhow::Context as _;
use axum::Router;
use catalog::Command;
use catalog::access::api_token::{AccessCommand, CreateApiToken, Scope};
use catalog::access::caller::Caller;
use catalog::access::users::{CreateProject, CreateUser, UserCommand};
use catalog::command::CompleteUpload;
use catalog::upload::OpenUpload;
use coordinator::raft::Handle;
use http_body_util::{BodyExt as _, Empty};
use hyper::Request;
use hyper::client::conn::http1;
use hyper_util::rt::TokioIo;
use node_api::{Api, Live, router};
use node_storage::edge::Edge;
use node_storage::origin::Origin;
use protocol::api_token::Secret;
use protocol::id::{BlobHash, NodeId, ProjectId, UploadId, UserId, VideoId};
use protocol::role::AccessLevel;
use protocol::time::Timestamp;
use tokio::net::{TcpListener, TcpStream};

const ME: NodeId = NodeId(1);
const PROJECTS: u64 = 100;
/// Number of page requests per row of output.
const PAGES: usize = 2000;
const QUERIES: [&str; 4] = [
    "limit=50",
    "limit=50&sort=filename",
    "limit=50&sort=filename&status=probing",
    "limit=50&q=take-7",
];

fn now() -> Timestamp {
    let millis = SystemTime::now()
        .duration_since(UNIX_EPOCH)
        .map(|t| t.as_millis());
    Timestamp::from_millis(millis.ok().and_then(|m| i64::try_from(m).ok()).unwrap_or(0))
}

fn project(number: u64) -> ProjectId {
    ProjectId::derived(Timestamp::from_millis(1), number, 1)
}

/// The secret of the token that has access to the first `projects` projects.
fn secret(projects: u64) -> Secret {
    let mut bytes = [1; 32];
    bytes[..8].copy_from_slice(&projects.to_be_bytes());
    Secret::from_bytes(bytes)
}

async fn fill(catalog: &Handle, videos: u64, sizes: &[u64]) -> anyhow::Result<()> {
    let users = |command| Command::Users(command);
    let admin = UserCommand::CreateUser(CreateUser {
        user: UserId::derived(Timestamp::from_millis(1), 1, 0),
        name: "admin".to_owned(),
        is_admin: true,
        ..Default::default()
    });
    catalog.propose(Caller::Node, users(admin)).await?;
    for number in 0..PROJECTS {
        let create = UserCommand::CreateProject(CreateProject {
            project: project(number),
            name: format!("Film {number}"),
        });
        catalog.propose(Caller::Node, users(create)).await?;
    }
    for &size in sizes {
        let levels: BTreeMap<_, _> = (0..size)
            .map(|number| (project(number), AccessLevel::Editor))
            .collect();
        let scope = (size < PROJECTS).then_some(Scope {
            projects: Some(levels),
            ..Default::default()
        });
        let create = AccessCommand::CreateToken(CreateApiToken {
            token: secret(size).hash(),
            name: format!("{size} projects"),
            scope,
            ..Default::default()
        });
        catalog
            .propose(Caller::Node, Command::Access(create))
            .await?;
    }
    for number in 0..videos {
        let at = Timestamp::from_millis(1_700_000_000_000);
        let scattered = number.wrapping_mul(0x9e37_79b9_7f4a_7c15);
        let upload = UploadId::derived(at, number, 1);
        let open = Command::OpenUpload(OpenUpload {
            upload,
            video: VideoId::derived(at, number, 0),
            filename: format!("Scene {:04}-Take-{}.mov", scattered >> 50, scattered % 1000),
            size_bytes: 4_000_000_000,
            node: ME,
            ..Default::default()
        });
        catalog
            .propose(
                Caller::Node.in_project(ME, project(number % PROJECTS)),
                open,
            )
            .await?;
        let complete = Command::CompleteUpload(CompleteUpload {
            upload,
            blob: BlobHash::of(&number.to_be_bytes()),
            node: ME,
        });
        catalog.propose(Caller::Node, complete).await?;
    }
    Ok(())
}

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let videos = std::env::args().nth(1).and_then(|text| text.parse().ok());
    let videos = videos.unwrap_or(100_000);
    let sizes = [PROJECTS, 20, 1];
    let data = tempfile::tempdir()?;
    let catalog = Handle::in_memory_at(ME, Arc::new(now));
    let began = Instant::now();
    fill(&catalog, videos, &sizes).await?;
    println!(
        "{videos} videos in {PROJECTS} projects, made in {:?}",
        began.elapsed()
    );

    let blobs = node_storage::blob::Store::open(data.path().join("blobs"))?;
    let edge = Edge::in_memory(Origin::in_memory(), 1 << 20);
    let api = Api::for_tests(
        catalog,
        edge,
        blobs,
        Live::none(),
        data.path().to_owned(),
        false,
    );
    let routes = router(api, Router::new(), Router::new(), false);
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let address = listener.local_addr()?;
    tokio::spawn(async move { axum::serve(listener, routes).await });

    println!(
        "{:12} {:40} {:>10} {:>10}",
        "projects", "query", "p50", "p99"
    );
    let stream = TcpStream::connect(address).await?;
    let (mut sender, connection) = http1::handshake(TokioIo::new(stream)).await?;
    tokio::spawn(connection);
    for query in QUERIES {
        for size in sizes {
            let mut took: Vec<Duration> = Vec::with_capacity(PAGES);
            for _ in 0..PAGES {
                let request = Request::get(format!("/api/v1/videos?{query}"))
                    .header("host", address.to_string())
                    .header("authorization", format!("Bearer {}", secret(size)))
                    .body(Empty::<bytes::Bytes>::new())?;
                let began = Instant::now();
                sender.ready().await?;
                let answer = sender.send_request(request).await?;
                anyhow::ensure!(answer.status() == 200, "{}", answer.status());
                answer.into_body().collect().await.context("no page")?;
                took.push(began.elapsed());
            }
            took.sort_unstable();
            let (p50, p99) = (took[PAGES / 2], took[PAGES * 99 / 100]);
            println!("{size:<12} {query:40} {p50:>10.1?} {p99:>10.1?}");
        }
    }
    Ok(())
}
