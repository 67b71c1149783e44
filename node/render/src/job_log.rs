//! Job logs, which let users follow what a worker is doing.
//!
//! Logs are soft state on the node that ran the attempt: a ring buffer of lines for each recent
//! job, lost when the node stops. Other nodes request them over a peer connection. Pool
//! workers can't be dialled, so they send their logs to a voter or learner.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use coordinator::raft;
use futures::future::{BoxFuture, join_all};
use node_base::runtime::now;
use parking_lot::Mutex;
use protocol::cluster::alpn::peer_name;
use protocol::cluster::result::LogQuery;
use protocol::id::{ClusterId, JobId, NodeId};
use protocol::job::LogLine;
use protocol::time::Timestamp;
use quinn::Connection;
use tokio_util::sync::CancellationToken;
use tracing::debug;
use transport::stream;
use transport::{Admit, DialError, Handler, Pool};

/// Lines kept per job: a screen or two.
const LINES_MAX: usize = 200;
/// Maximum length of a line in bytes. Longer lines are truncated.
const LINE_MAX: usize = 400;
/// Number of jobs whose logs are kept, which takes at most 20 MB.
const JOBS_MAX: usize = 256;
/// Number of pool workers' logs that are kept. One long video has a thousand jobs, and most logs
/// have a dozen lines.
const RECEIVED_MAX: usize = 1024;

const REQUEST_MAX: usize = 64;
/// Maximum size of a message with a whole log.
pub(crate) const FRAME_MAX: usize = 256 << 10;
const FRAME_WITHIN: Duration = Duration::from_secs(2);
/// Timeout for fetching a log from another node. Short, because a user is waiting.
const FETCH_TIMEOUT: Duration = Duration::from_secs(4);

/// The job logs on this node. Cheap to clone.
#[derive(Debug, Clone, Default)]
pub struct Logs {
    kept: Arc<Mutex<Kept>>,
}

#[derive(Debug, Default)]
struct Kept {
    jobs: BTreeMap<JobId, VecDeque<LogLine>>,
    /// Jobs in the order of their first line, oldest first.
    order: VecDeque<JobId>,
    /// The logs of pool workers, least recently updated first.
    received: VecDeque<((JobId, NodeId), Vec<LogLine>)>,
}

impl Logs {
    /// Appends each line of `text` to the log of `job`.
    pub fn log_line(&self, job: JobId, text: &str) {
        self.log_line_at(job, text, now());
    }

    /// Empties the log of `job` for a new attempt.
    pub(crate) fn clear(&self, job: JobId) {
        let mut kept = self.kept.lock();
        if let Some(lines) = kept.jobs.get_mut(&job) {
            lines.clear();
        }
    }

    pub(crate) fn remove(&self, job: JobId) {
        let mut kept = self.kept.lock();
        kept.jobs.remove(&job);
        kept.order.retain(|other| *other != job);
    }

    fn log_line_at(&self, job: JobId, text: &str, at: Timestamp) {
        let mut kept = self.kept.lock();
        let kept = &mut *kept;
        if !kept.jobs.contains_key(&job) {
            kept.order.push_back(job);
            if kept.order.len() > JOBS_MAX
                && let Some(oldest) = kept.order.pop_front()
            {
                kept.jobs.remove(&oldest);
            }
        }
        let lines = kept.jobs.entry(job).or_default();
        for line in text.lines().map(str::trim_end).filter(|l| !l.is_empty()) {
            if lines.len() == LINES_MAX {
                lines.pop_front();
            }
            lines.push_back(LogLine {
                at,
                text: printable(line),
            });
        }
    }

    /// The log of `job`, oldest line first.
    pub fn lines(&self, job: JobId) -> Vec<LogLine> {
        let kept = self.kept.lock();
        let lines = kept.jobs.get(&job);
        lines.map_or_else(Vec::new, |lines| lines.iter().cloned().collect())
    }

    /// Stores the log that a pool worker sent, unless a later version has overtaken it.
    pub(crate) fn store_received(&self, job: JobId, worker: NodeId, mut lines: Vec<LogLine>) {
        let mut lines = lines.split_off(lines.len().saturating_sub(LINES_MAX));
        lines.shrink_to_fit();
        for line in &mut lines {
            line.text = printable(&line.text);
        }
        let mut kept = self.kept.lock();
        let received = &mut kept.received;
        let index = received.iter().position(|(key, _)| *key == (job, worker));
        if let Some((_, known)) = index.and_then(|index| received.remove(index))
            && recency(&known) > recency(&lines)
        {
            lines = known;
        }
        received.push_back(((job, worker), lines));
        if received.len() > RECEIVED_MAX {
            received.pop_front();
        }
    }

    fn answer(&self, query: LogQuery) -> Vec<LogLine> {
        let Some(worker) = query.worker else {
            return self.lines(query.job);
        };
        let kept = self.kept.lock();
        let found = kept
            .received
            .iter()
            .find(|(key, _)| *key == (query.job, worker));
        found.map_or_else(Vec::new, |(_, lines)| lines.clone())
    }
}

/// Orders the versions of one log, oldest first.
fn recency(lines: &[LogLine]) -> (Option<Timestamp>, usize) {
    (lines.last().map(|line| line.at), lines.len())
}

/// Strips control characters, which could move a terminal's cursor, and truncates the line.
fn printable(line: &str) -> String {
    let clean: String = line.chars().filter(|c| !c.is_control()).collect();
    clean[..clean.floor_char_boundary(LINE_MAX)].to_owned()
}

