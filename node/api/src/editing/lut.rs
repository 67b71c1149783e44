//! Saves LUTs in the catalogue.

use catalog::Command;
use catalog::access::caller::Caller;
use catalog::editing::proxy::ProxyCommand;
use coordinator::raft::{self, Handle};
use protocol::cluster::format_level::{Level, Only};
use protocol::codec;
use protocol::preset::{LUT_SIZE_MAX, Lut};

/// Room in a log entry for what surrounds a LUT.
const OVERHEAD: usize = 1 << 10;

/// Points an axis of the largest LUT that fits into one command.
const WHOLE_SIZE_MAX: u8 = 19;

/// Points an axis of the largest LUT that the cluster can store now.
pub(crate) fn size_max(catalog: &Handle) -> u8 {
    if catalog.level() < Level::new(2) {
        WHOLE_SIZE_MAX
    } else {
        LUT_SIZE_MAX
    }
}

/// Saves `lut` with one command if it fits, otherwise in parts.
///
/// # Errors
/// The cluster is at a level that has no parts, has too many LUTs, or has no leader.
pub(crate) async fn save(catalog: &Handle, caller: Caller, lut: Lut) -> Result<(), raft::Error> {
    let fits = |bytes: Vec<u8>| bytes.len() + OVERHEAD <= raft::ENTRY_MAX;
    if codec::encode(&lut).is_ok_and(fits) {
        let lut = Box::new(lut);
        let command = ProxyCommand::SaveLut { lut };
        return catalog
            .propose(caller, Command::Proxy(command))
            .await
            .map(drop);
    }
    let catalog = catalog.clone();
    // In a task of its own, without the idempotency key of the request: the parts are idempotent by
    // themselves, and stored replies would leave out those that were dropped since.
    let parts = tokio::spawn(async move {
        for part in lut.parts() {
            let command = ProxyCommand::SaveLutPart(Only(part));
            catalog.propose(caller, Command::Proxy(command)).await?;
        }
        Ok(())
    });
    node_base::runtime::join(parts).await
}
