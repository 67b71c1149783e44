//! Pure: the pipeline that demuxes text tracks.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use protocol::media::probe::Probe;

use crate::base::pipeline::Pipeline;
use crate::decode::elements::{Error, source};

/// Demuxes the file. The worker links the text tracks; the others are discarded.
///
/// # Errors
/// An unsupported container.
pub(crate) fn demux(probe: &Probe) -> Result<Pipeline, Error> {
    let text = source(&probe.container)?;
    Ok(Pipeline { text })
}
