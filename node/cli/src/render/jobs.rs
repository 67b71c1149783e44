//! `reelmesh jobs`: lists, retries, cancels and prioritises jobs.

use clap::Subcommand;
use protocol::http::Page;
use protocol::http::job::{Job, JobLog, JobState, PriorityChange};
use protocol::id::JobId;
use protocol::job::Priority;

use crate::client::Client;
use crate::{Error, Kind, Shared, table};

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
    let query = [("limit", args.limit.min(200).to_string())];
    let page: Page<Job> = client.fetch("/jobs", &query).await?;
    let jobs: Vec<&Job> = page
        .items
        .iter()
        .filter(|job| args.all || !matches!(job.state, JobState::Done))
        .collect();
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
    let rows: Vec<_> = jobs.iter().map(|job| row(job)).collect();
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
