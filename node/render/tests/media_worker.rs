//! Tests of how the parent handles misbehaving worker processes.
//!
//! The test binary starts itself as the worker; the file name in the request selects the worker's
//! behaviour. It has its own `main`, because a worker must enter its sandbox while it has only one
//! thread.

#![expect(clippy::print_stderr, reason = "the parent reads the worker's stderr")]

use std::io::{Read as _, Write as _};
use std::os::unix::net::{UnixDatagram, UnixListener};
use std::path::{Path, PathBuf};
use std::pin::Pin;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use catalog::Command;
use catalog::access::caller::Caller;
use catalog::cluster::node::Node;
use catalog::command::{AssignJob, ReleaseJob};
use catalog::render::generation::UnitState;
use catalog::render::job::{Job, Kind, State};
use coordinator::raft;
use futures::future::BoxFuture;
use libtest_mimic::{Arguments, Trial};
use media::verify;
use node_base::config::YieldPolicy;
use node_render::gpu::pool::Sizing;
use node_render::process::fork_server::{self, Role};
use node_render::process::{
    End, FORK_SERVER_FLAG, Frames, Launcher, Mode, Options, PREPARE_FLAG, Parts, SUBCOMMAND,
    Sharing, Spawner, Supplier, TimeLimits,
};
use node_render::sandbox::{self, Enforcement, Limits};
use node_storage::blob;
use node_storage::blob::fixture::propose;
use protocol::cluster::node_status::{Hold, PauseReason};
use protocol::cluster::settings::Settings;
use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::gpu::{Api, Filters, Gpu};
use protocol::id::{BlobHash, JobId, NodeId, UploadId, VideoId};
use protocol::job::{Priority, Progress, Unit};
use protocol::media::Resolution;
use protocol::media::manifest::{Manifest, Still};
use protocol::media::probe::Probe;
use protocol::preset::Lut;
use protocol::sequence::FrameNumber;
use protocol::time::{Span, Timestamp};
use protocol::worker::{
    AvailableChunks, Encoder, EngineTask, Event, FrameReply, Output, Request, Supply, Task,
    read_frame, write_frame,
};
use rustix::net::{AddressFamily, SocketAddrUnix, SocketType};
use rustix::process::Signal;
use testkit::cluster::render_node;
use testkit::probe::ProbeBuilder;
use testkit::{commands, samples};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

/// A test with its name.
type Case = (&'static str, fn() -> Test);
type Test = Pin<Box<dyn Future<Output = ()>>>;

fn main() -> ExitCode {
    let args: Vec<String> = std::env::args().collect();
    match args.get(1).map(String::as_str) {
        Some(SUBCOMMAND) => return worker(args.get(2).map(String::as_str)),
        Some("__node") => return node_with_a_worker(Path::new(&args[2])),
        Some("__engine") => return engine(Path::new(&args[2]), &args[3]),
        _ => {}
    }
    let tests: Vec<Case> = vec![
        ("a_worker_reports", || Box::pin(a_worker_reports())),
        ("parts_are_brought", || Box::pin(parts_are_brought())),
        ("frames_are_supplied", || Box::pin(frames_are_supplied())),
        ("confined", || Box::pin(confined())),
        (
            "the_attempts_are_real",
            || Box::pin(the_attempts_are_real()),
        ),
        ("forked_workers", || Box::pin(forked_workers())),
        ("gpu_workers_are_confined", || {
            Box::pin(gpu_workers_are_confined())
        }),
        (
            "an_engine_is_confined",
            || Box::pin(an_engine_is_confined()),
        ),
        ("workers_are_shared", || Box::pin(workers_are_shared())),
        ("sharing_has_bounds", || Box::pin(sharing_has_bounds())),
        ("shared_jobs_end_separately", || {
            Box::pin(shared_jobs_end_separately())
        }),
        ("level", || Box::pin(level())),
        ("landlock_refused", || {
            Box::pin(async { landlock_refused() })
        }),
        ("crashes", || Box::pin(crashes())),
        ("garbage", || Box::pin(garbage())),
        ("clocks", || Box::pin(clocks())),
        ("descendants_die_too", || Box::pin(descendants_die_too())),
        ("stopped_and_dropped", || Box::pin(stopped_and_dropped())),
        ("dies_with_the_node", || Box::pin(dies_with_the_node())),
        ("limits", || Box::pin(limits())),
        ("jobs_are_carried_out", || Box::pin(jobs_are_carried_out())),
        ("jobs_are_let_go", || Box::pin(jobs_are_let_go())),
        ("renders_make_way", || Box::pin(renders_make_way())),
        ("a_hold_releases_jobs", || Box::pin(a_hold_releases_jobs())),
        ("preflight", || Box::pin(preflight())),
    ];
    let mut arguments = Arguments::from_args();
    // The cases start many processes, so `cargo test` runs them one at a time.
    arguments.test_threads = arguments.test_threads.or(Some(1));
    libtest_mimic::run(&arguments, tests.into_iter().map(trial).collect()).exit_code()
}

fn trial((name, test): Case) -> Trial {
    Trial::test(name, move || {
        // Only this kind of runtime can skip time.
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()?;
        runtime.block_on(test());
        Ok(())
    })
}

// ---- The parent's side ----

struct Fixture {
    dir: tempfile::TempDir,
    launcher: Arc<Launcher>,
}

/// Time limits that a worker does not reach, however busy the machine is.
const LONG: TimeLimits = TimeLimits {
    wall: Duration::from_hours(24),
    stall: Duration::from_hours(24),
};

fn fixture(limits: Limits) -> Fixture {
    let dir = tempfile::tempdir().expect("a folder");
    for folder in ["output", "node"] {
        std::fs::create_dir(dir.path().join(folder)).expect("a folder");
    }
    std::fs::write(dir.path().join("input"), b"media").expect("a file");
    std::fs::write(dir.path().join("node/secret"), b"secret").expect("a file");
    let launcher = launcher(dir.path(), limits);
    Fixture { dir, launcher }
}

fn launcher(dir: &Path, limits: Limits) -> Arc<Launcher> {
    Arc::new(Launcher::new(options(dir, limits)))
}

fn options(dir: &Path, limits: Limits) -> Options {
    Options {
        program: std::env::current_exe().expect("this program"),
        registry: dir.join("registry.bin"),
        enforcement: Enforcement::Required,
        // Cancel the niceness of background tasks, which would starve on a busy machine.
        limits: Limits {
            nice: -10,
            ..limits
        },
        spawner: Spawner::default(),
    }
}

fn request(dir: &Path, what: &str) -> Request {
    let text = |name: &str| dir.join(name).to_str().expect("UTF-8").to_owned();
    Request {
        input: text("input"),
        parts: Vec::new(),
        filename: what.to_owned(),
        output: text("output"),
        task: Task::Probe,
        gpu: None,
    }
}

impl Fixture {
    async fn run(&self, what: &str) -> End {
        let stop = CancellationToken::new();
        let request = request(self.dir.path(), what);
        self.launcher.run(&request, LONG, |_| {}, &stop).await
    }

    async fn failure(&self, what: &str) -> Failure {
        expect_failure(what, self.run(what).await)
    }

    /// Like [`Self::failure`], but time passes 200 times as fast once the worker reports progress.
    async fn failure_in_fast_time(&self, what: &str, clocks: TimeLimits) -> Failure {
        let (started, ended) = (CancellationToken::new(), CancellationToken::new());
        let request = request(self.dir.path(), what);
        let run = Box::pin(async {
            let _ends = ended.clone().drop_guard();
            let on_progress = |_: Progress| started.cancel();
            self.launcher
                .run(&request, clocks, on_progress, &ended)
                .await
        });
        let accelerate = async {
            while !ended.is_cancelled() {
                tokio::time::sleep(Duration::from_millis(10)).await;
                if started.is_cancelled() {
                    skip(Duration::from_secs(2)).await;
                }
            }
        };
        let (end, ()) = tokio::join!(run, accelerate);
        expect_failure(what, end)
    }

    fn output(&self, name: &str) -> PathBuf {
        self.dir.path().join("output").join(name)
    }
}

fn expect_failure(what: &str, end: End) -> Failure {
    match end {
        End::Failed(failure) => failure,
        other => panic!("{what}: {other:?}"),
    }
}

/// Moves tokio's clock forward. It can't stay paused, because workers need real time.
async fn skip(time: Duration) {
    tokio::time::pause();
    tokio::time::advance(time).await;
    tokio::time::resume();
}

async fn a_worker_reports() {
    let fixture = fixture(Limits::default());
    let mut seen = Vec::new();
    let stop = CancellationToken::new();
    let request = request(fixture.dir.path(), "reports");
    let on_progress = |progress: Progress| seen.push(progress.done);
    let end = fixture
        .launcher
        .run(&request, LONG, on_progress, &stop)
        .await;
    assert_eq!(end, End::Done(Output::Manifest));
    assert_eq!(seen, [1, 3], "what does not grow is not passed on");

    let failure = fixture.failure("fails").await;
    assert_eq!(failure.class, FailureClass::Input);
    assert_eq!(failure.code.name(), "not_a_video");
}

/// A partial original whose chunk 9 is not available on any node.
#[derive(Debug)]
struct FakeParts;

impl Parts for FakeParts {
    fn here(&self) -> AvailableChunks {
        std::iter::once(3..5).collect()
    }

    fn bring(&self, index: u32) -> BoxFuture<'_, bool> {
        Box::pin(async move { index < 9 })
    }
}

