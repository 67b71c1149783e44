//! Cuts the power while entries are written: every acknowledged entry must survive.
//!
//! An ext4 file system on a loop device is shut down without flushing its journal, or its image is
//! copied under load. Then it is mounted again and the log is opened. The test needs root and loop
//! devices, and is listed as ignored without them. The control run omits `fdatasync` and must lose
//! entries, which shows that the test can detect a loss.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{BufRead, BufReader, Write};
use std::os::fd::AsRawFd;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitCode, Stdio};
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use anyhow::{Context, Result, bail, ensure};
use catalog::access::caller::Caller;
use coordinator::raft::{
    Batch, Durability, Error, NoPeers, OpenError, Options, open, open_storage, types,
};
use libtest_mimic::{Arguments, Trial};
use openraft::EntryPayload;
use openraft::storage::{RaftLogStorage, RaftLogStorageExt};
use protocol::id::NodeId;
use protocol::time::Timestamp;
use testkit::cluster::voter;
use tokio_util::sync::CancellationToken;

/// `EXT4_IOC_SHUTDOWN`, `_IOR('X', 125, __u32)`.
const SHUTDOWN: libc::c_ulong = 0x8004_587d;
/// `EXT4_GOING_FLAGS_NOLOGFLUSH`: everything in memory is lost, including the file system's
/// journal.
const WITHOUT_FLUSH: u32 = 2;
/// Exit code of a child that stopped because of a disk error.
const STOPPED: i32 = 3;
/// Time limit far above any normal duration, so that only a failing test reaches it.
const PATIENCE: Duration = Duration::from_mins(1);

#[derive(Debug, Clone, Copy)]
enum Case {
    /// Every acknowledged write of this workload must survive.
    Durable(Load),
    /// A control run without `fdatasync`, in which this kind of power cut must lose entries.
    Control(Cut),
}

const CASES: [(&str, Case); 4] = [
    ("acknowledged_entries_survive", Case::Durable(Load::Entries)),
    (
        "acknowledged_commands_survive",
        Case::Durable(Load::Commands),
    ),
    (
        "without_sync_a_shutdown_loses_entries",
        Case::Control(Cut::Shutdown),
    ),
    (
        "without_sync_a_copied_image_loses_entries",
        Case::Control(Cut::CopyImage),
    ),
];

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
    let result = match arguments.as_slice() {
        ["child", dir, "entries", durability] => write_entries(Path::new(dir), durability),
        ["child", dir, "commands", durability] => write_commands(Path::new(dir), durability),
        ["inside", name, work] => run_case(name, Path::new(work)).map(|()| ExitCode::SUCCESS),
        _ => return run_trials(),
    };
    result.unwrap_or_else(|error| {
        say(&format!("error: {error:#}"));
        ExitCode::FAILURE
    })
}

#[expect(clippy::print_stdout, reason = "this test has its own main")]
fn say(text: &str) {
    println!("{text}");
    std::io::stdout().flush().expect("standard output is open");
}

// ---- the parent ---------------------------------------------------------------------------

#[expect(
    clippy::print_stderr,
    reason = "standard output is for the list of tests"
)]
fn run_trials() -> ExitCode {
    let mut arguments = Arguments::from_args();
    // Each case needs a loop device, so `cargo test` runs the cases one at a time.
    arguments.test_threads = arguments.test_threads.or(Some(1));
    // Don't ignore a test that nextest has selected with `--exact`, because nextest would report it
    // as passed. Tests are marked as ignored when nextest lists them.
    let is_selected = arguments.exact && !arguments.list;
    let obstacle = if is_selected { None } else { missing() };
    if let Some(reason) = &obstacle {
        eprintln!("The power-cut tests are ignored. They need root and loop devices: {reason}");
    }
    let trials = CASES.into_iter().map(|(name, _)| {
        Trial::test(name, move || Ok(run_in_namespace(name)?)).with_ignored_flag(obstacle.is_some())
    });
    libtest_mimic::run(&arguments, trials.collect()).exit_code()
}

/// Runs a case in its own mount namespace, so that no mounts are left behind.
fn run_in_namespace(name: &str) -> Result<()> {
    let work = tempfile::tempdir()?;
    let status = Command::new("unshare")
        .args(["--mount", "--propagation", "private"])
        .arg(std::env::current_exe()?)
        .args(["inside", name])
        .arg(work.path())
        .status()?;
    ensure!(status.success(), "{name} ended with {status}");
    Ok(())
}

