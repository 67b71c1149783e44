//! Tests of publishing to real object store servers that are killed and restarted.
//!
//! `make long-test ONLY=store` installs the servers; without them these tests are skipped.

use std::collections::BTreeMap;
use std::io::Write as _;
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::process::{Child, Command as Program, Stdio};
use std::time::Duration;

use bytes::Bytes;
use catalog::Command;
use catalog::access::caller::Caller;
use catalog::library::video::Status;
use media::hls::names;
use media::hls::names::Kind;
use node_base::config;
use node_base::runtime::spawn;
use node_storage::origin::Origin;
use node_storage::origin::check;
use node_storage::origin::check::Outcome;
use object_store::azure::{AzureAccessKey, AzureAuthorizer, AzureCredential};
use object_store::client::HttpRequestBody;
use protocol::id::{BlobHash, GenerationId, VideoId};
use tokio_util::sync::CancellationToken;

use super::{Service, fixture, sweep};

/// Default account of the Azurite emulator, with its publicly documented key.
const ACCOUNT: &str = "devstoreaccount1";
const ACCOUNT_KEY: &str =
    "Eby8vdM02xNOcqFlqUwJPLlmEtlCDXJ1OUzFT50uSRZ6IFsuFq2UVErCz4I6tq/K1SZFPTOtr/KBHBeksoGMGw==";

/// Number of times that each server is killed.
const KILLS: u64 = 12;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum ServerKind {
    S3s,
    Azurite,
    Moto,
}

struct Server {
    kind: ServerKind,
    program: PathBuf,
    data: tempfile::TempDir,
    port: u16,
    running: Option<Child>,
}

impl Server {
    /// Starts the server whose executable is named by an environment variable.
    async fn start(kind: ServerKind) -> Self {
        drop(rustls::crypto::ring::default_provider().install_default());
        let variable = match kind {
            ServerKind::S3s => "REELMESH_TEST_S3S",
            ServerKind::Azurite => "REELMESH_TEST_AZURITE",
            ServerKind::Moto => "REELMESH_TEST_MOTO",
        };
        let program = std::env::var_os(variable).unwrap_or_else(|| {
            panic!("{variable} is not set to a program; run `make long-test ONLY=store`")
        });
        let port = {
            let listener = TcpListener::bind("127.0.0.1:0").unwrap();
            listener.local_addr().unwrap().port()
        };
        let mut server = Self {
            kind,
            program: program.into(),
            data: tempfile::tempdir().unwrap(),
            port,
            running: None,
        };
        server.up().await;
        server.bucket().await;
        server
    }