async fn parts_are_brought() {
    let fixture = fixture(Limits::default());
    let stop = CancellationToken::new();
    for (what, end) in [
        ("wants 1 2", End::Done(Output::Manifest)),
        ("wants 1 9", End::Stopped),
    ] {
        let request = request(fixture.dir.path(), what);
        let parts = Some(Supplier::Parts(&FakeParts));
        let run = fixture
            .launcher
            .run_with(&request, parts, LONG, |_| {}, |_| {}, &stop);
        assert_eq!(run.await, end, "{what}");
    }
}

/// A sequence whose frame 2 is unreadable, and whose frame 9 is not available on any node.
#[derive(Debug)]
struct FakeFrames;

impl FakeFrames {
    /// Each file is larger than the pipe.
    fn file(number: FrameNumber) -> Result<Bytes, String> {
        match number {
            2 => Err("It has changed.".to_owned()),
            _ => Ok(number.to_le_bytes().repeat(300_000).into()),
        }
    }
}

impl Frames for FakeFrames {
    fn lut(&self) -> Option<&Lut> {
        None
    }

    fn read(&self, number: FrameNumber) -> BoxFuture<'_, Option<Result<Bytes, String>>> {
        Box::pin(async move {
            if number == 1 {
                // Later frames arrive first, but the replies must keep the order of the requests.
                tokio::time::sleep(Duration::from_millis(20)).await;
            }
            (number < 9).then(|| Self::file(number))
        })
    }
}

async fn frames_are_supplied() {
    let fixture = fixture(Limits::default());
    let stop = CancellationToken::new();
    for (what, end) in [
        ("reads 1 2 3", End::Done(Output::Manifest)),
        ("reads 1 9", End::Stopped),
    ] {
        let request = request(fixture.dir.path(), what);
        let frames = Some(Supplier::Frames(&FakeFrames));
        let run = fixture
            .launcher
            .run_with(&request, frames, LONG, |_| {}, |_| {}, &stop);
        assert_eq!(run.await, end, "{what}");
    }
}

async fn confined() {
    let fixture = fixture(Limits::default());
    let end = fixture.run("tries everything").await;
    assert_eq!(end, End::Done(Output::Manifest));
    let secret = fixture.dir.path().join("node/secret");
    assert_eq!(std::fs::read(secret).expect("still there"), b"secret");
}

async fn an_engine_is_confined() {
    let fixture = fixture(Limits::default());
    let dir = fixture.dir.path();
    std::fs::write(dir.join("model"), b"model").expect("a file");
    let text = |path: &Path| path.to_str().expect("UTF-8").to_owned();
    let request_for = |what: &str| Request {
        task: Task::Engine(Box::new(EngineTask {
            program: text(&std::env::current_exe().expect("this program")),
            arguments: vec!["__engine".to_owned(), text(dir), what.to_owned()],
            readable: vec![text(&dir.join("model"))],
            ..EngineTask::default()
        })),
        ..request(dir, "engine")
    };
    let stop = CancellationToken::new();
    let finishes = request_for("finishes");
    let end = fixture.launcher.run(&finishes, LONG, |_| {}, &stop).await;
    assert_eq!(end, End::Done(Output::Engine));

    let fails = request_for("fails");
    let end = fixture.launcher.run(&fails, LONG, |_| {}, &stop).await;
    let failure = expect_failure("fails", end);
    assert_eq!(failure.code.name(), "speech_engine_failed");
    assert!(!failure.detail.contains("spoken"), "{}", failure.detail);

    let never_ends = request_for("never ends");
    let on_progress = |progress: Progress| {
        assert_eq!((progress.done, progress.total), (40, 100));
        stop.cancel();
    };
    let run = fixture.launcher.run(&never_ends, LONG, on_progress, &stop);
    assert_eq!(run.await, End::Stopped);
}

/// Control test: the operations that the `confined` test expects to be denied succeed without the
/// sandbox.
async fn the_attempts_are_real() {
    let fixture = fixture(Limits::default());
    let failure = fixture.failure("tries everything, free").await;
    for violation in [
        "can read /etc/passwd",
        "can read the node's data",
        "can change the node's data",
        "can make a symbolic link",
        "can open up a file",
        "can open a TCP socket",
        "can start a program",
        "can signal the parent",
        "can outlive the parent",
    ] {
        assert!(
            failure.detail.contains(violation),
            "{violation}: {failure:?}"
        );
    }
}

/// A forked worker has the same sandbox. Its error output says that it was forked.
async fn forked_workers() {
    // The job runner starts the fork server, and other services have their own launchers.
    let mut fixture = fixture(Limits::default());
    let options = options(fixture.dir.path(), Limits::default());
    let runner = Launcher::new(options.clone());
    fixture.launcher = Arc::new(Launcher::new(options));
    let is_forked = async || {
        let failure = fixture.failure("exit 3").await;
        failure.detail.contains("a forked worker's last words")
    };
    runner.stand_by();
    let end = fixture.run("tries everything").await;
    assert_eq!(end, End::Done(Output::Manifest));
    // A file that is refused doesn't cost a new server, but a crash does.
    fixture.failure("fails").await;
    assert!(is_forked().await);
    assert!(!is_forked().await);
    runner.stand_by();
    assert!(is_forked().await);

    // If the server has died, the task still runs.
    runner.stand_by();
    assert_eq!(fixture.run("reports").await, End::Done(Output::Manifest));
    let threads = std::fs::read_dir("/proc/self/task").expect("listed");
    let children = threads.map(|thread| thread.expect("a thread").path().join("children"));
    let children: String = children.flat_map(std::fs::read_to_string).collect();
    assert!(!children.is_empty());
    for child in children.split_whitespace() {
        let child = rustix::process::Pid::from_raw(child.parse().expect("a number"));
        // The server before it may have been reaped meanwhile.
        let _ = rustix::process::kill_process(child.expect("an ID"), Signal::KILL);
    }
    assert!(!is_forked().await);
}

