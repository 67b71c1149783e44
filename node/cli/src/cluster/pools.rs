//! `reelmesh pools`: lists, changes and removes worker pools, and prints their demand.

use api_types::Page;
use api_types::access::users::Project;
use api_types::cluster::node::Node;
use api_types::cluster::pool::{ChangePool, Pool, PoolToken};
use clap::Subcommand;
use protocol::id::ProjectId;
use reqwest::Method;

use super::nodes;
use crate::access::projects::find_project;
use crate::client::Client;
use crate::output::print;
use crate::{Error, Shared, examples, table};

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    #[command(subcommand)]
    action: Option<Action>,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// List worker pools.
    ///
    /// To create a pool, run `reelmesh tokens create --pool NAME`.
    #[command(after_help = examples!("pools ls"))]
    Ls,
    /// Show a pool's limits, workers and tokens.
    #[command(after_help = examples!("pools show night"))]
    Show {
        /// Pool name.
        name: String,
    },
    /// Print the number of workers that a pool's queue could use, including busy ones.
    ///
    /// Scale the pool to this number. Any user or API token can run this command.
    #[command(after_help = examples!("pools demand night"))]
    Demand {
        /// Pool name.
        name: String,
    },
    /// Change a pool's projects, worker limit, site or demand.
    #[command(after_help = examples!("pools set night --max-workers 50", "pools set night --project Documentary"))]
    Set {
        /// Pool name.
        name: String,
        #[command(flatten)]
        settings: Settings,
    },
    /// Remove a pool with its tokens and workers. Their jobs are queued again.
    #[command(after_help = examples!("pools rm night"))]
    Rm {
        /// Pool name.
        name: String,
    },
}

/// Pool settings. Omitted settings are unchanged.
#[derive(Debug, clap::Args)]
#[group(required = true, multiple = true)]
struct Settings {
    /// Restrict the pool to this project, replacing its current list. Repeat the option for several
    /// projects.
    #[arg(long = "project", value_name = "PROJECT")]
    projects: Vec<String>,
    /// Let the pool render all projects. A restricted project must still allow the pool.
    #[arg(long, conflicts_with = "projects")]
    all_projects: bool,
    /// Maximum number of workers; 0 removes the limit.
    #[arg(long, value_name = "N")]
    max_workers: Option<u32>,
    /// Site of the pool's workers.
    #[arg(long)]
    site: Option<String>,
    /// Count speech jobs as demand while the pool has no workers. Its workers need the speech engine.
    #[arg(long, value_name = "yes|no", hide_possible_values = true, value_parser = clap::builder::BoolishValueParser::new())]
    speech_demand: Option<bool>,
}

pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let client = Client::new(shared)?;
    match args.action.unwrap_or(Action::Ls) {
        Action::Ls => {
            let page: Page<Pool> = client.fetch("/pools", &[]).await?;
            let empty = "No pools. To create one, run `reelmesh tokens create --pool NAME`.";
            table::print_list(shared, &page.items, empty, HEAD, row);
        }
        Action::Show { name } => show(shared, &client, &name).await?,
        Action::Demand { name } => {
            let pool: Pool = client.fetch(&path(&name), &[]).await?;
            let demand = serde_json::json!({
                "pool": pool.name,
                "workers": pool.workers,
                "workers_wanted": pool.workers_wanted,
                "jobs_queued": pool.jobs_queued,
            });
            print(shared, &demand, || pool.workers_wanted.to_string());
        }
        Action::Set { name, settings } => {
            let projects = project_ids(&client, &settings.projects).await?;
            let change = ChangePool {
                site: settings.site,
                projects: projects.or_else(|| settings.all_projects.then(Vec::new)),
                max_workers: settings.max_workers,
                speech_demand: settings.speech_demand,
            };
            let pool = set(&client, &name, &change).await?;
            print(shared, &pool, || format!("Updated pool {name}."));
        }
        Action::Rm { name } => {
            client.delete(&path(&name)).await?;
            print(shared, &serde_json::json!({ "removed": name }), || {
                format!("Removed pool {name} with its tokens and workers.")
            });
        }
    }
    Ok(())
}

pub(crate) fn path(name: &str) -> String {
    let name = percent_encoding::utf8_percent_encode(name, percent_encoding::NON_ALPHANUMERIC);
    format!("/pools/{name}")
}

pub(crate) async fn all(client: &Client) -> Result<Vec<Pool>, Error> {
    Ok(client.fetch::<Page<Pool>>("/pools", &[]).await?.items)
}

pub(crate) async fn set(client: &Client, name: &str, change: &ChangePool) -> Result<Pool, Error> {
    client.send_json(Method::PATCH, &path(name), change).await
}

