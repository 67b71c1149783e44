//! Benchmark clients that send writes to the leader from a separate process, as etcd's do.
//!
//! They behave like a node that forwards requests: concurrent writes go to the leader in one batch,
//! and each has a request id, so that a retry would be applied only once.

use std::collections::VecDeque;
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context, ensure};
use catalog::request_dedup::{RequestId, SessionId};
use catalog::{Rejection, Reply, Request};
use coordinator::raft::{Network, Peer, gather};
use node_base::authority::Identity;
use protocol::Record;
use protocol::cluster::alpn::RAFT;
use protocol::cluster::raft::{Answer, Kind};
use protocol::codec;
use protocol::id::NodeId;
use tokio::sync::{mpsc, oneshot};
use transport::{Pool, Threads, endpoint};

use crate::stats::Measurement;
use crate::{member, workload};

pub(crate) const NAME: &str = "client";
/// Timeout for a response.
const WITHIN: Duration = Duration::from_secs(10);
/// Maximum number of writes queued for the next batch.
const QUEUE: usize = 256;

/// The leader's response. Only the success variant is decoded.
#[derive(Record)]
enum Proposed {
    Done {
        index: u64,
        replies: Vec<Result<Reply, Rejection>>,
    },
}

type PendingWrite = (Request, oneshot::Sender<()>);

/// Sends queued writes to the leader, one batch at a time.
struct Batcher {
    network: node_cluster::Client,
    leader: Peer,
}

impl Batcher {
    async fn run(self, mut writes: mpsc::Receiver<PendingWrite>) -> anyhow::Result<()> {
        let (mut waiting, mut expected) = (VecDeque::new(), 0);
        while let Some(first) = writes.recv().await {
            waiting.push_back(first);
            gather(&mut writes, &mut waiting, expected).await;
            let (requests, senders): (Vec<_>, Vec<_>) = waiting.drain(..).unzip();
            self.ask(&requests).await?;
            expected = requests.len() + writes.len();
            for sender in senders {
                sender.send(()).ok().context("a client went away")?;
            }
        }
        Ok(())
    }

    async fn ask(&self, requests: &[Request]) -> anyhow::Result<()> {
        let commands = requests.iter().map(codec::encode);
        let commands: Vec<Vec<u8>> = commands.collect::<Result<_, _>>()?;
        let question = protocol::cluster::raft::Request {
            kind: Kind::Propose,
            body: codec::encode(&commands)?,
        };
        let answer = self.network.call(self.leader.clone(), question, WITHIN);
        let Answer::Body(answer) = answer.await? else {
            anyhow::bail!("the leader does not answer");
        };
        let Proposed::Done { index, replies } =
            codec::decode(&answer).context("not carried out")?;
        let done = replies.iter().all(Result::is_ok) && replies.len() == requests.len();
        ensure!(done && index > 0, "a change was refused");
        Ok(())
    }
}

#[tokio::main]
pub(crate) async fn run(dir: &Path, leader: &str) -> anyhow::Result<()> {
    let identity = Identity::open(&dir.join("tls"))?;
    let tls = identity.server_config(RAFT.names())?;
    let threads = Threads::start()?;
    let secret = identity.reset_secret();
    let endpoint = endpoint::bind_on(&threads, "127.0.0.1:0".parse()?, tls, secret)?;
    let pool = Pool::new(endpoint, identity.peer_config(RAFT.names())?)?;
    let (network, _trouble) = node_cluster::Client::new(pool, identity.cluster());
    let way = Batcher {
        network,
        leader: Peer {
            node: NodeId(1),
            address: leader.to_owned(),
        },
    };
    let (writes, queue) = mpsc::channel(QUEUE);
    let way = threads.handle().spawn(way.run(queue));
    member::say("ready");
    let mut orders = member::orders();
    let mut session = 0;
    while let Some(order) = orders.recv().await {
        let numbers = order.split(' ').skip(1).map(str::parse::<u64>);
        let numbers: Vec<u64> = numbers.collect::<Result<_, _>>()?;
        let &[clients, secs] = &numbers[..] else {
            anyhow::bail!("this order is not known");
        };
        let run = Duration::from_secs(secs);
        let mut figure = None;
        // The first run is a warm-up.
        for run in [run / 4, run] {
            session += 1;
            let took = threads
                .handle()
                .spawn(load(writes.clone(), clients, run, session));
            figure = Some(Measurement::of(took.await??, run)?);
        }
        member::say(&figure.context("measured")?.to_string());
    }
    drop(writes);
    way.await?
}

/// Runs `clients` clients for the duration `run`, each editing its comment in a closed loop with
/// its own session. Returns the latency of each write.
async fn load(
    writes: mpsc::Sender<PendingWrite>,
    clients: u64,
    run: Duration,
    session: u64,
) -> anyhow::Result<Vec<Duration>> {
    let end = Instant::now() + run;
    let mut tasks = Vec::new();
    for client in 0..clients {
        let writes = writes.clone();
        let session = SessionId {
            node: NodeId(4),
            start: session << 32 | client,
        };
        tasks.push(tokio::spawn(async move {
            let mut took = Vec::new();
            for number in 0.. {
                let start = Instant::now();
                if start >= end {
                    break;
                }
                let id = RequestId {
                    session,
                    number,
                    answered_below: number,
                };
                let request = Request {
                    by: None,
                    id: Some(id),
                    once: None,
                    command: workload::change(client, number),
                };
                let (sender, receiver) = oneshot::channel();
                writes
                    .send((request, sender))
                    .await
                    .ok()
                    .context("closed")?;
                receiver.await.context("not done")?;
                took.push(start.elapsed());
            }
            anyhow::Ok(took)
        }));
    }
    let mut took = Vec::new();
    for task in tasks {
        took.extend(task.await??);
    }
    Ok(took)
}
