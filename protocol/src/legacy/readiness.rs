//! Pure: recognises the reasons and warnings in `/readyz`, which are sentences without a code.

/// The beginning of the sentence for [`Problem::Rejected`].
pub const REJECTED: &str = "The cluster has rejected this node:";
/// Part of the sentence for [`Problem::ArchivedObjects`].
pub const HAS_ARCHIVED: &str = "has archived objects";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Problem<'a> {
    /// The node is no longer a member, so its view of the other nodes is outdated.
    Rejected,
    DiskFull,
    ArchivedObjects,
    /// Contains the GPU as `ID (NAME)`.
    GpuDisabled(&'a str),
    Other,
}

impl<'a> Problem<'a> {
    pub fn of(sentence: &'a str) -> Self {
        let gpu = sentence.strip_prefix("GPU ");
        match gpu.and_then(|rest| rest.split_once(" is disabled")) {
            Some((gpu, _)) => Self::GpuDisabled(gpu),
            None if sentence.starts_with(REJECTED) => Self::Rejected,
            None if sentence.contains("data disk of this node is full") => Self::DiskFull,
            None if sentence.contains(HAS_ARCHIVED) => Self::ArchivedObjects,
            None => Self::Other,
        }
    }
}