    async fn up(&mut self) {
        let port = self.port.to_string();
        let data = self.data.path();
        let mut program = Program::new(&self.program);
        match self.kind {
            ServerKind::S3s => program
                .args(["--host", "127.0.0.1", "--port", &port])
                .args(["--access-key", "A", "--secret-key", "S"])
                .arg(data),
            ServerKind::Azurite => {
                program = Program::new("node");
                program
                    .arg(&self.program)
                    .args(["--silent", "--skipApiVersionCheck", "--location"])
                    .arg(data)
                    .args(["--blobHost", "127.0.0.1", "--blobPort", &port])
            }
            ServerKind::Moto => program.args(["-H", "127.0.0.1", "-p", &port]),
        };
        let program = program.stdout(Stdio::null()).stderr(Stdio::null());
        self.running = Some(program.spawn().unwrap());
        for _ in 0..600 {
            if tokio::net::TcpStream::connect(("127.0.0.1", self.port))
                .await
                .is_ok()
            {
                return;
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
        panic!("{:?} does not start", self.kind);
    }

    fn kill(&mut self) {
        if let Some(mut child) = self.running.take() {
            if self.kind == ServerKind::Azurite {
                // Use SIGTERM: unlike a real store, Azurite keeps acknowledged data only in memory
                // for several seconds.
                let child = rustix::process::Pid::from_child(&child);
                rustix::process::kill_process(child, rustix::process::Signal::TERM).unwrap();
            } else {
                child.kill().unwrap();
            }
            child.wait().unwrap();
        }
    }

    async fn bucket(&self) {
        let base = format!("http://127.0.0.1:{}", self.port);
        match self.kind {
            ServerKind::S3s => std::fs::create_dir(self.data.path().join("films")).unwrap(),
            ServerKind::Moto => {
                let client = reqwest::Client::new();
                let made = client.put(format!("{base}/films")).send().await.unwrap();
                assert!(made.status().is_success());
            }
            ServerKind::Azurite => {
                let url = format!("{base}/{ACCOUNT}/films?restype=container");
                let mut request = axum::http::Request::put(&url)
                    .header("content-length", "0")
                    .body(HttpRequestBody::empty())
                    .unwrap();
                let key = AzureCredential::AccessKey(AzureAccessKey::try_new(ACCOUNT_KEY).unwrap());
                AzureAuthorizer::new(&key, ACCOUNT)
                    .try_authorize(&mut request)
                    .unwrap();
                let client = reqwest::Client::new();
                let made = client.put(&url).headers(request.headers().clone());
                let made = made.send().await.unwrap();
                assert!(made.status().is_success(), "{}", made.text().await.unwrap());
            }
        }
    }

    fn section(&self) -> config::Origin {
        let base = format!("http://127.0.0.1:{}", self.port);
        let (url, endpoint) = match self.kind {
            ServerKind::S3s | ServerKind::Moto => ("s3://films/a/prefix", base),
            ServerKind::Azurite => ("az://films", format!("{base}/{ACCOUNT}")),
        };
        config::Origin {
            url: url.to_owned(),
            endpoint,
            conditional_put: config::ConditionalPut::Etag,
            retries: 1,
            request_timeout: config::Span::from_millis(5000),
            ..config::Origin::default()
        }
    }

    fn origin(&self) -> Origin {
        Origin::from_section(&self.section(), Path::new("/"), &environment).unwrap()
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        self.kill();
    }
}

fn environment(name: &str) -> Option<String> {
    let value = match name {
        "AWS_ACCESS_KEY_ID" => "A",
        "AWS_SECRET_ACCESS_KEY" => "S",
        "AZURE_STORAGE_ACCOUNT_KEY" => ACCOUNT_KEY,
        _ => return None,
    };
    Some(value.to_owned())
}

/// Verifies that every object in the generation's playlists exists, and that every file matches the
/// hash in its name. Returns the number of objects.
async fn verify(origin: &Origin, video: VideoId, generation: GenerationId) -> usize {
    let base = names::folder(video, generation);
    let there: BTreeMap<String, u64> = origin.list(&base).await.unwrap();
    for key in there.keys() {
        let bytes = origin.get(key, 64 << 20).await.unwrap();
        if let Some(hash) = names::hash_in(key) {
            assert_eq!(BlobHash::of(&bytes).short(), hash, "{key}");
        }
        if Kind::of(key) == Some(Kind::Playlist) {
            let folder = key.rsplit_once('/').unwrap().0;
            for name in super::faults::named(std::str::from_utf8(&bytes).unwrap()) {
                let target = format!("{folder}/{name}");
                assert!(there.contains_key(&target), "{key} names {name}");
            }
        }
    }
    let master = names::key(video, generation, names::MASTER);
    assert!(there.contains_key(&master));
    there.len()
}

/// Publishes one video after another while the server is killed and restarted.
async fn killed_in_the_middle(kind: ServerKind) {
    let mut server = Server::start(kind).await;
    let origin = server.origin();
    let outbox = tempfile::tempdir().unwrap();
    let catalog = fixture::library().await;
    let mut videos = Vec::new();
    // Azurite is slow, so it gets fewer videos for the same number of kills.
    let count = if kind == ServerKind::Azurite { 6 } else { 20 };
    for number in 0..count {
        let name = format!("{number}.mov");
        let bytes = name.clone().into_bytes();
        let probe = fixture::long_probe();
        let made = fixture::probed_as(&catalog, number + 1, &name, &bytes, probe).await;
        fixture::render(&catalog, made.0, outbox.path()).await;
        videos.push(made);
    }
    let options = fixture::options(outbox.path());
    let shutdown = CancellationToken::new();
    let service = Service::new(options.clone(), catalog.clone(), origin.clone());
    let running = spawn(service.run(shutdown.clone()));
    let ready = || {
        catalog.read(|c| {
            let ready =
                |(video, _): &&(VideoId, _)| c.video(*video).unwrap().status == Status::Ready;
            videos.iter().filter(ready).count()
        })
    };
    let mut amid = 0;
    for kill in 0..KILLS {
        // Kill it a little later each time, to interrupt different requests.
        tokio::time::sleep(Duration::from_millis(120 + kill * 53)).await;
        let units = catalog.read(|c| {
            let building = c.generations_in(catalog::render::generation::Stage::Building);
            building.count()
        });
        amid += usize::from(units > 0);
        server.kill();
        tokio::time::sleep(Duration::from_millis(100)).await;
        server.up().await;
        while origin.trouble().borrow().is_some() && ready() < videos.len() {
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    }
    tokio::time::timeout(Duration::from_mins(3), async {
        while ready() < videos.len() {
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    })
    .await
    .expect("everything is published in the end");
    let mut objects = 0;
    for (video, generation) in &videos {
        objects += verify(&origin, *video, *generation).await;
    }
    // Everything deleted is gone, and a sweep removes nothing else.
    let deleted = videos[0];
    let delete = Command::DeleteVideo { video: deleted.0 };
    catalog.propose(Caller::Node, delete).await.unwrap();
    while catalog.read(|c| c.generation(deleted.1).is_some()) {
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    shutdown.cancel();
    running.await.unwrap();
    let all = sweep::Options {
        grace: Duration::ZERO,
        dry_run: false,
        retired: false,
        list_max: 10,
        every: None,
    };
    let report = sweep::run(&origin, &catalog, all).await.unwrap();
    assert_eq!(report.foreign.objects, 0);
    for (video, generation) in &videos[1..] {
        verify(&origin, *video, *generation).await;
    }
    say(&format!(
        "{kind:?}: {KILLS} kills ({amid} while it published), {} videos, {objects} objects, all there; {} swept",
        videos.len(),
        report.gone.values().map(|sum| sum.objects).sum::<u64>(),
    ));
}

fn say(text: &str) {
    drop(writeln!(std::io::stderr(), "{text}"));
}

async fn passes_the_check(kind: ServerKind, expect: &[(&str, Outcome)]) {
    let server = Server::start(kind).await;
    let page = "https://page.example";
    let report = check::run(&server.section(), Path::new("/"), &environment, page).await;
    let odd: Vec<_> = report
        .steps
        .iter()
        .filter(|step| step.outcome != Outcome::Ok)
        .map(|step| (step.name, step.outcome))
        .collect();
    assert_eq!(odd, expect, "{report:#?}");
    // Invalid keys must be refused, except by Moto, which does not check them.
    if kind != ServerKind::Moto {
        let wrong = |name: &str| environment(name).map(|_| "d3Jvbmc=".to_owned());
        let report = check::run(&server.section(), Path::new("/"), &wrong, page).await;
        assert_eq!(report.failures(), 1, "{report:#?}");
        let remedy = report.steps[1].remedy.as_deref().unwrap_or_default();
        assert!(
            remedy.contains("AWS_SECRET_ACCESS_KEY") || remedy.contains("AWS_ACCESS_KEY_ID"),
            "{report:#?}"
        );
    }
}

/// No node has published to these origins.
const NO_MARK: (&str, Outcome) = ("mark", Outcome::Skipped);
/// Only Moto lists the versions of objects.
const NO_VERSIONS: (&str, Outcome) = ("versions", Outcome::Skipped);
const CORS: [(&str, Outcome); 2] = [
    ("cors_preflight", Outcome::Warning),
    ("cors_get", Outcome::Warning),
];

#[tokio::test(flavor = "multi_thread")]
#[ignore = "wants s3s-fs: make long-test ONLY=store"]
async fn s3s_is_killed_in_the_middle() {
    killed_in_the_middle(ServerKind::S3s).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "wants Azurite: make long-test ONLY=store"]
async fn azurite_is_killed_in_the_middle() {
    killed_in_the_middle(ServerKind::Azurite).await;
}

#[tokio::test]
#[ignore = "wants s3s-fs: make long-test ONLY=store"]
async fn s3s_passes_the_check() {
    let unfinished = ("unfinished", Outcome::Warning);
    let expect = [NO_MARK, unfinished, CORS[0], CORS[1], NO_VERSIONS];
    passes_the_check(ServerKind::S3s, &expect).await;
}

#[tokio::test]
#[ignore = "wants Azurite: make long-test ONLY=store"]
async fn azurite_passes_the_check() {
    let expect = [NO_MARK, CORS[0], CORS[1], NO_VERSIONS];
    passes_the_check(ServerKind::Azurite, &expect).await;
}

#[tokio::test]
#[ignore = "wants moto: make long-test ONLY=store"]
async fn moto_passes_the_check() {
    passes_the_check(ServerKind::Moto, &[NO_MARK, CORS[0], CORS[1]]).await;
}

/// A multipart upload interrupted by a node crash is found by its id and aborted.
#[tokio::test]
#[ignore = "wants moto: make long-test ONLY=store"]
async fn an_abandoned_multipart_upload_is_removed() {
    let server = Server::start(ServerKind::Moto).await;
    let origin = server.origin();
    let catalog = fixture::library().await;
    origin.begin_and_forget("hls/a/b/clip.mp4").await.unwrap();
    let sweeping = |dry_run| sweep::Options {
        grace: Duration::ZERO,
        dry_run,
        retired: false,
        list_max: 10,
        every: None,
    };
    for (dry_run, expect) in [(true, 1), (false, 1), (false, 0)] {
        let report = sweep::run(&origin, &catalog, sweeping(dry_run))
            .await
            .unwrap();
        assert_eq!(report.listed.len(), expect, "{report:?}");
    }
    origin.put("check/1/a", Bytes::new()).await.unwrap();
    let kept = sweep::Options {
        grace: Duration::from_hours(1),
        ..sweeping(false)
    };
    let report = sweep::run(&origin, &catalog, kept).await.unwrap();
    assert_eq!((report.young.objects, report.gone.len()), (1, 0));
}
