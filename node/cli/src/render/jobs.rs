//! `reelmesh jobs`: lists, retries, cancels and prioritises jobs.

use std::collections::BTreeMap;

use api_types::Page;
use api_types::job::{Job, JobLog, JobState, PriorityChange};
use api_types::library::video::Video;
use clap::{Subcommand, ValueEnum};
use protocol::id::JobId;
use protocol::job::Priority;

use super::estimate;
use super::job_filter::JobFilter;
use super::job_selection::{self, Selection};
use crate::client::{Client, unknown};
use crate::output::print;
use crate::{Error, Kind, Shared, examples, table};

/// The number of jobs that are listed without `--limit`.
const LIMIT: usize = 200;

/// The filters for the jobs that are listed without `--all`.
const UNFINISHED: [(&str, &str); 5] = [
    ("state", "waiting"),
    ("state", "running"),
    ("state", "failed"),
    ("state", "cancelled"),
    // Rendered jobs whose files are not in the origin yet.
    ("unpublished", "true"),
];

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    #[command(subcommand)]
    action: Option<Action>,
    #[command(flatten)]
    list: ListArgs,
}

#[derive(Debug, clap::Args)]
struct ListArgs {
    /// Include finished jobs.
    #[arg(long)]
    all: bool,
    /// Maximum number of jobs to list [default: 200].
    #[arg(long, value_name = "N")]
    limit: Option<usize>,
    #[command(flatten)]
    filter: JobFilter,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// List unfinished jobs, with the reason each one is waiting or has failed.
    ///
    /// This includes rendered jobs whose files are waiting to be published to the origin.
    #[command(after_help = examples!("jobs ls", "jobs ls --all --limit 20", "jobs ls --state failed --since 12h", "jobs ls --card A001 --node node-2"))]
    Ls(ListArgs),
    /// Show the details of a job.
    #[command(after_help = examples!("jobs show 019b7a3c-5e21-7c4d-8a10-3f2b9c6d1e07"))]
    Show {
        /// Job ID.
        id: String,
    },
    /// Retry a failed or cancelled job, or the failed jobs of a video, a card or all videos.
    ///
    /// --video and --card also resume cancelled playback and proxies, and --all doesn't. All three skip rejected files.
    #[command(after_help = examples!("jobs retry 019b7a3c-5e21-7c4d-8a10-3f2b9c6d1e07", "jobs retry --card A001", "jobs retry --all"))]
    Retry {
        /// Job ID.
        #[arg(required_unless_present_any = ["video", "card", "all"], conflicts_with_all = ["video", "card", "all"])]
        id: Option<String>,
        #[command(flatten)]
        selection: Selection,
        /// All failed jobs in the projects that you can edit.
        #[arg(long, conflicts_with_all = ["video", "card"])]
        all: bool,
    },
    /// Cancel a job.
    ///
    /// If the video needs the job for playback, its other playback jobs are cancelled too, and it is
    /// marked as failed. `jobs retry` on any of these jobs resumes them all. Cancelling the job of a
    /// subclip, an edit proxy or a string-out doesn't affect playback.
    #[command(after_help = examples!("jobs cancel 019b7a3c-5e21-7c4d-8a10-3f2b9c6d1e07"))]
    Cancel {
        /// Job ID.
        id: String,
    },
    /// Change the priority of a job and all other jobs for the same video.
    ///
    /// With --video or --card, give only the priority. It then also applies to proxies, subclips and
    /// transcripts.
    #[command(after_help = examples!("jobs priority 019b7a3c-5e21-7c4d-8a10-3f2b9c6d1e07 high", "jobs priority --card A001 high"))]
    Priority {
        /// Job ID. Leave it out with --video or --card.
        id: String,
        /// New priority.
        #[arg(required_unless_present_any = ["video", "card"], conflicts_with_all = ["video", "card"])]
        priority: Option<PriorityArg>,
        #[command(flatten)]
        selection: Selection,
    },
    /// Show the log from a job's last attempt.
    #[command(after_help = examples!("jobs log 019b7a3c-5e21-7c4d-8a10-3f2b9c6d1e07"))]
    Log {
        /// Job ID.
        id: String,
    },
}

