//! `reelmesh tokens`: creates and manages join tokens, pool tokens and API tokens.

use std::collections::BTreeMap;

use api_types::Page;
use api_types::access::api_token::{
    ApiToken, ChangeApiToken, CreateApiToken, NewApiToken, ReplaceSecret, TokenAccess,
};
use api_types::cluster::pool::{ChangePool, CreatePoolToken, NewPoolToken, Pool};
use api_types::cluster::{CreateToken, JoinToken, UnusedJoinToken};
use clap::Subcommand;
use node_base::config::{ByteSize, Span};
use node_base::runtime::now;
use protocol::role::AccessLevel;
use reqwest::Method;

use super::projects::find_project;
use super::token_lookup::{Target, TokenName, join_tokens, only_token};
use crate::client::Client;
use crate::cluster::{findings, pools};
use crate::output::print;
use crate::progress::confirm;
use crate::review::active_links::Links;
use crate::{Error, Kind, Shared, examples, table};

/// Default lifetime of a join token in seconds.
const JOIN_TOKEN_VALID_S: u64 = 3600;

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    #[command(subcommand)]
    action: Option<TokenAction>,
}

#[derive(Debug, Subcommand)]
enum TokenAction {
    /// List API tokens with their storage usage, pool tokens and unused join tokens.
    #[command(after_help = examples!("tokens ls", "tokens ls --json"))]
    Ls,
    /// Create a join token for one new node with `--role`, a pool token with `--pool`, or an API
    /// token with `--api`.
    ///
    /// Run this command on a node.
    #[command(after_help = examples!("tokens create --role worker", "tokens create --pool night --max-workers 50", "tokens create --api --name ingest --project Documentary --expires 90d"))]
    Create(CreateArgs),
    /// Change an API token's storage quota.
    #[command(after_help = examples!("tokens quota ingest 500GB"))]
    Quota {
        /// API token name.
        name: String,
        /// New quota, such as 500GB, or "none".
        quota: Quota,
    },
    /// Restrict an API token or a pool to certain projects, or set other limits.
    ///
    /// For an API token, this replaces its current restrictions and expiry. A pool's limits apply to
    /// all its tokens, and only those that you specify change.
    #[command(after_help = examples!("tokens limit ingest --project Documentary --project-role viewer", "tokens limit night --max-workers 20"))]
    Limit {
        #[command(flatten)]
        token: TokenName,
        /// Maximum number of workers in the pool; 0 removes the limit.
        #[arg(long, value_name = "N", conflicts_with_all = ["api", "expires", "level"])]
        max_workers: Option<u32>,
        #[command(flatten)]
        access: AccessArgs,
    },
    /// Rotate an API token's secret and print the new one. Its quota, uploads, links and
    /// webhooks are unaffected.
    #[command(after_help = examples!("tokens rotate ingest --grace-period 1h"))]
    Rotate {
        /// API token name.
        name: String,
        /// How long the previous secret stays valid.
        #[arg(long, default_value = "1d", value_name = "DURATION")]
        grace_period: Span,
    },
    /// Revoke a token.
    ///
    /// Revoking an API token disables the review links, upload links and webhooks that it created.
    /// Revoking a pool token removes the workers that joined with it.
    #[command(alias = "revoke", after_help = examples!("tokens rm ingest", "tokens rm 3fa85f6457174562"))]
    Rm(TokenName),
}

#[derive(Debug, clap::Args)]
pub(crate) struct CreateArgs {
    /// Role for the new node. A voter stores the cluster's database and votes in leader elections,
    /// a learner stores it but does not vote, and a worker only renders. A join token needs this
    /// option.
    #[arg(long, value_parser = ["voter", "learner", "worker"])]
    role: Option<String>,
    /// Time until the token expires; the same as `--expires`. A join token is valid for 1 hour by
    /// default and for at most 7 days. A pool token doesn't expire by default.
    #[arg(
        long = "valid-for",
        conflicts_with = "expires",
        value_name = "DURATION"
    )]
    valid: Option<Span>,
    /// Create a reusable token for `reelmesh work`, which adds render-only workers to this pool. The
    /// pool is created if it doesn't exist.
    #[arg(long, value_name = "NAME", conflicts_with_all = ["role", "api", "name", "quota", "level"])]
    pool: Option<String>,
    /// Maximum number of workers in the new pool.
    #[arg(long, value_name = "N", requires = "pool", conflicts_with_all = ["role", "api"])]
    max_workers: Option<u32>,
    /// Site of the new pool's workers [default: this node's site].
    #[arg(long, requires = "pool", conflicts_with_all = ["role", "api"])]
    site: Option<String>,
    /// Create an API token instead of a join token.
    #[arg(long, requires = "name", conflicts_with_all = ["role", "valid"])]
    api: bool,
    /// API token name, such as the user or application that will use it.
    #[arg(long, requires = "api")]
    name: Option<String>,
    /// Storage quota for originals uploaded with the API token, such as 500GB.
    #[arg(long, requires = "api", value_name = "SIZE", default_value = "none")]
    quota: Quota,
    #[command(flatten)]
    access: AccessArgs,
}

