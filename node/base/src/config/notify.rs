//! `[notify]`: the addresses that webhooks are allowed to target.

use ipnet::IpNet;
use serde::{Deserialize, Serialize};

/// Not serialised if it has only defaults, because older versions reject a file with an unknown
/// section.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Notify {
    /// Private networks that webhooks are allowed to target.
    pub private_targets: Vec<Network>,
}

/// A network such as `10.20.0.0/16`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Network(pub IpNet);

impl TryFrom<String> for Network {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let network = text.parse().map(Self);
        network.map_err(|_| {
            format!("{text:?} is not a valid network; use CIDR notation, such as \"10.20.0.0/16\"")
        })
    }
}

impl From<Network> for String {
    fn from(Network(network): Network) -> Self {
        network.to_string()
    }
}

impl Notify {
    pub(super) fn is_default(&self) -> bool {
        *self == Self::default()
    }
}
