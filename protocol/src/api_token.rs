//! Pure: API token secrets, which clients use to authenticate.

use std::fmt;
use std::str::FromStr;

use crate::Record;
use crate::id::BlobHash;

/// Prefix of every secret in text form.
const PREFIX: &str = "rmt-";

/// The secret of an API token. The cluster stores only its hash.
#[derive(Clone, Copy, PartialEq, Eq, Record)]
pub struct Secret([u8; 32]);

impl Secret {
    pub const fn from_bytes(bytes: [u8; 32]) -> Self {
        Self(bytes)
    }

    /// The hash by which the cluster identifies the token.
    pub fn hash(&self) -> BlobHash {
        BlobHash::of(&self.0)
    }
}

/// Redacted, so that the secret never appears in a log.
impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Secret")
    }
}

impl fmt::Display for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(PREFIX)?;
        f.write_str(&hex::encode(self.0))
    }
}

/// The text is not an API token.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error(
    "this is not an API token; copy the whole line that `reelmesh tokens create --api` printed"
)]
pub struct ParseSecretError;

impl FromStr for Secret {
    type Err = ParseSecretError;

    fn from_str(text: &str) -> Result<Self, ParseSecretError> {
        let digits = text.trim().strip_prefix(PREFIX).ok_or(ParseSecretError)?;

        let mut bytes = [0; 32];
        hex::decode_to_slice(digits, &mut bytes).map_err(|_| ParseSecretError)?;
        Ok(Self(bytes))
    }
}

/// Length of the confirmation code, a prefix of the hash that both the CLI and the browser show.
const CODE_CHARS: usize = 8;

/// The confirmation code. The CLI and the browser both show it, so that the user can check that
/// they match.
pub fn device_code(key: &BlobHash) -> String {
    let text: String = key.to_string().chars().take(CODE_CHARS).collect();
    let (one, other) = text.split_at(text.len() / 2);
    format!("{one}-{other}").to_uppercase()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_secret_round_trips_and_is_never_logged() {
        let secret = Secret::from_bytes([0xa7; 32]);
        let text = secret.to_string();
        assert_eq!(text.parse(), Ok(secret));
        assert_eq!(format!(" {text}\n").parse(), Ok(secret));
        for bad in ["", "rmt-", &text[..text.len() - 1], &text[4..], "rmt-+7"] {
            assert_eq!(bad.parse::<Secret>(), Err(ParseSecretError), "{bad}");
        }
        assert!(!format!("{secret:?}").contains("a7"));
    }
}