/// Looks up projects by name; `None` if there are no `names`.
pub(crate) async fn project_ids(
    client: &Client,
    names: &[String],
) -> Result<Option<Vec<ProjectId>>, Error> {
    let mut ids = Vec::new();
    for name in names {
        ids.push(find_project(client, name).await?.id);
    }
    Ok((!ids.is_empty()).then_some(ids))
}

async fn show(shared: &Shared, client: &Client, name: &str) -> Result<(), Error> {
    let pool: Pool = client.fetch(&path(name), &[]).await?;
    let workers = format!("{}/workers", path(name));
    let workers: Page<Node> = client.fetch(&workers, &[]).await?;
    let mut fields: Vec<_> = HEAD.into_iter().zip(row(&pool)).collect();
    if let Some(ids) = &pool.projects {
        let projects: Page<Project> = client.fetch("/projects", &[]).await?;
        let listed = projects.items.into_iter();
        let listed = listed.filter(|project| ids.contains(&project.id));
        fields.extend(listed.map(|project| ("project", project.name)));
    }
    if pool.speech_demand {
        fields.push(("speech demand", "yes".to_owned()));
    }
    fields.push(("created", table::time(pool.created_at)));
    let tokens = pool.tokens.iter();
    fields.extend(tokens.map(|token| ("token", describe_token(token))));
    fields.extend(workers.items.iter().map(|worker| {
        let (state, slots) = (nodes::state(worker), nodes::slots(worker));
        (
            "worker",
            format!("{}: {state}; slots: {slots}", worker.name),
        )
    }));
    for (_, text) in &mut fields {
        *text = table::printable(text);
    }
    table::details(shared, &pool, &fields);
    Ok(())
}

fn describe_token(token: &PoolToken) -> String {
    let workers = table::count(token.workers.into(), "worker");
    let expires = token
        .expires_at
        .map_or_else(|| "never".to_owned(), table::time);
    let problem = token
        .problem
        .as_ref()
        .map_or_else(String::new, |why| format!("; {why}"));
    format!("{}: {workers}; expires: {expires}{problem}", token.id)
}

const HEAD: [&str; 8] = [
    "NAME", "SITE", "WORKERS", "WANTED", "LIMIT", "SLOTS", "QUEUED", "PROJECTS",
];

fn row(pool: &Pool) -> [String; 8] {
    [
        pool.name.clone(),
        pool.site.clone(),
        pool.workers.to_string(),
        pool.workers_wanted.to_string(),
        pool.max_workers
            .map_or_else(|| "none".to_owned(), |max| max.to_string()),
        slots(pool),
        pool.jobs_queued.to_string(),
        projects(pool),
    ]
}

/// Light jobs run beside the slots, so there can be more jobs than slots.
pub(super) fn slots(pool: &Pool) -> String {
    let running = table::count(pool.slots_busy.into(), "job");
    format!("{} ({running} running)", pool.slots)
}

pub(crate) fn projects(pool: &Pool) -> String {
    match pool.projects.as_deref() {
        None => "all projects".to_owned(),
        Some([]) => "no project that you can see".to_owned(),
        Some(ids) => table::count(ids.len() as u64, "project"),
    }
}

/// The pool's size and demand, such as `12 workers (2 paused), 20 wanted`.
pub(super) fn summary(pool: &Pool) -> String {
    let workers = table::count(pool.workers.into(), "worker");
    match (pool.workers_paused, pool.workers_wanted) {
        (0, needed) => format!("{workers}, {needed} wanted"),
        (paused, needed) => format!("{workers} ({paused} paused), {needed} wanted"),
    }
}

/// A pool with tokens that have the given ids.
#[cfg(test)]
pub(crate) fn sample(name: &str, token_ids: &[&str]) -> Pool {
    let created_at = protocol::time::Timestamp::default();
    let token = |id: &&str| PoolToken {
        id: (*id).to_owned(),
        created_at,
        expires_at: None,
        workers: 0,
        problem: None,
    };
    Pool {
        name: name.to_owned(),
        site: "studio".to_owned(),
        projects: None,
        max_workers: None,
        speech_demand: false,
        created_at,
        workers: 12,
        workers_paused: 2,
        workers_wanted: 20,
        jobs_queued: 31,
        slots: 24,
        slots_busy: 19,
        cpu_cores: 96,
        gpus: 0,
        tokens: token_ids.iter().map(token).collect(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pool_limited_to_hidden_projects_is_not_shown_as_unlimited() {
        let mut pool = sample("night", &[]);
        assert_eq!(projects(&pool), "all projects");
        pool.projects = Some(Vec::new());
        assert_eq!(projects(&pool), "no project that you can see");
    }
}
