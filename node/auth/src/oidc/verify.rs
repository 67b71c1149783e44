//! Pure: verifies ID tokens and logout tokens, and reads their claims.
//!
//! See OpenID Connect Core 1.0, 3.1.3.7, and Back-Channel Logout 1.0, 2.6.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use jsonwebtoken::errors::ErrorKind;
use jsonwebtoken::jwk::{Jwk, PublicKeyUse};
use jsonwebtoken::{AlgorithmFamily, DecodingKey, Validation};
use protocol::time::Timestamp;
use serde_json::Value;

use super::{Account, Groups, Logout};

/// Allowed clock skew between the provider and this cluster.
const SKEW_S: i64 = 60;
/// Maximum age of a token in seconds. An older one belongs to another sign-in.
const AGE_MAX_S: i64 = 600;
const LOGOUT_EVENT: &str = "http://schemas.openid.net/event/backchannel-logout";

/// Why a token is refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    #[error("it is not a token, or is not signed with a supported algorithm")]
    Unreadable,
    #[error(
        "it is signed with the client secret (HMAC); select an RSA or EC signing key for this client at the identity provider"
    )]
    Symmetric,
    #[error("it is signed with a key that the identity provider has not published")]
    UnknownKey,
    #[error("its signature is invalid")]
    Forged,
    #[error("it is from another issuer")]
    Issuer,
    #[error("it is for another client")]
    Audience,
    #[error(
        "it has expired or is not valid yet; check the clocks of the node and the identity provider"
    )]
    Time,
    #[error("it belongs to another sign-in")]
    Nonce,
    #[error("it has no valid subject (the `sub` claim)")]
    Subject,
    #[error("it is not a logout token")]
    Logout,
}

impl From<jsonwebtoken::errors::Error> for Refusal {
    fn from(error: jsonwebtoken::errors::Error) -> Self {
        match error.kind() {
            ErrorKind::InvalidSignature => Self::Forged,
            ErrorKind::InvalidToken | ErrorKind::Base64(_) | ErrorKind::Json(_) => Self::Unreadable,
            _ => Self::UnknownKey,
        }
    }
}

/// The values that a token's claims are checked against.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Expected<'a> {
    pub issuer: &'a str,
    pub client_id: &'a str,
    pub now: Timestamp,
}

/// Key id in the header of a token, to find out whether the provider has new keys.
pub(crate) fn key_id(token: &str) -> Option<String> {
    jsonwebtoken::decode_header(token).ok()?.kid
}

/// The claims of a token that one of `keys` has signed.
fn signed_claims(token: &str, keys: &[Jwk]) -> Result<Value, Refusal> {
    let header = jsonwebtoken::decode_header(token).map_err(|_| Refusal::Unreadable)?;
    // Reject symmetric algorithms before looking for a key, because a provider that uses them may
    // publish no keys at all.
    if header.alg.family() == AlgorithmFamily::Hmac {
        return Err(Refusal::Symmetric);
    }

    // The caller checks the claims, by OpenID Connect's rules and the cluster's clock.
    let mut validation = Validation::new(header.alg);
    validation.required_spec_claims.clear();
    validation.validate_exp = false;
    validation.validate_aud = false;

    let is_candidate = |key: &&Jwk| {
        let (id, purpose) = (&key.common.key_id, &key.common.public_key_use);
        (header.kid.is_none() || id.is_none() || *id == header.kid)
            && matches!(purpose, None | Some(PublicKeyUse::Signature))
    };
    let mut refusal = Refusal::UnknownKey;
    for key in keys.iter().filter(is_candidate) {
        let key = DecodingKey::from_jwk(key);
        match key.and_then(|key| jsonwebtoken::decode(token, &key, &validation)) {
            Ok(token) => return Ok(token.claims),
            Err(error) => refusal = error.into(),
        }
    }
    Err(refusal)
}

