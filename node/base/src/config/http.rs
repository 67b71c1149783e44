//! `[http]`: the public URL of the web UI, other web origins that can upload, and HTTPS names.

use serde::{Deserialize, Serialize};

use super::address::PublicUrl;
use super::{Config, Error, Node};
use crate::authority::https::Names;
use crate::url_text::without_http_scheme;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Http {
    /// Web origins that can upload from their own pages (CORS); `*` allows all.
    pub cors_origins: Vec<String>,
    /// URL of the web UI behind a reverse proxy.
    pub public_url: Option<PublicUrl>,
    /// Names that the HTTPS CA covers besides those of the nodes. Not serialised if empty.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub ca_names: Vec<String>,
}

impl Http {
    pub(super) fn check(&self) -> Result<(), Error> {
        for origin in &self.cors_origins {
            let rest = without_http_scheme(origin);
            let is_origin = rest.is_some_and(|host| {
                !host.is_empty() && !host.contains(['/', '?', '#', '@', ' ', ',', '*'])
            });
            if !is_origin && origin != "*" {
                return Err(Error::invalid(
                    "http.cors_origins",
                    format!(
                        "{origin:?} is not a web origin; use a URL without a path, such as \"https://review.example.org\", or \"*\" to allow all origins"
                    ),
                ));
            }
        }
        Ok(())
    }
}

impl Config {
    /// The names in the HTTPS certificate that the cluster issues to `node`.
    pub fn https_hosts(&self, node: &Node) -> Result<Names, Error> {
        let invalid = |problem: &str| {
            Error::invalid(
                "node.certificate_names",
                format!("node {:?}: {problem}", node.name),
            )
        };
        // A reverse proxy verifies this name, and with a virtual IP address, so do browsers.
        let public = self.http.public_url.as_ref();
        let public = public.and_then(|url| reqwest::Url::parse(url.as_str()).ok());
        let mut hosts = node.certificate_names.clone();
        hosts.extend(node.page_host());
        hosts.extend(public.and_then(|url| url.host_str().map(str::to_owned)));
        if hosts.is_empty() {
            return Err(invalid(
                "it listens on all addresses; list the host names or IP addresses at which users reach it, or set certificate = \"\" for plain HTTP",
            ));
        }
        Names::parse_hosts(&hosts).map_err(|error| invalid(&error.to_string()))
    }

    /// The names that the HTTPS CA must cover.
    pub fn https_ca_names(&self) -> Result<Names, Error> {
        let mut names = self.http.ca_names.clone();
        for node in self.nodes.iter().filter(|node| node.has_auto_certificate()) {
            names.extend(self.https_hosts(node)?.to_strings());
        }
        Names::parse(&names).map_err(|error| Error::invalid("http.ca_names", error.to_string()))
    }
}

#[cfg(test)]
mod tests {
    use super::super::tests::error;
    use super::*;

    const AUTO: &str =
        "[[node]]\ncertificate = \"auto\"\nhttp = \"0.0.0.0:1\"\nquic = \"0.0.0.0:2\"\n";

    #[test]
    fn a_certificate_covers_the_node_and_the_public_url() {
        let node = "peer = \"a.farm.example:2\"\ncertificate_names = [\"10.0.0.1\"]\n";
        let http = "[http]\npublic_url = \"https://reels.example:8443/x\"\nca_names = [\"*.farm.example\"]";
        let config: Config = toml::from_str(&[AUTO, node, http].concat()).unwrap();
        config.check().unwrap();
        let hosts = config.https_hosts(&config.nodes[0]).unwrap().to_strings();
        assert_eq!(hosts, ["a.farm.example", "reels.example", "10.0.0.1"]);
        let names = config.https_ca_names().unwrap().to_strings();
        assert_eq!(names, ["reels.example", "*.farm.example", "10.0.0.1"]);
    }

    #[test]
    fn unusable_https_settings_are_refused() {
        for (rest, expected) in [
            ("", "listens on all addresses"),
            ("role = \"worker\"", "only for voters and learners"),
            ("certificate_names = [\"*.a.example\"]", "not a host name"),
            (
                "peer = \"a:2\"\n[http]\nca_names = [\"*.com\"]",
                "http.ca_names",
            ),
        ] {
            let message = error(&[AUTO, rest].concat());
            assert!(message.contains(expected), "{message}");
        }
    }
}
