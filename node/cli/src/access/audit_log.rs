//! `reelmesh audit`: shows and verifies the audit log.

use api_types::access::audit::AuditVerification;
use api_types::library::trash::AuditEntry;

use crate::client::Client;
use crate::output::print;
use crate::{Error, Kind, Shared, table};

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Only show entries for this video (name or ID).
    video: Option<String>,
    /// Maximum number of entries to show.
    #[arg(long, value_name = "N", default_value_t = 50)]
    limit: usize,
    /// Only show sign-ins, which only administrators can see.
    #[arg(long, conflicts_with_all = ["video", "no_sign_ins"])]
    sign_ins: bool,
    /// Leave out sign-ins.
    #[arg(long)]
    no_sign_ins: bool,
    /// Verify the log's hash chain, and exit with an error if it is broken.
    ///
    /// This finds altered, missing and reordered entries, including archived ones. The chain has no
    /// secret key, so you need --checkpoint to find out whether it was recomputed or truncated.
    #[arg(long, conflicts_with_all = ["video", "limit", "sign_ins", "no_sign_ins"])]
    verify: bool,
    /// Also check that the log still contains this checkpoint from an earlier --verify.
    #[arg(long, value_name = "NUMBER:SEAL", requires = "verify")]
    checkpoint: Option<String>,
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let client = Client::new(shared)?;
    if args.verify || args.checkpoint.is_some() {
        return verify(shared, &client, args.checkpoint).await;
    }

    let mut filter = Vec::new();
    if args.sign_ins || args.no_sign_ins {
        filter.push(("sign_ins", args.sign_ins.to_string()));
    }
    if let Some(name) = &args.video {
        filter.push(("video", client.video(name).await?.id.to_string()));
    }

    let entries: Vec<AuditEntry> = client.list("/trail", &filter, args.limit).await?;
    for entry in &entries {
        if shared.json {
            println!("{}", crate::json!(entry));
        } else {
            // The username comes first, so that a full name can't imitate it.
            let username = entry.username.as_deref().unwrap_or("-");
            println!("{}  [{username}]  {}", table::time(entry.at), entry.text);
        }
    }
    if entries.is_empty() && !shared.json {
        println!(
            "No audit log entries are visible to you. Managers can see the entries for their projects."
        );
    }
    Ok(())
}

async fn verify(shared: &Shared, client: &Client, checkpoint: Option<String>) -> Result<(), Error> {
    let query = checkpoint.map(|checkpoint| ("checkpoint", checkpoint));
    let result: AuditVerification = client
        .fetch("/trail/verification", query.as_slice())
        .await?;
    print(shared, &result, || {
        summary(&result, query.is_some()).join("\n")
    });

    if result.is_intact {
        return Ok(());
    }
    let problems = table::count(result.problem_count, "problem");
    Err(Error::new(
        Kind::Failed,
        format!("the audit log failed verification with {problems}"),
    )
    .hint("compare the result on another node, and the origin's trail folder with a backup"))
}

fn summary(result: &AuditVerification, has_checkpoint: bool) -> Vec<String> {
    if !result.is_intact {
        return result
            .problems
            .iter()
            .map(|problem| problem.text.clone())
            .collect();
    }
    let (Some(first), Some(last), Some(checkpoint)) =
        (result.first, result.last, &result.checkpoint)
    else {
        return vec!["The audit log is empty.".to_owned()];
    };

    let mut lines = vec![format!(
        "The hash chain is intact from entry {first} to entry {last}."
    )];
    if first > 1 {
        lines.push(format!(
            "Earlier entries have expired or were deleted, so entry {first} itself can't be verified."
        ));
    }
    let scope = if has_checkpoint {
        "The log matches your checkpoint, so it wasn't rewritten up to that entry."
    } else {
        "Without --checkpoint, a recomputed or truncated chain can't be detected."
    };
    lines.push(scope.to_owned());
    lines.push(format!(
        "Save this checkpoint outside the cluster: {checkpoint}"
    ));
    lines
}
