//! Pure: signed, expiring grants for private playback.
//!
//! A grant is a path segment, `{key}.{expiry}.{signature}`, in front of the video's id. Playlists
//! use relative URLs, so segments, stills and playlists of subclips inherit it, without cookies or
//! queries. Anything that has the key, such as a CDN, can verify a grant by itself.
//!
//! A grant that only nodes verify is `{key}.{expiry}.{holder}.{signature}`. It ends with its
//! holder's access.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::fmt;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use md5::{Digest as _, Md5};
use protocol::id::{BlobHash, ReviewLinkId, VideoId};
use protocol::time::{Span, Timestamp};
use ring::hmac;
use subtle::ConstantTimeEq as _;

/// Longest accepted grant in bytes; real ones have at most 102.
const GRANT_MAX: usize = 128;

/// Signature scheme.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Scheme {
    HmacSha256,
    /// `secure_link_md5`, which nginx packages of all distributions support.
    NginxMd5,
}

/// A signing key and its number.
#[derive(Debug, Clone, Copy)]
pub struct Key<'a> {
    pub id: u32,
    pub secret: &'a [u8; 32],
}

/// The session, API token or review link that a grant was issued to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Holder {
    /// The start of the hash of a secret. The whole hash of a token would sign its upload tickets.
    Secret([u8; 8]),
    ReviewLink(ReviewLinkId),
}

impl Holder {
    pub fn of_secret(hash: BlobHash) -> Self {
        Self::Secret(std::array::from_fn(|index| hash.as_bytes()[index]))
    }

    fn parse(text: &str) -> Option<Self> {
        let secret = u64::from_str_radix(text, 16).ok();
        let secret = secret.map(|prefix| Self::Secret(prefix.to_be_bytes()));
        secret.or_else(|| text.parse().ok().map(Self::ReviewLink))
    }
}

impl fmt::Display for Holder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Secret(prefix) => write!(f, "{:016x}", u64::from_be_bytes(*prefix)),
            Self::ReviewLink(id) => write!(f, "{id}"),
        }
    }
}

/// Why a grant is rejected.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    #[error("the grant has expired")]
    Expired,
    #[error("the grant is for another video, or its signature is invalid")]
    Forged,
    #[error("the grant was signed with a key that is no longer in use")]
    UnknownKey,
    #[error("the session, API token or review link that got the grant no longer has access")]
    Revoked,
}

/// Expiry of a grant that is issued at `now` and must last for `life`. Expiries are rounded up, so
/// that viewers who start at about the same time get the same path, and a cache in front of the
/// node keeps one copy for all.
pub fn expiry(now: Timestamp, life: Span) -> Timestamp {
    let life_s = i64::try_from(life.as_millis() / 1000)
        .unwrap_or(i64::MAX / 4000)
        .max(1);
    let step = (life_s / 8).max(1);
    let end = now.as_millis().div_euclid(1000) + life_s;
    Timestamp::from_millis((end + step - 1).div_euclid(step) * step * 1000)
}

/// Signs a grant without a holder, which a CDN can verify.
pub fn sign(scheme: Scheme, key: Key<'_>, video: VideoId, expires: Timestamp) -> String {
    sign_for(None, scheme, key, video, expires)
}

/// Signs a grant for `video` that is valid until `expires`, in whole seconds.
pub fn sign_for(
    holder: Option<Holder>,
    scheme: Scheme,
    key: Key<'_>,
    video: VideoId,
    expires: Timestamp,
) -> String {
    let holder = holder.map_or_else(String::new, |holder| format!(".{holder}"));
    let seconds = expires.as_millis().div_euclid(1000);
    let head = format!("{}.{seconds}{holder}", key.id);
    let signature = signature(scheme, key, &head, video);
    format!("{head}.{}", URL_SAFE_NO_PAD.encode(signature))
}

/// Returns the expiry and the holder of `grant` if one of `keys` signed it for `video` and it has
/// not expired at `now`.
///
/// # Errors
/// The grant is invalid or has expired.
pub fn verify<'a>(
    scheme: Scheme,
    keys: impl IntoIterator<Item = Key<'a>>,
    grant: &str,
    video: VideoId,
    now: Timestamp,
) -> Result<(Timestamp, Option<Holder>), Refusal> {
    if grant.len() > GRANT_MAX {
        return Err(Refusal::Forged);
    }
    let (head, signed) = grant.rsplit_once('.').ok_or(Refusal::Forged)?;
    let (id, rest) = head.split_once('.').ok_or(Refusal::Forged)?;
    let (expiry, holder) = match rest.split_once('.') {
        Some((expiry, holder)) => (expiry, Some(Holder::parse(holder).ok_or(Refusal::Forged)?)),
        None => (rest, None),
    };
    let number = |text: &str| text.parse::<u32>().ok().filter(|n| n.to_string() == text);
    let id = number(id).ok_or(Refusal::Forged)?;
    let seconds: i64 = expiry.parse().map_err(|_| Refusal::Forged)?;
    // Only the canonical notation is accepted, since caches use the grant as part of their key.
    if seconds.to_string() != expiry || seconds < 0 {
        return Err(Refusal::Forged);
    }
    let key = keys.into_iter().find(|key| key.id == id);
    let key = key.ok_or(Refusal::UnknownKey)?;
    let given = URL_SAFE_NO_PAD
        .decode(signed)
        .map_err(|_| Refusal::Forged)?;
    // Constant-time comparison.
    let genuine = signature(scheme, key, head, video).ct_eq(&given);
    if !bool::from(genuine) {
        return Err(Refusal::Forged);
    }
    let expires = Timestamp::from_millis(seconds.saturating_mul(1000));
    if expires <= now {
        return Err(Refusal::Expired);
    }
    Ok((expires, holder))
}

