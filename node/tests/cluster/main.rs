//! Tests of a real three-node cluster on loopback: set-up, uploads, playback and node loss.

mod addresses;
mod apply;
mod blocked_udp;
mod ca;
mod download_all;
mod duplicates;
mod folders;
mod found;
mod https;
mod keys;
mod origin;
mod pool;
mod recovery;
mod sequences;
mod take_over;
mod workers;

use std::fmt::Write as _;
use std::fs;
use std::io::{BufRead, BufReader};
use std::net::{SocketAddr, TcpListener, UdpSocket};
use std::os::linux::net::SocketAddrExt as _;
use std::os::unix::net::{self as unix, UnixListener};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};
use std::time::{Duration, Instant};

use api_types::Page;
use api_types::cluster::node::Node;
use api_types::library::video::{Video, VideoStatus};
use protocol::id::BlobHash;

const PROGRAM: &str = env!("CARGO_BIN_EXE_reelmesh");
/// Timeout for each wait. Much longer than any step takes, so only a failing test reaches it.
const PATIENCE: Duration = Duration::from_mins(4);
const NAMES: [&str; 3] = ["a", "b", "c"];

struct Machine {
    name: &'static str,
    url: String,
    node: Option<Child>,
}

struct Cluster {
    dir: tempfile::TempDir,
    machines: Vec<Machine>,
}

impl Drop for Cluster {
    fn drop(&mut self) {
        for machine in &mut self.machines {
            machine.kill();
        }
    }
}

impl Machine {
    /// Kills the process like `kill -9`.
    fn kill(&mut self) {
        if let Some(mut node) = self.node.take() {
            drop(node.kill());
            drop(node.wait());
        }
    }
}

fn reelmesh(args: &[&str]) -> Output {
    Command::new(PROGRAM)
        .args(args)
        .env_remove("REELMESH_CONFIG")
        .output()
        .expect("the program runs")
}

/// Runs a command that must succeed, and returns its output.
fn done(args: &[&str]) -> String {
    let output = reelmesh(args);
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    assert!(
        output.status.success(),
        "{args:?}: {}{}",
        text(&output.stdout),
        text(&output.stderr)
    );
    text(&output.stdout)
}

/// Runs a command that must be refused, and returns its error output.
fn refused(args: &[&str]) -> String {
    let output = reelmesh(args);
    assert!(!output.status.success(), "{args:?} must be refused");
    String::from_utf8_lossy(&output.stderr).into_owned()
}

/// A client for plain HTTP. Loading the system's certificates would cost more than the request.
fn http_client() -> reqwest::Client {
    drop(rustls::crypto::ring::default_provider().install_default());
    let builder = reqwest::Client::builder().tls_certs_only([]);
    builder.build().expect("a client")
}

/// Writes a test pattern with a tone.
fn write_video(path: &str, size: &str, seconds: u32) {
    let arguments = format!(
        "-v error -f lavfi -i testsrc2=s={size}:r=25:d={seconds} -f lavfi -i sine=d={seconds} \
         -preset ultrafast -g 25 -pix_fmt yuv420p"
    );
    let mut ffmpeg = Command::new("ffmpeg");
    let status = ffmpeg.args(arguments.split(' ')).arg(path).status();
    assert!(status.expect("ffmpeg is installed").success());
}

fn eventually<T>(what: &str, mut poll: impl FnMut() -> Option<T>) -> T {
    let start = Instant::now();
    loop {
        if let Some(found) = poll() {
            return found;
        }
        assert!(start.elapsed() < PATIENCE, "{what}: never");
        std::thread::sleep(Duration::from_millis(100));
    }
}

/// Reserves a loopback port, for TCP and UDP, until this process exits.
///
/// The port is below the kernel's ephemeral range, so it stays free while its node is stopped. An
/// abstract socket with its number keeps other test processes from choosing it.
fn reserve_address() -> SocketAddr {
    let reserve = |port: u16| {
        let name = unix::SocketAddr::from_abstract_name(format!("reelmesh-test-port-{port}"));
        let reservation = UnixListener::bind_addr(&name.ok()?).ok()?;
        let address = SocketAddr::from(([127, 0, 0, 1], port));
        TcpListener::bind(address).ok()?;
        UdpSocket::bind(address).ok()?;
        std::mem::forget(reservation);
        Some(address)
    };
    (15_000..20_000).find_map(reserve).expect("a free port")
}

