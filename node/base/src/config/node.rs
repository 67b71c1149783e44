//! `[[node]]`: one machine of the cluster.

use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::{ByteSize, Error, address};

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Node {
    /// Unique name, consisting of `[a-z0-9-]`.
    pub name: String,
    /// Machines of the same site are close to each other on the network.
    pub site: String,
    /// Address of the web UI and the API.
    #[serde(deserialize_with = "address::socket")]
    pub http: SocketAddr,
    /// Address for uploads and for other nodes.
    #[serde(deserialize_with = "address::socket")]
    pub quic: SocketAddr,
    /// Address at which other nodes reach `quic`.
    pub peer: Peer,
    pub role: Role,
    /// How much of the catalogue this node stores; see [`Self::has_catalogue`].
    #[serde(skip_serializing_if = "Option::is_none")]
    pub catalogue: Option<Catalogue>,
    /// Folder for all data of this node.
    pub data_dir: PathBuf,
    /// The most that this node's originals can use. `None`: the whole disk.
    pub capacity: Option<ByteSize>,
    pub slots: Slots,
    /// PEM file with the certificate chain for browsers and players, or `auto` for a certificate
    /// from the cluster. Empty: no TLS and no HTTP/3. Read it with [`Self::certificate`].
    #[serde(skip_serializing_if = "Option::is_none")]
    pub certificate: Option<PathBuf>,
    /// Additional host names and IP addresses for a certificate from the cluster.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub certificate_names: Vec<String>,
    /// PEM file with the private key.
    pub private_key: PathBuf,
    /// When this machine renders.
    pub work: Work,
    /// What happens to running renders when the machine has to stop rendering.
    pub yields: YieldPolicy,
}

impl Default for Node {
    fn default() -> Self {
        Self {
            name: "node-1".to_owned(),
            site: "here".to_owned(),
            http: SocketAddr::from((Ipv4Addr::LOCALHOST, 8080)),
            quic: SocketAddr::from((Ipv4Addr::LOCALHOST, 7443)),
            peer: Peer::Auto,
            role: Role::Voter,
            catalogue: None,
            data_dir: PathBuf::from("data"),
            capacity: None,
            slots: Slots::Auto,
            certificate: None,
            certificate_names: Vec::new(),
            private_key: PathBuf::new(),
            work: Work::Always,
            yields: YieldPolicy::Paused,
        }
    }
}

impl Node {
    pub(super) fn check(&self) -> Result<(), Error> {
        let named = (1..=63).contains(&self.name.len())
            && self
                .name
                .bytes()
                .all(|b| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'-');
        if !named {
            return Err(Error::invalid(
                "node.name",
                format!(
                    "{:?} is not a valid name; use up to 63 lowercase letters, digits and hyphens",
                    self.name
                ),
            ));
        }
        if self.has_auto_certificate() && self.role == Role::Worker {
            return Err(Error::invalid(
                "node.certificate",
                format!(
                    "\"auto\" is only for voters and learners; remove it from the worker {:?}, or give that node its own certificate",
                    self.name
                ),
            ));
        }
        if !self.has_auto_certificate() && self.has_tls() == self.private_key.as_os_str().is_empty()
        {
            return Err(Error::invalid(
                "node.certificate",
                "set both node.certificate and node.private_key for TLS, or neither, or only certificate = \"auto\"",
            ));
        }
        if let Peer::Address(peer) = &self.peer
            && address::host_and_port(peer).is_none()
        {
            let problem = address::problem(peer, "\"10.0.0.2:7443\" or \"[fd00::2]:7443\"");
            return Err(Error::invalid("node.peer", problem));
        }
        if !self.has_catalogue() && self.role != Role::Worker {
            return Err(Error::invalid(
                "node.catalogue",
                format!(
                    "\"own_work\" is only for workers; set role = \"worker\" or catalogue = \"all\" on node {:?}",
                    self.name
                ),
            ));
        }
        Ok(())
    }

    /// Host and port at which other nodes reach this one, or `None` if the file does not say.
    pub fn peer_address(&self) -> Option<String> {
        match &self.peer {
            Peer::Address(address) => Some(address.clone()),
            Peer::Auto if self.quic.ip().is_unspecified() => None,
            Peer::Auto => Some(self.quic.to_string()),
        }
    }