/// Returns the error if this machine cannot mount ext4 on a loop device.
fn missing() -> Option<String> {
    let dir = tempfile::tempdir().ok()?;
    let probe =
        "set -e; truncate -s 16M i; mkfs.ext4 -q -F i; mkdir m; mount -o loop i m; umount m";
    let output = Command::new("unshare")
        .args(["--mount", "--propagation", "private", "sh", "-c", probe])
        .current_dir(dir.path())
        .output();
    match output {
        Ok(output) if output.status.success() => None,
        Ok(output) => Some(String::from_utf8_lossy(&output.stderr).trim().to_owned()),
        Err(error) => Some(format!("unshare: {error}")),
    }
}

fn run_case(name: &str, work: &Path) -> Result<()> {
    let found = CASES.into_iter().find(|(known, _)| *known == name);
    let (_, case) = found.context("no such case")?;
    let mut random = Random::new();
    say(&format!("random seed {}", random.0));
    match case {
        Case::Durable(load) => durable(work, load, &mut random),
        Case::Control(cut) => control(work, cut, &mut random),
    }
}

fn durable(work: &Path, load: Load, random: &mut Random) -> Result<()> {
    let mut acknowledged = 0;
    for cut in [Cut::Shutdown, Cut::Shutdown, Cut::CopyImage].repeat(2) {
        let after = 30 + random.below(200);
        let outcome = Round::new(work, load, "power", cut, after, random).run()?;
        acknowledged += outcome.acknowledged;
        ensure!(outcome.lost == 0, "{cut:?} after {after}: {outcome:?}");
    }
    say(&format!("{acknowledged} writes survived 6 cuts"));
    Ok(())
}

/// Control run without `fdatasync`: if it loses nothing, the test cannot detect a loss.
fn control(work: &Path, cut: Cut, random: &mut Random) -> Result<()> {
    // sled also syncs by itself once a second, and a cut right after that loses nothing.
    for attempt in 1..=5 {
        let outcome = Round::new(work, Load::Entries, "process", cut, 40, random).run()?;
        if outcome.lost > 0 {
            let Outcome { acknowledged, lost } = outcome;
            say(&format!("{lost} of {acknowledged} lost, attempt {attempt}"));
            return Ok(());
        }
    }
    bail!("the control run ({cut:?}) lost nothing, so this test cannot see a loss");
}

#[derive(Debug, Clone, Copy)]
enum Cut {
    Shutdown,
    CopyImage,
}

/// Workload of the child.
#[derive(Debug, Clone, Copy)]
enum Load {
    /// Small and large entries and votes, written directly to the log.
    Entries,
    /// Commands proposed to a complete node. It takes frequent snapshots, which truncate its log.
    Commands,
}

#[derive(Debug)]
struct Outcome {
    /// Number of acknowledged entries, plus one if there was a vote.
    acknowledged: u64,
    lost: u64,
}

struct Round {
    image: PathBuf,
    mount: PathBuf,
    load: Load,
    durability: &'static str,
    cut: Cut,
    after: u64,
    pause: Duration,
}

impl Round {
    fn new(
        work: &Path,
        load: Load,
        durability: &'static str,
        cut: Cut,
        after: u64,
        random: &mut Random,
    ) -> Self {
        Self {
            image: work.join("image"),
            mount: work.join("mount"),
            load,
            durability,
            cut,
            after,
            pause: Duration::from_micros(random.below(5000)),
        }
    }

    fn run(&self) -> Result<Outcome> {
        std::fs::create_dir_all(&self.mount)?;
        sh(&format!(
            "rm -f {0} && truncate -s 256M {0} && mkfs.ext4 -q -F {0}",
            self.image.display()
        ))?;
        self.mount()?;
        let mut child = Command::new(std::env::current_exe()?)
            .arg("child")
            .arg(self.mount.join("node"))
            .arg(match self.load {
                Load::Entries => "entries",
                Load::Commands => "commands",
            })
            .arg(self.durability)
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .spawn()?;
        let acks = self.cut_power(&mut child);
        // Leave no mounts behind, whatever went wrong.
        drop(child.kill());
        child.wait()?;
        let acks = acks?;
        self.unmount()?;
        if let Cut::CopyImage = self.cut {
            std::fs::rename(self.image.with_extension("copy"), &self.image)?;
        }
        self.mount()?;
        let dir = self.mount.join("node");
        let lost = match self.load {
            Load::Entries => count_lost_entries(&dir, &acks),
            Load::Commands => count_lost_commands(&dir, &acks),
        };
        self.unmount()?;
        Ok(Outcome {
            acknowledged: acks.entries + 1,
            lost,
        })
    }

