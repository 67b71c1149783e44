//! Pure: the protocol for joining a cluster: the join token, request and response.

use std::fmt;
use std::str::FromStr;

use crate::Record;
use crate::codec;
use crate::format_level::{FormatLevel, FormatLevels};
use crate::id::{BlobHash, NodeId};
use crate::time::Timestamp;

/// Prefix of every join token.
const PREFIX: &str = "rmj-";
/// Maximum length of a token in characters, without the prefix.
const TEXT_MAX: usize = 4096;
/// Maximum size of a request or response in bytes.
pub const MESSAGE_MAX: usize = 64 << 10;
/// Maximum clock skew. A machine that exceeds it must correct its clock before it can join.
pub const CLOCK_SKEW_MAX_MS: u64 = 30_000;

/// A join token, valid for one machine and a limited time, or a reusable pool token.
#[derive(Clone, PartialEq, Eq, Record)]
pub struct Token {
    /// Hash of the cluster's CA certificate, the only one that the machine trusts.
    pub authority: BlobHash,
    /// Presented by the machine; the cluster stores only its hash.
    pub secret: [u8; 32],
    pub expires_at: Timestamp,
    /// Addresses of cluster nodes, best first.
    pub addresses: Vec<String>,
}

impl Token {
    /// The hash by which the cluster identifies the token.
    pub fn hash(&self) -> BlobHash {
        BlobHash::of(&self.secret)
    }
}

impl fmt::Debug for Token {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Token")
            .field("authority", &self.authority)
            .field("expires_at", &self.expires_at)
            .finish_non_exhaustive()
    }
}

impl fmt::Display for Token {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let bytes = codec::encode(self).map_err(|_| fmt::Error)?;
        f.write_str(PREFIX)?;
        f.write_str(&hex::encode(bytes))
    }
}

/// The text is not a join token.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("this is not a join token; copy the whole line that `reelmesh tokens create` printed")]
pub struct ParseTokenError;

impl FromStr for Token {
    type Err = ParseTokenError;

    fn from_str(text: &str) -> Result<Self, ParseTokenError> {
        let digits = text.trim().strip_prefix(PREFIX).ok_or(ParseTokenError)?;
        if digits.len() > TEXT_MAX {
            return Err(ParseTokenError);
        }

        let bytes = hex::decode(digits).map_err(|_| ParseTokenError)?;
        codec::decode(&bytes).map_err(|_| ParseTokenError)
    }
}

/// A machine's request to join the cluster.
#[derive(Clone, PartialEq, Eq, Record)]
pub struct Request {
    pub secret: [u8; 32],
    pub name: String,
    pub site: String,
    /// Address for connections from other nodes; empty for a pool worker, which accepts none.
    pub address: String,
    /// P-256 public key, uncompressed.
    pub public_key: Vec<u8>,
    /// Current time on the machine's clock.
    pub at: Timestamp,
    /// The format levels that the machine's binary supports.
    #[since(2)]
    pub levels: FormatLevels,
    /// Whether `secret` is a MAC made with a join secret. The response is then a [`MacAnswer`].
    #[since(5)]
    pub is_mac: bool,
}

impl Request {
    pub fn is_from_pool_worker(&self) -> bool {
        self.address.is_empty()
    }
}

/// The response to a join request.
#[derive(Clone, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum Answer {
    Admitted(Box<Admission>) = 0,
    /// The reason, and what to do about it.
    Refused(String) = 1,
    /// This node can't admit a pool worker now; another node or a later attempt might.
    #[since(3)]
    Unavailable(String) = 2,
    /// The pool or the cluster has reached its maximum number of workers.
    #[since(3)]
    PoolFull(String) = 3,
}

/// The response to a request that was authenticated with a join secret (format level 5).
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct MacAnswer {
    /// Authenticates the responding node. `None` if it could not verify the request's MAC.
    pub mac: Option<[u8; 32]>,
    pub answer: Answer,
}

/// The identity and certificates that a new node needs.
#[derive(Clone, PartialEq, Eq, Record)]
pub struct Admission {
    pub node: NodeId,
    pub certificate_pem: String,
    pub authority_pem: String,
    /// The CA's private key. Sent only to voters, so that any remaining voter can admit new nodes.
    pub authority_key_pem: Option<String>,
    /// The cluster's format level, at which the new node will store records.
    #[since(2)]
    pub level: FormatLevel,
}

impl fmt::Debug for Request {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Request")
            .field("name", &self.name)
            .field("address", &self.address)
            .finish_non_exhaustive()
    }
}

impl fmt::Debug for Answer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Admitted(admission) => admission.fmt(f),
            Self::Refused(why) => f.debug_tuple("Refused").field(why).finish(),
            Self::Unavailable(why) => f.debug_tuple("Unavailable").field(why).finish(),
            Self::PoolFull(why) => f.debug_tuple("PoolFull").field(why).finish(),
        }
    }
}

impl fmt::Debug for Admission {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Admission")
            .field("node", &self.node)
            .finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_token_round_trips_and_other_texts_are_refused() {
        let token = Token {
            authority: BlobHash::of(b"authority"),
            secret: [7; 32],
            expires_at: Timestamp::from_millis(1_795_377_600_000),
            addresses: vec!["127.0.0.1:7443".to_owned()],
        };
        let text = token.to_string();
        assert_eq!(text.parse(), Ok(token.clone()));
        assert_eq!(format!(" {text}\n").parse(), Ok(token));
        for bad in ["", "rmj-", "rmj-zz", &text[..text.len() - 2], &text[4..]] {
            assert_eq!(bad.parse::<Token>(), Err(ParseTokenError), "{bad}");
        }
        assert!(!format!("{:?}", text.parse::<Token>()).contains("0707"));
    }
}
