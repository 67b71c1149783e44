//! Saves LUTs in the catalogue.

use catalog::Command;
use catalog::access::caller::Caller;
use catalog::editing::proxy::ProxyCommand;
use coordinator::raft::{self, Handle};
use node_base::runtime::spawn;
use protocol::codec;
use protocol::preset::Lut;

/// Bytes reserved in a Raft log entry for the data around the LUT.
const OVERHEAD: usize = 1 << 10;

/// Saves `lut` with one command if it fits, otherwise in parts.
///
/// # Errors
/// There are too many LUTs, or there is no leader.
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
    // Use a separate task, which doesn't inherit the request's idempotency key. Saving a part is
    // already idempotent, and replaying stored replies would skip parts that have since been
    // dropped.
    let parts = spawn(async move {
        for part in lut.parts() {
            let command = ProxyCommand::SaveLutPart(part);
            catalog.propose(caller, Command::Proxy(command)).await?;
        }
        Ok(())
    });
    node_base::runtime::join(parts).await
}
