//! Values that the unit tests of all floors share.

use protocol::media::probe::Probe;
use testkit_base::probe::ProbeBuilder;

/// A minute of 1080p29.97.
pub(crate) fn probe() -> Probe {
    ProbeBuilder::new(1920, 1080, 1800)
        .frame_rate(30_000, 1001)
        .build()
}
