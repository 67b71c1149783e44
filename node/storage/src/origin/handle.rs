//! The handle to a node's current origin, which changes when the origin is moved.

use tokio::sync::watch;

use super::Origin;
use super::peer::relay::{Path, Relay};
use crate::bandwidth::Class;

/// Services keep this handle, and take an [`Origin`] from it for each piece of work. That work then
/// uses one store from start to finish. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Handle {
    current: watch::Receiver<Origin>,
    path: watch::Receiver<Path>,
    class: Option<Class>,
}

impl Handle {
    pub(super) const fn new(current: watch::Receiver<Origin>, path: watch::Receiver<Path>) -> Self {
        Self {
            current,
            path,
            class: None,
        }
    }

    pub fn current(&self) -> Origin {
        self.with_class(&self.current.borrow())
    }

    /// The current origin through a node next to it, if that is the faster path for rendered files.
    pub fn relayed(&self) -> Option<Origin> {
        self.relay().map(|relay| self.with_class(&relay.origin))
    }

    /// Why this node can read published files neither directly nor through a relay, as a clause.
    pub fn read_problem(&self) -> Option<String> {
        let problem = self.current().read_problem();
        problem.filter(|_| self.relay().is_none())
    }

    /// The nodes through which rendered files go to and from the origin.
    pub fn through(&self) -> Vec<String> {
        let current = self.current();
        if current.is_forwarded() {
            return current.location().nodes.clone();
        }
        self.relay().map(|relay| relay.node).into_iter().collect()
    }

    /// Whether the origin is across a link, so that its files are worth keeping at this site.
    pub fn is_far(&self) -> bool {
        self.path.borrow().is_far
    }

    pub(crate) const fn class(&self) -> Option<Class> {
        self.class
    }

    fn relay(&self) -> Option<Relay> {
        let relay = self.path.borrow().relay.clone()?;
        let is_current = relay.origin.version() == self.current.borrow().version();
        (is_current && !relay.is_failing()).then_some(relay)
    }

    fn with_class(&self, origin: &Origin) -> Origin {
        self.class
            .map_or_else(|| origin.clone(), |class| origin.as_class(class))
    }

    /// A handle to an origin that counts as far away.
    #[cfg(any(test, feature = "testing"))]
    pub fn far(origin: Origin) -> Self {
        let path = Path {
            is_far: true,
            relay: None,
        };
        Self::new(watch::channel(origin).1, watch::channel(path).1)
    }

    /// See [`Origin::as_class`].
    #[must_use]
    pub fn as_class(&self, class: Class) -> Self {
        Self {
            class: Some(class),
            ..self.clone()
        }
    }

    /// Waits until another origin has replaced `origin`.
    pub async fn replaced(&self, origin: &Origin) {
        let mut current = self.current.clone();
        let is_replaced = current.wait_for(|it| it.version() != origin.version());
        if is_replaced.await.is_err() {
            std::future::pending::<()>().await;
        }
    }
}

/// A handle to an origin that never moves.
impl From<Origin> for Handle {
    fn from(origin: Origin) -> Self {
        Self::new(watch::channel(origin).1, watch::channel(Path::default()).1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::origin::Problem;

    #[test]
    fn a_node_with_a_working_relay_can_read() {
        let (direct, relayed) = (Origin::in_memory(), Origin::in_memory());
        direct.set_problem(Some(Problem::Unreadable("no route".to_owned())));
        let path = Path {
            is_far: true,
            relay: Some(Relay {
                node: "berlin-1".to_owned(),
                origin: relayed.clone(),
            }),
        };
        let handle = Handle::new(watch::channel(direct).1, watch::channel(path).1);
        assert_eq!(handle.read_problem(), None);

        relayed.inner.trouble.send_replace(Some("down".to_owned()));
        assert!(handle.read_problem().unwrap().contains("no route"));
    }
}
