//! Benchmarks a three-node cluster against etcd, with fsync, on one disk and in one run.
//!
//! `cluster_bench [--etcd PROGRAM] [--rounds 3] [--secs 3] [--only writes,stops]`
//!
//! Each member is a separate process that uses sled with fdatasync, and QUIC with mutual TLS. The
//! writing clients run in another process and send their requests to the leader, as etcd's clients
//! do. The etcd clients use a minimal gRPC implementation over HTTP/2 without TLS, which has less
//! overhead than any client library. Linearizable reads run on a follower: it gets the read index
//! from the leader, waits until it has applied that index, and reads locally.

mod client;
mod etcd;
mod member;
mod stats;
mod workload;

use std::io::{BufRead, BufReader, Write};
use std::net::UdpSocket;
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdin, ChildStdout, Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context, bail};

use stats::{Measurement, Table};

/// Command-line arguments.
struct Arguments {
    etcd: Option<PathBuf>,
    rounds: u32,
    secs: u64,
    only: Vec<String>,
}

impl Arguments {
    fn read() -> anyhow::Result<Self> {
        let mut arguments = Self {
            etcd: None,
            rounds: 3,
            secs: 3,
            only: Vec::new(),
        };
        let mut words = std::env::args().skip(1);
        while let Some(word) = words.next() {
            let value = words
                .next()
                .with_context(|| format!("{word} needs a value"))?;
            match word.as_str() {
                "--etcd" => arguments.etcd = Some(value.into()),
                "--rounds" => arguments.rounds = value.parse()?,
                "--secs" => arguments.secs = value.parse()?,
                "--only" => arguments.only = value.split(',').map(str::to_owned).collect(),
                _ => bail!("{word} is no option of this program"),
            }
        }
        Ok(arguments)
    }

    fn includes(&self, part: &str) -> bool {
        self.only.is_empty() || self.only.iter().any(|only| only == part)
    }
}

/// A child process of the Reelmesh cluster, and the pipes that control it.
struct Member {
    child: Child,
    input: ChildStdin,
    output: BufReader<ChildStdout>,
}

impl Member {
    fn start(words: &[&str]) -> anyhow::Result<Self> {
        let mut child = Command::new(std::env::current_exe()?)
            .args(words)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()?;
        let input = child.stdin.take().context("no line to a member")?;
        let output = BufReader::new(child.stdout.take().context("no line from a member")?);
        Ok(Self {
            child,
            input,
            output,
        })
    }

    fn tell(&mut self, order: &str) -> anyhow::Result<()> {
        writeln!(self.input, "{order}")?;
        Ok(self.input.flush()?)
    }

    fn hear(&mut self) -> anyhow::Result<String> {
        let mut line = String::new();
        if self.output.read_line(&mut line)? == 0 {
            bail!("a member ended by itself");
        }
        match line.trim().strip_prefix("failed ") {
            Some(why) => bail!("a member: {why}"),
            None => Ok(line.trim().to_owned()),
        }
    }

    fn ask(&mut self, order: &str) -> anyhow::Result<String> {
        self.tell(order)?;
        self.hear()
    }

    fn signal(&self, signal: rustix::process::Signal) -> anyhow::Result<()> {
        let id = i32::try_from(self.child.id())?;
        let id = rustix::process::Pid::from_raw(id).context("a process without a number")?;
        Ok(rustix::process::kill_process(id, signal)?)
    }
}

impl Drop for Member {
    fn drop(&mut self) {
        drop(self.child.kill());
        drop(self.child.wait());
    }
}

/// Starts three voters, with the first as the leader.
fn cluster(dir: &Path) -> anyhow::Result<Vec<Member>> {
    member::prepare(dir)?;
    let mut members = Vec::new();
    for node in 1..=3 {
        let dir = dir.join(format!("n{node}"));
        let mut member = Member::start(&[member::NAME, &dir.to_string_lossy()])?;
        member.hear().context("a member does not begin")?;
        members.push(member);
    }
    members[0].ask("form")?;
    for member in &mut members[1..] {
        member.ask("wait")?;
    }
    Ok(members)
}