/// Permissions of an API token. By default it is an editor in all projects.
#[derive(Debug, clap::Args)]
pub(crate) struct AccessArgs {
    /// Restrict the API token or pool to this project. Repeat the option for several projects.
    #[arg(long = "project", value_name = "PROJECT")]
    projects: Vec<String>,
    /// The API token's role in these projects, or in all of them: viewer, reviewer, editor or
    /// manager [default: editor].
    #[arg(long = "project-role", value_name = "ROLE")]
    level: Option<AccessLevel>,
    /// Time until the token expires, such as 30d.
    #[arg(long, value_name = "DURATION")]
    expires: Option<Span>,
}

impl AccessArgs {
    async fn find(self, client: &Client) -> Result<TokenAccess, Error> {
        let mut projects = BTreeMap::new();
        let role = self.level.unwrap_or(AccessLevel::Editor);
        for name in &self.projects {
            projects.insert(find_project(client, name).await?.id, role);
        }
        let valid_until = self
            .expires
            .map(|span| now() + protocol::time::Span::from(span));
        Ok(TokenAccess {
            projects: (!projects.is_empty()).then_some(projects),
            role: self.level,
            valid_until,
        })
    }
}

/// A number of bytes, or no limit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Quota(pub(crate) Option<u64>);

impl std::str::FromStr for Quota {
    type Err = <ByteSize as std::str::FromStr>::Err;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        if text == "none" {
            return Ok(Self(None));
        }
        text.parse()
            .map(|size: ByteSize| Self(Some(size.as_bytes())))
    }
}

pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let client = Client::new(shared)?;
    match args.action.unwrap_or(TokenAction::Ls) {
        TokenAction::Create(args) if args.api => create_api(shared, &client, args).await,
        TokenAction::Create(mut args) => match args.pool.take() {
            Some(pool) => create_for_pool(shared, &client, &pool, args).await,
            None => create(shared, &client, args).await,
        },
        TokenAction::Ls => {
            list(shared, &client).await?;
            let pools = pools::all(&client).await?;
            list_others(shared, &pools, &join_tokens(&client).await?);
            Ok(())
        }
        TokenAction::Quota { name, quota } => {
            let change = ChangeApiToken {
                quota_bytes: quota.0,
            };
            client.change(Method::PATCH, &path(&name), &change).await?;
            confirm(shared, &format!("Updated API token {name}."));
            Ok(())
        }
        TokenAction::Limit {
            token,
            max_workers,
            access,
        } => limit(shared, &client, &token, max_workers, access).await,
        TokenAction::Rotate { name, grace_period } => {
            rotate(shared, &client, &name, grace_period).await
        }
        TokenAction::Rm(token) => revoke(shared, &client, &token).await,
    }
}

fn path(name: &str) -> String {
    let name = percent_encoding::utf8_percent_encode(name, percent_encoding::NON_ALPHANUMERIC);
    format!("/api-tokens/{name}")
}

async fn create(shared: &Shared, client: &Client, args: CreateArgs) -> Result<(), Error> {
    if !args.access.projects.is_empty() || args.access.level.is_some() {
        return Err(
            Error::new(Kind::Usage, "a join token can't be restricted to a project")
                .hint("to create an API token, add --api and --name; for a pool token, add --pool"),
        );
    }
    let role = args.role.ok_or_else(|| {
        Error::new(Kind::Usage, "a join token needs the role of the new node").hint(
            "add --role worker, --role learner or --role voter, as in its [[node]] section; a voter gets the cluster's CA key",
        )
    })?;
    let valid = args.access.expires.or(args.valid);
    let request = CreateToken {
        role,
        valid_for_s: valid.map_or(JOIN_TOKEN_VALID_S, |span| span.as_millis() / 1000),
    };
    let made: JoinToken = client.post_json("/tokens", &request).await?;
    print(shared, &made, || made.token.clone());
    Ok(())
}