    /// Whether the node has a replica of the whole catalogue, rather than only its own jobs.
    pub fn has_catalogue(&self) -> bool {
        self.catalogue
            .map_or(self.role != Role::Worker, |kept| kept == Catalogue::All)
    }

    /// The `certificate` key, or its default: `auto` for a voter or learner on a network.
    pub fn certificate(&self) -> &Path {
        let is_auto = self.role != Role::Worker
            && address::is_on_network(self.http)
            && self.private_key.as_os_str().is_empty();
        let default = Path::new(if is_auto { "auto" } else { "" });
        self.certificate.as_deref().unwrap_or(default)
    }

    /// Whether the web UI and the API use HTTPS.
    pub fn has_tls(&self) -> bool {
        !self.certificate().as_os_str().is_empty()
    }

    /// Whether the cluster issues this node's HTTPS certificate. With a `private_key`, `auto` is a
    /// file name, as in older versions.
    pub fn has_auto_certificate(&self) -> bool {
        self.certificate().as_os_str() == "auto" && self.private_key.as_os_str().is_empty()
    }

    /// URL of the web UI, or `None` if the configuration does not determine it.
    pub fn page_url(&self) -> Option<String> {
        let host = self.page_host()?;
        let scheme = if self.has_tls() { "https" } else { "http" };
        Some(format!("{scheme}://{host}:{}", self.http.port()))
    }

    /// Host name or IP address of the web UI, or `None` if the configuration does not determine it.
    pub fn page_host(&self) -> Option<String> {
        if self.http.ip().is_unspecified() {
            // The node listens on all addresses: use the host that other nodes connect to.
            let peer = self.peer_address()?;
            peer.rsplit_once(':').map(|(host, _)| host.to_owned())
        } else if self.http.is_ipv6() {
            Some(format!("[{}]", self.http.ip()))
        } else {
            Some(self.http.ip().to_string())
        }
    }

    /// Whether the node can only be reached from this machine.
    pub(super) fn is_loopback(&self) -> bool {
        self.peer_address().is_some_and(|address| {
            address.starts_with("localhost:")
                || address
                    .parse::<SocketAddr>()
                    .is_ok_and(|address| address.ip().is_loopback())
        })
    }
}

/// Role of a machine in the cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Role {
    /// Takes part in elections and decisions; a cluster has one, three or five voters.
    Voter,
    /// Has the catalogue and originals, serves viewers and renders, without a vote.
    Learner,
    /// Only renders.
    Worker,
}

/// How much of the catalogue a node stores.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Catalogue {
    /// A full replica.
    All,
    /// Only the records that its own renders need. The node serves no web UI and no API.
    OwnWork,
}

/// Address at which other nodes reach a node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "String", into = "String")]
pub enum Peer {
    /// The address in `quic`.
    Auto,
    Address(String),
}

impl From<String> for Peer {
    fn from(text: String) -> Self {
        if text == "auto" {
            Self::Auto
        } else {
            Self::Address(text)
        }
    }
}

impl From<Peer> for String {
    fn from(peer: Peer) -> Self {
        match peer {
            Peer::Auto => "auto".to_owned(),
            Peer::Address(address) => address,
        }
    }
}

/// Number of parallel renders.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Slots {
    /// One render for every two cores, plus one, limited by the machine's memory. Rendering a
    /// ladder keeps nearly two cores busy, and the extra render uses the cores that are idle at the
    /// start and end of the others.
    Auto,
    /// A node with zero slots gets no jobs.
    Count(u16),
}

impl Slots {
    pub fn count(self, cores: u16) -> u16 {
        match self {
            Self::Auto => (cores / 2).saturating_add(1),
            Self::Count(count) => count,
        }
    }
}

impl Serialize for Slots {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            Self::Auto => serializer.serialize_str("auto"),
            Self::Count(count) => serializer.serialize_u16(*count),
        }
    }
}

impl<'de> Deserialize<'de> for Slots {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        #[derive(Deserialize)]
        #[serde(untagged, expecting = "slots must be \"auto\" or a whole number")]
        enum Raw {
            Word(Auto),
            Count(u16),
        }
        #[derive(Deserialize)]
        #[serde(rename_all = "lowercase")]
        enum Auto {
            Auto,
        }
        Ok(match Raw::deserialize(deserializer)? {
            Raw::Word(Auto::Auto) => Self::Auto,
            Raw::Count(count) => Self::Count(count),
        })
    }
}