    fn mount(&self) -> Result<()> {
        sh(&format!(
            "mount -o loop {} {}",
            self.image.display(),
            self.mount.display()
        ))
    }

    /// Retries, since the threads of a closed store may keep its files open for a moment.
    fn unmount(&self) -> Result<()> {
        let start = Instant::now();
        loop {
            match sh(&format!("umount {}", self.mount.display())) {
                Err(error) if start.elapsed() >= PATIENCE => return Err(error),
                Err(_) => std::thread::sleep(Duration::from_millis(10)),
                Ok(()) => return Ok(()),
            }
        }
    }

    /// Lets the child write, cuts the power, and returns the writes that the child had
    /// acknowledged.
    fn cut_power(&self, child: &mut Child) -> Result<Acks> {
        let output = child.stdout.take().context("piped")?;
        let mut lines = BufReader::new(output).lines();
        let mut acks = Acks::default();
        while acks.entries < self.after {
            let line = lines.next().context("the child ended early")??;
            acks.hear(&line)?;
        }
        std::thread::sleep(self.pause);
        match self.cut {
            Cut::Shutdown => {
                shut_down(&self.mount)?;
                // The writer must stop at the first failed sync, and acknowledge nothing more.
                let stopped = exit_code(child)?;
                ensure!(stopped == Some(STOPPED), "the child ended with {stopped:?}");
            }
            Cut::CopyImage => {
                stop(child)?;
                sh(&format!(
                    "cp --sparse=always {0} {0}.copy",
                    self.image.display()
                ))?;
                child.kill()?;
            }
        }
        for line in lines {
            // The last line may be incomplete.
            acks.hear(&line?).ok();
        }
        Ok(acks)
    }
}

/// Writes that the child reported as durable.
#[derive(Debug, Default)]
struct Acks {
    /// Number of acknowledged entries. Their indexes start at 0.
    entries: u64,
    /// Term of the newest vote.
    vote: u64,
}

impl Acks {
    fn hear(&mut self, line: &str) -> Result<()> {
        match line.split_once(' ') {
            Some(("entry", index)) => self.entries = index.parse::<u64>()? + 1,
            Some(("vote", term)) => self.vote = term.parse()?,
            _ => bail!("the child says {line:?}"),
        }
        Ok(())
    }
}

/// Number of acknowledged entries that are missing or changed; all of them if the log does not
/// open.
fn count_lost_entries(dir: &Path, acks: &Acks) -> u64 {
    let (log, _machine, _) = match open_storage(&options(dir, Durability::Power)) {
        Ok(storage) => storage,
        Err(error) => {
            say(&format!("    {error}"));
            return acks.entries + 1;
        }
    };
    let found = log.entries();
    let intact = found
        .iter()
        .zip(0..acks.entries)
        .filter(|(found, index)| **found == entry(*index))
        .count() as u64;
    let vote = log.vote().map_or(0, |vote| vote.leader_id.term);
    log.close();
    (acks.entries - intact) + u64::from(vote < acks.vote)
}

/// Number of acknowledged nodes that are missing in the catalogue.
fn count_lost_commands(dir: &Path, acks: &Acks) -> u64 {
    let known = runtime().block_on(async {
        let (handle, _service) = open(options(dir, Durability::Power), NoPeers).await?;
        let known: BTreeSet<NodeId> =
            handle.read(|catalog| catalog.nodes().map(|node| node.id).collect());
        handle.shutdown().await;
        Ok::<_, OpenError>(known)
    });
    match known {
        Ok(known) => (0..acks.entries)
            .filter(|&id| !known.contains(&NodeId(id)))
            .count() as u64,
        Err(error) => {
            say(&format!("    {error}"));
            acks.entries + 1
        }
    }
}

fn sh(command: &str) -> Result<()> {
    let output = Command::new("sh").args(["-c", command]).output()?;
    let errors = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "{command}: {errors}");
    Ok(())
}

#[expect(unsafe_code, reason = "there is no safe way to cut the power")]
fn shut_down(mount: &Path) -> Result<()> {
    let dir = File::open(mount)?;
    let flag = WITHOUT_FLUSH;
    // SAFETY: the request reads one `u32` behind the pointer, which lives long enough.
    let code = unsafe { libc::ioctl(dir.as_raw_fd(), SHUTDOWN, &raw const flag) };
    ensure!(code == 0, "shutdown: {}", std::io::Error::last_os_error());
    Ok(())
}