/// Priority in the queue.
#[derive(Debug, Clone, Copy, ValueEnum)]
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
    // `jobs --card A001 retry --all` must not retry the jobs of other cards.
    if !args.list.filter.is_empty() && !matches!(args.action, None | Some(Action::Ls(_))) {
        let error = Error::new(Kind::Usage, "the options must come after the command");
        return Err(error.hint("for example, `reelmesh jobs retry --card A001`"));
    }

    let client = Client::new(shared)?;
    match args.action {
        Some(Action::Retry { id: Some(id), .. }) => {
            act(shared, &client, &id, "retry", "Retrying").await
        }
        Some(Action::Retry { selection, all, .. }) => {
            Box::pin(job_selection::retry(shared, &client, &selection, all)).await
        }
        Some(Action::Cancel { id }) => act(shared, &client, &id, "cancel", "Cancelled").await,
        Some(Action::Priority {
            id,
            priority: Some(priority),
            ..
        }) => prioritise(shared, &client, &id, priority).await,
        Some(Action::Priority { id, selection, .. }) => {
            // Without a job, the priority is the first argument.
            let priority = parsed_priority(&id)?;
            Box::pin(job_selection::prioritise(
                shared, &client, &selection, priority,
            ))
            .await
        }
        Some(Action::Log { id }) => log(shared, &client, &id).await,
        Some(Action::Show { id }) => show(shared, &client, &id).await,
        Some(Action::Ls(ListArgs { all, limit, filter })) => {
            // The options can come before or after `ls`.
            let both = ListArgs {
                all: all || args.list.all,
                limit: limit.or(args.list.limit),
                filter: filter.or(args.list.filter),
            };
            list(shared, &client, &both).await
        }
        None => list(shared, &client, &args.list).await,
    }
}

fn parsed_priority(text: &str) -> Result<Priority, Error> {
    let priority = PriorityArg::from_str(text, false).ok().map(Priority::from);
    priority.ok_or_else(|| {
        Error::new(Kind::Usage, format!("{text:?} is not a priority"))
            .hint("use low, normal or high")
    })
}

fn parsed(id: &str) -> Result<JobId, Error> {
    id.parse().map_err(|error| {
        Error::new(Kind::Usage, format!("{error}"))
            .hint("run `reelmesh jobs ls --all` to list jobs and their IDs")
    })
}

