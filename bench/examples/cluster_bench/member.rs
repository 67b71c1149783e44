//! A cluster member process that runs commands from standard input, one per line.
#![expect(
    clippy::print_stdout,
    reason = "this program answers on its standard output"
)]

use std::fs;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context, bail};
use coordinator::raft::{self, Change, Handle};
use node_base::authority::{self, Identity};
use protocol::cluster::alpn::RAFT;
use protocol::id::NodeId;
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;
use transport::{Pool, Router, Threads, endpoint};

use crate::stats::Measurement;
use crate::workload;

pub(crate) const NAME: &str = "member";

/// Creates keys for three nodes and one client, and writes each node's address to a file.
pub(crate) fn prepare(dir: &Path) -> anyhow::Result<()> {
    let founder = Identity::open(&dir.join("n1").join("tls"))?;
    for node in 2..=4 {
        let tls = dir.join(format!("n{node}")).join("tls");
        let public_key = authority::candidate_key(&tls)?;
        let admission = founder.admit(NodeId(node), &public_key)?;
        Identity::keep(&tls, &admission)?;
    }
    for node in 1..=3 {
        let address = format!("127.0.0.1:{}", crate::free_port()?);
        fs::write(dir.join(format!("n{node}")).join("address"), address)?;
    }
    Ok(())
}

#[tokio::main]
pub(crate) async fn run(dir: &Path) -> anyhow::Result<()> {
    let identity = Arc::new(Identity::open(&dir.join("tls"))?);
    let address = fs::read_to_string(dir.join("address"))?;
    let tls = identity.server_config(RAFT.names())?;
    let threads = Threads::start()?;
    let endpoint = endpoint::bind_on(&threads, address.parse()?, tls, identity.reset_secret())?;
    let pool = Pool::new(endpoint.clone(), identity.peer_config(RAFT.names())?)?;
    let (client, _trouble) = node_cluster::Client::of_node(pool, Arc::clone(&identity));
    let options = raft::Options {
        cluster: Some(identity.cluster()),
        address,
        bootstrap: identity.is_founder(),
        threads: Some(threads.handle()),
        ..raft::Options::new(dir, identity.node(), Arc::new(workload::now))
    };
    let (catalog, service) = raft::open(options, client).await?;
    let peers = node_cluster::Peers {
        cluster: identity.cluster(),
        catalog: catalog.clone(),
    };
    let router = Router::default().route(
        RAFT.names(),
        Arc::new(node_cluster::Server::new(peers)),
        1000,
    );
    let stop = CancellationToken::new();
    tokio::spawn(router.run(endpoint, stop.clone()));
    tokio::spawn(service.run(stop));
    say("ready");
    let mut orders = orders();
    while let Some(order) = orders.recv().await {
        let words: Vec<&str> = order.split(' ').collect();
        match run_command(&catalog, dir, &words).await {
            Ok(answer) => say(&answer),
            Err(error) => say(&format!("failed {order}: {error:#}")),
        }
    }
    Ok(())
}

/// Prints the response to a command.
pub(crate) fn say(line: &str) {
    println!("{line}");
}

/// Returns a channel that receives the lines of standard input until the input is closed.
pub(crate) fn orders() -> mpsc::Receiver<String> {
    let (sender, receiver) = mpsc::channel(4);
    std::thread::spawn(move || {
        for line in std::io::stdin().lines() {
            let Ok(line) = line else { return };
            if sender.blocking_send(line).is_err() {
                return;
            }
        }
    });
    receiver
}

async fn run_command(catalog: &Handle, dir: &Path, words: &[&str]) -> anyhow::Result<String> {
    let number = |at: usize| {
        words
            .get(at)
            .context("a number is missing")?
            .parse::<u64>()
            .context("no number")
    };
    match words {
        ["form"] => {
            form(catalog, dir).await?;
            workload::populate(catalog).await?;
            Ok("formed".to_owned())
        }
        ["wait"] => {
            while catalog.linearize().await.is_err() {
                tokio::time::sleep(Duration::from_millis(20)).await;
            }
            Ok("here".to_owned())
        }
        ["write" | "read", _, _] => {
            let run = Duration::from_secs(number(2)?);
            // Warm up first.
            load(catalog, words[0], number(1)?, run / 4).await?;
            let took = load(catalog, words[0], number(1)?, run).await?;
            Ok(Measurement::of(took, run)?.to_string())
        }
        ["gap", _, _] => gap(catalog, Duration::from_millis(number(2)?)).await,
        ["hand-over"] => {
            catalog.transfer_leadership().await?;
            Ok("handed over".to_owned())
        }
        ["leader"] => Ok(catalog.leader().context("nobody leads")?.0.to_string()),
        _ => bail!("this order is not known"),
    }
}

async fn form(catalog: &Handle, dir: &Path) -> anyhow::Result<()> {
    let all = dir.parent().context("a folder of all")?;
    for node in 2..=3 {
        let address = fs::read_to_string(all.join(format!("n{node}")).join("address"))?;
        let node = NodeId(node);
        catalog.change(Change::AddLearner { node, address }).await?;
        let start = Instant::now();
        while let Err(error) = catalog.change(Change::Promote { node }).await {
            if start.elapsed() > Duration::from_secs(20) {
                return Err(error.into());
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    }
    Ok(())
}

/// Runs `clients` closed-loop clients for the duration `run`. Returns the latency of each request.
async fn load(
    catalog: &Handle,
    what: &str,
    clients: u64,
    run: Duration,
) -> anyhow::Result<Vec<Duration>> {
    let end = Instant::now() + run;
    let reads = what == "read";
    let tasks: Vec<_> = (0..clients)
        .map(|client| {
            let catalog = catalog.clone();
            tokio::spawn(async move {
                let mut took = Vec::new();
                let mut turn = 0;
                while Instant::now() < end {
                    let start = Instant::now();
                    if reads {
                        workload::read(&catalog, client).await?;
                    } else {
                        workload::write(&catalog, client, turn).await?;
                    }
                    took.push(start.elapsed());
                    turn += 1;
                }
                anyhow::Ok(took)
            })
        })
        .collect();
    let mut took = Vec::new();
    for task in tasks {
        took.extend(task.await??);
    }
    Ok(took)
}

/// Writes for the duration `run`, and returns the longest gap between acknowledgements in
/// milliseconds. Failed writes are retried.
async fn gap(catalog: &Handle, run: Duration) -> anyhow::Result<String> {
    let start = Instant::now();
    let (mut last, mut longest) = (start, Duration::ZERO);
    let mut turn = 0;
    while start.elapsed() < run {
        turn += 1;
        if workload::write(catalog, 0, turn).await.is_ok() {
            longest = longest.max(last.elapsed());
            last = Instant::now();
        }
    }
    longest = longest.max(last.elapsed());
    Ok((longest.as_secs_f64() * 1e3).to_string())
}
