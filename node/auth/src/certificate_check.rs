//! Pure: finds problems of the public certificate weeks before browsers reject it.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::net::IpAddr;

use protocol::time::{Span, Timestamp};
use rustls::pki_types::{CertificateDer, ServerName};

/// Warnings start this long before a certificate expires, or when a third of its lifetime is left,
/// whichever is later. Automatic renewal has had several attempts by then.
const WARN_BEFORE: Span = Span::from_secs(21 * 86_400);

/// The relevant fields of a certificate.
#[derive(Debug, Clone)]
pub struct Validity {
    pub from: Timestamp,
    pub until: Timestamp,
    certificate: CertificateDer<'static>,
}

/// A problem and its remedy, each as part of a sentence.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Complaint {
    /// Whether browsers already reject the node.
    pub is_refused: bool,
    pub seen: String,
    pub remedy: &'static str,
}

impl std::fmt::Display for Complaint {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "The TLS certificate {}: {}.", self.seen, self.remedy)
    }
}

impl Validity {
    /// `None` if the certificate cannot be parsed.
    pub fn of(certificate: &CertificateDer<'_>) -> Option<Self> {
        let (from, until) = times(certificate)?;
        Some(Self {
            from,
            until,
            certificate: certificate.clone().into_owned(),
        })
    }

    /// Problems at `now` for clients that connect to `host`, which is `None` if no public name is
    /// configured.
    pub fn complaints(&self, host: Option<&str>, now: Timestamp) -> Vec<Complaint> {
        let (from, until) = (self.from, self.until);
        let time = if now < from {
            Some(Complaint {
                is_refused: true,
                seen: format!("is not valid before {from}"),
                remedy: "correct this machine's clock, or use the previous certificate until then",
            })
        } else if now >= until {
            Some(Complaint {
                is_refused: true,
                seen: format!("expired at {until}, so browsers reject this node"),
                remedy: "renew it and check the automatic renewal; the node loads new files within a minute",
            })
        } else if until.since(now) < self.warn_before() {
            Some(Complaint {
                is_refused: false,
                seen: format!("expires at {until} and has not been renewed"),
                remedy: "check the automatic renewal; the node loads new files within a minute",
            })
        } else {
            None
        };
        time.into_iter().chain(self.foreign(host)).collect()
    }

    /// The DNS name to use in links if the certificate doesn't cover `address`: the one whose first
    /// label is among `labels`, or else its only name.
    pub fn name_instead_of(&self, address: IpAddr, labels: &[&str]) -> Option<String> {
        let certificate = webpki::EndEntityCert::try_from(&self.certificate).ok()?;
        let address = ServerName::IpAddress(address.into());
        if certificate
            .verify_is_valid_for_subject_name(&address)
            .is_ok()
        {
            return None;
        }
        let names: Vec<&str> = certificate.valid_dns_names().collect();
        let own = labels.iter().find_map(|label| {
            let mut names = names.iter().copied();
            names.find(|name| first_label(name).eq_ignore_ascii_case(first_label(label)))
        });
        let only = match names[..] {
            [name] if !name.starts_with('*') && name != "localhost" => Some(name),
            _ => None,
        };
        own.or(only).map(str::to_owned)
    }

    fn warn_before(&self) -> Span {
        let third = self.until.since(self.from).as_millis() / 3;
        WARN_BEFORE.min(Span::from_millis(third))
    }

    /// Returns a problem if the certificate is not valid for `host`. IP addresses are not checked.
    fn foreign(&self, host: Option<&str>) -> Option<Complaint> {
        let host = host?;
        let name = ServerName::try_from(host).ok()?;
        let ServerName::DnsName(_) = name else {
            return None;
        };
        let certificate = webpki::EndEntityCert::try_from(&self.certificate).ok()?;
        if certificate.verify_is_valid_for_subject_name(&name).is_ok() {
            return None;
        }
        let names: Vec<&str> = certificate.valid_dns_names().collect();
        Some(Complaint {
            is_refused: true,
            seen: format!("is for {}, not for {host}", listed(&names)),
            remedy: "get a certificate that includes that name, or set node.peer to a name that the certificate covers",
        })
    }
}

fn first_label(name: &str) -> &str {
    name.split_once('.').map_or(name, |(label, _)| label)
}

fn listed(names: &[&str]) -> String {
    match names {
        [] => "no host name".to_owned(),
        names => names.join(", "),
    }
}

/// The validity period of `certificate` (RFC 5280, 4.1). rustls checks it but does not expose it.
fn times(certificate: &[u8]) -> Option<(Timestamp, Timestamp)> {
    const VERSION: u8 = 0xa0;
    let (_, certificate, _) = element(certificate)?;
    let (_, mut fields, _) = element(certificate)?;
    if let (VERSION, _, rest) = element(fields)? {
        fields = rest;
    }
    // Serial number, signature algorithm, issuer.
    for _ in 0..3 {
        fields = element(fields)?.2;
    }
    let (_, validity, _) = element(fields)?;
    let (kind, from, rest) = element(validity)?;
    let from = time(kind, from)?;
    let (kind, until, _) = element(rest)?;
    Some((from, time(kind, until)?))
}