impl Cluster {
    fn new() -> Self {
        let dir = tempfile::tempdir().expect("a folder");
        let mut file = format!(
            "[origin]\nurl = \"file://{}\"\n[limits]\ndisk_reserve = \"16MiB\"\n\
             [ingest]\ncopies = 2\n[render]\nlease = \"4s\"\nsandbox = \"best-effort\"\n",
            dir.path().join("origin").display()
        );
        let mut machines = Vec::new();
        for name in NAMES {
            let (http, quic) = (reserve_address(), reserve_address());
            let site = if name == "c" { "lyon" } else { "berlin" };
            let data_dir = dir.path().join(name);
            writeln!(
                file,
                "[[node]]\nname = \"{name}\"\nsite = \"{site}\"\nhttp = \"{http}\"\nquic = \"{quic}\"\ndata_dir = \"{}\"",
                data_dir.display()
            )
            .expect("a string takes all");
            machines.push(Machine {
                name,
                url: format!("http://{http}"),
                node: None,
            });
        }
        fs::write(dir.path().join("cluster.toml"), file).expect("written");
        Self { dir, machines }
    }

    fn path(&self, name: &str) -> PathBuf {
        self.dir.path().join(name)
    }

    fn file(&self) -> String {
        self.path("cluster.toml").display().to_string()
    }

    fn start(&mut self, at: usize, token: Option<&str>) {
        let name = self.machines[at].name;
        let log = fs::File::create(self.path(&format!("{name}.log"))).expect("written");
        let mut command = Command::new(PROGRAM);
        command
            .args(["serve", "--config", &self.file(), "--node", name])
            .env("REELMESH_TEST_SHARED_MACHINE", "1")
            .env_remove("REELMESH_JOIN_TOKEN")
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(log);
        if let Some(token) = token {
            command.env("REELMESH_JOIN_TOKEN", token);
        }
        self.machines[at].node = Some(command.spawn().expect("starts"));
        // Poll the metrics, because the health check responds before the node has joined.
        eventually("the node answers", || self.fetch(at, "/metrics"));
    }

    fn fetch(&self, at: usize, path: &str) -> Option<Vec<u8>> {
        self.try_fetch(at, path).ok()
    }

    fn try_fetch(&self, at: usize, path: &str) -> Result<Vec<u8>, Box<dyn std::error::Error>> {
        let url = format!("{}{path}", self.machines[at].url);
        let get = async {
            let answer = http_client().get(url).send().await?;
            if answer.error_for_status_ref().is_err() {
                return Err(answer.text().await?.into());
            }
            Ok(answer.bytes().await?.to_vec())
        };
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()
            .expect("a runtime");
        runtime.block_on(get)
    }

    /// Sends a tus request. Returns the status, the location or video id, and the offset.
    fn tus(
        &self,
        at: usize,
        (method, path): (&str, &str),
        headers: &[(&str, &str)],
        body: &[u8],
    ) -> (u16, Option<String>, Option<u64>) {
        let ask = async {
            let method = reqwest::Method::from_bytes(method.as_bytes()).expect("a method");
            let url = format!("{}{path}", self.machines[at].url);
            let mut request = http_client().request(method, url);
            request = request.header("Tus-Resumable", "1.0.0");
            for (name, value) in headers {
                request = request.header(*name, *value);
            }
            let answer = request.body(body.to_vec()).send().await.expect("an answer");
            let header = |name| {
                let value = answer.headers().get(name)?;
                Some(value.to_str().ok()?.to_owned())
            };
            let location = header("location").or_else(|| header("reelmesh-video-id"));
            let offset = header("upload-offset").and_then(|offset| offset.parse().ok());
            (answer.status().as_u16(), location, offset)
        };
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()
            .expect("a runtime");
        runtime.block_on(ask)
    }

