//! Benchmarks real nodes across a link between two sites: throughput, and the bandwidth limit.

use std::path::Path;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use anyhow::{bail, ensure};

use crate::cluster::{Cluster, Member, wait_until};
use crate::link::{FAR_NAMESPACE, Link, NEAR_NAMESPACE, Profile};
use crate::loopback::noise;
use crate::{Flow, mbit, percent, profile};

const LONG_LINK: Profile = Profile {
    loss: 20,
    ..profile("200 ms, 2 % loss", 500, 200)
};
/// Share of the link that transfers must reach, or of TCP without loss if that is less.
const GOAL: f64 = 0.8;
/// Size of the file. The result includes about 4 s of start-up, so a small file understates it.
const FILE_MIB: u64 = 3_072;
/// Environment variable that overrides [`FILE_MIB`].
const FILE_VARIABLE: &str = "LINKS_MIB";
const TCP_SECONDS: u64 = 20;

const LIMITED_LINK: Profile = Profile {
    loss: 10,
    ..profile("40 ms, 1 % loss", 100, 40)
};
const LIMIT_MBIT: u64 = 20;
const LIMIT_SECONDS: u64 = 30;
const DEVIATION_MAX_PERCENT: f64 = 5.0;

const NEAR_VOTER: Member = Member {
    is_near: true,
    role: "voter",
};

/// Measures `upload`, `replication` or, if `only` is `None`, both.
pub(crate) fn throughput(program: &Path, keys: &Path, only: Option<&str>) -> anyhow::Result<()> {
    let transfers = match only {
        None => vec!["upload", "replication"],
        Some(name @ ("upload" | "replication")) => vec![name],
        Some(name) => bail!("{name:?} is neither \"upload\" nor \"replication\""),
    };
    let tcp = |loss| -> anyhow::Result<f64> {
        let _link = Link::open(Profile { loss, ..LONG_LINK })?;
        let (bytes, _) = Flow::start("bbr", TCP_SECONDS, keys)?.finish()?;
        Ok(mbit(bytes, TCP_SECONDS))
    };
    let (lossy, clean) = (tcp(LONG_LINK.loss)?, tcp(0)?);
    let link_goal = GOAL * mbit(LONG_LINK.mbit * 125_000, 1);
    let goal = link_goal.min(GOAL * clean);
    println!("{} Mbit/s, {}", LONG_LINK.mbit, LONG_LINK.name);
    println!("{:24} {lossy:6.1} Mbit/s", "TCP BBR");
    println!("{:24} {clean:6.1} Mbit/s", "TCP BBR without loss");
    println!(
        "{:24} {goal:6.1} Mbit/s (of the link: {link_goal:.0})",
        "goal"
    );

    let size_bytes = std::env::var(FILE_VARIABLE).map_or(Ok(FILE_MIB), |mib| mib.parse())? << 20;
    let work = tempfile::tempdir_in(".")?;
    let file = work.path().join("large.bin");
    noise(&file, size_bytes)?;
    let mut is_met = true;
    for name in transfers {
        let _link = Link::open(LONG_LINK)?;
        let took = if name == "upload" {
            upload(program, &file)?
        } else {
            replicate(program, &file, size_bytes)?
        };
        let rate = mbit(size_bytes, 1) / took.as_secs_f64();
        println!(
            "{name:24} {rate:6.1} Mbit/s ({} MiB in {took:.1?})",
            size_bytes >> 20
        );
        is_met &= rate >= goal;
    }
    ensure!(is_met, "the throughput is below the goal");
    Ok(())
}

/// Times the whole `reelmesh upload` command.
fn upload(program: &Path, file: &Path) -> anyhow::Result<Duration> {
    let cluster = Cluster::start(program, &[NEAR_VOTER])?;
    let start = Instant::now();
    cluster.upload(FAR_NAMESPACE, 0, file)?;
    Ok(start.elapsed())
}

/// Times a copy from its first request until it is verified and stored.
fn replicate(program: &Path, file: &Path, size_bytes: u64) -> anyhow::Result<Duration> {
    let learner = Member {
        is_near: false,
        role: "learner",
    };
    let cluster = Cluster::start(program, &[NEAR_VOTER, learner])?;
    cluster.upload(NEAR_NAMESPACE, 0, file)?;
    std::thread::scope(|scope| {
        // The copy can start before `apply` returns.
        let applied = scope.spawn(|| cluster.apply(2, ""));
        let began = wait_until("the copy to start", Duration::from_mins(1), || {
            Ok(cluster.is_fetching(1))
        });
        let start = Instant::now();
        applied.join().expect("applying does not panic")?;
        began?;
        let is_stored = || cluster.has_original(1, size_bytes);
        wait_until("the copy", Duration::from_mins(15), is_stored)?;
        Ok(start.elapsed())
    })
}

/// Measures the traffic on the wire while two nodes send originals to the other site. `site` has
/// the limit: `near` is the sending site, and `far` the receiving one.
pub(crate) fn limit(program: &Path, site: &str) -> anyhow::Result<()> {
    let link = Link::open(LIMITED_LINK)?;
    let far_voter = Member {
        is_near: false,
        ..NEAR_VOTER
    };
    let cluster = Cluster::start(program, &[NEAR_VOTER, NEAR_VOTER, far_voter])?;
    let work = tempfile::tempdir_in(".")?;
    let expected = LIMIT_MBIT * 125_000 * LIMIT_SECONDS;
    for node in 0..2 {
        let file = work.path().join(format!("{node}.bin"));
        noise(&file, expected)?;
        cluster.upload(NEAR_NAMESPACE, node, &file)?;
    }
    let section = format!("[[site]]\nname = \"{site}\"\nbandwidth = \"{LIMIT_MBIT}Mbit/s\"\n");
    cluster.apply(1, &section)?;
    // Each node looks up the limit once per second.
    std::thread::sleep(Duration::from_secs(2));
    let term_before = cluster.term(0)?;
    cluster.apply(2, &section)?;
    let sent = || {
        link.forth
            .bytes_by_node
            .each_ref()
            .map(|bytes| bytes.load(Ordering::Relaxed))
    };
    let idle = sent();
    let both_send = || {
        Ok(sent()
            .iter()
            .zip(idle)
            .take(2)
            .all(|(now, idle)| now - idle > 1 << 20))
    };
    wait_until("both nodes to send", Duration::from_mins(1), both_send)?;
    let before = sent();
    std::thread::sleep(Duration::from_secs(LIMIT_SECONDS));
    let bytes: Vec<u64> = sent()
        .iter()
        .zip(before)
        .map(|(now, before)| now - before)
        .collect();
    let (total, term_after) = (bytes.iter().sum(), cluster.term(0)?);
    let deviation = percent(total, expected) - 100.0;
    println!(
        "limit of {LIMIT_MBIT} Mbit/s at the {site} site, {}: {:.2} Mbit/s on the wire in {LIMIT_SECONDS} s ({:.2} + {:.2}), deviation {deviation:+.1} %; Raft term {term_before} before and {term_after} after",
        LIMITED_LINK.name,
        mbit(total, LIMIT_SECONDS),
        mbit(bytes[0], LIMIT_SECONDS),
        mbit(bytes[1], LIMIT_SECONDS),
    );
    ensure!(
        deviation.abs() <= DEVIATION_MAX_PERCENT,
        "the limit does not hold"
    );
    ensure!(term_before == term_after, "there was an election");
    Ok(())
}