fn ours(dir: &Path, secs: u64, table: &mut Table) -> anyhow::Result<()> {
    let mut members = cluster(dir)?;
    let leader = std::fs::read_to_string(dir.join("n1").join("address"))?;
    let keys = dir.join("n4");
    let mut client = Member::start(&[client::NAME, &keys.to_string_lossy(), &leader])?;
    client.hear().context("the client does not begin")?;
    let mut record = |what: &str, answer: String| {
        table.record(what, "reelmesh", &answer.parse::<Measurement>()?);
        anyhow::Ok(())
    };
    record(stats::WRITES_1, client.ask(&format!("write 1 {secs}"))?)?;
    record(stats::WRITES_64, client.ask(&format!("write 64 {secs}"))?)?;
    drop(client);
    record(stats::READS_1, members[1].ask(&format!("read 1 {secs}"))?)?;
    record(stats::READS_64, members[1].ask(&format!("read 64 {secs}"))?)?;
    for (label, member) in [("in the leader", 0), ("at another node", 1)] {
        for (what, clients) in [(stats::WRITES_1, 1), (stats::WRITES_64, 64)] {
            let answer = members[member].ask(&format!("write {clients} {secs}"))?;
            record(&format!("{what} {label}"), answer)?;
        }
    }
    Ok(())
}

/// Measures the longest write stall on the other two nodes while the leader hands over its
/// leadership, and while a follower is frozen.
fn stops(dir: &Path, rounds: u32) -> anyhow::Result<()> {
    use rustix::process::Signal;
    let mut members = cluster(dir)?;
    let mut leader = 0;
    let (mut handed, mut frozen) = (Vec::new(), Vec::new());
    for _ in 0..rounds {
        let others: Vec<usize> = (0..3).filter(|&node| node != leader).collect();
        for &node in &others {
            members[node].tell("gap 1 1500")?;
        }
        std::thread::sleep(Duration::from_millis(500));
        members[leader].ask("hand-over")?;
        for &node in &others {
            handed.push(members[node].hear()?.parse::<f64>()?);
        }
        let now = members[leader].ask("leader")?.parse::<usize>()?;
        leader = now - 1;

        let victim = (0..3).find(|&node| node != leader).context("three nodes")?;
        let others: Vec<usize> = (0..3).filter(|&node| node != victim).collect();
        for &node in &others {
            members[node].tell("gap 1 6500")?;
        }
        std::thread::sleep(Duration::from_millis(500));
        members[victim].signal(Signal::STOP)?;
        std::thread::sleep(Duration::from_secs(4));
        members[victim].signal(Signal::CONT)?;
        for &node in &others {
            frozen.push(members[node].hear()?.parse::<f64>()?);
        }
        members[victim].ask("wait")?;
    }
    stats::print_waits(
        "longest wait of a writer at a hand-over of the leadership",
        &mut handed,
    );
    stats::print_waits(
        "longest wait of a writer while a follower is frozen for 4 s and back",
        &mut frozen,
    );
    Ok(())
}

/// Returns a port that is currently unused.
fn free_port() -> anyhow::Result<u16> {
    Ok(UdpSocket::bind("127.0.0.1:0")?.local_addr()?.port())
}

fn main() -> anyhow::Result<()> {
    let words: Vec<String> = std::env::args().collect();
    match words.iter().map(String::as_str).collect::<Vec<_>>()[1..] {
        [member::NAME, dir] => return member::run(Path::new(dir)),
        [client::NAME, dir, leader] => return client::run(Path::new(dir), leader),
        _ => {}
    }
    let arguments = Arguments::read()?;
    // Use the current folder, so that the data is on a real disk and not in memory.
    let work = tempfile::tempdir_in(".")?;
    let began = Instant::now();
    let mut table = Table::default();
    if arguments.includes("writes") {
        for round in 0..arguments.rounds {
            // Alternate which system runs first, because the machine has not warmed up yet for the
            // first one.
            for turn in 0..2 {
                let dir = work.path().join(format!("{round}-{turn}"));
                std::fs::create_dir(&dir)?;
                if (round + turn) % 2 == 0 {
                    ours(&dir, arguments.secs, &mut table)?;
                } else if let Some(program) = &arguments.etcd {
                    etcd::measure(program, &dir, arguments.secs, &mut table)?;
                }
                std::fs::remove_dir_all(&dir)?;
            }
        }
        table.print();
    }
    if arguments.includes("stops") {
        let dir = work.path().join("stops");
        std::fs::create_dir(&dir)?;
        stops(&dir, arguments.rounds)?;
    }
    stats::print_end(began.elapsed());
    Ok(())
}
