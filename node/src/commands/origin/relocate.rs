//! `reelmesh origin move`: moves the origin to another node, a share or a bucket.

use std::time::Duration;

use api_types::cluster::origin::{MoveOrigin, OriginMove, OriginStatus};
use node_base::config::{self, origin_lines};
use node_cli::client::Client;
use node_cli::{Error, Kind, Shared, table};
use protocol::cluster::origin::Location;
use tokio::time::Instant;

const POLL_EVERY: Duration = Duration::from_millis(500);

/// Interval between lines with the progress of one step.
const PROGRESS_EVERY: Duration = Duration::from_secs(10);

/// The command stops waiting once the move has had a problem for this long.
const PROBLEM_TIMEOUT: Duration = Duration::from_secs(20);

const BUCKET: &str = "Options for a share or a bucket";

#[derive(Debug, Default, clap::Args)]
pub(crate) struct Args {
    /// A node's name, `NODE:/PATH` for a folder on that node's disk, the path of a share, or a bucket
    /// such as `s3://videos`.
    #[arg(value_name = "DESTINATION", required_unless_present = "cancel")]
    destination: Option<String>,
    /// The current origin is permanently lost. Use the second copies, and render the other files
    /// again.
    #[arg(long)]
    lost: bool,
    /// Do not wait for the move to finish.
    #[arg(long)]
    no_wait: bool,
    /// Cancel the move in progress, unless the cluster already uses the new origin.
    #[arg(long, conflicts_with_all = ["destination", "lost", "no_wait"])]
    cancel: bool,
    /// Nodes that access it directly, separated by commas. The others use it through them
    /// [default: all nodes].
    #[arg(long, value_name = "NAMES", value_delimiter = ',', help_heading = BUCKET)]
    nodes: Vec<String>,
    /// URL of the object store, unless it is AWS, Google Cloud Storage or Azure.
    #[arg(long, value_name = "URL", help_heading = BUCKET)]
    endpoint: Option<String>,
    /// Region of an S3 bucket.
    #[arg(long, value_name = "NAME", help_heading = BUCKET)]
    region: Option<String>,
    /// Type of the object store, as for `origin.provider` in cluster.toml.
    #[arg(long, value_name = "NAME", help_heading = BUCKET)]
    provider: Option<String>,
    /// CA certificate of the object store, at the same path on every node.
    #[arg(long, value_name = "FILE", help_heading = BUCKET)]
    ca_file: Option<String>,
}

pub(super) async fn run(shared: &Shared, args: &Args) -> Result<(), Error> {
    let client = Client::new(shared)?;
    let before: OriginStatus = client.fetch("/origin", &[]).await?;
    let Some(destination) = &args.destination else {
        return cancel(shared, &client, &before).await;
    };

    let to = location(destination, args)?;
    let request = MoveOrigin {
        to: to.clone().into(),
        lost: args.lost,
    };
    let mut status: OriginStatus = client.post_json("/origin/move", &request).await?;
    if status.moving.is_none() && before.location == status.location {
        report(shared, &status, &format!("The origin is already at {to}."));
        return Ok(());
    }
    if args.no_wait {
        let text = format!(
            "Moving the origin to {to}. To wait for it, run this command without --no-wait."
        );
        report(shared, &status, &text);
        return Ok(());
    }

    status = wait(shared, &client, status).await?;
    if !to.is_same_storage(&status.location.clone().into()) {
        let message = "the move was cancelled, or replaced by another one";
        return Err(Error::new(Kind::Failed, message));
    }
    report(
        shared,
        &status,
        &summary(&before.location.into(), &to, args.lost),
    );
    Ok(())
}

async fn cancel(shared: &Shared, client: &Client, before: &OriginStatus) -> Result<(), Error> {
    client.delete("/origin/move").await?;
    let text = match &before.moving {
        Some(moving) => format!(
            "Cancelled the move. The files that were copied to {} are still there.",
            Location::from(moving.to.clone())
        ),
        None => "The origin is not being moved.".to_owned(),
    };
    report(shared, &client.fetch("/origin", &[]).await?, &text);
    Ok(())
}

