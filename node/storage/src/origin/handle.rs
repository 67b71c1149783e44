//! The handle to a node's current origin, which changes when the origin is moved.

use tokio::sync::watch;

use super::Origin;
use crate::bandwidth::Class;

/// Services keep this handle, and take an [`Origin`] from it for each piece of work. That work then
/// uses one store from start to finish. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Handle {
    current: watch::Receiver<Origin>,
    class: Option<Class>,
}

impl Handle {
    pub(super) const fn new(current: watch::Receiver<Origin>) -> Self {
        Self {
            current,
            class: None,
        }
    }

    pub fn current(&self) -> Origin {
        let origin = self.current.borrow();
        match self.class {
            Some(class) => origin.as_class(class),
            None => origin.clone(),
        }
    }

    /// See [`Origin::as_class`].
    #[must_use]
    pub fn as_class(&self, class: Class) -> Self {
        Self {
            current: self.current.clone(),
            class: Some(class),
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
        Self::new(watch::channel(origin).1)
    }
}