    fn json<T: serde::de::DeserializeOwned>(&self, at: usize, path: &str) -> Option<T> {
        serde_json::from_slice(&self.fetch(at, path)?).ok()
    }

    fn nodes(&self, at: usize) -> Vec<Node> {
        self.json(at, "/api/v1/nodes")
            .map_or_else(Vec::new, |page: Page<Node>| page.items)
    }

    /// Waits until each node is ready and knows that all nodes are up and can render.
    fn wait_until_up(&self) {
        for at in 0..NAMES.len() {
            eventually("the node is ready", || self.fetch(at, "/readyz"));
            eventually("all can render", || {
                let nodes = self.nodes(at);
                let able = |node: &Node| !node.encoders.is_empty() && node.state == "up";
                (nodes.len() == NAMES.len() && nodes.iter().all(able)).then_some(())
            });
        }
    }

    /// Waits until node `at` knows a leader, and returns the leader's index.
    fn leader(&self, at: usize) -> usize {
        eventually("a leader", || {
            let leader = self.nodes(at).into_iter().find(|node| node.leader)?;
            NAMES.iter().position(|name| leader.name == *name)
        })
    }

    fn token(&self, at: usize) -> String {
        let url = &self.machines[at].url;
        let token = done(&["tokens", "create", "--role", "voter", "--server", url]);
        token.trim().to_owned()
    }
}

#[test]
fn a_video_uploaded_to_a_follower_becomes_ready_though_the_leader_is_killed() {
    let mut cluster = Cluster::new();
    let file = cluster.file();
    let first = cluster.machines[0].url.clone();

    let stray = refused(&["serve", "--config", &file, "--node", "a"]);
    assert!(stray.contains("cluster init"), "{stray}");
    done(&["cluster", "init", "--config", &file, "--node", "a"]);
    let again = refused(&["cluster", "init", "--config", &file, "--node", "a"]);
    assert!(again.contains("nothing was changed"), "{again}");
    cluster.start(0, None);
    let token = cluster.token(0);
    cluster.start(1, Some(&token));
    let used = refused(&["join", "--config", &file, "--node", "c", "--token", &token]);
    assert!(used.contains("this join token was already used"), "{used}");
    let token = cluster.token(0);
    let taken = cluster.path("d").display().to_string();
    let taken = refused(&[
        "join",
        "--config",
        &file,
        "--node",
        "b",
        "--data-dir",
        &taken,
        "--token",
        &token,
    ]);
    assert!(taken.contains("the name \"b\" is already taken"), "{taken}");
    cluster.start(2, Some(&token));
    let applied = done(&["apply", &file, "--server", &first]);
    assert!(applied.contains("as configured"), "{applied}");
    cluster.wait_until_up();

    a_restarted_follower_applies_a_changed_setting(&mut cluster);
    an_upload_continues_on_another_node(&mut cluster);
    a_tus_upload_continues_on_the_requested_node(&cluster);

    let leader = cluster.leader(0);
    let followers: Vec<usize> = (0..3).filter(|&at| at != leader).collect();
    let reel = cluster.path("reel.mp4");
    let reel_text = reel.display().to_string();
    write_video(&reel_text, "854x480", 6);
    let to = cluster.machines[followers[0]].url.clone();
    done(&["upload", "--server", &to, &reel_text]);
    let id = eventually("it renders", || {
        let page: Page<Video> = cluster.json(followers[1], "/api/v1/videos?q=reel.mp4")?;
        let video = page.items.first()?;
        // On a busy machine, the render can finish between two polls.
        matches!(video.status, VideoStatus::Rendering | VideoStatus::Ready).then_some(video.id)
    });
    cluster.machines[leader].kill();

    let source = BlobHash::of(&fs::read(&reel).expect("there"));
    for &at in &followers {
        let video = eventually("it is ready", || {
            let video: Video = cluster.json(at, &format!("/api/v1/videos/{id}"))?;
            assert_ne!(video.status, VideoStatus::Failed, "{:?}", video.error);
            (video.status == VideoStatus::Ready).then_some(video)
        });
        let original = eventually("the original is given", || {
            cluster.fetch(at, &format!("/api/v1/videos/{id}/original"))
        });
        assert_eq!(BlobHash::of(&original), source);
        check_playlists(&cluster, at, &video.hls_url.expect("it plays"));
    }
    eventually("another node is the leader", || {
        (cluster.leader(followers[0]) != leader).then_some(())
    });
    recovery::goes_on_alone(&mut cluster, followers[0], followers[1], id);
}

