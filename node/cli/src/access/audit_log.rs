//! `reelmesh audit`: shows the audit log.

use protocol::http::Page;
use protocol::http::library::trash::AuditEntry;

use crate::client::Client;
use crate::{Error, Shared, table};

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Only show entries for this video (name or ID).
    video: Option<String>,
    /// Maximum number of entries to show.
    #[arg(long, value_name = "N", default_value_t = 50)]
    limit: usize,
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let client = Client::new(shared)?;
    let mut filter = Vec::new();
    if let Some(name) = &args.video {
        filter.push(("video", client.video(name).await?.id.to_string()));
    }
    let mut entries: Vec<AuditEntry> = Vec::new();
    let mut cursor: Option<String> = None;
    while entries.len() < args.limit {
        let mut query = filter.clone();
        query.push(("limit", (args.limit - entries.len()).min(200).to_string()));
        query.extend(cursor.take().map(|cursor| ("cursor", cursor)));
        let page: Page<AuditEntry> = client.fetch("/trail", &query).await?;
        entries.extend(page.items);
        cursor = page.next_cursor;
        if cursor.is_none() {
            break;
        }
    }
    for entry in &entries {
        if shared.json {
            println!("{}", crate::json!(entry));
        } else {
            println!("{}  {}", table::time(entry.at), entry.text);
        }
    }
    if entries.is_empty() && !shared.json {
        println!(
            "No audit log entries are visible to you. Managers can see the entries for their projects."
        );
    }
    Ok(())
}
