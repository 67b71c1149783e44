//! Pure: creates, changes and removes pools and their tokens.

use std::collections::BTreeSet;

use protocol::cluster::NAME_MAX_BYTES;
use protocol::id::{BlobHash, NodeId, ProjectId};
use protocol::time::Timestamp;

use super::{ChangePool, Departure, Pool, PoolToken, PoolWorker};
use crate::Catalog;
use crate::context::Context;
use crate::limits::{self, count};
use crate::outcome::{Effect, Rejection, Reply};

/// Maximum number of pools.
pub const POOLS_MAX: usize = 100;
/// Maximum number of tokens per pool. Expired tokens without workers don't count.
pub const POOL_TOKENS_MAX: usize = 100;
/// Maximum length of a pool's name in characters.
pub const POOL_NAME_MAX_CHARS: usize = 40;

impl Catalog {
    pub(super) fn create_pool_token(
        &mut self,
        context: &mut Context,
        change: ChangePool,
        token: BlobHash,
        expires_at: Option<Timestamp>,
    ) -> Result<Reply, Rejection> {
        match self.pool_of_token(&token) {
            Some(pool) if pool.name == change.name => return Ok(Reply::Already),
            Some(_) => {
                return Err(Rejection::exists("this pool token"));
            }
            None => {}
        }
        let pool = match self.pool(&change.name) {
            Some(pool) => pool.clone(),
            None => self.new_pool(&change.name, context.at)?,
        };
        let mut pool = self.changed_pool(pool, change)?;
        let in_use: BTreeSet<BlobHash> = self.pool_workers().map(|worker| worker.token).collect();
        pool.tokens
            .retain(|hash, token| !token.is_expired(context.at) || in_use.contains(hash));
        let created_at = context.at;
        pool.tokens.insert(
            token,
            PoolToken {
                created_at,
                expires_at,
                addresses: self.addresses_for_pool_token(),
                ..Default::default()
            },
        );
        limits::at_most(
            "the number of tokens of this pool",
            count(pool.tokens.len()),
            count(POOL_TOKENS_MAX),
        )?;
        self.put_pool(context, pool);
        Ok(Reply::Done)
    }

    pub(super) fn revoke_pool_token(
        &mut self,
        context: &mut Context,
        name: &str,
        token: BlobHash,
    ) -> Result<Reply, Rejection> {
        let mut pool = self.pool_or_refuse(name)?.clone();
        if pool.tokens.remove(&token).is_none() {
            return Err(Rejection::not_found(format!(
                "such token in the pool {name:?}"
            )));
        }
        for worker in self.worker_ids(|worker| worker.token == token) {
            self.remove_worker(context, worker, Departure::Left);
        }
        self.put_pool(context, pool);
        Ok(Reply::Done)
    }

    pub(super) fn change_pool(
        &mut self,
        context: &mut Context,
        change: ChangePool,
    ) -> Result<Reply, Rejection> {
        let before = self.pool_or_refuse(&change.name)?;
        let after = self.changed_pool(before.clone(), change)?;
        if after == *before {
            return Ok(Reply::Already);
        }
        self.put_pool(context, after);
        Ok(Reply::Done)
    }

    pub(super) fn remove_pool(
        &mut self,
        context: &mut Context,
        name: &str,
    ) -> Result<Reply, Rejection> {
        self.pool_or_refuse(name)?;
        for worker in self.worker_ids(|worker| worker.pool == name) {
            self.remove_worker(context, worker, Departure::Left);
        }
        // A later pool with the same name must not inherit access to restricted projects.
        self.remove_pool_from_projects(context, name);
        self.pools.pools.remove(name);
        context.wake(Effect::PoolsChanged);
        Ok(Reply::Done)
    }

    /// Removes a project from the limits of all pools. A pool that was limited to only that project
    /// stays limited, and renders nothing.
    pub(crate) fn remove_project_from_pools(&mut self, context: &mut Context, id: ProjectId) {
        for pool in self.pools.pools.values_mut() {
            if pool.projects.as_mut().is_some_and(|all| all.remove(&id)) {
                context.wake(Effect::PoolsChanged);
            }
        }
    }

    pub(crate) fn pool_or_refuse(&self, name: &str) -> Result<&Pool, Rejection> {
        self.pool(name)
            .ok_or_else(|| Rejection::not_found(format!("pool called {name:?}")))
    }

    fn new_pool(&self, name: &str, created_at: Timestamp) -> Result<Pool, Rejection> {
        check_name(name)?;
        limits::at_most(
            "the number of pools",
            count(self.pools.pools.len() + 1),
            count(POOLS_MAX),
        )?;
        Ok(Pool {
            name: name.to_owned(),
            created_at,
            ..Default::default()
        })
    }

    fn changed_pool(&self, mut pool: Pool, change: ChangePool) -> Result<Pool, Rejection> {
        if let Some(site) = change.site {
            pool.site = site;
            limits::cut(&mut pool.site, NAME_MAX_BYTES);
        }
        if let Some(projects) = change.projects {
            // The default project has no record until the first user exists.
            for id in projects.iter().filter(|id| **id != ProjectId::LIBRARY) {
                self.project_or_refuse(*id)?;
            }
            pool.projects = Some(projects).filter(|projects| !projects.is_empty());
        }
        if let Some(is_on) = change.speech_demand {
            pool.speech_demand = is_on;
        }
        if let Some(workers) = change.workers_max {
            pool.workers_max = Some(workers).filter(|workers| *workers > 0);
        }
        Ok(pool)
    }

    /// Stores a pool, and moves its workers to its site.
    fn put_pool(&mut self, context: &mut Context, pool: Pool) {
        for id in self.worker_ids(|worker| worker.pool == pool.name) {
            if let Some(node) = self.node(id).filter(|node| node.site != pool.site) {
                let mut node = (**node).clone();
                node.site.clone_from(&pool.site);
                self.put_node(context, node);
            }
        }
        self.pools.pools.insert(pool.name.clone(), pool);
        context.wake(Effect::PoolsChanged);
    }

    fn worker_ids(&self, matches: impl Fn(&PoolWorker) -> bool) -> Vec<NodeId> {
        let workers = self.pool_workers().filter(|worker| matches(worker));
        workers.map(|worker| worker.node).collect()
    }
}

/// Checks that a name needs no escaping in a URL, a metric label or a shell.
fn check_name(name: &str) -> Result<(), Rejection> {
    let is_alphanumeric = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit();
    let is_allowed = |c: char| is_alphanumeric(c) || c == '-' || c == '_';
    if name.starts_with(is_alphanumeric)
        && name.chars().all(is_allowed)
        && name.len() <= POOL_NAME_MAX_CHARS
    {
        return Ok(());
    }
    Err(Rejection::wrong_state(
        "the pool name",
        format!(
            "not valid; use up to {POOL_NAME_MAX_CHARS} lower-case letters, digits, hyphens and underscores, and start with a letter or digit"
        ),
    ))
}