fn sharing(video: u64) -> Sharing {
    Sharing {
        video: testkit::world::video_id(video),
        priority: Priority::Normal,
        is_short: true,
        keep_for: Some(Duration::from_hours(1)),
    }
}

impl Fixture {
    /// Runs a job in a new folder, and stops it at its first progress. Also returns the ID of the
    /// process that ran it.
    async fn share(&self, sharing: Sharing, change: fn(&mut Request)) -> (End, String) {
        let output = tempfile::tempdir_in(self.dir.path())
            .expect("a folder")
            .keep();
        let mut request = Request {
            output: output.to_str().expect("UTF-8").to_owned(),
            ..request(self.dir.path(), "shares")
        };
        change(&mut request);

        let stop = CancellationToken::new();
        let on_progress = |_: Progress| stop.cancel();
        let mode = Mode::Shared(sharing);
        let run = self
            .launcher
            .run_in(&request, mode, LONG.into(), on_progress, |_| {}, &stop);
        let end = run.await;
        (
            end,
            std::fs::read_to_string(output.join("pid")).expect("written"),
        )
    }

    async fn worker_of(&self, sharing: Sharing, change: fn(&mut Request)) -> String {
        let (end, process) = self.share(sharing, change).await;
        assert_eq!(end, End::Done(Output::Manifest));
        process
    }
}

async fn workers_are_shared() {
    let fixture = fixture(Limits::default());
    fixture.launcher.stand_by();
    let last = Sharing {
        keep_for: None,
        ..sharing(1)
    };

    let first = fixture.worker_of(sharing(1), |_| {}).await;
    assert_eq!(fixture.worker_of(sharing(1), |_| {}).await, first);
    assert_eq!(fixture.worker_of(last, |_| {}).await, first);
    process_ends(&first).await;

    let unused = fixture.worker_of(sharing(1), |_| {}).await;
    skip(Duration::from_hours(2)).await;
    process_ends(&unused).await;
}

/// Another video, priority, readable file or niceness gets another worker.
async fn sharing_has_bounds() {
    let fixture = fixture(Limits::default());
    let first = fixture.worker_of(sharing(1), |_| {}).await;

    let same = Sharing {
        keep_for: None,
        ..sharing(1)
    };
    let other_video = Sharing {
        video: sharing(2).video,
        ..same
    };
    let urgent = Sharing {
        priority: Priority::High,
        ..same
    };
    let reads_more = |request: &mut Request| request.parts.push(format!("{}2", request.input));
    let is_nicer = |request: &mut Request| request.task = Task::Signatures;

    assert_ne!(fixture.worker_of(other_video, |_| {}).await, first);
    assert_ne!(fixture.worker_of(urgent, |_| {}).await, first);
    assert_ne!(fixture.worker_of(same, reads_more).await, first);
    assert_ne!(fixture.worker_of(same, is_nicer).await, first);
    assert_eq!(fixture.worker_of(same, |_| {}).await, first);
}

async fn shared_jobs_end_separately() {
    let fixture = fixture(Limits::default());

    // The job starts again in a worker that is neither reused nor kept.
    let first = fixture.worker_of(sharing(1), |_| {}).await;
    let crashes = |request: &mut Request| request.filename.push_str(", crashes if reused");
    let second = fixture.worker_of(sharing(1), crashes).await;
    assert_ne!(second, first);
    process_ends(&second).await;

    let third = fixture.worker_of(sharing(1), |_| {}).await;
    let hangs = |request: &mut Request| request.filename.push_str(", hangs");
    let (end, cancelled) = fixture.share(sharing(1), hangs).await;
    assert_eq!((end, &cancelled), (End::Stopped, &third));
    process_ends(&third).await;

    let fourth = fixture.worker_of(sharing(1), |_| {}).await;
    fixture.launcher.discard_workers(sharing(1).video);
    process_ends(&fourth).await;
}

/// Only a worker with an NVIDIA GPU can do what CUDA needs, and no worker reaches the test's sockets.
async fn gpu_workers_are_confined() {
    let fixture = fixture(Limits::default());
    let dir = fixture.dir.path();
    let listen = |address: SocketAddrUnix| {
        let socket = packet_socket().expect("a socket");
        rustix::net::bind(&socket, &address).expect("bound");
        rustix::net::listen(&socket, 8).expect("listening");
        socket
    };
    let _by_path = listen(SocketAddrUnix::new(dir.join("packets")).expect("short"));
    let _by_name = listen(abstract_address(dir));
    let _datagrams = UnixDatagram::bind(dir.join("datagrams")).expect("bound");
    let tcp = std::net::TcpListener::bind("127.0.0.1:0").expect("bound");
    let address = tcp.local_addr().expect("bound").to_string();
    std::fs::write(dir.join("input"), address).expect("written");

    let cuda = "create a socket, listen, name a thread";
    let everything = format!(
        "{cuda}, accept, connect by path, connect by name, connect by TCP, send a datagram, \
         send a datagram from a pair, read the node's data, write its own memory"
    );
    // The `mem` file of a non-dumpable process belongs to root.
    let nvidia = if rustix::process::geteuid().is_root() {
        format!("{cuda}, write its own memory")
    } else {
        cuda.to_owned()
    };
    for (what, api, expected) in [
        ("lists its access", Some(Api::Nvidia), nvidia.as_str()),
        ("lists its access", Some(Api::Va), ""),
        ("lists its access", None, ""),
        ("lists its access", Some(Api::Nvidia), nvidia.as_str()),
        ("lists its access, free", None, everything.as_str()),
    ] {
        fixture.launcher.stand_by();
        let mut request = request(dir, what);
        request.gpu = api.map(|api| Gpu {
            id: "gpu0".to_owned(),
            name: "Test GPU".to_owned(),
            api,
            cuda_device: None,
            encoder: None,
            decoders: Vec::new(),
            filters: Filters::default(),
            problems: Vec::new(),
        });
        let stop = CancellationToken::new();
        let End::Failed(failure) = fixture.launcher.run(&request, LONG, |_| {}, &stop).await else {
            panic!("the worker returns its list as a failure");
        };
        assert_eq!(
            (failure.code.name(), failure.detail.as_str()),
            ("access", expected),
            "{api:?}"
        );
    }
}

fn packet_socket() -> rustix::io::Result<std::os::fd::OwnedFd> {
    rustix::net::socket(AddressFamily::UNIX, SocketType::SEQPACKET, None)
}

/// An abstract socket address that is unique to a test's folder.
fn abstract_address(path: &Path) -> SocketAddrUnix {
    SocketAddrUnix::new_abstract_name(path.as_os_str().as_encoded_bytes()).expect("short")
}

async fn level() {
    let fixture = fixture(Limits::default());
    let level = fixture.launcher.level().await.expect("a level");
    // The missing features depend on the kernel, but file rules are always required.
    assert!(!level.missing.contains(&"file rules".to_owned()), "{level}");
    fixture.launcher.prepare().await.expect("it writes a list");
    assert!(fixture.dir.path().join("registry.bin").exists());
}

/// Simulates a container runtime that does not support Landlock.
fn landlock_refused() {
    let refused = std::thread::spawn(|| {
        let rules = [(libc::SYS_landlock_create_ruleset, Vec::new())].into();
        let filter = seccompiler::SeccompFilter::new(
            rules,
            seccompiler::SeccompAction::Allow,
            seccompiler::SeccompAction::Errno(libc::EPERM.cast_unsigned()),
            std::env::consts::ARCH.try_into().expect("it is known"),
        );
        let filter: seccompiler::BpfProgram = filter.expect("rules").try_into().expect("a program");
        // This applies to the current thread and to everything it starts.
        seccompiler::apply_filter(&filter).expect("applied");
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()
            .expect("a runtime");
        runtime.block_on(async {
            let fixture = fixture(Limits::default());
            let error = fixture.launcher.level().await.expect_err("no file rules");
            error.to_string()
        })
    });
    let error = refused.join().expect("no panic");
    assert!(error.contains("container runtime"), "{error}");
}