/// Changes a setting in the configuration file, restarts a follower, and checks that the setting
/// reaches the cluster.
fn a_restarted_follower_applies_a_changed_setting(cluster: &mut Cluster) {
    let follower = usize::from(cluster.leader(0) == 0);
    let text = fs::read_to_string(cluster.file()).expect("there");
    let text = text.replace("[render]\n", "[render]\nmax_attempts = 4\n");
    fs::write(cluster.file(), text).expect("written");
    cluster.machines[follower].kill();
    cluster.start(follower, None);
    let log = cluster.path(&format!("{}.log", NAMES[follower]));
    eventually("the setting arrives", || {
        let log = fs::read_to_string(&log).ok()?;
        log.contains("render.max_attempts is now 4; it was 3.")
            .then_some(())
    });
    cluster.wait_until_up();
    let to = cluster.machines[0].url.clone();
    let applied = done(&["apply", &cluster.file(), "--server", &to]);
    assert!(!applied.contains("max_attempts"), "{applied}");

    let text = fs::read_to_string(cluster.file()).expect("there");
    let edited = cluster.path("edited.toml").display().to_string();
    let text = text.replace("[render]\n", "[render]\nkeep_location = true\n");
    fs::write(&edited, text).expect("written");
    let output = reelmesh(&["apply", &edited, "--server", &to]);
    assert_eq!(output.status.code(), Some(1), "{output:?}");
    let applied = done(&["apply", &edited, "--no-wait", "--server", &to]);
    let asks_for_restart = applied.contains("To apply render.keep_location, copy");
    assert!(
        asks_for_restart && !applied.contains("matches"),
        "{applied}"
    );
}

/// Kills the node that receives an upload. The client must continue on another node without sending
/// anything again, because every chunk was on two nodes before it was acknowledged.
fn an_upload_continues_on_another_node(cluster: &mut Cluster) {
    let file = cluster.path("long.bin");
    let mut bytes = vec![0; 120 << 20];
    blake3::Hasher::new().finalize_xof().fill(&mut bytes);
    fs::write(&file, &bytes).expect("written");
    let source = BlobHash::of(&bytes);

    let config = cluster.file();
    let file_text = file.display().to_string();
    let mut client = Command::new(PROGRAM)
        .args(["upload", "--json", "--config", &config, &file_text])
        .env_remove("REELMESH_URL")
        .stdout(Stdio::piped())
        .spawn()
        .expect("starts");
    let lines = BufReader::new(client.stdout.take().expect("piped")).lines();
    let (mut first, mut node, mut opened, mut uploaded) = (None, None, Vec::new(), None);
    let mut events = Vec::new();
    for line in lines {
        let event: serde_json::Value = serde_json::from_str(&line.expect("text")).expect("JSON");
        match event["event"].as_str() {
            Some("node") => node = event["node"].as_str().map(str::to_owned),
            Some("opened") => {
                assert_eq!(event["copies"], 2, "{event}");
                opened.push(event["resumed_bytes"].as_u64().expect("a number"));
            }
            Some("progress") if first.is_none() => {
                first = event["stored_bytes"].as_u64();
                let at = NAMES.iter().position(|name| node.as_deref() == Some(name));
                cluster.machines[at.expect("a node takes it")].kill();
            }
            Some("uploaded") => uploaded = Some(event.clone()),
            _ => {}
        }
        events.push(event);
    }
    assert!(client.wait().expect("ends").success(), "{events:#?}");
    let killed = NAMES
        .iter()
        .position(|name| {
            cluster
                .machines
                .iter()
                .any(|m| m.name == *name && m.node.is_none())
        })
        .expect("one was killed");
    let uploaded = uploaded.expect("it is uploaded");
    assert_eq!(uploaded["blake3"], source.to_string());
    assert_ne!(uploaded["node"], NAMES[killed]);
    let resumed = *opened.last().expect("opened");
    assert!(opened.len() >= 2 && Some(resumed) >= first, "{events:#?}");

    // Upload the same file through another node under another name: nothing must be sent.
    let again = cluster.path("again.bin");
    fs::rename(&file, &again).expect("renamed");
    let alive = (0..3).find(|&at| at != killed).expect("two are left");
    let to = cluster.machines[alive].url.clone();
    let known = done(&[
        "upload",
        "--json",
        "--server",
        &to,
        &again.display().to_string(),
    ]);
    let last = known.lines().last().expect("a line");
    let known: serde_json::Value = serde_json::from_str(last).expect("JSON");
    assert_eq!(known["was_sent"], false, "{known}");
    assert_ne!(known["video"], uploaded["video"]);
    cluster.start(killed, None);
    cluster.wait_until_up();
}

