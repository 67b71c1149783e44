//! Pure: admits and removes pool workers, and stores their announcements.

use protocol::id::NodeId;
use protocol::time::Timestamp;

use super::{AdmitWorker, Departure, Pool, PoolWorker};
use crate::Catalog;
use crate::cluster::node::{Node, Role};
use crate::context::Context;
use crate::limits::{self, count};
use crate::outcome::{Rejection, Reply};
use crate::rejection::Reason;
use crate::render::attempt::Loss;
use crate::render::job::Job;

/// Maximum number of workers in all pools together. Permanent nodes have their own limit.
pub const POOL_WORKERS_MAX: usize = 1_000;
/// Number of characters of the host name that a worker's name keeps.
const HOST_CHARS: usize = 40;
/// Minimum number of hexadecimal digits of its id that a worker's name ends with.
const SUFFIX_DIGITS: usize = 5;

impl Catalog {
    pub(super) fn admit_worker(
        &mut self,
        context: &mut Context,
        command: AdmitWorker,
    ) -> Result<Reply, Rejection> {
        let AdmitWorker {
            token,
            key,
            host,
            levels,
        } = command;
        let role = Role::Worker;
        let pool = self.pool_of_token(&token).ok_or_else(|| Rejection::not_found("such pool token; it may have been revoked, so create a new one with `reelmesh tokens create --pool NAME`"))?;
        let is_same = |worker: &&PoolWorker| worker.key == key && worker.token == token;
        if let Some(node) = self.pool_workers().find(is_same).map(|worker| worker.node) {
            return Ok(Reply::NodeAdmitted { node, role });
        }
        if pool.tokens[&token].is_expired(context.at) {
            return Err(Reason::PoolTokenExpired(pool.name.clone()).into());
        }
        self.check_levels(levels)?;
        self.check_room_for_worker(pool)?;
        let node = self.next_worker_id(context.at);
        let record = Node {
            name: self.worker_name(&host, node),
            site: pool.site.clone(),
            no_replica: true,
            ..Node::admitted(node, role, context.at)
        };
        let worker = PoolWorker {
            node,
            pool: pool.name.clone(),
            token,
            key,
            joined_at: context.at,
            ..Default::default()
        };
        self.pools.workers.insert(node, worker);
        self.pools.last_worker = Some(node);
        self.put_node(context, record);
        Ok(Reply::NodeAdmitted { node, role })
    }

    /// Stores a worker's capabilities. The cluster decides the rest of its record.
    pub(crate) fn announce_worker(
        &mut self,
        context: &mut Context,
        announced: Node,
    ) -> Result<Reply, Rejection> {
        let known = self.node(announced.id).ok_or_else(|| {
            Rejection::wrong_state(
                format!("worker {}", announced.id),
                "no longer in its pool; join again as a new worker",
            )
        })?;
        let mut node = Node {
            version: announced.version,
            slots: announced.slots,
            cpu_cores: announced.cpu_cores,
            encoders: announced.encoders,
            sandbox: announced.sandbox,
            announced_at: context.at,
            ..(**known).clone()
        };
        node.bound();
        self.put_node(context, node);
        Ok(Reply::Done)
    }

    /// Deletes every record of a worker, and requeues its jobs.
    pub(crate) fn remove_worker(
        &mut self,
        context: &mut Context,
        id: NodeId,
        why: Departure,
    ) -> Reply {
        if self.pools.workers.remove(&id).is_none() {
            return Reply::Already;
        }
        let loss = match why {
            Departure::Left => Loss::Released,
            Departure::Lost => Loss::Worker,
        };
        // Fetch the jobs one by one, because giving up on one cancels the others of its video.
        while let Some(job) = self.first_job_on(id) {
            self.interrupt_attempt(context, job, id, loss, "its pool worker stopped responding");
        }
        self.clear_all_strikes(id);
        self.forget_sessions_of(id);
        self.forget_node(context, id);
        Reply::Done
    }

    fn first_job_on(&self, node: NodeId) -> Option<Job> {
        self.jobs_running_on(node).next().map(|job| (**job).clone())
    }

    fn check_room_for_worker(&self, pool: &Pool) -> Result<(), Rejection> {
        if let Some(limit) = pool.workers_max {
            let workers = self
                .pool_workers()
                .filter(|worker| worker.pool == pool.name);
            let what = format!("the number of workers in the pool {:?}", pool.name);
            limits::at_most(&what, count(workers.count() + 1), limit.into())?;
        }
        limits::at_most(
            "the number of workers in all pools",
            count(self.pools.workers.len() + 1),
            count(POOL_WORKERS_MAX),
        )
    }

    /// The id is at least the time in milliseconds. A cluster that is restored from an older backup
    /// therefore doesn't reuse the ids that were assigned since.
    fn next_worker_id(&self, at: Timestamp) -> NodeId {
        let after_last = self.pools.last_worker.map_or(0, |last| last.0 + 1);
        let millis = u64::try_from(at.as_millis()).unwrap_or(0);
        NodeId(after_last.max(millis)).max(NodeId::FIRST_POOL_WORKER)
    }

    /// The host name, followed by as many digits of the id as it takes to make the name unique.
    fn worker_name(&self, host: &str, id: NodeId) -> String {
        let is_safe = |c: &char| c.is_ascii_alphanumeric() || matches!(c, '-' | '_' | '.');
        let host: String = host.chars().filter(is_safe).take(HOST_CHARS).collect();
        let host = Some(host.trim_start_matches(['-', '.'])).filter(|host| !host.is_empty());
        let host = host.unwrap_or("worker");
        let digits = format!("{:016x}", id.0);
        let name = |length: usize| format!("{host}-{}", &digits[digits.len() - length..]);
        let mut names = (SUFFIX_DIGITS..digits.len()).map(name);
        let unique = names.find(|name| self.members().all(|node| node.name != *name));
        unique.unwrap_or_else(|| name(digits.len()))
    }
}