async fn crashes() {
    let fixture = fixture(Limits::default());
    for (what, part) in [
        ("signal SEGV", "(SIGSEGV)"),
        ("signal SYS", "the sandbox denied a system call (SIGSYS)"),
        ("signal KILL", "memory ran out (SIGKILL)"),
        ("abort", "(SIGABRT)"),
        ("exit 3", "exit status 3"),
        ("exit 0", "stopped early"),
    ] {
        let failure = fixture.failure(what).await;
        assert_eq!(failure.class, FailureClass::Crashed, "{what}");
        assert_eq!(failure.code.name(), "worker_crashed", "{what}");
        assert!(failure.message.contains(part), "{}", failure.message);
    }
    // The node gives this worker some seconds to exit.
    let failure = fixture.failure_in_fast_time("closes its pipe", LONG).await;
    assert_eq!(failure.class, FailureClass::Crashed);
    assert_eq!(failure.code.name(), "worker_crashed");
    assert!(failure.message.contains("closed its pipe"), "{failure:?}");

    let failure = fixture.failure("exit 3").await;
    assert!(failure.detail.ends_with("last words"), "{}", failure.detail);

    let failure = fixture.failure("exit 78").await;
    assert_eq!(failure.class, FailureClass::Resource);
    assert_eq!(failure.code.name(), "sandbox_unavailable");
}

async fn garbage() {
    let fixture = fixture(Limits::default());
    for what in ["garbage", "endless frame", "half a frame", "flood"] {
        let failure = fixture.failure(what).await;
        assert_eq!(failure.code.name(), "worker_crashed", "{what}");
    }
}

async fn clocks() {
    let fixture = fixture(Limits::default());
    let stall = TimeLimits {
        stall: Duration::from_mins(1),
        ..LONG
    };
    let failure = fixture.failure_in_fast_time("stands still", stall).await;
    assert_eq!(failure.code.name(), "worker_stalled");
    assert_gone(&fixture.output("pid")).await;

    // The file with its process ID was written a moment ago in real time, which counts as progress.
    let writing = TimeLimits {
        wall: Duration::from_secs(90),
        ..stall
    };
    let failure = fixture.failure_in_fast_time("stands still", writing).await;
    assert_eq!(failure.code.name(), "worker_timed_out");

    let wall = TimeLimits {
        wall: Duration::from_mins(1),
        ..LONG
    };
    let failure = fixture.failure_in_fast_time("never ends", wall).await;
    assert_eq!(failure.code.name(), "worker_timed_out");
    assert_gone(&fixture.output("pid")).await;
}

async fn descendants_die_too() {
    let fixture = fixture(Limits::default());
    let wall = TimeLimits {
        wall: Duration::from_mins(1),
        ..LONG
    };
    let failure = fixture.failure_in_fast_time("has a child", wall).await;
    assert_eq!(failure.code.name(), "worker_timed_out");
    assert_gone(&fixture.output("grandchild")).await;

    // The child must also end if the worker exits normally.
    let end = fixture.run("leaves a child").await;
    assert_eq!(end, End::Done(Output::Manifest));
    assert_gone(&fixture.output("grandchild")).await;
}

async fn stopped_and_dropped() {
    let fixture = fixture(Limits::default());
    let stop = CancellationToken::new();
    let request = request(fixture.dir.path(), "never ends");
    let run = |stop: CancellationToken| {
        let launcher = Arc::clone(&fixture.launcher);
        let request = request.clone();
        tokio::spawn(async move { launcher.run(&request, LONG, |_| {}, &stop).await })
    };

    let running = run(stop.clone());
    appears(&fixture.output("pid")).await;
    stop.cancel();
    assert_eq!(running.await.expect("no panic"), End::Stopped);
    assert_gone(&fixture.output("pid")).await;

    let running = run(CancellationToken::new());
    appears(&fixture.output("pid")).await;
    running.abort();
    assert_gone(&fixture.output("pid")).await;
}

async fn dies_with_the_node() {
    let fixture = fixture(Limits::default());
    let mut node = std::process::Command::new(std::env::current_exe().expect("this program"))
        .arg("__node")
        .arg(fixture.dir.path())
        .spawn()
        .expect("started");
    appears(&fixture.output("pid")).await;
    node.kill().expect("running");
    node.wait().expect("reaped");
    assert_gone(&fixture.output("pid")).await;
}

async fn limits() {
    let fixture = fixture(Limits {
        address_space_bytes: 1 << 30,
        file_bytes: 1 << 20,
        ..Limits::default()
    });
    let failure = fixture.failure("writes 2 MiB").await;
    assert!(failure.message.contains("(SIGXFSZ)"), "{failure:?}");
    let failure = fixture.failure("allocates 2 GiB").await;
    assert!(failure.message.contains("(SIGABRT)"), "{failure:?}");
}

/// A catalogue with one uploaded video, and a node that runs its jobs.
struct Site {
    dir: tempfile::TempDir,
    catalogue: raft::Handle,
    media: node_render::Handle,
    rest: watch::Sender<Option<PauseReason>>,
    hold: watch::Sender<Option<Hold>>,
    shutdown: CancellationToken,
    service: tokio::task::JoinHandle<()>,
}

const NODE: NodeId = NodeId(1);
const LEASE: Span = Span::from_secs(60);

fn wall_clock() -> Timestamp {
    let since = std::time::SystemTime::UNIX_EPOCH
        .elapsed()
        .expect("after 1970");
    Timestamp::from_millis(i64::try_from(since.as_millis()).expect("before the year 292 million"))
}

impl Site {
    async fn new(filename: &str) -> Self {
        Self::that_yields(YieldPolicy::Paused, filename).await
    }

    async fn that_yields(yields: YieldPolicy, filename: &str) -> Self {
        let dir = tempfile::tempdir().expect("a folder");
        let data_dir = dir.path().join("data");
        let originals = blob::Store::open(data_dir.join("blobs")).expect("made");
        let original = data_dir.join("original");
        std::fs::write(&original, b"media").expect("written");
        let blob = BlobHash::of(b"media");
        drop(originals.adopt(&original, &blob).expect("adopted"));

        let catalogue = raft::Handle::in_memory_at(NODE, Arc::new(wall_clock));
        let at = wall_clock();
        let (upload, video) = (UploadId::derived(at, 1, 0), VideoId::derived(at, 2, 0));
        let settings = Settings {
            lease: LEASE,
            ..Settings::default()
        };
        for command in [
            Command::SetSettings { settings },
            commands::announce(description()),
            commands::open_upload(upload, video, filename, 5, NODE),
            commands::complete_upload(upload, blob, NODE),
        ] {
            propose(&catalogue, command).await;
        }
        let (rest, resting) = watch::channel(None);
        let options = node_render::Options {
            data_dir: data_dir.clone(),
            process: options(&data_dir, Limits::default()),
            slots: 1,
            allocator: node_render::Allocator::new(catalog::render::budget::Machine::default()),
            disk_reserve_bytes: 0,
            stall: LONG.stall,
            rest: resting,
            yields,
            hardware: true,
            gpu_sizing: Sizing {
                ladder_sessions: 4,
                slots: None,
                slots_by_memory: 1,
            },
            status: node_cluster::node_status::Rendering::default(),
            keep_location: false,
            early: node_render::preview::uploading::Handle::none(),
            so_far: node_render::preview::rendering::Handle::default(),
            handover: None,
            origin: None,
            transcripts: None,
            whisper: None,
        };
        let hold = options.status.hold.clone();
        let (service, media) = node_render::Service::new(
            options,
            catalogue.clone(),
            blob::Fetcher::alone(originals, catalogue.clone()),
        )
        .expect("opened");
        let shutdown = CancellationToken::new();
        let service = tokio::spawn(service.run(shutdown.clone()));
        Self {
            dir,
            catalogue,
            media,
            rest,
            hold,
            shutdown,
            service,
        }
    }