/// Splits off the first DER element: its tag, its content and the remaining bytes.
fn element(der: &[u8]) -> Option<(u8, &[u8], &[u8])> {
    let (&[tag, length], rest) = der.split_first_chunk()?;
    let (length, rest) = if length < 0x80 {
        (usize::from(length), rest)
    } else {
        // Number of length bytes.
        let (digits, rest) = rest.split_at_checked(usize::from(length & 0x7f))?;
        let digits = digits.iter().take(5);
        let length = digits.fold(0, |sum, digit| sum << 8 | usize::from(*digit));
        (length, rest)
    };
    let (content, rest) = rest.split_at_checked(length)?;
    Some((tag, content, rest))
}

/// `YYMMDDHHMMSSZ` until 2049, `YYYYMMDDHHMMSSZ` from then on (RFC 5280, 4.1.2.5).
fn time(kind: u8, text: &[u8]) -> Option<Timestamp> {
    const SHORT: u8 = 0x17;
    let text = std::str::from_utf8(text)
        .ok()
        .filter(|text| text.is_ascii())?;
    let century = match text.get(..2)? {
        _ if kind != SHORT => "",
        year if year < "50" => "20",
        _ => "19",
    };
    let text = format!("{century}{text}");
    let part = |range| text.get(range);
    let date = [part(0..4)?, part(4..6)?, part(6..8)?].join("-");
    let clock = [part(8..10)?, part(10..12)?, part(12..14)?].join(":");
    format!("{date}T{clock}Z").parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A certificate for `*.example.com`, valid in the year 2027.
    fn year() -> Validity {
        let names = vec!["*.example.com".to_owned()];
        let mut params = rcgen::CertificateParams::new(names).unwrap();
        params.not_before = rcgen::date_time_ymd(2027, 1, 1);
        params.not_after = rcgen::date_time_ymd(2028, 1, 1);
        let made = params.self_signed(&rcgen::KeyPair::generate().unwrap());
        Validity::of(made.unwrap().der()).unwrap()
    }

    fn check(host: &str, now: &str, refused: bool, expected: &str) {
        let found = year().complaints(Some(host), now.parse().unwrap());
        let [one] = &found[..] else {
            panic!("{now}: {found:?}");
        };
        assert_eq!(one.is_refused, refused, "{now}: {one}");
        assert!(one.seen.contains(expected), "{now}: {one}");
    }

    #[test]
    fn a_missing_renewal_is_reported_weeks_before_expiry() {
        let host = "node.example.com";
        for fine in ["2027-01-01T00:00:00Z", "2027-12-10T00:00:00Z"] {
            assert_eq!(year().complaints(Some(host), fine.parse().unwrap()), []);
        }
        check(
            host,
            "2026-12-31T23:59:59Z",
            true,
            "not valid before 2027-01-01",
        );
        check(host, "2027-12-12T00:00:00Z", false, "expires at 2028-01-01");
        check(host, "2028-01-01T00:00:00Z", true, "expired at 2028-01-01");
    }

    #[test]
    fn both_time_formats_are_parsed_and_damage_is_none() {
        let made = |year| {
            let mut params = rcgen::CertificateParams::new(Vec::new()).unwrap();
            params.not_after = rcgen::date_time_ymd(year, 2, 28);
            params
                .self_signed(&rcgen::KeyPair::generate().unwrap())
                .unwrap()
        };
        for year in [2049, 2050, 2126] {
            let until = Validity::of(made(year).der()).unwrap().until;
            assert_eq!(until.to_string(), format!("{year}-02-28T00:00:00.000Z"));
        }
        let whole = made(2030);
        for length in 0..120 {
            assert!(times(&whole.der()[..length]).is_none());
        }
    }

    #[test]
    fn a_certificate_for_another_name_is_reported() {
        let now = "2027-06-01T00:00:00Z";
        check(
            "node.example.org",
            now,
            true,
            "is for *.example.com, not for node.example.org",
        );
        for unknown in [None, Some("10.0.0.2"), Some("[::1]"), Some("a.example.com")] {
            assert_eq!(year().complaints(unknown, now.parse().unwrap()), []);
        }
    }

    #[test]
    fn short_lived_certificates_are_reported_in_their_last_third() {
        let mut short = year();
        short.until = short.from + Span::from_secs(6 * 86_400);
        let at = |days: u64| short.from + Span::from_secs(days * 86_400);
        assert_eq!(short.complaints(None, at(3)), []);
        assert_eq!(short.complaints(None, at(5)).len(), 1);
    }

    #[test]
    fn links_use_the_nodes_dns_name_if_its_address_is_not_covered() {
        let name = |names: &[&str]| {
            let names: Vec<String> = names.iter().copied().map(str::to_owned).collect();
            let made = rcgen::generate_simple_self_signed(names).unwrap();
            let validity = Validity::of(made.cert.der()).unwrap();
            validity.name_instead_of([10, 0, 0, 2].into(), &["node-2", "Render.local"])
        };
        for (names, expected) in [
            (
                ["node-1.example", "node-2.example"].as_slice(),
                Some("node-2.example"),
            ),
            (
                ["edit.example", "render.example"].as_slice(),
                Some("render.example"),
            ),
            (["reels.example"].as_slice(), Some("reels.example")),
            (["node-2.example", "10.0.0.2"].as_slice(), None),
            (["a.example", "b.example"].as_slice(), None),
            (["*.example.com"].as_slice(), None),
        ] {
            assert_eq!(name(names).as_deref(), expected, "{names:?}");
        }
    }
}
