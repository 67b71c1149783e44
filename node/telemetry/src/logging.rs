//! Sets up logging to standard error: text on a terminal, JSON otherwise.
//!
//! Under systemd, logs go to the journal instead, with a priority and structured fields.

use std::io::IsTerminal;
use std::os::fd::AsFd;

use tracing_journald::{Priority, PriorityMappings};
use tracing_subscriber::EnvFilter;
use tracing_subscriber::fmt;
use tracing_subscriber::layer::SubscriberExt;
use tracing_subscriber::util::{SubscriberInitExt, TryInitError};

/// Environment variable with the log filter, in the syntax of `RUST_LOG`: `info,node_api=debug`.
pub const FILTER_VAR: &str = "REELMESH_LOG";

/// Default filter; libraries log only warnings and errors.
///
/// `raft_inner` is silenced because it logs an error for each request made after Raft has stopped,
/// which happens in every graceful shutdown. Its callers get the same error, and `openraft::core`
/// logs why Raft stopped. The two `sled` modules log failed writes as Rust debug output, and
/// also return the error, which the node reports.
const DEFAULT_FILTER: &str = "warn,openraft=error,openraft::raft::raft_inner=off,sled::tree=off,sled::pagecache::iobuf=off,node=info,coordinator=info,reelmesh=info";

/// Format of log lines.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Format {
    /// Text on a terminal, journal entries under systemd, JSON elsewhere.
    #[default]
    Auto,
    Human,
    Json,
}

/// Why logging could not be started.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error(
        "{FILTER_VAR} is not a valid log filter: {0}; use a filter such as {FILTER_VAR}=info,node_api=debug"
    )]
    Filter(#[from] tracing_subscriber::filter::ParseError),
    #[error("logging was already started")]
    Twice(#[from] TryInitError),
}

/// Starts logging for the whole process. `filter` is the value of [`FILTER_VAR`], if set.
///
/// # Errors
/// The filter is invalid, or logging was already started.
pub fn init(format: Format, filter: Option<&str>) -> Result<(), Error> {
    let filter = filter.filter(|f| !f.is_empty()).unwrap_or(DEFAULT_FILTER);
    let filter = EnvFilter::try_new(filter)?;
    let registry = tracing_subscriber::registry().with(filter);
    let stream = std::env::var("JOURNAL_STREAM").ok();
    if format == Format::Auto
        && is_journal(stream.as_deref(), std::io::stderr())
        // Fails if the systemd unit hides the journal's socket; JSON on stderr still reaches the
        // journal.
        && let Ok(journal) = tracing_journald::layer()
    {
        let journal = journal
            .with_field_prefix(None)
            .with_priority_mappings(PriorityMappings {
                info: Priority::Informational,
                debug: Priority::Debug,
                ..PriorityMappings::new()
            });
        registry.with(journal).try_init()?;
        return Ok(());
    }
    let human = match format {
        Format::Auto => std::io::stderr().is_terminal(),
        Format::Human => true,
        Format::Json => false,
    };
    if human {
        let colour = std::io::stderr().is_terminal();
        registry
            .with(fmt::layer().with_writer(std::io::stderr).with_ansi(colour))
            .try_init()?;
    } else {
        registry
            .with(
                fmt::layer()
                    .json()
                    .flatten_event(true)
                    .with_writer(std::io::stderr),
            )
            .try_init()?;
    }
    Ok(())
}

/// Whether `output` is connected to the journal. `stream` is the value of `JOURNAL_STREAM`: device
/// and inode of that connection. Child processes inherit the variable, but may write elsewhere.
fn is_journal(stream: Option<&str>, output: impl AsFd) -> bool {
    let Ok(found) = rustix::fs::fstat(output) else {
        return false;
    };
    stream.is_some_and(|stream| stream == format!("{}:{}", found.st_dev, found.st_ino))
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::MetadataExt;

    use super::*;

    #[test]
    fn the_journal_is_recognised_by_device_and_inode() {
        let [output, other] = [(); 2].map(|()| tempfile::tempfile().unwrap());
        let found = output.metadata().unwrap();
        let stream = format!("{}:{}", found.dev(), found.ino());
        assert!(is_journal(Some(&stream), &output));
        assert!(!is_journal(Some(&stream), &other));
        assert!(!is_journal(None, &output));
    }
}
