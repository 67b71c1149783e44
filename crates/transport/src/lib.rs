//! QUIC transport: one endpoint for all protocols, which are distinguished by ALPN.
//!
//! TLS configurations are passed in; this crate neither creates nor validates certificates.

pub mod congestion;
mod distrust;
pub mod endpoint;
pub mod nearest;
pub mod pool;
pub mod router;
pub mod stream;
mod threads;
pub mod window;

pub use distrust::Distrusted;
pub use endpoint::{bind, bind_client};
pub use pool::{DialError, Pool};
pub use router::{Admit, Handler, Router, level};
pub use threads::Threads;

/// Why an endpoint cannot be opened.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("cannot listen for QUIC on {address}: {source}")]
    Bind {
        address: std::net::SocketAddr,
        source: std::io::Error,
    },
    #[error("the TLS configuration does not support QUIC: {0}")]
    Tls(#[from] quinn::crypto::rustls::NoInitialCipherSuite),
}
