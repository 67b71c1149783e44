//! `reelmesh cluster rotate-ca`: replaces the cluster's certificate authority (CA).

#![expect(clippy::print_stdout, reason = "this is the command line")]

use std::time::Duration;

use api_types::cluster::ca::CaStatus;
use node_cli::client::Client;
use node_cli::progress::Bars;
use node_cli::{Error, Kind, Shared};
use tokio::time::Instant;

const POLL_EVERY: Duration = Duration::from_millis(250);
/// The command gives up if nothing changes for this long.
const STALL_TIMEOUT: Duration = Duration::from_secs(30);

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Show the CA and the progress of a rotation, without starting one.
    #[arg(long)]
    status: bool,
    /// Do not wait for the rotation to finish.
    #[arg(long, conflicts_with = "status")]
    no_wait: bool,
}

pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let client = Client::new(shared)?;
    let mut ca: CaStatus = if args.status {
        client.fetch("/cluster/ca", &[]).await?
    } else {
        client.post_json("/cluster/ca/rotate", &()).await?
    };
    if !args.status && !shared.json && !ca.https_names.is_empty() {
        println!(
            "The HTTPS CA changes too. Afterwards, replace it on each user's computer with the output of `reelmesh cluster https-ca`."
        );
    }
    let waits = !args.status && !args.no_wait;
    let (mut shown, mut changed) = (String::new(), Instant::now());
    let bars = Bars::new(shared);
    let mut changes = 0_u64;
    while waits && ca.stage != "idle" {
        if !shared.json && ca.stage != shown {
            println!("{}", describe_stage(&ca.stage));
            shown.clone_from(&ca.stage);
        }
        if !ca.waiting_for_tokens.is_empty() || changed.elapsed() > STALL_TIMEOUT {
            let message = "the rotation has not finished, so the old CA key is still valid";
            let error = Error::new(Kind::Failed, message);
            return Err(obstacles(&ca).into_iter().fold(error, Error::hint).hint(
                "the rotation continues in the background; follow it with `reelmesh cluster rotate-ca --status`",
            ));
        }
        bars.waiting("CA rotation", changes, &obstacles(&ca));
        tokio::time::sleep(POLL_EVERY).await;
        let now: CaStatus = client.fetch("/cluster/ca", &[]).await?;
        if now != ca {
            (ca, changed) = (now, Instant::now());
            changes += 1;
        }
    }
    if shared.json {
        println!("{}", serde_json::json!(ca));
        return Ok(());
    }
    print_status(&ca);
    if waits {
        println!(
            "The old CA key no longer works. If playback is private, update your CDN's signing keys, because the next one has changed."
        );
    }
    Ok(())
}

fn print_status(ca: &CaStatus) {
    println!("CA fingerprint: {}", ca.fingerprint);
    if !ca.https_names.is_empty() {
        println!(
            "This CA is for traffic between nodes. For the HTTPS CA's fingerprint, run `reelmesh cluster https-ca`."
        );
    }
    match ca.key_holders.as_slice() {
        [] => println!("No node is known to have its key."),
        holders => println!("Nodes that have its key: {}", holders.join(", ")),
    }
    if ca.stage != "idle" {
        println!("{}", describe_stage(&ca.stage));
    } else if let Some(at) = ca.rotated_at {
        println!("The last rotation finished at {at}.");
    }
    for obstacle in obstacles(ca) {
        println!("  {obstacle}");
    }
}

fn describe_stage(stage: &str) -> &str {
    match stage {
        "create" => "Creating the new CA.",
        "trust" => "Adding the new CA to every node, and sending its key to the voters.",
        "reissue" => "Giving every node a new certificate.",
        "replace_tokens" => "Revoking join tokens, and waiting for pool tokens to be replaced.",
        "retire" => "Removing the old CA from every node.",
        other => other,
    }
}

/// What the stage is waiting for, with the remedies.
fn obstacles(ca: &CaStatus) -> Vec<String> {
    let nodes = ca.waiting_for_nodes.iter().map(|name| {
        format!("waiting for node {name}; if it is offline, start it, or finish without it by running `reelmesh nodes rm {name}`")
    });
    let tokens = ca.waiting_for_tokens.iter().map(|token| {
        let (pool, id) = (&token.pool, &token.id);
        format!("pool {pool} has a token for the old CA; restart its workers with a new token from `reelmesh tokens create --pool {pool}`, then run `reelmesh tokens rm {id}`")
    });
    nodes.chain(tokens).collect()
}
