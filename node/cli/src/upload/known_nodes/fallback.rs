//! Decides when uploads use tus because UDP is blocked, and remembers that for the next commands.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use api_types::upload::quic::Quic;
use parking_lot::Mutex;
use protocol::id::BlobHash;
use protocol::upload::NodeUploadStatus;
use reqwest::Url;
use tokio::time::Instant;

use super::{Channel, Chosen, ConnectedNode};
use crate::Error;
use crate::access::login::user_folder;
use crate::client::Client;
use crate::output::Part;

/// How long the next commands expect UDP to be blocked.
const REMEMBERED_FOR: Duration = Duration::from_hours(1);

/// After QUIC has worked, HTTP must work without it for this long. A restarted node has both sooner.
const CONFIRMED_AFTER: Duration = Duration::from_secs(3);

pub(super) struct Fallback {
    pub(super) client: Arc<Client>,
    /// A file that is written when UDP is found to be blocked, and emptied when it works again.
    marker: Option<PathBuf>,
    /// Whether an earlier command has found that UDP is blocked.
    pub(super) is_expected: bool,
    state: Mutex<State>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum State {
    Untried,
    QuicWorks,
    /// QUIC has stopped working, and HTTP has worked since this time.
    Suspected(Instant),
    Active {
        is_announced: bool,
    },
}

impl State {
    /// The state after no node responded over QUIC, but one did over HTTP.
    fn without_quic(self, now: Instant) -> Self {
        match self {
            Self::QuicWorks => Self::Suspected(now),
            Self::Suspected(since) if now - since < CONFIRMED_AFTER => self,
            Self::Untried | Self::Suspected(_) => Self::Active {
                is_announced: false,
            },
            Self::Active { .. } => self,
        }
    }
}

impl Fallback {
    /// `address` identifies the cluster among those that this user uploads to.
    pub(super) fn new(client: Client, address: &str) -> Self {
        let folder = user_folder("XDG_CACHE_HOME", "LOCALAPPDATA", "Library/Caches", ".cache");
        let name = BlobHash::of(address.as_bytes()).short();
        let marker = folder.map(|folder| folder.join("udp-blocked").join(name));

        let metadata = marker.as_ref().and_then(|it| it.metadata().ok());
        let modified = metadata.and_then(|it| it.modified().ok().filter(|_| it.len() > 0));
        let age = modified.and_then(|modified| modified.elapsed().ok());
        Self {
            client: Arc::new(client),
            marker,
            is_expected: age.is_some_and(|age| age < REMEMBERED_FOR),
            state: Mutex::new(State::Untried),
        }
    }

    pub(super) fn is_active(&self) -> bool {
        matches!(*self.state.lock(), State::Active { .. })
    }

    pub(super) fn record_quic_works(&self) {
        let before = std::mem::replace(&mut *self.state.lock(), State::QuicWorks);
        if let Some(marker) = &self.marker
            && self.is_expected
            && before == State::Untried
        {
            write_marker(marker, "");
        }
    }

    /// Records that no node responded over QUIC. Returns whether uploads use tus from now on.
    pub(super) async fn record_silence(&self) -> bool {
        if !self.client.answers().await {
            return false;
        }

        let mut state = self.state.lock();
        *state = state.without_quic(Instant::now());
        drop(state);

        // Renewing the marker would keep a link that is only slow from ever getting the full wait.
        let marker = self.marker.as_ref().filter(|_| !self.is_expected);
        if let Some(marker) = marker.filter(|_| self.is_active()) {
            write_marker(marker, "blocked\n");
        }
        self.is_active()
    }

    /// The node that responds over HTTP.
    pub(super) async fn choose(&self) -> Result<Chosen, Error> {
        let began = Instant::now();
        let quic: Quic = self.client.fetch("/quic", &[]).await?;
        let node = ConnectedNode {
            address: self.client.shown().to_owned(),
            channel: Channel::Tus {
                client: Arc::clone(&self.client),
                rtt: began.elapsed(),
            },
            outlook: NodeUploadStatus {
                node: quic.node.unwrap_or_default(),
                site: quic.site.unwrap_or_default(),
                ..NodeUploadStatus::default()
            },
        };
        let why = "no node responds over UDP".to_owned();
        Ok(Chosen { node, why })
    }

    /// What to tell the user, the first time after the switch to tus.
    pub(super) fn take_notice(&self) -> Option<String> {
        let State::Active { is_announced } = &mut *self.state.lock() else {
            return None;
        };
        let is_first = !std::mem::replace(is_announced, true);
        is_first.then(|| notice(self.client.shown()))
    }
}

/// Ignores errors: without the marker, the next command only takes longer to start.
fn write_marker(path: &Path, text: &str) {
    drop(Part::private(path).and_then(|mut part| {
        part.write(text.as_bytes())?;
        part.commit()
    }));
}

fn notice(address: &str) -> String {
    let text = format!(
        "No node responds over UDP, so the upload uses tus at {address}. That is slower on a long or lossy link."
    );
    let is_plain = |url: Url| url.scheme() == "http" && !crate::client::is_loopback(&url);
    if Url::parse(address).is_ok_and(is_plain) {
        format!(
            "{text}\nWarning: the files are sent unencrypted, because that address doesn't use HTTPS."
        )
    } else {
        text
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_that_has_just_restarted_does_not_end_the_use_of_quic() {
        let (now, active) = (
            Instant::now(),
            State::Active {
                is_announced: false,
            },
        );
        assert_eq!(State::Untried.without_quic(now), active);

        let suspected = State::QuicWorks.without_quic(now);
        assert_eq!(suspected.without_quic(now + CONFIRMED_AFTER / 2), suspected);
        assert_eq!(suspected.without_quic(now + CONFIRMED_AFTER), active);
    }

    #[test]
    fn only_plain_http_to_another_machine_is_unencrypted() {
        for (address, is_plain) in [
            ("http://nas:8080", true),
            ("http://[fd00::1]:8080", true),
            ("https://nas:8080", false),
            ("http://localhost:8080", false),
            ("http://[::1]:8080", false),
        ] {
            assert_eq!(
                notice(address).contains("unencrypted"),
                is_plain,
                "{address}"
            );
        }
    }
}