fn location(destination: &str, args: &Args) -> Result<Location, Error> {
    let options = [
        ("endpoint", &args.endpoint),
        ("region", &args.region),
        ("provider", &args.provider),
        ("ca_file", &args.ca_file),
    ];
    let options = options.into_iter();
    let mut location = Location {
        url: destination.to_owned(),
        is_shared: false,
        nodes: args.nodes.clone(),
        options: options
            .filter_map(|(key, value)| Some((key.to_owned(), value.clone()?)))
            .collect(),
    };

    let folder = |path: &str| format!("file://{}", path.trim_end_matches('/'));
    let path = destination.strip_prefix("file://").unwrap_or(destination);
    if path.starts_with('/') {
        (location.url, location.is_shared) = (folder(path), true);
    } else if !destination.contains("://") {
        if !args.nodes.is_empty() {
            let message = "--nodes can't be combined with a node as the destination";
            return Err(Error::new(Kind::Usage, message));
        }
        let (node, url) = match destination.split_once(':') {
            Some((node, path)) if path.starts_with('/') => (node, folder(path)),
            _ => (destination, config::Origin::default().url),
        };
        (location.url, location.nodes) = (url, vec![node.to_owned()]);
    }
    Ok(location)
}

/// Prints the progress until the move has ended.
async fn wait(
    shared: &Shared,
    client: &Client,
    mut status: OriginStatus,
) -> Result<OriginStatus, Error> {
    let mut printed: Option<(String, Instant)> = None;
    let mut fine_at = Instant::now();

    while let Some(moving) = &status.moving {
        let is_due =
            |(step, at): &(String, Instant)| *step != moving.step || at.elapsed() >= PROGRESS_EVERY;
        if !shared.json && printed.as_ref().is_none_or(is_due) {
            let sentences = [&[progress(moving)], &moving.problems[..]].concat();
            report(shared, &status, &sentences.join(" "));
            printed = Some((moving.step.clone(), Instant::now()));
        }

        if moving.problems.is_empty() {
            fine_at = Instant::now();
        } else if fine_at.elapsed() >= PROBLEM_TIMEOUT {
            let message = format!("the move is not progressing. {}", moving.problems.join(" "));
            let error = Error::new(Kind::Failed, message).hint(
                "it continues by itself once that is fixed; run this command again to wait for it",
            );
            return Err(match moving.step.as_str() {
                "filling" => error,
                _ => error
                    .hint("the cluster still uses the old origin; to keep it, run `reelmesh origin move --cancel`")
                    .hint("if the old origin is permanently lost, run this command again with --lost"),
            });
        }

        tokio::time::sleep(POLL_EVERY).await;
        status = client.fetch("/origin", &[]).await?;
    }
    Ok(status)
}

fn progress(moving: &OriginMove) -> String {
    let step = match moving.step.as_str() {
        "copying" => format!("Node {} is preparing the new origin", moving.node),
        "closing" => return "Publishing is paused while the last files are copied.".to_owned(),
        _ => "The cluster now uses the new origin. Checking and completing its files".to_owned(),
    };
    if moving.done_bytes == moving.total_bytes {
        return format!("{step}.");
    }
    let (done, total) = (
        table::bytes(moving.done_bytes),
        table::bytes(moving.total_bytes),
    );
    format!("{step}: {done} of {total}.")
}

fn summary(from: &Location, to: &Location, is_lost: bool) -> String {
    let mut text = format!("The origin is now at {to}.");
    if is_lost {
        text.push_str(" Files without a second copy are being rendered again.");
    }
    if from.is_same_storage(to) {
        return text;
    }

    if !is_lost {
        text = format!("{text} The old one at {from} is no longer used, and can be deleted.");
        if from.url.starts_with("file://.") {
            text.push_str(" That path is relative to the node's data folder.");
        }
    }
    format!(
        "{text}\nIn cluster.toml on every machine, replace the origin's location with:\n\n[origin]\n{}",
        origin_lines(to).join("\n")
    )
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
fn report(shared: &Shared, status: &OriginStatus, text: &str) {
    if shared.json {
        println!("{}", serde_json::json!(status));
    } else {
        println!("{text}");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_destination_is_a_node_a_share_or_a_bucket() {
        for (destination, expected) in [
            ("b", "url = \"file://./origin\"; nodes = [\"b\"]"),
            (
                "b:/srv/origin/",
                "url = \"file:///srv/origin\"; nodes = [\"b\"]",
            ),
            ("/mnt/nas", "url = \"file:///mnt/nas\"; shared = true"),
            (
                "file:///mnt/nas",
                "url = \"file:///mnt/nas\"; shared = true",
            ),
            ("s3://videos/a", "url = \"s3://videos/a\""),
        ] {
            let location = location(destination, &Args::default()).unwrap();
            assert_eq!(origin_lines(&location).join("; "), expected);
        }
    }
}