/// What happens to running renders when their machine is needed for other work, or its working
/// hours end.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum YieldPolicy {
    /// They finish the current piece.
    Finished,
    /// They pause until the machine is free; after some minutes, other nodes take them over.
    Paused,
    /// They are handed over to other nodes immediately.
    GivenBack,
}

/// When a machine renders.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub enum Work {
    Always,
    /// While no user or other program needs the machine.
    Idle,
    /// Between two times of day in minutes after midnight; the range may include midnight.
    Hours {
        from: u16,
        to: u16,
        zone: Zone,
    },
}

/// The time zone of working hours.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Zone {
    Utc,
    /// The machine's own time zone.
    Local,
    /// An IANA name, which the node looks up in its machine's time zone database when it starts.
    Named(String),
}

impl TryFrom<String> for Work {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let hours = |text: &str| {
            let is_name = |byte: u8| byte.is_ascii_alphanumeric() || b"/_+-".contains(&byte);
            let (range, zone) = match text.split_once(' ') {
                None => (text, Zone::Utc),
                Some((range, "UTC")) => (range, Zone::Utc),
                Some((range, "local")) => (range, Zone::Local),
                Some((range, name)) if !name.is_empty() && name.bytes().all(is_name) => {
                    (range, Zone::Named(name.to_owned()))
                }
                Some(_) => return None,
            };
            let (from, to) = parse_hours(range)?;
            Some(Self::Hours { from, to, zone })
        };
        match text.as_str() {
            "always" => Ok(Self::Always),
            "idle" => Ok(Self::Idle),
            text => hours(text).ok_or_else(|| {
                format!("work must be \"always\", \"idle\" or a time range such as \"22:00-06:00\" (UTC), \"22:00-06:00 local\" or \"22:00-06:00 Europe/Berlin\", not {text:?}")
            }),
        }
    }
}

impl From<Work> for String {
    fn from(work: Work) -> Self {
        match work {
            Work::Always => "always".to_owned(),
            Work::Idle => "idle".to_owned(),
            Work::Hours { from, to, zone } => {
                let range = format_hours(from, to);
                match zone {
                    Zone::Utc => range,
                    Zone::Local => format!("{range} local"),
                    Zone::Named(name) => format!("{range} {name}"),
                }
            }
        }
    }
}

/// Parses `HH:MM-HH:MM` into two different times in minutes after midnight.
pub(super) fn parse_hours(text: &str) -> Option<(u16, u16)> {
    let (from, to) = text.split_once('-')?;
    let (from, to) = (minute_of_day(from)?, minute_of_day(to)?);
    (from != to).then_some((from, to))
}

pub(super) fn format_hours(from: u16, to: u16) -> String {
    let time = |minute: u16| format!("{:02}:{:02}", minute / 60, minute % 60);
    format!("{}-{}", time(from), time(to))
}

/// Parses `HH:MM` into minutes after midnight.
fn minute_of_day(text: &str) -> Option<u16> {
    let (hour, minute) = text.split_once(':')?;
    if hour.len() != 2 || minute.len() != 2 {
        return None;
    }
    let (hour, minute): (u16, u16) = (hour.parse().ok()?, minute.parse().ok()?);
    (hour < 24 && minute < 60).then_some(hour * 60 + minute)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn valid_hours_round_trip_and_invalid_ones_are_refused() {
        for text in [
            "always",
            "idle",
            "22:00-06:00",
            "00:01-23:59",
            "22:00-06:00 local",
            "22:00-06:00 America/Port-au-Prince",
        ] {
            let work = Work::try_from(text.to_owned()).unwrap();
            assert_eq!(String::from(work), text);
        }
        for text in [
            "never",
            "22-6",
            "22:00-22:00",
            "24:00-06:00",
            "1:00-02:00",
            "22:00",
            "22:00-06:00 local time",
        ] {
            let error = Work::try_from(text.to_owned()).unwrap_err();
            assert!(
                error.contains("22:00-06:00") && error.contains(text),
                "{error}"
            );
        }
    }
}