async fn prioritise(
    shared: &Shared,
    client: &Client,
    id: &str,
    requested: PriorityArg,
) -> Result<(), Error> {
    let id = parsed(id)?;
    let priority = requested.into();
    let change = PriorityChange { priority };
    let job: Job = client
        .post_json(&format!("/jobs/{id}/priority"), &change)
        .await?;
    print(shared, &job, || {
        format!(
            "Queued jobs for {} now have {} priority.",
            job.filename,
            priority_name(priority)
        )
    });
    Ok(())
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
async fn log(shared: &Shared, client: &Client, id: &str) -> Result<(), Error> {
    let id = parsed(id)?;
    let log: JobLog = client.fetch(&format!("/jobs/{id}/log"), &[]).await?;
    if shared.json {
        println!("{}", crate::json!(log));
        return Ok(());
    }
    if let Some(why) = &log.missing_because {
        println!("{why}");
    }
    for line in &log.lines {
        println!("{}  {}", table::time(line.at), line.text);
    }
    Ok(())
}

#[expect(
    clippy::print_stdout,
    clippy::print_stderr,
    reason = "this is the command line"
)]
async fn act(
    shared: &Shared,
    client: &Client,
    id: &str,
    verb: &str,
    done: &str,
) -> Result<(), Error> {
    let id = parsed(id)?;
    let job: Job = client.post_json(&format!("/jobs/{id}/{verb}"), &()).await?;
    if shared.json {
        let mut line = serde_json::json!({ verb: id });
        if let Some(cancellation) = job.cancellation {
            line["cancellation"] = cancellation.into();
        }
        println!("{line}");
    } else {
        println!("{done} job {id}.");
        if let Some(cancellation) = &job.cancellation {
            eprintln!("{}", table::printable(cancellation));
        }
    }
    Ok(())
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
async fn list(shared: &Shared, client: &Client, args: &ListArgs) -> Result<(), Error> {
    let jobs = newest(client, args).await?;
    if shared.json {
        for job in &jobs {
            println!("{}", crate::json!(job));
        }
        return Ok(());
    }
    if jobs.is_empty() && !args.filter.is_empty() {
        println!("No jobs match.");
        return Ok(());
    }
    if jobs.is_empty() {
        println!("No jobs.");
        // A video can still be waiting for its playlists, which no job writes.
        let query = [("status", "rendering".to_owned())];
        for video in client.fetch::<Page<Video>>("/videos", &query).await?.items {
            for reason in &video.waiting_because {
                let line = format!("{}: {reason}", video.filename);
                println!("{}", table::printable(&line));
            }
        }
        return Ok(());
    }
    let head = ["ID", "JOB", "STATE", "NODE", "ENDED", "ATTEMPTS", "VIDEO"];
    table::print(head, &jobs.iter().map(row).collect::<Vec<_>>());
    let reasons = jobs.iter().flat_map(|job| &job.waiting_because);
    let repeated = repeated(reasons);
    for (reason, count) in &repeated {
        println!("{count} jobs: {reason}");
    }
    for job in jobs {
        for reason in &job.waiting_because {
            if !repeated.contains_key(reason) {
                println!("{} ({}): {reason}", job.filename, name(&job));
            }
        }
        // Only for running jobs, to keep the list short.
        if let Some(reason) = &job.placed_because
            && job.state == JobState::Running
        {
            println!("{} ({}): {reason}", job.filename, name(&job));
        }
        if let Some(node) = &job.duplicate_node {
            let reason = format!("Also running on {node}. The first result is used.");
            println!("{} ({}): {reason}", job.filename, name(&job));
        }
        if let Some(failure) = &job.failure {
            println!("{} ({}): {}", job.filename, name(&job), failure.message);
        }
    }
    Ok(())
}

/// Fetches the jobs to list, newest first.
async fn newest(client: &Client, args: &ListArgs) -> Result<Vec<Job>, Error> {
    let limit = args.limit.unwrap_or(LIMIT);
    // The node filters by state, so that a long history of finished jobs is never read.
    let filters: Vec<Option<(&str, &str)>> = if args.all || args.filter.has_state() {
        vec![None]
    } else {
        UNFINISHED.map(Some).to_vec()
    };
    let parameters = args.filter.parameters(client).await?;
    // The map also merges a job that changed its state between two requests.
    let mut jobs = BTreeMap::new();
    for filter in filters {
        let mut query = parameters.clone();
        query.extend(filter.map(|(name, value)| (name, value.to_owned())));
        for job in client.list::<Job>("/jobs", &query, limit).await? {
            jobs.insert((job.created_at, job.id), job);
        }
    }
    Ok(jobs.into_values().rev().take(limit).collect())
}

async fn show(shared: &Shared, client: &Client, id: &str) -> Result<(), Error> {
    let id = parsed(id)?;
    let job: Job = client.fetch(&format!("/jobs/{id}"), &[]).await?;
    let failure = job.failure.as_ref().map(|failure| failure.message.clone());
    let fields = [
        ("job", title(&job.kind, job.on_demand)),
        ("id", id.to_string()),
        ("video", job.filename.clone()),
        ("state", state(&job)),
        (
            "estimate",
            job.estimate
                .as_ref()
                .map_or_else(String::new, estimate::describe),
        ),
        ("reason", job.waiting_because.join(" ")),
        ("failed", failed_at(&job).unwrap_or_default()),
        ("error", failure.unwrap_or_default()),
        ("priority", priority_name(job.priority)),
        ("node", job.node.clone().unwrap_or_default()),
        ("duplicate", job.duplicate_node.clone().unwrap_or_default()),
        ("placement", job.placed_because.clone().unwrap_or_default()),
        (
            "attempts",
            format!("{} of {}", job.attempts, job.max_attempts),
        ),
        ("created", table::time(job.created_at)),
        (
            "started",
            job.started_at.map_or_else(String::new, table::time),
        ),
        (
            "finished",
            job.finished_at.map_or_else(String::new, table::time),
        ),
    ];
    table::details(shared, &job, &fields);
    Ok(())
}

/// When and where a job failed.
fn failed_at(job: &Job) -> Option<String> {
    let at = job.finished_at.filter(|_| job.state == JobState::Failed)?;
    let place = job.node.as_ref().map(|node| format!(" on {node}"));
    Some(format!("{}{}", table::time(at), place.unwrap_or_default()))
}

pub(crate) fn priority_name(priority: Priority) -> String {
    format!("{priority:?}").to_lowercase()
}

/// The name that the web UI gives to a kind of job, such as `piece-0000`.
pub(crate) fn title(kind: &str, is_on_demand: bool) -> String {
    let (word, number) = kind.split_once('-').unwrap_or((kind, ""));
    let part = number.parse::<u32>().map(|index| u64::from(index) + 1);
    match (word, part) {
        ("piece", _) if is_on_demand => "Encode video on demand".to_owned(),
        ("audio", _) if is_on_demand => "Encode audio on demand".to_owned(),
        ("piece", Ok(part)) => format!("Encode video, part {part}"),
        ("audio", Ok(part)) => format!("Encode audio, part {part}"),
        ("speech", Ok(part)) => format!("Transcribe, part {part}"),
        ("probe", _) => "Analyse".to_owned(),
        ("stills", _) => "Create thumbnails".to_owned(),
        ("subtitles", _) => "Extract subtitles".to_owned(),
        ("proxy", _) => file_title("Render proxy", number),
        ("clip", _) => file_title("Render subclip", number),
        ("pull", _) => file_title("Pull frames", number),
        ("stringout", _) => "Render string-out".to_owned(),
        _ => kind.to_owned(),
    }
}

/// `unit` is empty for the file's own job, or else `audio` or such as `piece-0000`.
fn file_title(file: &str, unit: &str) -> String {
    match unit.strip_prefix("piece-").map(str::parse::<u32>) {
        Some(Ok(index)) => format!("{file}, part {}", u64::from(index) + 1),
        _ if unit.is_empty() => file.to_owned(),
        _ => format!("{file}, {unit}"),
    }
}

fn name(job: &Job) -> String {
    title(&job.kind, job.on_demand)
}

/// Counts the reasons that occur more than once.
fn repeated<'a>(reasons: impl Iterator<Item = &'a String>) -> BTreeMap<String, usize> {
    let mut counts = BTreeMap::new();
    for reason in reasons {
        *counts.entry(reason.clone()).or_insert(0) += 1;
    }
    counts.retain(|_, count| *count > 1);
    counts
}

