//! Saves LUTs in the catalogue.

use catalog::Command;
use catalog::access::caller::Caller;
use catalog::editing::proxy::ProxyCommand;
use coordinator::raft::{self, Handle};
use node_base::runtime::spawn;
use protocol::codec;
use protocol::preset::{LUT_SIZE_MAX, Lut};

/// Bytes reserved in a Raft log entry for the data around the LUT.
const OVERHEAD: usize = 1 << 10;

/// Points per axis of the largest LUT that fits in one command.
const WHOLE_SIZE_MAX: u8 = 19;

/// Points per axis of the largest LUT that the cluster can store at its current format level.
pub(crate) fn size_max(catalog: &Handle) -> u8 {
    if catalog.level().has_large_luts() {
        LUT_SIZE_MAX
    } else {
        WHOLE_SIZE_MAX
    }
}

/// Saves `lut` with one command if it fits, otherwise in parts.
///
/// # Errors
/// The cluster's format level doesn't support parts, there are too many LUTs, or there is no
/// leader.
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
