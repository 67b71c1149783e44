//! Pure: rendezvous hashing, with which nodes agree on an order without communicating.
//!
//! The node with the lowest score for a key goes first. Nodes of different versions must agree, so
//! the scores must never change.

use crate::id::{BlobHash, NodeId};

/// The score of `node` for `key`.
pub fn score(key: &[u8], node: NodeId) -> BlobHash {
    BlobHash::of(&[key, node.0.to_be_bytes().as_slice()].concat())
}

/// Like [`score`], for a node that is identified by its name.
pub fn score_by_name(key: &str, node: &str) -> BlobHash {
    BlobHash::of(format!("{key} {node}").as_bytes())
}

#[cfg(test)]
mod tests {
    use super::*;

    // The expected values were computed with Python's `blake3` module.

    #[test]
    fn scores_never_change() {
        assert_eq!(
            score(b"video", NodeId(258)).to_string(),
            "6fbaffeb2561ed22cad424f7e99a73dff0c0f37b787032b866b1591d7c63e8d9"
        );
        assert_eq!(
            score_by_name("dailies", "london-1").to_string(),
            "81a4ca76d98c7ef65f96baf0272bca72e90d2303038518fce3b4543c6f7c6ac4"
        );
    }

    #[test]
    fn the_order_of_nodes_never_changes() {
        let mut nodes = [1, 2, 3, 4, 5];
        nodes.sort_by_key(|node| score(b"video", NodeId(*node)));

        assert_eq!(nodes, [3, 4, 2, 1, 5]);
    }
}