/// Stops the child with SIGSTOP, so that its files do not change while they are copied.
fn stop(child: &Child) -> Result<()> {
    sh(&format!("kill -STOP {}", child.id()))?;
    let start = Instant::now();
    loop {
        let stat = std::fs::read_to_string(format!("/proc/{}/stat", child.id()))?;
        let state = stat.rsplit(')').next().context("a state")?.trim_start();
        if state.starts_with('T') {
            return Ok(());
        }
        ensure!(start.elapsed() < PATIENCE, "the child does not stop");
        std::thread::sleep(Duration::from_millis(1));
    }
}

fn exit_code(child: &mut Child) -> Result<Option<i32>> {
    let start = Instant::now();
    while start.elapsed() < PATIENCE {
        if let Some(status) = child.try_wait()? {
            return Ok(status.code());
        }
        std::thread::sleep(Duration::from_millis(5));
    }
    bail!("the child goes on after the cut");
}

/// A xorshift generator that varies the timing of the power cuts. The test prints its seed.
struct Random(u64);

impl Random {
    fn new() -> Self {
        let now = SystemTime::now().duration_since(UNIX_EPOCH);
        Self(now.map_or(1, |now| u64::from(now.subsec_nanos())) | 1)
    }

    fn below(&mut self, end: u64) -> u64 {
        self.0 ^= self.0 << 13;
        self.0 ^= self.0 >> 7;
        self.0 ^= self.0 << 17;
        self.0 % end
    }
}

// ---- the child ----------------------------------------------------------------------------

fn options(dir: &Path, durability: Durability) -> Options {
    let mut options = Options::new(dir, NodeId(1), Arc::new(Timestamp::default));
    options.durability = durability;
    options.snapshot_every = 20;
    options.keep_entries = 5;
    options
}

fn runtime() -> tokio::runtime::Runtime {
    tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .expect("a runtime")
}

fn durability(name: &str) -> Result<Durability> {
    match name {
        "power" => Ok(Durability::Power),
        "process" => Ok(Durability::Process),
        other => bail!("{other}?"),
    }
}

/// The entry at `index`: 100 bytes, 20 KB or 60 KB.
fn entry(index: u64) -> types::Entry {
    let leader_id = types::LeaderId {
        term: 1,
        node_id: 1,
    };
    let size = match index % 8 {
        3 => 20_000,
        7 => 60_000,
        _ => 100,
    };
    let mut random = Random(index + 1);
    let command = (0..size)
        .map(|_| random.below(256).to_le_bytes()[0])
        .collect();
    types::Entry {
        log_id: types::LogId { leader_id, index },
        payload: EntryPayload::Normal(Batch {
            at: Timestamp::default(),
            commands: vec![command].into(),
        }),
    }
}

/// Writes entries until the disk fails, and prints each acknowledged write.
fn write_entries(dir: &Path, how: &str) -> Result<ExitCode> {
    let (mut log, _machine, _) = open_storage(&options(dir, durability(how)?))?;
    runtime().block_on(async {
        for index in 0.. {
            if index % 10 == 9 {
                let vote = types::Vote::new(index, 1);
                if log.save_vote(&vote).await.is_err() {
                    break;
                }
                say(&format!("vote {index}"));
            }
            if log.blocking_append([entry(index)]).await.is_err() {
                break;
            }
            say(&format!("entry {index}"));
        }
    });
    // Exit directly: returning to `main` would close the store, which fails on the dead disk.
    std::process::exit(STOPPED)
}

/// Adds nodes until the disk fails, and prints each acknowledged one.
fn write_commands(dir: &Path, how: &str) -> Result<ExitCode> {
    let options = options(dir, durability(how)?);
    runtime().block_on(async {
        let (handle, service) = open(options, NoPeers).await?;
        for id in 0.. {
            if handle.propose(Caller::Node, announce(id)).await.is_err() {
                break;
            }
            say(&format!("entry {id}"));
        }
        // The service must report the error and stop as well.
        let stopped = service.run(CancellationToken::new()).await;
        std::process::exit(if matches!(stopped, Err(Error::Storage(_))) {
            STOPPED
        } else {
            1
        })
    })
}

fn announce(id: u64) -> catalog::Command {
    catalog::Command::AnnounceNode {
        node: Box::new(voter(NodeId(id))),
    }
}
