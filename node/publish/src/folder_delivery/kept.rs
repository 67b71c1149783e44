//! Lists the files of restricted projects that were in a delivery folder before an upgrade.
//!
//! Earlier releases left such files in place, and editors may still cut with them. A node therefore
//! lists those that it finds in its first plan, and removes them only once a user empties the list.

use std::collections::BTreeSet;
use std::io::{self, Read as _};

use node_base::delivery_journal::{self, dir::Dir};
use tracing::warn;

/// Enough for about a million paths.
const SIZE_MAX_BYTES: u64 = 128 << 20;

/// The name of a node's list. Nodes at different sites can use one folder for separate deliveries,
/// so they don't share a list.
pub(super) fn name(node: &str) -> String {
    format!("{node}.kept")
}

/// Returns those of the `restricted` paths that stay, and drops all others from the list `name`.
///
/// # Errors
/// The list can't be read.
pub(super) fn update(
    own: &Dir,
    name: &str,
    restricted: &BTreeSet<String>,
) -> io::Result<BTreeSet<String>> {
    let listed = read(own, name)?;
    let kept = match &listed {
        Some(listed) => listed & restricted,
        None => restricted.clone(),
    };

    if listed.as_ref() != Some(&kept) {
        let text: String = kept.iter().flat_map(|path| [path.as_str(), "\n"]).collect();
        // A full disk must not stop the plan, whose removals free space. The next plan tries again.
        if let Err(error) = delivery_journal::replace(own, name, text.as_bytes()) {
            warn!(%error, name, "cannot write a delivery folder's list of kept files");
        }
    }
    Ok(kept)
}

fn read(own: &Dir, name: &str) -> io::Result<Option<BTreeSet<String>>> {
    let file = match own.read(name) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        file => file?,
    };
    let mut bytes = Vec::new();
    file.take(SIZE_MAX_BYTES).read_to_end(&mut bytes)?;

    let text = String::from_utf8_lossy(&bytes);
    Ok(Some(text.lines().map(str::to_owned).collect()))
}
