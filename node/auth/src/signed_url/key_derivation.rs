//! Pure: derives the next signing key for grants, so that it is known before it is used.
//!
//! A CDN that verifies grants needs a key before the first grant is signed with it. The next key is
//! therefore not random: every voter can derive it from the previous key and a seed that no CDN
//! has. A key that replaces a leaked one is random instead, and so independent of everything known
//! before.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use catalog::Catalog;
use catalog::playback::Secret;
use protocol::time::{Span, Timestamp};

use super::grant::{Key, Scheme};

/// Voters add the announced key early, by this percentage of a key's lifetime. Otherwise a leader
/// without the seed could first add a random key, which no CDN would know.
const EARLY_PERCENT: u64 = 1;

/// Seed from which the cluster's keys are derived. Never leaves the voters.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Seed([u8; 32]);

impl std::fmt::Debug for Seed {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Seed")
    }
}

impl Seed {
    pub fn new(bytes: [u8; 32]) -> Self {
        Self(bytes)
    }

    /// The secret of the key after `newest`; with `None`, of the first key.
    pub fn secret_after(&self, newest: Option<Key<'_>>) -> [u8; 32] {
        let mut hasher = blake3::Hasher::new_keyed(&self.0);
        if let Some(key) = newest {
            hasher.update(&key.id.to_le_bytes()).update(key.secret);
        }
        hasher.finalize().into()
    }
}

/// How playback grants are signed.
#[derive(Debug, Clone, Copy)]
pub struct Options {
    pub scheme: Scheme,
    pub life: Span,
    /// How long a key signs before the next one replaces it.
    pub key_life: Span,
    /// Seed from which the next key is derived; only voters have it.
    pub seed: Option<Seed>,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            scheme: Scheme::HmacSha256,
            life: Span::from_secs(6 * 3600),
            key_life: Span::from_secs(30 * 86_400),
            seed: None,
        }
    }
}

/// The next signing key. It is not in the catalogue yet, but a CDN can be given it in advance.
#[derive(Debug, Clone, Copy)]
pub struct Announced {
    pub id: u32,
    pub secret: Secret,
    pub signs_from: Timestamp,
}

impl Announced {
    pub fn key(&self) -> Key<'_> {
        Key {
            id: self.id,
            secret: &self.secret.0,
        }
    }
}

impl Options {
    /// `None` if playback is public, if there is no key yet, or if this node is not a voter.
    pub fn announced(&self, catalog: &Catalog) -> Option<Announced> {
        let newest = catalog.signing_keys().last();
        let newest = newest.filter(|_| catalog.is_playback_private())?;
        let key = Key {
            id: newest.id,
            secret: &newest.secret.0,
        };
        Some(Announced {
            id: newest.id.wrapping_add(1),
            secret: Secret(self.seed?.secret_after(Some(key))),
            signs_from: followed_at(newest.added_at, self.key_life),
        })
    }
}

/// When a key that was added at `added_at` and signs for `life` is replaced by the announced one.
fn followed_at(added_at: Timestamp, life: Span) -> Timestamp {
    added_at + Span::from_millis(life.as_millis() - life.as_millis() / 100 * EARLY_PERCENT)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_next_key_depends_on_the_newest_one_and_on_the_seed() {
        let seed = Seed::new([1; 32]);
        let key = |id, secret| Some(Key { id, secret });
        let next = seed.secret_after(key(1, &[7; 32]));
        assert_eq!(
            next,
            seed.secret_after(key(1, &[7; 32])),
            "the same on every voter"
        );
        for other in [
            seed.secret_after(None),
            seed.secret_after(key(2, &[7; 32])),
            seed.secret_after(key(1, &[8; 32])),
            Seed::new([2; 32]).secret_after(key(1, &[7; 32])),
        ] {
            assert_ne!(other, next);
        }
        assert_eq!(format!("{seed:?}"), "Seed");
    }

    #[test]
    fn the_announced_key_is_added_before_an_older_version_would_add_a_random_one() {
        let at = Timestamp::from_millis(5);
        let month = Span::from_secs(30 * 86_400);
        let early = (at + month).since(followed_at(at, month));
        assert_eq!(early, Span::from_secs(30 * 864));
        assert!(followed_at(at, Span::from_secs(120)) < at + Span::from_secs(120));
    }
}