async fn create_for_pool(
    shared: &Shared,
    client: &Client,
    pool: &str,
    args: CreateArgs,
) -> Result<(), Error> {
    let valid = args.access.expires.or(args.valid);
    let request = CreatePoolToken {
        valid_for_s: valid.map(|span| span.as_millis() / 1000),
        pool: ChangePool {
            site: args.site,
            projects: pools::project_ids(client, &args.access.projects).await?,
            max_workers: args.max_workers,
            speech_demand: None,
        },
    };
    let path = format!("{}/tokens", pools::path(pool));
    let made: NewPoolToken = client.post_json(&path, &request).await?;
    print(shared, &made, || made.token.clone());
    let done = format!(
        "Created token {} for pool {}. It is shown only once. To start a worker, run `reelmesh work --join TOKEN`.",
        made.id, made.pool
    );
    confirm(shared, &done);
    Ok(())
}

async fn limit(
    shared: &Shared,
    client: &Client,
    token: &TokenName,
    max_workers: Option<u32>,
    access: AccessArgs,
) -> Result<(), Error> {
    let name = &token.name;
    let usage = |message: &str, hint: &str| Err(Error::new(Kind::Usage, message).hint(hint));
    match token.find(client).await? {
        Target::ApiToken if max_workers.is_some() => {
            let message = format!("there is no pool or pool token {name:?}");
            Err(Error::new(Kind::NotFound, message).hint("run `reelmesh pools ls` to list pools"))
        }
        Target::ApiToken => {
            let access = access.find(client).await?;
            let path = format!("{}/access", path(name));
            let links = Links::list(client).await;
            client.change(Method::PUT, &path, &access).await?;
            confirm(shared, &format!("Updated API token {name}."));
            links.print_disabled(shared, client).await;
            Ok(())
        }
        Target::JoinToken => usage(
            "a join token can't be limited",
            "to revoke it, run `reelmesh tokens rm ID`",
        ),
        Target::Pool { .. } if access.expires.is_some() => usage(
            "the expiry of a pool token can't be changed",
            "create a new token with --expires, then revoke this one",
        ),
        Target::Pool { .. } if access.projects.is_empty() && max_workers.is_none() => usage(
            "no limit was given for the pool",
            "add --project or --max-workers, or see `reelmesh pools set --help`",
        ),
        Target::Pool { pool, .. } => {
            let change = ChangePool {
                site: None,
                projects: pools::project_ids(client, &access.projects).await?,
                max_workers,
                speech_demand: None,
            };
            pools::set(client, &pool, &change).await?;
            let done = format!("Updated pool {pool}. The limits apply to all its tokens.");
            confirm(shared, &done);
            Ok(())
        }
    }
}

async fn revoke(shared: &Shared, client: &Client, token: &TokenName) -> Result<(), Error> {
    let name = &token.name;
    let (path, done) = match token.find(client).await? {
        Target::ApiToken => (path(name), format!("Revoked API token {name}.")),
        Target::JoinToken => (
            format!("/tokens/{name}"),
            format!("Revoked join token {name}."),
        ),
        Target::Pool { pool, token_ids } => {
            let id = only_token(&pool, &token_ids)?;
            (
                format!("{}/tokens/{id}", pools::path(&pool)),
                format!("Revoked token {id} of pool {pool}, and removed its workers."),
            )
        }
    };
    let links = Links::list(client).await;
    client.delete(&path).await?;
    confirm(shared, &done);
    links.print_disabled(shared, client).await;
    Ok(())
}

async fn create_api(shared: &Shared, client: &Client, args: CreateArgs) -> Result<(), Error> {
    let request = CreateApiToken {
        name: args.name.unwrap_or_default(),
        quota_bytes: args.quota.0,
        access: args.access.find(client).await?,
    };
    let made: NewApiToken = client.post_json("/api-tokens", &request).await?;
    print(shared, &made, || made.token.clone());
    Ok(())
}

