//! Tests of webhooks and email, against mock servers on loopback.

mod mail;
mod proxy;
mod webhooks;
