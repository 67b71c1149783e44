//! Webhooks and email.

pub(crate) mod webhooks;