/// Checks signature, issuer, audience and time; returns the claims.
fn verified(token: &str, keys: &[Jwk], expected: Expected<'_>) -> Result<Value, Refusal> {
    let claims = signed_claims(token, keys)?;
    let Expected {
        issuer,
        client_id,
        now,
    } = expected;
    if claims["iss"].as_str() != Some(issuer) {
        return Err(Refusal::Issuer);
    }
    let is_for_us = match &claims["aud"] {
        Value::String(audience) => audience == client_id,
        Value::Array(all) => {
            all.iter().any(|one| one.as_str() == Some(client_id))
                && (all.len() == 1 || claims["azp"].as_str() == Some(client_id))
        }
        _ => false,
    };
    if !is_for_us {
        return Err(Refusal::Audience);
    }
    let now_s = now.as_millis().div_euclid(1000);
    // Both must be numbers: a text would otherwise count as missing.
    let issued = claims["iat"].as_i64().ok_or(Refusal::Time)?;
    if issued > now_s + SKEW_S || issued < now_s - AGE_MAX_S {
        return Err(Refusal::Time);
    }
    match &claims["exp"] {
        Value::Null => {}
        expires => {
            let expires = expires.as_i64().ok_or(Refusal::Time)?;
            if expires <= now_s - SKEW_S {
                return Err(Refusal::Time);
            }
        }
    }
    Ok(claims)
}

fn subject(claims: &Value) -> Result<&str, Refusal> {
    let subject = claims["sub"].as_str().filter(|text| !text.is_empty());
    subject.ok_or(Refusal::Subject)
}

/// Verifies the ID token for the sign-in with `nonce`, and returns its claims.
pub(super) fn id_token(
    token: &str,
    keys: &[Jwk],
    expected: Expected<'_>,
    nonce: &str,
) -> Result<Value, Refusal> {
    let claims = verified(token, keys, expected)?;
    if claims["exp"].is_null() {
        return Err(Refusal::Time);
    }
    if claims["nonce"].as_str() != Some(nonce) {
        return Err(Refusal::Nonce);
    }
    subject(&claims)?;
    Ok(claims)
}

/// Verifies a logout token.
pub(crate) fn logout_token(
    token: &str,
    keys: &[Jwk],
    expected: Expected<'_>,
) -> Result<Logout, Refusal> {
    let claims = verified(token, keys, expected)?;
    // Reject tokens with a nonce, so that an ID token cannot be used as a logout token.
    if claims["events"][LOGOUT_EVENT].is_null() || !claims["nonce"].is_null() {
        return Err(Refusal::Logout);
    }
    match (subject(&claims), session(&claims)) {
        (Err(_), Some(session)) => Ok(Logout::Session(session)),
        (subject, _) => Ok(Logout::Subject(subject?.to_owned())),
    }
}

fn session(claims: &Value) -> Option<protocol::id::BlobHash> {
    let sid = claims["sid"].as_str().filter(|sid| !sid.is_empty())?;
    Some(protocol::id::BlobHash::of(sid.as_bytes()))
}

/// Builds the account from the ID token's claims, falling back to the `UserInfo` response, because
/// providers can use either. `info` is `None` if that endpoint failed.
pub(super) fn account(claims: &Value, info: Option<&Value>, groups_claim: &str) -> Account {
    let is_complete = info.is_some();
    let info = info.unwrap_or(&Value::Null);
    let text = |name: &str| {
        [claims, info].into_iter().find_map(|from| {
            let text = from[name].as_str()?.trim();
            (!text.is_empty()).then(|| text.to_owned())
        })
    };
    // Some providers send the text "false".
    let is_unverified = [claims, info]
        .into_iter()
        .map(|from| &from["email_verified"])
        .any(|verified| *verified == false || *verified == "false");
    let email = text("email").filter(|_| !is_unverified);
    let listed = [claims, info].into_iter().find_map(|from| {
        let listed = match nested(from, groups_claim)? {
            Value::Array(listed) => listed.iter().filter_map(Value::as_str).collect(),
            Value::String(one) => vec![one.as_str()],
            _ => return None,
        };
        Some(listed.into_iter().map(str::to_owned).collect())
    });
    let has_groups = &claims["hasgroups"];
    let is_overage = !claims["_claim_names"][groups_claim].is_null()
        || groups_claim == "groups" && (*has_groups == true || *has_groups == "true");
    let groups = match listed {
        None if is_overage => Groups::Overage,
        None if !is_complete => Groups::Unavailable,
        listed => Groups::Listed(listed.unwrap_or_default()),
    };
    let own = |name: &str| claims[name].as_str().unwrap_or_default().to_owned();
    Account {
        session: session(claims),
        issuer: own("iss"),
        subject: own("sub"),
        name: email
            .or_else(|| text("preferred_username"))
            .or_else(|| is_complete.then(|| own("sub"))),
        full_name: text("name").unwrap_or_default(),
        groups,
    }
}

