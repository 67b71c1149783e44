//! Says how many rendered files a change affects, before it is made.

use api_types::editing::file::Impact;
use serde::Serialize;

use crate::client::Client;
use crate::output::print;
use crate::progress::print_notice;
use crate::{Error, Shared, table};

/// The option of a command that can make rendered files outdated.
#[derive(Debug, Clone, Copy, Default, clap::Args)]
#[group(id = "impact")]
pub(crate) struct Args {
    /// Show how many rendered files the change would affect, without changing anything.
    #[arg(long)]
    dry_run: bool,
}

impl Args {
    /// Prints the impact of sending `change` to `path`. Returns whether the change is to be made.
    pub(super) async fn announce(
        self,
        shared: &Shared,
        client: &Client,
        path: &str,
        change: &(impl Serialize + Sync),
    ) -> Result<bool, Error> {
        let path = format!("{path}/estimate");
        let impact: Impact = Box::pin(client.post_json(&path, change)).await?;

        if self.dry_run {
            let none = || "The change affects no rendered files.".to_owned();
            print(shared, &impact, || describe(impact).unwrap_or_else(none));
        } else if let Some(text) = describe(impact).filter(|_| !shared.json) {
            print_notice(&text);
        }
        Ok(!self.dry_run)
    }
}

/// `None` if no file is affected.
pub(super) fn describe(impact: Impact) -> Option<String> {
    let kept = impact.outdated.saturating_sub(impact.replaced);
    let replaces = format!("renders {} again", table::count(impact.replaced, "file"));
    let outdates = format!("makes {} outdated", table::count(kept, "rendered file"));
    let advice = "Request an outdated file again to replace it.";

    match (impact.replaced, kept) {
        (0, 0) => None,
        (_, 0) => Some(format!("The change {replaces}.")),
        (0, _) => Some(format!("The change {outdates}. {advice}")),
        _ => Some(format!("The change {replaces}, and {outdates}. {advice}")),
    }
}
