//! Pure: all keys of the sled database, big-endian so that they sort by index.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

/// Tree that maps the log index, as eight big-endian bytes, to the log record.
pub(crate) const LOG: &str = "log";
/// Tree of the log's metadata.
pub(crate) const META: &str = "meta";

/// Key of this node's Raft vote. If the vote were lost, the node could vote twice in one term.
pub(crate) const VOTE: &[u8] = b"vote";
/// Id of the last entry that was replaced by a snapshot.
pub(crate) const PURGED: &[u8] = b"purged";
/// Id of the newest entry known to be committed; may lag behind.
pub(crate) const COMMITTED: &[u8] = b"committed";
/// Key of the index that the log is known to reach. A shorter log has lost entries at its end. The
/// value is written after new entries are appended, and before a truncation.
pub(crate) const REACHES: &[u8] = b"reaches";
/// Owner of the log: format, node and cluster.
pub(crate) const OWNER: &[u8] = b"owner";

/// Number of the first journal frame that sled may lack.
pub(crate) const JOURNAL: &[u8] = b"journal";

pub(crate) const fn log(index: u64) -> [u8; 8] {
    index.to_be_bytes()
}

/// Decodes the index from a log key; `None` if the key is invalid.
pub(crate) fn log_index(key: &[u8]) -> Option<u64> {
    key.try_into().ok().map(u64::from_be_bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_sort_by_index() {
        let indexes = [0, 1, 250, 251, 255, 256, 300, 65_536, u64::MAX];
        for pair in indexes.windows(2) {
            assert!(log(pair[0]) < log(pair[1]));
        }
        assert_eq!(log_index(&log(300)), Some(300));
        assert_eq!(log_index(b"vote"), None);
    }
}