/// Why a log could not be fetched from another node.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error(transparent)]
    Dial(#[from] DialError),
    #[error(transparent)]
    Connection(#[from] quinn::ConnectionError),
    #[error(transparent)]
    Stream(#[from] stream::Error),
    #[error("the node's address is unknown")]
    Unknown,
    #[error("the node is not responding")]
    Silent,
}

/// Reads job logs from any node. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Reader {
    pub logs: Logs,
    pub catalog: raft::Handle,
    /// `None` if there are no other nodes, as in tests.
    pub peers: Option<(ClusterId, Pool)>,
}

impl Reader {
    /// The log of `job` on `node`, oldest line first.
    ///
    /// # Errors
    /// `node` is a remote node and does not respond. For a pool worker: no responding node has its
    /// log, and another one does not respond.
    pub async fn lines(&self, job: JobId, node: NodeId) -> Result<Vec<LogLine>, Error> {
        let worker = node.is_pool_worker().then_some(node);
        let query = LogQuery { job, worker };
        if worker.is_none() {
            return self.fetch(node, query).await;
        }
        // The worker may have switched receivers, so ask them all and take the latest version.
        let receivers: Vec<NodeId> = self.catalog.read(|catalog| {
            let receivers = catalog.result_receivers(node);
            receivers.iter().map(|receiver| receiver.id).collect()
        });
        let fetches: Vec<_> = receivers
            .into_iter()
            .map(|receiver| self.fetch(receiver, query))
            .collect();
        let (mut latest, mut failure) = (Vec::new(), None);
        for answer in join_all(fetches).await {
            match answer {
                Ok(lines) if recency(&lines) > recency(&latest) => latest = lines,
                Ok(_) => {}
                Err(error) => failure = Some(error),
            }
        }
        match failure {
            Some(error) if latest.is_empty() => Err(error),
            _ => Ok(latest),
        }
    }

    async fn fetch(&self, node: NodeId, query: LogQuery) -> Result<Vec<LogLine>, Error> {
        if node == self.catalog.node() {
            return Ok(self.logs.answer(query));
        }
        let (cluster, pool) = self.peers.as_ref().ok_or(Error::Unknown)?;
        let address = |catalog: &catalog::Catalog| {
            let node = catalog.node(node);
            node.map(|node| node.address.clone())
        };
        let address = self.catalog.read(address).filter(|a| !a.is_empty());
        let address = address.ok_or(Error::Unknown)?;
        let request = async {
            let name = peer_name(node, *cluster);
            let connection = pool.connection(&address, &name).await?;
            let (mut send, mut receive) = connection.open_bi().await?;
            let level = transport::level(&connection);
            stream::write_frame_at(level, &mut send, &query, FRAME_WITHIN).await?;
            drop(send.finish());
            Ok(stream::read_frame(&mut receive, FRAME_MAX, FRAME_WITHIN).await?)
        };
        let answer = tokio::time::timeout(FETCH_TIMEOUT, request).await;
        answer.unwrap_or(Err(Error::Silent))
    }
}

/// Serves this node's job logs to other nodes.
pub struct Server {
    pub logs: Logs,
    pub admit: Admit,
}

impl std::fmt::Debug for Server {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Server").finish_non_exhaustive()
    }
}

impl Server {
    async fn serve(&self, connection: Connection) {
        let Some(node) = (self.admit)(&connection) else {
            return;
        };
        while let Ok((mut send, mut receive)) = connection.accept_bi().await {
            let exchange = async {
                let query: LogQuery =
                    stream::read_frame(&mut receive, REQUEST_MAX, FRAME_WITHIN).await?;
                let lines = self.logs.answer(query);
                stream::write_frame(&mut send, &lines, FRAME_WITHIN).await?;
                drop(send.finish());
                Ok::<_, stream::Error>(())
            };
            if let Err(error) = exchange.await {
                debug!(%node, %error, "cannot send the job log");
            }
        }
    }
}

impl Handler for Server {
    fn accept(&self, connection: Connection, shutdown: CancellationToken) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            shutdown.run_until_cancelled(self.serve(connection)).await;
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn job(number: u64) -> JobId {
        JobId::derived(Timestamp::from_millis(0), number, 0)
    }

    #[test]
    fn only_the_newest_lines_of_the_newest_jobs_are_kept() {
        let logs = Logs::default();
        for number in 0..LINES_MAX + 3 {
            logs.log_line(job(0), &format!("line {number}\n\n"));
        }
        let lines = logs.lines(job(0));
        assert_eq!(lines.len(), LINES_MAX);
        assert_eq!(lines[0].text, "line 3");
        for number in 1..=JOBS_MAX as u64 {
            logs.log_line(job(number), "x");
        }
        assert_eq!(logs.lines(job(0)), []);
        assert_eq!(logs.lines(job(1)).len(), 1);
    }

    #[test]
    fn clearing_a_log_keeps_those_of_other_jobs() {
        let logs = Logs::default();
        logs.log_line(job(0), "first attempt");
        logs.log_line(job(1), "other job");
        logs.clear(job(0));
        assert_eq!(logs.lines(job(0)), []);
        assert_eq!(logs.lines(job(1)).len(), 1);
    }

    #[test]
    fn a_line_is_cut_and_cannot_move_a_cursor() {
        let logs = Logs::default();
        logs.log_line(job(0), &format!("\u{1b}[2J{}", "ä".repeat(LINE_MAX)));
        let line = &logs.lines(job(0))[0].text;
        assert!(line.starts_with("[2Jä"));
        assert!(line.len() <= LINE_MAX);
    }

    #[test]
    fn removed_logs_displace_no_others() {
        let job = |number| JobId::derived(Timestamp::default(), number, 0);
        let logs = Logs::default();
        logs.log_line(job(0), "Failed.");
        for number in 1..1000 {
            logs.log_line(job(number), "Finished.");
            logs.remove(job(number));
        }
        assert_eq!(
            (logs.lines(job(0)).len(), logs.lines(job(999)).len()),
            (1, 0)
        );
    }
}
