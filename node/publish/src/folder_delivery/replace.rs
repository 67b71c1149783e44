//! Has the outdated files of a delivery folder rendered again, even if no rule wants them.

use catalog::Catalog;
use catalog::access::caller::Caller;
use catalog::editing::file::Replacer;
use coordinator::raft::Handle;
use node_base::runtime::blocking;
use tracing::debug;

use super::desired::Rules;

/// Checks the videos that have changed since the last call, or all with a new `replacer`.
pub(super) async fn request(handle: &Handle, rules: &Rules, replacer: &mut Replacer) {
    let (catalog, rules) = (handle.read(Catalog::clone), rules.clone());
    let mut stepped = std::mem::take(replacer);
    let (stepped, commands) = blocking(move || {
        let commands = stepped.step_for(catalog, &|catalog, file| rules.delivers(catalog, file));
        (stepped, commands)
    })
    .await;

    for command in commands {
        // The new replacer that stays in place then finds the files again.
        if let Err(error) = handle.propose(Caller::Node, command).await {
            debug!(%error, "cannot request the replacement of outdated files");
            return;
        }
    }
    *replacer = stepped;
}
