//! Lists what a command could not deliver, and fails unless the user accepts a partial result.

use api_types::library::download::{MISSING_FILES_HEADER, MissingFile};
use reqwest::header::HeaderMap;
use serde_json::{Value, json};

use crate::progress::Bars;
use crate::{Error, Kind, table};

#[derive(Debug, Clone, Copy, Default, clap::Args)]
#[group(id = "missing")]
pub(crate) struct Args {
    /// Exit with 0 even if something is missing from the result.
    #[arg(long)]
    partial: bool,
}

impl Args {
    pub(crate) const fn is_accepted(self) -> bool {
        self.partial
    }
}

/// The parts that the result of a command lacks.
#[derive(Debug)]
pub(crate) struct Missing {
    bars: Bars,
    partial: Args,
    count: u64,
    /// The reason in the last line, which the following lines don't repeat.
    last_reason: String,
}

impl Missing {
    pub(crate) fn new(bars: &Bars, partial: Args) -> Self {
        Self {
            bars: bars.clone(),
            partial,
            count: 0,
            last_reason: String::new(),
        }
    }

    /// Prints a line of text or a `missing` event.
    pub(crate) fn add(&mut self, name: &str, reason: &str) {
        self.add_with(name, reason, json!({}));
    }

    pub(crate) fn add_files(&mut self, files: &[MissingFile]) {
        for file in files {
            self.add(&file.name, &file.reason);
        }
    }

    /// Adds the files that became unavailable before the node sent the ZIP file with these headers.
    pub(crate) fn add_unlisted(&mut self, headers: &HeaderMap) {
        let count = headers.get(MISSING_FILES_HEADER);
        let count = count.and_then(|value| value.to_str().ok()?.parse::<u64>().ok());
        let reason = "they can't be read; see MISSING FILES.txt in the ZIP file";
        self.add_several(
            count.unwrap_or(0).saturating_sub(self.count),
            "file",
            reason,
        );
    }

    /// Like [`Self::add`], with further `fields` for the event.
    pub(crate) fn add_with(&mut self, name: &str, reason: &str, mut fields: Value) {
        let is_repeated = self.last_reason == reason;
        let shown = if is_repeated { "same reason" } else { reason };
        let text = table::printable(&format!("Missing: {name}: {shown}"));
        fields["name"] = name.into();
        fields["reason"] = reason.into();
        self.bars.report(&text, "missing", fields);

        self.count += 1;
        reason.clone_into(&mut self.last_reason);
    }

    /// Like [`Self::add`], for `count` things that have no names, such as 3 of the `item` `frame`.
    pub(crate) fn add_several(&mut self, count: u64, item: &str, reason: &str) {
        if count > 0 {
            self.add_with(
                &table::count(count, item),
                reason,
                json!({ "count": count }),
            );
            self.count += count - 1;
        }
    }

    pub(crate) const fn count(&self) -> u64 {
        self.count
    }

    /// Fails if the `result`, such as `download`, lacks an `item`, such as `file`.
    pub(crate) fn check(&self, result: &str, item: &str) -> Result<(), Error> {
        if self.count == 0 || self.partial.is_accepted() {
            return Ok(());
        }

        let items = table::count(self.count, &format!("missing {item}"));
        let message = format!("the {result} is incomplete: {items}");
        Err(Error::new(Kind::Failed, message)
            .hint("fix the problems listed above and run the command again, or add --partial"))
    }
}