/// A browser that loses its node continues on another one, which fetches the data from the first.
/// Nothing is sent again, not even the partial last chunk.
fn a_tus_upload_continues_on_the_requested_node(cluster: &Cluster) {
    let mut bytes = vec![0; 11 << 20];
    let mut noise = blake3::Hasher::new();
    noise.update(b"moves").finalize_xof().fill(&mut bytes);
    let length = bytes.len().to_string();
    // The file name, encoded as tus requires.
    let name = ("Upload-Metadata", "filename bW92ZXMubW92");
    let new = [("Upload-Length", length.as_str()), name];
    let (status, path, _) = cluster.tus(0, ("POST", "/api/v1/uploads"), &new, &[]);
    let path = path.expect("a place");
    assert_eq!(status, 201);
    let chunk = ("Content-Type", "application/offset+octet-stream");
    let patch = |at, from: usize, upto: usize| {
        let offset = from.to_string();
        let headers = [("Upload-Offset", offset.as_str()), chunk];
        cluster.tus(at, ("PATCH", &path), &headers, &bytes[from..upto])
    };
    assert_eq!(patch(0, 0, 9 << 20), (204, None, Some(9 << 20)));
    // This node is at a different site from the chunk replicas.
    let (status, _, offset) = cluster.tus(2, ("HEAD", &path), &[], &[]);
    assert_eq!((status, offset), (200, Some(9 << 20)));
    let (status, video, offset) = patch(2, 9 << 20, bytes.len());
    assert_eq!((status, offset), (204, Some(11 << 20)));
    let id = video.expect("it is a video");
    let original = eventually("the original is given", || {
        cluster.fetch(1, &format!("/api/v1/videos/{id}/original"))
    });
    assert_eq!(BlobHash::of(&original), BlobHash::of(&bytes));
    // A request to the first node must return the same state.
    let known = (200, Some(id), Some(11 << 20));
    assert_eq!(cluster.tus(0, ("HEAD", &path), &[], &[]), known);
}

/// Checks that everything listed in the playlists can be fetched.
fn check_playlists(cluster: &Cluster, at: usize, path: &str) {
    let bytes = cluster.try_fetch(at, path);
    let bytes = bytes.unwrap_or_else(|error| panic!("{path}: {error}"));
    if Path::new(path).extension().is_none_or(|ext| ext != "m3u8") {
        assert!(!bytes.is_empty(), "{path}");
        return;
    }
    let base = path.rsplit_once('/').expect("a path").0;
    let text = String::from_utf8(bytes).expect("text");
    for line in text
        .lines()
        .filter(|line| !line.starts_with('#') && !line.is_empty())
    {
        check_playlists(cluster, at, &format!("{base}/{line}"));
    }
}
