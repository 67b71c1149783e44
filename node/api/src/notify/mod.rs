//! Webhooks and email.

pub(crate) mod unsubscribe;
pub(crate) mod webhook;