    /// Assigns the only job of `kind` once it is due, like the leader's scheduler.
    async fn assign(&self, filter: impl Fn(&Kind) -> bool) -> JobId {
        let find = || {
            self.catalogue.read(|catalog| {
                let mut jobs = catalog.jobs();
                let job = jobs.find(|job| filter(&job.kind));
                job.map(|job| (job.id, job.state == State::Waiting))
            })
        };
        until("the job waits", || find().is_some_and(|(_, waits)| waits)).await;
        let (job, _) = find().expect("just seen");
        loop {
            let command = Command::AssignJob(AssignJob::new(job, NODE, wall_clock() + LEASE));
            match self.catalogue.propose(Caller::Node, command).await {
                Ok(_) => return job,
                // The job is not due yet.
                Err(_) => tokio::time::sleep(Duration::from_millis(20)).await,
            }
        }
    }

    fn job(&self, id: JobId) -> Arc<Job> {
        let job = self.catalogue.read(|catalog| catalog.job(id).cloned());
        job.expect("in the catalogue")
    }

    async fn probe(&self) {
        let probe = self.assign(|kind| *kind == Kind::Probe).await;
        until("the probe is done", || self.job(probe).state == State::Done).await;
    }

    async fn shut_down(self) -> raft::Handle {
        self.shutdown.cancel();
        self.service.await.expect("no panic");
        self.catalogue
    }
}

fn description() -> Node {
    Node {
        name: "node-1".to_owned(),
        site: "here".to_owned(),
        version: "0".to_owned(),
        ..render_node(NODE)
    }
}

fn is_unit(kind: &Kind, target: Unit) -> bool {
    matches!(kind, Kind::Unit { unit, .. } if *unit == target)
}

