//! Explains a failure by the versions of the CLI and the node, if they are from different releases.

use std::cmp::Ordering;

use crate::{Error, Kind};

const OWN: &str = env!("CARGO_PKG_VERSION");

/// The error for a request or a response that the other side doesn't know; `None` if both are from
/// the same release. `version` is that of the node at `url`, which nodes up to 0.4.0 don't send.
pub(super) fn mismatch(url: &str, version: Option<&str>) -> Option<Error> {
    let (age, remedy) = match Some(release(OWN)).cmp(&version.map(release)) {
        Ordering::Equal => return None,
        Ordering::Less => ("old", "upgrade the CLI"),
        Ordering::Greater => ("new", "upgrade the cluster, or use the CLI of its version"),
    };

    let version = crate::table::printable(version.unwrap_or("0.4.0 or earlier"));
    let message = format!("this CLI ({OWN}) is too {age} for the node at {url} ({version})");
    Some(Error::new(Kind::Usage, message).hint(remedy))
}

/// The major and the minor number of a version.
fn release(version: &str) -> Vec<u32> {
    let numbers = version.split('.').take(2);
    numbers.map_while(|number| number.parse().ok()).collect()
}

/// Says once that a node names no version. Its responses can be read, but some have another meaning.
pub(super) fn warn_of_old_node() {
    static WARNED: std::sync::Once = std::sync::Once::new();
    let text = "warning: the node is older than this CLI, so some values can be wrong or missing until it is upgraded";
    WARNED.call_once(|| crate::progress::print_notice(text));
}
