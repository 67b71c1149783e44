//! Pure: HTTP bodies for worker pools.

use std::fmt;

use protocol::id::ProjectId;
use protocol::time::Timestamp;
use serde::{Deserialize, Serialize};

/// A group of short-lived, render-only workers that join with a reusable token.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Pool {
    pub name: String,
    /// The site of its workers.
    pub site: String,
    /// The projects that it can render; `null` for all. A restricted project must also allow the
    /// pool in its own settings. Projects that the caller can't see are left out.
    pub projects: Option<Vec<ProjectId>>,
    /// Maximum number of workers; `null` if only the cluster's limit applies.
    pub max_workers: Option<u32>,
    /// Whether speech jobs count as demand while it has no workers.
    pub speech_demand: bool,
    pub created_at: Timestamp,
    /// Number of workers that have joined and are still running.
    pub workers: u32,
    /// Number of those workers that accept no jobs, for example because they are paused.
    pub workers_paused: u32,
    /// Number of workers that the queue could use now, including those that are busy. Scale the
    /// pool to this number.
    pub workers_wanted: u32,
    /// Number of queued jobs that the pool can render.
    pub jobs_queued: u32,
    /// Number of jobs that its workers can run at once, on CPUs and GPUs.
    pub slots: u32,
    /// Number of jobs that its workers are running.
    pub slots_busy: u32,
    pub cpu_cores: u32,
    /// Number of available GPUs.
    pub gpus: u32,
    /// Its tokens, oldest first. Empty unless the caller is an administrator.
    pub tokens: Vec<PoolToken>,
}

/// A reusable token that admits workers to a pool.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct PoolToken {
    /// Identifies the token, and is not a secret.
    pub id: String,
    pub created_at: Timestamp,
    /// When it stops admitting workers; `null` if it doesn't expire.
    pub expires_at: Option<Timestamp>,
    /// Number of running workers that joined with it.
    pub workers: u32,
    /// Why new workers can't reach the cluster with this token alone, as a clause; `null` if they
    /// can.
    pub problem: Option<String>,
}

/// Changes to a pool. Fields that are left out keep their value.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ChangePool {
    /// The site of its workers. A new pool defaults to the site of the responding node.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub site: Option<String>,
    /// The projects that it can render. An empty list removes the restriction. Any other list keeps
    /// the listed projects that the caller can't see.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub projects: Option<Vec<ProjectId>>,
    /// Maximum number of workers. Zero removes the limit.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub max_workers: Option<u32>,
    /// Whether speech jobs count as demand while it has no workers.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub speech_demand: Option<bool>,
}

/// The pool token to create. The pool is created too if it doesn't exist.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct CreatePoolToken {
    /// How long the token admits workers, in seconds. If left out, it doesn't expire.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub valid_for_s: Option<u64>,
    /// Settings of a new pool, which apply to all its tokens. If the pool exists, each setting must
    /// be left out or match its current value.
    #[serde(default)]
    pub pool: ChangePool,
}

/// A new pool token. Its secret is shown only once.
#[derive(Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct NewPoolToken {
    /// The secret for `reelmesh work --join`.
    pub token: String,
    pub id: String,
    pub pool: String,
    pub expires_at: Option<Timestamp>,
}

impl fmt::Debug for NewPoolToken {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("NewPoolToken")
            .field("id", &self.id)
            .field("pool", &self.pool)
            .finish_non_exhaustive()
    }
}