async fn rotate(shared: &Shared, client: &Client, name: &str, previous: Span) -> Result<(), Error> {
    let request = ReplaceSecret {
        previous_valid_for_s: previous.as_millis() / 1000,
    };
    let path = format!("{}/secret", path(name));
    let made: NewApiToken = client.post_json(&path, &request).await?;
    print(shared, &made, || made.token.clone());
    Ok(())
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
async fn list(shared: &Shared, client: &Client) -> Result<(), Error> {
    let page: Page<ApiToken> = client.fetch("/api-tokens", &[]).await?;
    if shared.json {
        for token in page.items {
            let mut line = crate::json!(token);
            line["kind"] = "api".into();
            println!("{line}");
        }
        return Ok(());
    }
    let rows: Vec<[String; 5]> = page
        .items
        .into_iter()
        .map(|token| {
            let TokenAccess {
                projects,
                role,
                valid_until,
            } = token.access;
            let quota = token
                .quota_bytes
                .map_or_else(|| "none".to_owned(), table::bytes);
            let projects = match (projects, role) {
                (Some(projects), _) => table::count(projects.len() as u64, "project"),
                (None, Some(role)) if role != AccessLevel::Manager => {
                    format!("{} in all projects", role.as_str())
                }
                (None, _) => "all projects".to_owned(),
            };
            let until = valid_until.map_or_else(|| "never".to_owned(), table::time);
            let used = table::bytes(token.used_bytes);
            [token.name, used, quota, projects, until]
        })
        .collect();
    table::print(["NAME", "USED", "QUOTA", "ACCESS", "EXPIRES"], &rows);
    Ok(())
}

/// Lists pool tokens and join tokens.
#[expect(clippy::print_stdout, reason = "this is the command line")]
fn list_others(shared: &Shared, pools: &[Pool], join_tokens: &[UnusedJoinToken]) {
    let of_pools = pools.iter();
    let of_pools = of_pools.flat_map(|pool| pool.tokens.iter().map(move |token| (pool, token)));
    if shared.json {
        for (pool, token) in of_pools {
            let mut line = crate::json!(token);
            line["kind"] = "pool".into();
            line["pool"] = pool.name.as_str().into();
            println!("{line}");
        }
        for token in join_tokens {
            let mut line = crate::json!(token);
            line["kind"] = "join".into();
            println!("{line}");
        }
        return;
    }
    let rows: Vec<[String; 5]> = of_pools
        .map(|(pool, token)| {
            [
                pool.name.clone(),
                token.workers.to_string(),
                pools::projects(pool),
                token
                    .expires_at
                    .map_or_else(|| "never".to_owned(), table::time),
                token.id.clone(),
            ]
        })
        .collect();
    if !rows.is_empty() {
        println!("\nPool tokens:");
        table::print(["POOL", "WORKERS", "ACCESS", "EXPIRES", "ID"], &rows);
    }
    for finding in findings::pool_tokens(pools) {
        println!("{}", table::printable(&finding.sentences()));
    }
    let rows: Vec<[String; 3]> = join_tokens
        .iter()
        .map(|token| {
            let expires = table::time(token.expires_at);
            [token.role.clone(), expires, token.id.clone()]
        })
        .collect();
    if !rows.is_empty() {
        println!("\nUnused join tokens:");
        table::print(["ROLE", "EXPIRES", "ID"], &rows);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{ClientOnly, definition};

    #[test]
    fn pool_options_combine_only_with_each_other() {
        let parses = |line: &str| {
            let words = std::iter::once("reelmesh").chain(line.split(' '));
            definition::<ClientOnly>()
                .try_get_matches_from(words)
                .is_ok()
        };
        for line in [
            "token create --pool night",
            "tokens create --pool night --project a --max-workers 5 --site b --expires 30d",
            "tokens limit night --max-workers 0",
            "tokens rm night --api",
        ] {
            assert!(parses(line), "{line}");
        }
        for line in [
            "tokens create --pool night --role voter",
            "tokens create --pool night --api --name night",
            "tokens create --pool night --project a --project-role viewer",
            "tokens create --max-workers 5",
            "tokens create --role worker --max-workers 5",
            "tokens create --pool night --quota 1GB",
            "pools set night",
        ] {
            assert!(!parses(line), "{line}");
        }
    }

    #[test]
    fn quotas_accept_decimal_and_binary_units() {
        let check = |text: &str, bytes| assert_eq!(text.parse().ok(), bytes, "{text}");
        check("none", Some(Quota(None)));
        check("500GB", Some(Quota(Some(500_000_000_000))));
        check("100 kB", Some(Quota(Some(100_000))));
        check("100KB", Some(Quota(Some(100_000))));
        check("2 TiB", Some(Quota(Some(2 << 40))));
        for bad in ["", "GB", "1.5GB", "-1GB", "999999999999TB", "many"] {
            check(bad, None);
        }
    }
}