pub(crate) fn state(job: &Job) -> String {
    if let Some(state) = unknown::value(job.id, "state") {
        return state;
    }

    match job.state {
        JobState::Waiting => "queued".to_owned(),
        JobState::Running => format!("running {}", table::percent(job.progress_permille)),
        JobState::Done if !job.waiting_because.is_empty() => "publishing".to_owned(),
        JobState::Done => "done".to_owned(),
        JobState::Failed => "failed".to_owned(),
        JobState::Cancelled => "cancelled".to_owned(),
    }
}

fn row(job: &Job) -> [String; 7] {
    [
        job.id.to_string(),
        name(job),
        state(job),
        job.node.clone().unwrap_or_default(),
        job.finished_at.map_or_else(String::new, table::time),
        format!("{} of {}", job.attempts, job.max_attempts),
        job.filename.clone(),
    ]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn jobs_have_the_names_of_the_web_ui() {
        assert_eq!(title("piece-0003", false), "Encode video, part 4");
        assert_eq!(title("piece-0000", true), "Encode video on demand");
        assert_eq!(title("proxy", false), "Render proxy");
        assert_eq!(title("proxy-piece-0003", false), "Render proxy, part 4");
        assert_eq!(title("pull-audio", false), "Pull frames, audio");
        assert_eq!(title("probe", false), "Analyse");
        assert_eq!(title("new-kind", false), "new-kind");
    }

    #[test]
    fn identical_reasons_are_counted() {
        let reasons = ["Busy.", "Offline.", "Busy."].map(str::to_owned);
        let expected = BTreeMap::from([("Busy.".to_owned(), 2)]);
        assert_eq!(repeated(reasons.iter()), expected);
    }
}