/// The claim at a dotted path. Names can contain dots too (URLs, client ids), so an exact match wins.
fn nested<'a>(claims: &'a Value, path: &str) -> Option<&'a Value> {
    claims.get(path).or_else(|| {
        let mut dots = path.match_indices('.');
        dots.find_map(|(at, _)| nested(claims.get(&path[..at])?, &path[at + 1..]))
    })
}

#[cfg(test)]
mod tests {
    use base64::Engine as _;
    use base64::engine::general_purpose::URL_SAFE_NO_PAD;
    use ring::rand::SystemRandom;
    use ring::signature::{self, EcdsaKeyPair, KeyPair as _};
    use serde_json::json;

    use super::*;

    const NOW_S: i64 = 1_800_000_000;
    const EXPECTED: Expected<'_> = Expected {
        issuer: "https://login.studio.example",
        client_id: "reelmesh",
        now: Timestamp::from_millis(NOW_S * 1000),
    };

    struct Signer(EcdsaKeyPair);

    impl Signer {
        fn new() -> Self {
            let algorithm = &signature::ECDSA_P256_SHA256_FIXED_SIGNING;
            let random = SystemRandom::new();
            let pair = EcdsaKeyPair::generate_pkcs8(algorithm, &random).unwrap();
            Self(EcdsaKeyPair::from_pkcs8(algorithm, pair.as_ref(), &random).unwrap())
        }

        fn key(&self, kid: &str) -> Jwk {
            let point = self.0.public_key().as_ref();
            let text = |bytes: &[u8]| URL_SAFE_NO_PAD.encode(bytes);
            let key = json!({
                "kty": "EC", "crv": "P-256", "kid": kid, "use": "sig",
                "x": text(&point[1..33]), "y": text(&point[33..]),
            });
            serde_json::from_value(key).unwrap()
        }

        fn sign(&self, alg: &str, claims: &Value) -> String {
            let part = |value: &Value| URL_SAFE_NO_PAD.encode(value.to_string());
            let head = part(&json!({ "alg": alg, "kid": "1" }));
            let signed = format!("{head}.{}", part(claims));
            let signature = self
                .0
                .sign(&SystemRandom::new(), signed.as_bytes())
                .unwrap();
            format!("{signed}.{}", URL_SAFE_NO_PAD.encode(signature))
        }
    }

    fn claims() -> Value {
        json!({
            "iss": "https://login.studio.example", "aud": "reelmesh", "sub": "8a1f",
            "iat": NOW_S, "exp": NOW_S + 300, "nonce": "n",
        })
    }

    fn with(name: &str, value: Value) -> Value {
        let mut claims = claims();
        claims[name] = value;
        claims
    }

    #[test]
    fn only_a_genuine_token_for_this_sign_in_is_accepted() {
        let signer = Signer::new();
        let keys = [signer.key("0"), signer.key("1")];
        let check = |claims: &Value| {
            id_token(&signer.sign("ES256", claims), &keys, EXPECTED, "n").map(drop)
        };
        assert_eq!(check(&claims()), Ok(()));
        assert_eq!(check(&with("aud", json!(["reelmesh"]))), Ok(()));
        for (name, value, refusal) in [
            (
                "iss",
                json!("https://login.studio.example/"),
                Refusal::Issuer,
            ),
            ("aud", json!("other"), Refusal::Audience),
            ("aud", json!(["reelmesh", "other"]), Refusal::Audience),
            ("exp", json!(NOW_S - 61), Refusal::Time),
            ("exp", json!((NOW_S + 300).to_string()), Refusal::Time),
            ("exp", Value::Null, Refusal::Time),
            ("iat", json!(NOW_S + 61), Refusal::Time),
            ("iat", json!(NOW_S - 601), Refusal::Time),
            ("nonce", json!("other"), Refusal::Nonce),
            ("nonce", Value::Null, Refusal::Nonce),
            ("sub", json!(""), Refusal::Subject),
            ("sub", json!(7), Refusal::Subject),
        ] {
            assert_eq!(
                check(&with(name, value.clone())),
                Err(refusal),
                "{name} {value}"
            );
        }
    }

    #[test]
    fn other_algorithms_and_keys_are_refused() {
        let signer = Signer::new();
        let keys = [signer.key("1")];
        let check = |token: &str, keys: &[Jwk]| id_token(token, keys, EXPECTED, "n").map(drop);
        for alg in ["none", "RS256", "ES384", "EdDSA", ""] {
            let refused = check(&signer.sign(alg, &claims()), &keys);
            let is_refused = matches!(refused, Err(Refusal::Unreadable | Refusal::UnknownKey));
            assert!(is_refused, "{alg}: {refused:?}");
        }
        let symmetric = signer.sign("HS256", &claims());
        assert_eq!(check(&symmetric, &keys), Err(Refusal::Symmetric));
        assert_eq!(check(&symmetric, &[]), Err(Refusal::Symmetric));
        let token = signer.sign("ES256", &claims());
        let (signed, _) = token.rsplit_once('.').unwrap();
        assert!(check(&format!("{signed}."), &keys).is_err());
        let other = Signer::new();
        assert_eq!(check(&token, &[other.key("1")]), Err(Refusal::Forged));
        assert_eq!(check(&token, &[signer.key("2")]), Err(Refusal::UnknownKey));
        for text in ["", ".", "..", "a.b.c", "{}"] {
            assert_eq!(check(text, &keys), Err(Refusal::Unreadable), "{text}");
        }
    }

    #[test]
    fn a_log_out_token_is_no_id_token() {
        let signer = Signer::new();
        let keys = [signer.key("1")];
        let check = |claims: &Value| logout_token(&signer.sign("ES256", claims), &keys, EXPECTED);
        let mut logout = with("events", json!({ LOGOUT_EVENT: {} }));
        assert_eq!(check(&logout), Err(Refusal::Logout), "it has a nonce");
        logout["nonce"] = Value::Null;
        assert_eq!(check(&logout), Ok(Logout::Subject("8a1f".to_owned())));
        assert_eq!(check(&with("nonce", Value::Null)), Err(Refusal::Logout));
    }

    #[test]
    fn groups_are_read_in_each_providers_format() {
        let listed =
            |names: &[&str]| Groups::Listed(names.iter().map(|&name| name.to_owned()).collect());
        let overage = json!({ "_claim_names": { "groups": "src1" } });
        for (path, claims, expected) in [
            ("groups", json!({}), listed(&[])),
            ("groups", json!({ "groups": null }), listed(&[])),
            ("groups", json!({ "groups": [] }), listed(&[])),
            ("groups", json!({ "hasgroups": true }), Groups::Overage),
            ("groups", overage.clone(), Groups::Overage),
            ("roles", overage, listed(&[])),
            ("hd", json!({ "hd": "a.example" }), listed(&["a.example"])),
            (
                "realm.roles",
                json!({ "realm": { "roles": ["a"] } }),
                listed(&["a"]),
            ),
            (
                "to.a.b.roles",
                json!({ "to": { "a.b": { "roles": ["a"] } } }),
                listed(&["a"]),
            ),
            (
                "https://a.example/g",
                json!({ "https://a.example/g": ["a"] }),
                listed(&["a"]),
            ),
        ] {
            let found = account(&claims, Some(&Value::Null), path).groups;
            assert_eq!(found, expected, "{path} in {claims}");
        }
    }

    #[test]
    fn an_unverified_address_is_not_used_as_a_name() {
        let name = |claims: Value| account(&claims, Some(&Value::Null), "groups").name.unwrap();
        let mut said =
            json!({ "sub": "8a1f", "email": "ana@studio.example", "preferred_username": "ana" });
        assert_eq!(name(said.clone()), "ana@studio.example");
        for unverified in [json!(false), json!("false")] {
            said["email_verified"] = unverified;
            assert_eq!(name(said.clone()), "ana");
        }
        said["email_verified"] = json!("true");
        assert_eq!(name(said), "ana@studio.example");
        assert_eq!(name(json!({ "sub": "8a1f" })), "8a1f");
    }
}