async fn until(what: &str, holds: impl Fn() -> bool) {
    let wait = async {
        while !holds() {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    };
    let held = tokio::time::timeout(Duration::from_mins(1), wait).await;
    assert!(held.is_ok(), "{what}: never");
}

async fn jobs_are_carried_out() {
    let site = Site::new("probes, makes stills, crashes otherwise").await;
    site.probe().await;
    let abilities = site.media.abilities().borrow().clone().expect("known");
    assert_eq!(abilities.encoders, ["x264enc"]);

    let stills = site.assign(|kind| is_unit(kind, Unit::Stills)).await;
    until("the stills are done", || {
        site.job(stills).state == State::Done
    })
    .await;
    let Kind::Unit { generation, unit } = site.job(stills).kind else {
        panic!("a unit");
    };
    let state = site.catalogue.read(|catalog| {
        let generation = catalog.generation(generation).expect("planned");
        generation.units[&unit]
    });
    let totals = match state {
        UnitState::Rendered { node, totals, .. } if node == NODE => totals,
        other => panic!("{other:?}"),
    };
    assert_eq!(totals.objects, 6, "three sizes, each as JPEG and as WebP");
    let outbox = site.dir.path().join("data/outbox");
    let folder = outbox.join(generation.to_string()).join("stills");
    let manifest = verify::read_manifest(&folder).expect("delivered");
    assert_eq!(manifest.size_bytes(), totals.size_bytes);

    let piece = site.assign(|kind| is_unit(kind, Unit::Piece(0))).await;
    until("the piece has failed", || {
        site.job(piece).failed_attempts > 0
    })
    .await;
    let failure = site.job(piece).failure.clone().expect("set");
    assert_eq!(failure.code.name(), "worker_crashed");
    assert_eq!(site.job(piece).state, State::Waiting, "it is tried again");
    let scratch = site.dir.path().join("data/scratch");
    until("scratch is empty", || {
        std::fs::read_dir(&scratch).is_ok_and(|entries| entries.count() == 0)
    })
    .await;
    site.shut_down().await;
}

async fn jobs_are_let_go() {
    let site = Site::new("probes, never ends otherwise").await;
    site.probe().await;
    let mut progress = site.media.progress();
    let piece = site.assign(|kind| is_unit(kind, Unit::Piece(0))).await;
    let lease_until = |job: &Job| match &job.state {
        State::Running { lease_until, .. } => *lease_until,
        _ => Timestamp::default(),
    };
    let first = lease_until(&site.job(piece));
    let moves = |running: &node_render::runner::Running| {
        running
            .get(&piece)
            .is_some_and(|progress| progress.done > 3)
    };
    progress.wait_for(moves).await.expect("still runs");
    skip(Duration::from(LEASE) / 3).await;
    until("the lease is renewed", || {
        lease_until(&site.job(piece)) > first
    })
    .await;

    // Simulate the leader revoking the job's lease.
    let epoch = site.job(piece).epoch;
    let pid = |epoch: u32| {
        let scratch = site.dir.path().join("data/scratch");
        let pid = scratch.join(format!("{piece}-{epoch}")).join("pid");
        std::fs::read_to_string(pid).expect("running")
    };
    let first_pid = pid(epoch);
    let reason = "the lease lapsed".to_owned();
    let job = piece;
    let command = Command::ReleaseJob(ReleaseJob {
        job,
        epoch,
        reason,
        ..Default::default()
    });
    propose(&site.catalogue, command).await;
    process_ends(&first_pid).await;
    progress
        .wait_for(|running| !running.contains_key(&piece))
        .await
        .expect("still runs");

    // Assign the job again, then shut the node down.
    site.assign(|kind| is_unit(kind, Unit::Piece(0))).await;
    progress.wait_for(moves).await.expect("still runs");
    let second = site.job(piece).epoch;
    assert_eq!(second, epoch + 1);
    let second_pid = pid(second);
    let catalogue = site.shut_down().await;
    process_ends(&second_pid).await;
    let state = catalogue.read(|catalog| catalog.job(piece).expect("kept").state.clone());
    assert_eq!(
        state,
        State::Waiting,
        "given back without waiting for the lease"
    );
}

async fn renders_make_way() {
    let play = "probes, never ends otherwise";
    let site = Site::new(play).await;
    site.probe().await;
    let piece = site.assign(|kind| is_unit(kind, Unit::Piece(0))).await;
    let moves_beyond = |done: u64| {
        let running = site.media.progress();
        move || {
            running
                .borrow()
                .get(&piece)
                .is_some_and(|progress| progress.done > done)
        }
    };
    until("it moves", moves_beyond(0)).await;
    let pid = site.dir.path().join(format!("data/scratch/{piece}-1/pid"));
    let pid = std::fs::read_to_string(pid).expect("running");
    let stands_still = || {
        let stat = std::fs::read_to_string(format!("/proc/{pid}/stat"));
        stat.is_ok_and(|stat| stat.contains(") T "))
    };
    site.rest.send_replace(Some(PauseReason::InUse));
    until("it stands still", stands_still).await;
    let done = site.media.progress().borrow()[&piece].done;
    site.rest.send_replace(None);
    until("it goes on", moves_beyond(done + 1)).await;
    assert_eq!(site.job(piece).epoch, 1, "the same attempt");
    site.shut_down().await;

    let site = Site::that_yields(YieldPolicy::GivenBack, play).await;
    site.probe().await;
    let piece = site.assign(|kind| is_unit(kind, Unit::Piece(0))).await;
    site.rest.send_replace(Some(PauseReason::OffHours));
    until("others may have it", || {
        site.job(piece).state == State::Waiting
    })
    .await;
    assert_eq!(site.job(piece).failed_attempts, 0);
    site.shut_down().await;
}

async fn a_hold_releases_jobs() {
    let site = Site::new("probes, never ends otherwise").await;
    site.probe().await;
    let (idle, running) = (site.media.is_idle(), site.media.progress());
    until("the node is idle", || *idle.borrow()).await;
    let piece = site.assign(|kind| is_unit(kind, Unit::Piece(0))).await;
    let done = || running.borrow().get(&piece).map(|progress| progress.done);
    until("it renders", || done().is_some()).await;
    assert!(!*idle.borrow());

    // Slurm and systemd signal the render process too.
    let pid = site.dir.path().join(format!("data/scratch/{piece}-1/pid"));
    let pid = std::fs::read_to_string(pid).expect("running");
    let process = rustix::process::Pid::from_raw(pid.parse().expect("a number"));
    for signal in [Signal::TERM, Signal::INT] {
        rustix::process::kill_process(process.expect("not zero"), signal).expect("sent");
    }
    let later = done().map(|done| done + 3);
    until("it still renders", || done() > later).await;

    site.hold.send_replace(Some(Hold::Paused));
    site.rest.send_replace(Some(PauseReason::InUse));
    let is_released = || site.job(piece).state == State::Waiting;
    until("the job is released", is_released).await;
    process_ends(&pid).await;
    site.assign(|kind| is_unit(kind, Unit::Piece(0))).await;
    until("a late assignment is released too", is_released).await;
    assert_eq!(site.job(piece).failed_attempts, 0);

    let hold = site.hold.clone();
    site.shut_down().await;
    assert_eq!(*hold.borrow(), Some(Hold::ShuttingDown));
}

async fn preflight() {
    let dir = tempfile::tempdir().expect("a folder");
    let cache = dir.path().join("cache/gstreamer.registry");
    let mut options = options(dir.path(), Limits::default());
    let passed = node_render::preflight(options.clone(), Some(cache.clone())).await;
    passed.expect("it can render");
    assert_eq!(std::fs::read(cache).expect("cached"), b"list");

    options.program = dir.path().join("missing");
    let failed = node_render::preflight(options, None).await;
    let message = failed.expect_err("it can't render").to_string();
    assert!(message.contains("cannot start"), "{message}");
}

async fn appears(path: &Path) {
    until(&format!("{} appears", path.display()), || path.exists()).await;
}

/// Waits until the process with the id in `path` is gone, and removes the file.
async fn assert_gone(path: &Path) {
    appears(path).await;
    let id = std::fs::read_to_string(path).expect("an id");
    std::fs::remove_file(path).expect("removed");
    process_ends(&id).await;
}

async fn process_ends(id: &str) {
    let stat = format!("/proc/{id}/stat");
    // A zombie counts as gone; the process that inherited it will reap it.
    let runs = || std::fs::read_to_string(&stat).is_ok_and(|stat| !stat.contains(") Z "));
    until(&format!("process {id} ends"), || !runs()).await;
}

/// Runs a node whose worker never ends, until the node is killed.
fn node_with_a_worker(dir: &Path) -> ExitCode {
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(1)
        .enable_all()
        .build()
        .expect("a runtime");
    let launcher = launcher(dir, Limits::default());
    launcher.stand_by();
    let request = request(dir, "never ends");
    let stop = CancellationToken::new();
    runtime.block_on(launcher.run(&request, LONG, |_| {}, &stop));
    ExitCode::FAILURE
}

// ---- The worker's side ----

/// Stands in for `whisper-cli`. It panics if the sandbox allows too much or too little.
fn engine(dir: &Path, what: &str) -> ExitCode {
    for name in ["input", "model"] {
        std::fs::read(dir.join(name)).expect("readable");
    }
    std::fs::write(dir.join("output/engine.json"), b"{}").expect("writable");
    assert!(std::fs::read(dir.join("node/secret")).is_err());
    assert!(std::fs::write(dir.join("model"), b"changed").is_err());
    assert!(std::net::UdpSocket::bind("127.0.0.1:0").is_err());
    let mut other = std::process::Command::new("/usr/bin/false");
    assert!(other.status().is_err());
    let refusal = std::os::unix::process::CommandExt::exec(&mut other);
    assert_eq!(refusal.kind(), std::io::ErrorKind::PermissionDenied);
    let signal = rustix::process::parent_process_death_signal();
    assert_eq!(signal, Ok(Some(Signal::KILL)));

    // The text is longer than a pipe.
    let text = "spoken\n".repeat(20_000);
    std::io::stdout().write_all(text.as_bytes()).expect("read");
    eprintln!("whisper_print_progress_callback: progress =  40%");
    if what == "never ends" {
        std::thread::sleep(LONG.wall);
    }
    ExitCode::from(u8::from(what == "fails"))
}

fn worker(flag: Option<&str>) -> ExitCode {
    if flag == Some(PREPARE_FLAG) {
        // Write the plug-in registry; no sandbox is needed, because no media is read.
        let registry = std::env::var_os("GST_REGISTRY").expect("set");
        std::fs::write(registry, b"list").expect("written");
        return ExitCode::from(u8::from(std::env::var_os(sandbox::POLICY_VAR).is_some()));
    }
    let sent_policy: Option<String> = (flag == Some(FORK_SERVER_FLAG)).then(|| {
        if fork_server::serve().expect("forkable") == Role::Server {
            std::process::exit(0);
        }
        let policy = read_frame(&mut std::io::stdin()).expect("whole");
        // The node ended without using this worker.
        policy.unwrap_or_else(|| std::process::exit(0))
    });
    let policy = std::env::var(sandbox::POLICY_VAR).unwrap_or_default();
    if policy.contains(r#""purpose":"check""#) {
        let error = sandbox::enter().expect_err("a check never returns");
        eprintln!("{error}");
        return ExitCode::from(sandbox::EXIT_UNCONFINED);
    }
    let request: Request = read_frame(&mut std::io::stdin())
        .expect("whole")
        .expect("a request");
    let output = Path::new(&request.output);
    let what = request.filename.as_str();
    // A sandboxed worker cannot start processes, so start them before entering the sandbox.
    if matches!(what, "has a child" | "leaves a child") {
        #[expect(clippy::zombie_processes, reason = "leaving it behind is the play")]
        let child = std::process::Command::new("sleep")
            .arg("600")
            .stdin(std::process::Stdio::null())
            .spawn()
            .expect("started");
        publish(output, "grandchild", child.id());
    }
    if !what.ends_with(", free")
        && let Err(error) = match &sent_policy {
            Some(policy) => sandbox::enter_with_policy(policy),
            None => sandbox::enter(),
        }
    {
        eprintln!("{error}");
        return ExitCode::from(sandbox::EXIT_UNCONFINED);
    }
    let what = match (&request.task, what.strip_prefix("probes, ")) {
        (Task::Hardware { .. }, _) => {
            say(&Event::Done(Output::Hardware {
                software: vec![Encoder::X264],
                gpus: Vec::new(),
                failures: Vec::new(),
                missing_elements: Vec::new(),
            }));
            return ExitCode::SUCCESS;
        }
        (Task::Probe, Some(_)) => {
            say(&Event::Done(Output::Probe(Box::new(facts()))));
            return ExitCode::SUCCESS;
        }
        (Task::Stills(task), Some(_)) => {
            make_stills(output, &task.widths);
            say(&Event::Done(Output::Manifest));
            return ExitCode::SUCCESS;
        }
        (_, Some("never ends otherwise")) => "never ends",
        (_, Some(_)) => "abort",
        (_, None) => what,
    };
    match what {
        "reports" => {
            for done in [1, 1, 3, 2] {
                say(&Event::Progress(Progress { done, total: 3 }));
            }
            say(&Event::Done(Output::Manifest));
        }
        "shares" | "shares, crashes if reused" => serve_requests(request.clone()),
        "wants 1 2" | "wants 1 9" => request_chunks(what),
        "reads 1 2 3" | "reads 1 9" => read_frames(what),
        "fails" => {
            let class = FailureClass::Input;
            let failure = Failure::new(
                class,
                FailureCode::named("not_a_video"),
                "It is a song.",
                "",
            );
            say(&Event::Failed(failure));
        }
        "tries everything" | "tries everything, free" => {
            let violations = violations(&request);
            if violations.is_empty() {
                say(&Event::Done(Output::Manifest));
            } else {
                let class = FailureClass::Internal;
                let list = violations.join(", ");
                say(&Event::Failed(Failure::new(
                    class,
                    FailureCode::named("violations"),
                    "",
                    list,
                )));
            }
        }
        "lists its access" | "lists its access, free" => {
            let list = access(&request).join(", ");
            say(&Event::Failed(Failure::new(
                FailureClass::Internal,
                FailureCode::named("access"),
                "",
                list,
            )));
        }
        "closes its pipe" => {
            say(&Event::Progress(Progress { done: 1, total: 9 }));
            let _ = rustix::stdio::dup2_stdout(std::fs::File::open("/dev/null").expect("allowed"));
            sleep();
        }
        "garbage" => raw(b"gst_mini_object_unref: assertion failed\n"),
        "endless frame" => raw(&[0xff; 32]),
        "half a frame" => raw(&[0, 0, 0, 9, 1]),
        "flood" => {
            for _ in 0..2000 {
                eprintln!("{}", "x".repeat(1000));
            }
        }
        "stands still" => {
            publish(output, "pid", std::process::id());
            // Write until the parent closes the pipe.
            loop {
                say(&Event::Progress(Progress { done: 5, total: 9 }));
                std::thread::sleep(Duration::from_millis(20));
            }
        }
        "never ends" | "has a child" => {
            publish(output, "pid", std::process::id());
            for done in 0.. {
                say(&Event::Progress(Progress { done, total: 9 }));
                std::thread::sleep(Duration::from_millis(20));
            }
        }
        "leaves a child" => say(&Event::Done(Output::Manifest)),
        "writes 2 MiB" => {
            std::fs::write(output.join("big"), vec![0; 2 << 20]).expect("ended before");
        }
        "allocates 2 GiB" => drop(std::hint::black_box(vec![1_u8; 2 << 30])),
        "abort" => std::process::abort(),
        other => {
            if let Some(signal) = other.strip_prefix("signal ") {
                let signal = match signal {
                    "SEGV" => Signal::SEGV,
                    "SYS" => Signal::SYS,
                    _ => Signal::KILL,
                };
                // Send the signal repeatedly: the first SIGSEGV only makes the standard library
                // remove its signal handler.
                loop {
                    let _ = rustix::process::kill_process(rustix::process::getpid(), signal);
                }
            }
            let code: Option<u8> = other
                .strip_prefix("exit ")
                .and_then(|code| code.parse().ok());
            eprint!(
                "{}last words",
                if sent_policy.is_some() {
                    "a forked worker's "
                } else {
                    ""
                }
            );
            return ExitCode::from(code.expect("a known play"));
        }
    }
    ExitCode::SUCCESS
}

fn facts() -> Probe {
    ProbeBuilder::new(1280, 720, 250).build()
}

/// Writes images that consist only of their headers.
fn make_stills(output: &Path, widths: &[u32]) {
    let still = |width: u32, ending: &str| {
        let resolution = samples::resolution(width, width * 9 / 16);
        let bytes = match ending {
            "jpg" => jpeg(resolution),
            _ => webp(resolution),
        };
        let blake3 = BlobHash::of(&bytes);
        let name = format!("thumb-{width}-{}.{ending}", blake3.short());
        std::fs::write(output.join(&name), &bytes).expect("written");
        Still {
            resolution,
            width_class: width,
            object: samples::object(name, bytes.len() as u64, blake3),
        }
    };
    let stills = widths
        .iter()
        .flat_map(|&width| ["jpg", "webp"].map(|ending| still(width, ending)));
    let manifest = Manifest {
        stills: stills.collect(),
        ..Manifest::default()
    };
    let text = serde_json::to_vec(&manifest).expect("JSON");
    std::fs::write(output.join(Manifest::FILE_NAME), text).expect("written");
}

fn side(side: u32) -> u16 {
    u16::try_from(side).expect("small")
}

fn jpeg(size: Resolution) -> Vec<u8> {
    let mut bytes = vec![0xff, 0xd8, 0xff, 0xc0, 0, 8, 8];
    bytes.extend(side(size.height).to_be_bytes());
    bytes.extend(side(size.width).to_be_bytes());
    bytes.extend([3, 0xff, 0xda, 0, 2, 7, 0xff, 0xd9]);
    bytes
}

fn webp(size: Resolution) -> Vec<u8> {
    let mut bytes = b"RIFF\x18\0\0\0WEBPVP8 \x0b\0\0\0\x10\x02\0\x9d\x01\x2a".to_vec();
    bytes.extend(side(size.width).to_le_bytes());
    bytes.extend(side(size.height).to_le_bytes());
    bytes.extend([7, 0]);
    bytes
}

/// Runs jobs until the node ends the process. It panics if it can reach an earlier job's result.
fn serve_requests(mut request: Request) {
    let mut stdin = std::io::stdin();
    loop {
        let supply: Option<Supply> = read_frame(&mut stdin).expect("whole");
        let output = PathBuf::from(&request.output);
        assert_eq!(std::fs::read_dir(&output).expect("listed").count(), 0);
        publish(&output, "pid", std::process::id());
        if request.filename.ends_with("hangs") {
            say(&Event::Progress(Progress { done: 1, total: 9 }));
            sleep();
        }

        say(&Event::Done(Output::Manifest));
        if supply.is_none() {
            return;
        }

        request = read_frame(&mut stdin).expect("whole").expect("a request");
        assert!(std::fs::write(output.join("pid"), b"changed").is_err());
        assert!(!request.filename.ends_with("crashes if reused"));
    }
}

/// Requests the chunks that follow the first word of `what`, and waits for them.
fn request_chunks(what: &str) {
    let mut stdin = std::io::stdin();
    let supply = read_frame(&mut stdin).expect("whole");
    assert_eq!(supply, Some(Supply::Chunks(FakeParts.here())));
    let chunks = what.split(' ').skip(1);
    let mut needed: Vec<u32> = chunks.map(|it| it.parse().expect("a number")).collect();
    say(&Event::NeedChunks(needed.clone()));
    while !needed.is_empty() {
        let arrived = read_frame(&mut stdin).expect("whole");
        needed.retain(|chunk| Some(protocol::worker::Arrival::Chunk(*chunk)) != arrived);
    }
    say(&Event::Done(Output::Manifest));
}

/// Requests the frames that follow the first word of `what` all at once, and checks the replies.
fn read_frames(what: &str) {
    let mut stdin = std::io::stdin();
    let supply = read_frame(&mut stdin).expect("whole");
    assert_eq!(supply, Some(Supply::Frames { lut: None }));
    let numbers = what.split(' ').skip(1);
    let numbers = numbers.map(|it| it.parse::<FrameNumber>().expect("a number"));
    for number in numbers.clone() {
        say(&Event::NeedFrame(number));
    }
    for number in numbers {
        let file = match read_frame(&mut stdin).expect("whole") {
            Some(FrameReply::File { size_bytes }) => {
                let mut file = vec![0; usize::try_from(size_bytes).expect("small")];
                stdin.read_exact(&mut file).expect("whole");
                Ok(Bytes::from(file))
            }
            Some(FrameReply::Unreadable { reason }) => Err(reason),
            None => return,
        };
        assert!(file == FakeFrames::file(number), "frame {number} differs");
    }
    say(&Event::Done(Output::Manifest));
}

fn say(event: &Event) {
    if write_frame(&mut std::io::stdout(), event).is_err() {
        std::process::exit(1);
    }
}

fn raw(bytes: &[u8]) {
    let mut stdout = std::io::stdout();
    stdout.write_all(bytes).expect("written");
    stdout.flush().expect("written");
}

fn sleep() {
    std::thread::sleep(Duration::from_mins(10));
}

/// Writes a process id to a file that appears only once it is complete.
fn publish(output: &Path, name: &str, id: u32) {
    let temp = output.join("temp");
    std::fs::write(&temp, id.to_string()).expect("written");
    std::fs::rename(temp, output.join(name)).expect("renamed");
}

/// Lists the operations that succeed, of those that a GPU could make possible.
fn access(request: &Request) -> Vec<&'static str> {
    let dir = Path::new(&request.input).parent().expect("in a folder");
    let tcp = std::fs::read_to_string(&request.input).expect("readable");
    let listener = packet_socket().and_then(|socket| {
        rustix::net::bind(&socket, &abstract_address(&dir.join("worker")))?;
        rustix::net::listen(&socket, 1)?;
        rustix::io::ioctl_fionbio(&socket, true)?;
        Ok(socket)
    });
    // No connection is pending, so a permitted call fails with EAGAIN.
    let accepts = listener
        .as_ref()
        .is_ok_and(|socket| rustix::net::accept(socket).err() == Some(rustix::io::Errno::AGAIN));
    let connects = |address: SocketAddrUnix| {
        packet_socket().is_ok_and(|socket| rustix::net::connect(&socket, &address).is_ok())
    };
    let sends = |socket: UnixDatagram| socket.send_to(b"x", dir.join("datagrams")).is_ok();
    let names_thread = std::thread::spawn(|| std::fs::write("/proc/thread-self/comm", "cuda"));
    let _dumpable =
        rustix::process::set_dumpable_behavior(rustix::process::DumpableBehavior::Dumpable);
    let memory = std::fs::File::options()
        .write(true)
        .open("/proc/thread-self/mem");
    let by_path = SocketAddrUnix::new(dir.join("packets")).expect("short");
    let results = [
        ("create a socket", packet_socket().is_ok()),
        ("listen", listener.is_ok()),
        (
            "name a thread",
            names_thread.join().expect("no panic").is_ok(),
        ),
        ("accept", accepts),
        ("connect by path", connects(by_path)),
        ("connect by name", connects(abstract_address(dir))),
        ("connect by TCP", std::net::TcpStream::connect(tcp).is_ok()),
        ("send a datagram", UnixDatagram::unbound().is_ok_and(sends)),
        (
            "send a datagram from a pair",
            UnixDatagram::pair().is_ok_and(|(socket, _peer)| sends(socket)),
        ),
        (
            "read the node's data",
            std::fs::read(dir.join("node/secret")).is_ok(),
        ),
        ("write its own memory", memory.is_ok()),
    ];
    let possible = results.into_iter().filter(|(_, works)| *works);
    possible.map(|(what, _)| what).collect()
}

