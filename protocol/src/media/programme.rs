//! Pure: whether workers must rewrite a transport stream's programme tables or clock.

use crate::Record;

/// What the probe has found out about the programme.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record)]
pub enum Programme {
    /// The probe was stored below format level 3, so a worker reads the whole file to find out.
    #[default]
    Unknown,
    /// A demuxer can read the file as it is.
    Stable,
    /// A worker must rewrite the tables or the clock before a demuxer reads them.
    Rewritten,
}
