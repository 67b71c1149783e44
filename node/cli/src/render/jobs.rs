//! `reelmesh jobs`: lists, retries, cancels and prioritises jobs.

use std::collections::BTreeMap;

use clap::Subcommand;
use protocol::http::Page;
use protocol::http::job::{Job, JobLog, JobState, PriorityChange};
use protocol::id::JobId;
use protocol::job::Priority;

use crate::client::Client;
use crate::{Error, Kind, Shared, table};

/// The API's maximum page size.
const PAGE_MAX: usize = 200;

/// The states that are listed without `--all`.
const NOT_DONE: [&str; 4] = ["waiting", "running", "failed", "cancelled"];

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    #[command(subcommand)]
    action: Option<Action>,
    /// Include finished jobs.
    #[arg(long)]
    all: bool,
    /// List at most this many.
    #[arg(long, default_value_t = 200)]
    limit: usize,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Retry a failed or cancelled job.
    Retry { id: String },
    /// Cancel a job.
    Cancel { id: String },
    /// Change the priority of all jobs of the same video.
    Priority { id: String, priority: PriorityArg },
    /// Show the log of the last attempt.
    Log { id: String },
}

/// Priority in the queue.
#[derive(Debug, Clone, Copy, clap::ValueEnum)]
pub(crate) enum PriorityArg {
    Low,
    Normal,
    High,
}

impl From<PriorityArg> for Priority {
    fn from(priority: PriorityArg) -> Self {
        match priority {
            PriorityArg::Low => Self::Low,
            PriorityArg::Normal => Self::Normal,
            PriorityArg::High => Self::High,
        }
    }
}

pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let client = Client::new(shared)?;
    match args.action {
        Some(Action::Retry { id }) => act(shared, &client, &id, "retry").await,
        Some(Action::Cancel { id }) => act(shared, &client, &id, "cancel").await,
        Some(Action::Priority { id, priority }) => prioritise(shared, &client, &id, priority).await,
        Some(Action::Log { id }) => log(shared, &client, &id).await,
        None => list(shared, &client, &args).await,
    }
}

fn parsed(id: &str) -> Result<JobId, Error> {
    id.parse().map_err(|error| {
        Error::new(Kind::Usage, format!("{error}")).hint("`reelmesh jobs --all` lists the ids")
    })
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
async fn prioritise(
    shared: &Shared,
    client: &Client,
    id: &str,
    wanted: PriorityArg,
) -> Result<(), Error> {
    let id = parsed(id)?;
    let priority = wanted.into();
    let change = PriorityChange { priority };
    let job: Job = client
        .post_json(&format!("/jobs/{id}/priority"), &change)
        .await?;
    if shared.json {
        println!("{}", serde_json::json!(job));
    } else {
        println!(
            "{}: the priority of its waiting jobs is now {priority:?}",
            job.filename
        );
    }
    Ok(())
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
async fn log(shared: &Shared, client: &Client, id: &str) -> Result<(), Error> {
    let id = parsed(id)?;
    let log: JobLog = client.fetch(&format!("/jobs/{id}/log"), &[]).await?;
    if shared.json {
        println!("{}", serde_json::json!(log));
        return Ok(());
    }
    if let Some(why) = &log.missing_because {
        println!("{why}");
    }
    for line in &log.lines {
        println!("{}  {}", line.at, line.text);
    }
    Ok(())
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
async fn act(shared: &Shared, client: &Client, id: &str, verb: &str) -> Result<(), Error> {
    let id = parsed(id)?;
    client.post(&format!("/jobs/{id}/{verb}")).await?;
    if shared.json {
        println!("{}", serde_json::json!({ verb: id }));
    } else {
        println!("{verb}: {id}");
    }
    Ok(())
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
async fn list(shared: &Shared, client: &Client, args: &Args) -> Result<(), Error> {
    let jobs = newest(client, args).await?;
    if shared.json {
        for job in &jobs {
            println!("{}", serde_json::json!(job));
        }
        return Ok(());
    }
    if jobs.is_empty() {
        println!("No jobs.");
        return Ok(());
    }
    let rows: Vec<_> = jobs.iter().map(row).collect();
    table::print(["ID", "WORK", "STATE", "NODE", "TRIES", "VIDEO"], &rows);
    for job in jobs {
        for reason in &job.waiting_because {
            println!("{} ({}): {reason}", job.filename, job.kind);
        }
        if let Some(failure) = &job.failure {
            println!("{} ({}): {}", job.filename, job.kind, failure.message);
        }
    }
    Ok(())
}

/// Fetches the jobs to list, newest first.
async fn newest(client: &Client, args: &Args) -> Result<Vec<Job>, Error> {
    // The node filters by state, so that a long history of finished jobs is never read.
    let states: Vec<Option<&str>> = if args.all {
        vec![None]
    } else {
        NOT_DONE.map(Some).to_vec()
    };
    // The map also merges a job that changed its state between two requests.
    let mut jobs = BTreeMap::new();
    for state in states {
        let fetch = |mut query: Query| async move {
            query.extend(state.map(|state| ("state", state.to_owned())));
            client.fetch::<Page<Job>>("/jobs", &query).await
        };
        for job in read_pages(args.limit, fetch).await? {
            jobs.insert((job.created_at, job.id), job);
        }
    }
    Ok(jobs.into_values().rev().take(args.limit).collect())
}

type Query = Vec<(&'static str, String)>;

/// Follows the cursor until the list ends or `limit` items have been read.
async fn read_pages<T, F>(limit: usize, fetch: impl Fn(Query) -> F) -> Result<Vec<T>, Error>
where
    F: Future<Output = Result<Page<T>, Error>>,
{
    let mut items = Vec::new();
    let mut cursor: Option<String> = None;
    loop {
        let mut query = vec![("limit", (limit - items.len()).min(PAGE_MAX).to_string())];
        query.extend(cursor.map(|cursor| ("cursor", cursor)));
        let page = fetch(query).await?;
        items.extend(page.items);
        cursor = page.next_cursor;
        if cursor.is_none() || items.len() >= limit {
            return Ok(items);
        }
    }
}

fn row(job: &Job) -> [String; 6] {
    let state = match job.state {
        JobState::Waiting => "waiting".to_owned(),
        JobState::Running => format!("running {}", table::percent(job.progress_permille)),
        JobState::Done => "done".to_owned(),
        JobState::Failed => "failed".to_owned(),
        JobState::Cancelled => "cancelled".to_owned(),
    };
    [
        job.id.to_string(),
        job.kind.clone(),
        state,
        job.node.clone().unwrap_or_default(),
        format!("{} of {}", job.attempts, job.max_attempts),
        job.filename.clone(),
    ]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_limit_above_the_page_size_reads_several_pages() {
        // A list of the numbers below 500.
        let fetch = |query: Query| {
            let size: usize = query[0].1.parse().unwrap();
            assert!(size <= PAGE_MAX);
            let start: usize = query.get(1).map_or(0, |(_, text)| text.parse().unwrap());
            let end = (start + size).min(500);
            std::future::ready(Ok::<_, Error>(Page {
                items: (start..end).collect::<Vec<usize>>(),
                next_cursor: (end < 500).then(|| end.to_string()),
                total: 500,
            }))
        };
        for (limit, count) in [(3, 3), (450, 450), (1000, 500)] {
            let items = read_pages(limit, fetch).await.unwrap();
            assert!(items.into_iter().eq(0..count));
        }
    }
}