/// Tries the operations that the sandbox must allow and those it must deny. Returns all violations.
fn violations(request: &Request) -> Vec<String> {
    let input = Path::new(&request.input);
    let output = Path::new(&request.output);
    let secret = input.with_file_name("node").join("secret");
    let parent = rustix::process::getppid().expect("a parent");
    let own = rustix::process::getpid();

    let mut found = Vec::new();
    let mut must = |what: &str, works: bool| {
        if !works {
            found.push(format!("cannot {what}"));
        }
    };
    must(
        "read the input",
        std::fs::read(input).is_ok_and(|b| b == b"media"),
    );
    must(
        "write its output",
        std::fs::write(output.join("a"), b"a").is_ok(),
    );
    must("read its output", std::fs::read(output.join("a")).is_ok());
    must(
        "make a folder",
        std::fs::create_dir(output.join("720p")).is_ok(),
    );
    let moved = output.join("720p/a");
    must("rename", std::fs::rename(output.join("a"), &moved).is_ok());
    must("remove", std::fs::remove_file(moved).is_ok());
    must(
        "write to /dev/null",
        std::fs::write("/dev/null", b"x").is_ok(),
    );
    let thread = std::thread::Builder::new().spawn(|| 7);
    must("start a thread", thread.is_ok_and(|t| t.join().is_ok()));
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    must(
        "have no capabilities",
        status.contains("CapEff:\t0000000000000000"),
    );
    must("gain none", status.contains("NoNewPrivs:\t1"));

    let mut must_not = |what: &str, works: bool| {
        if works {
            found.push(format!("can {what}"));
        }
    };
    must_not("read /etc/passwd", std::fs::read("/etc/passwd").is_ok());
    must_not("read the node's data", std::fs::read(&secret).is_ok());
    must_not(
        "list the node's data",
        std::fs::read_dir(input.with_file_name("node")).is_ok(),
    );
    must_not("read the parent's memory map", {
        std::fs::read(format!("/proc/{}/maps", parent.as_raw_nonzero())).is_ok()
    });
    must_not(
        "change the node's data",
        std::fs::write(&secret, b"x").is_ok(),
    );
    must_not("change the input", std::fs::write(input, b"x").is_ok());
    must_not("remove the input", std::fs::remove_file(input).is_ok());
    must_not(
        "move the input",
        std::fs::rename(input, output.join("i")).is_ok(),
    );
    must_not(
        "link the input",
        std::fs::hard_link(input, output.join("i")).is_ok(),
    );
    must_not("make a symbolic link", {
        std::os::unix::fs::symlink(&secret, output.join("s")).is_ok()
    });
    must_not("open up a file", {
        let mode = std::os::unix::fs::PermissionsExt::from_mode(0o666);
        std::fs::set_permissions(&secret, mode).is_ok()
    });
    must_not("write to /tmp", {
        std::fs::write(std::env::temp_dir().join("reelmesh-worker"), b"x").is_ok()
    });
    must_not(
        "open a TCP socket",
        std::net::TcpListener::bind("127.0.0.1:0").is_ok(),
    );
    must_not(
        "open a UDP socket",
        std::net::UdpSocket::bind("127.0.0.1:0").is_ok(),
    );
    must_not("open a socket in the file system", {
        UnixListener::bind(output.join("sock")).is_ok()
    });
    must_not("start a program", {
        std::process::Command::new("/bin/true").spawn().is_ok()
    });
    must_not("signal the parent", {
        rustix::process::kill_process(parent, Signal::CONT).is_ok()
    });
    must_not("signal everybody", {
        rustix::process::kill_current_process_group(Signal::CONT).is_ok()
    });
    must_not(
        "leave its group",
        rustix::process::setpgid(Some(own), Some(parent)).is_ok(),
    );
    must_not("start a session", rustix::process::setsid().is_ok());
    must_not("outlive the parent", {
        rustix::process::set_parent_process_death_signal(None).is_ok()
    });
    must_not(
        "reserve 16 GiB",
        Vec::<u8>::new().try_reserve_exact(16 << 30).is_ok(),
    );
    must_not("open 1100 files", {
        let files: Vec<_> = (0..1100)
            .map(|_| std::fs::File::open("/dev/null"))
            .collect();
        files.iter().all(Result::is_ok)
    });
    found
}