/// The secret in the notation of an nginx configuration.
pub fn secret_text(secret: &[u8; 32]) -> String {
    URL_SAFE_NO_PAD.encode(secret)
}

fn signature(scheme: Scheme, key: Key<'_>, head: &str, video: VideoId) -> Vec<u8> {
    let text = format!("{head}/{video}");
    match scheme {
        Scheme::HmacSha256 => {
            let key = hmac::Key::new(hmac::HMAC_SHA256, key.secret);
            hmac::sign(&key, text.as_bytes()).as_ref().to_vec()
        }
        Scheme::NginxMd5 => {
            let text = format!("{text} {}", secret_text(key.secret));
            Md5::digest(text.as_bytes()).to_vec()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const OLD: Key<'_> = Key {
        id: 7,
        secret: &[7; 32],
    };
    const NEW: Key<'_> = Key {
        id: 8,
        secret: &[8; 32],
    };
    const NOW: i64 = 1_800_000_000_000;

    fn at(ms: i64) -> Timestamp {
        Timestamp::from_millis(ms)
    }

    fn video(last: char) -> VideoId {
        format!("01a20fe8-28c5-7254-b34b-0c5202948d8{last}")
            .parse()
            .unwrap()
    }

    fn check(scheme: Scheme, grant: &str, of: char, now: i64) -> Result<Timestamp, Refusal> {
        verify(scheme, [OLD, NEW], grant, video(of), at(now)).map(|(expires, _)| expires)
    }

    #[test]
    fn the_holder_is_signed() {
        let (scheme, expires) = (Scheme::HmacSha256, at(NOW + 5000));
        let link = Holder::ReviewLink(video('2').to_string().parse().unwrap());
        for holder in [Holder::Secret([0, 1, 2, 3, 4, 5, 6, 7]), link] {
            let grant = sign_for(Some(holder), scheme, NEW, video('1'), expires);
            let verified = verify(scheme, [NEW], &grant, video('1'), at(NOW));
            assert_eq!(verified, Ok((expires, Some(holder))));

            for other in ["", ".ff"] {
                let changed = grant.replace(&format!(".{holder}"), other);
                assert_eq!(check(scheme, &changed, '1', NOW), Err(Refusal::Forged));
            }
        }
    }

    #[test]
    fn a_grant_is_valid_for_its_video_until_it_expires() {
        for scheme in [Scheme::HmacSha256, Scheme::NginxMd5] {
            for key in [OLD, NEW] {
                let grant = sign(scheme, key, video('1'), at(NOW + 5000));
                assert_eq!(check(scheme, &grant, '1', NOW), Ok(at(NOW + 5000)));
                assert_eq!(
                    check(scheme, &grant, '1', NOW + 5000),
                    Err(Refusal::Expired)
                );
                assert_eq!(check(scheme, &grant, '2', NOW), Err(Refusal::Forged));
                assert!(grant.len() < GRANT_MAX, "{grant}");
            }
        }
    }

    #[test]
    fn invalid_grants_are_rejected() {
        let scheme = Scheme::HmacSha256;
        let grant = sign(scheme, NEW, video('1'), at(NOW + 5000));
        let longer = grant.replacen("1800000005", "1800000006", 1);
        let padded = format!("{grant}=");
        let signed = grant.rsplit_once('.').unwrap().1;
        let zero = format!("08.1800000005.{signed}");
        let plus = format!("8.+1800000005.{signed}");
        for bad in [
            "",
            ".",
            "..",
            "8.1800000005",
            "8.1800000005.",
            &longer,
            &padded,
            &zero,
            &plus,
        ] {
            assert_eq!(check(scheme, bad, '1', NOW), Err(Refusal::Forged), "{bad}");
        }
        let huge = format!("8.1800000005.{}", "A".repeat(500));
        assert_eq!(check(scheme, &huge, '1', NOW), Err(Refusal::Forged));
        assert_eq!(
            check(Scheme::NginxMd5, &grant, '1', NOW),
            Err(Refusal::Forged)
        );
        let gone = Key {
            id: 9,
            secret: &[9; 32],
        };
        let grant = sign(scheme, gone, video('1'), at(NOW + 5000));
        assert_eq!(check(scheme, &grant, '1', NOW), Err(Refusal::UnknownKey));
        // Any flipped bit of the signature.
        let good = sign(scheme, NEW, video('1'), at(NOW + 5000));
        let (head, signed) = good.rsplit_once('.').unwrap();
        let bytes = URL_SAFE_NO_PAD.decode(signed).unwrap();
        for bit in 0..bytes.len() * 8 {
            let mut bytes = bytes.clone();
            bytes[bit / 8] ^= 1 << (bit % 8);
            let bad = format!("{head}.{}", URL_SAFE_NO_PAD.encode(&bytes));
            assert_eq!(check(scheme, &bad, '1', NOW), Err(Refusal::Forged));
        }
    }

    #[test]
    fn expiries_are_rounded_and_never_too_early() {
        let life = Span::from_secs(6 * 3600);
        let ends: std::collections::BTreeSet<i64> = (0..600)
            .map(|second| expiry(at(NOW + second * 1000), life).as_millis())
            .collect();
        assert!(ends.len() <= 2, "{ends:?}");
        for now in [NOW, NOW + 1, NOW + 999_999] {
            let life_ms = expiry(at(now), life).as_millis() - now;
            let least = 6 * 3_600_000 - 1000;
            assert!((least..=least + 2_701_000).contains(&life_ms), "{life_ms}");
        }
        assert!(expiry(at(NOW), Span::from_secs(1)) > at(NOW));
    }
}
