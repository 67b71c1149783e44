//! Binds QUIC endpoints, with measured limits and buffer sizes.

use std::collections::BTreeMap;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use quinn::crypto::rustls::{QuicClientConfig, QuicServerConfig};
use quinn::crypto::{CryptoError, HmacKey};
use quinn::{
    ClientConfig, Connecting, Connection, ConnectionError, Endpoint, EndpointConfig, IdleTimeout,
    MtuDiscoveryConfig, ServerConfig, TransportConfig, VarInt,
};
use quinn_proto::HashedConnectionIdGenerator;
use socket2::{Domain, Protocol, Socket, Type};
use tracing::debug;

use super::Error;
use super::congestion::Config as Congestion;
use super::threads::Threads;

/// Requested socket buffer size: the kernel's default of 208 KiB overflows in bursts on fast links.
const SOCKET_BUFFER_BYTES: usize = 4 << 20;

/// Flow control window of one stream. A stream with more than about this much reordered data ends
/// the connection ("too many gaps in stream buffer"), so throughput needs many streams.
pub(super) const STREAM_WINDOW_BYTES: u32 = 1 << 20;

/// Flow control window of one connection, which bounds the memory that a peer can use.
const RECEIVE_WINDOW_BYTES: u32 = 32 << 20;

const SEND_WINDOW_BYTES: u64 = 32 << 20;

/// Maximum concurrent bidirectional streams per peer.
const STREAMS_MAX: u32 = 64;

/// Maximum concurrent unidirectional streams on an accepting endpoint. Only HTTP/3 uses them, but
/// the limit is sent before the protocol is known, and browsers fail with fewer than three (RFC
/// 9114, 6.2).
const UNI_STREAMS_MAX: u32 = 8;

/// Largest datagram to probe for. Ten of them, one batch for the kernel, must stay below 64 KiB.
const MTU_MAX: u16 = 6500;

/// Idle timeout, and the keep-alive interval that prevents it.
const IDLE_MAX: Duration = Duration::from_secs(30);
const KEEP_ALIVE: Duration = Duration::from_secs(10);

/// Clients use shorter values, because reconnecting is better than a long wait.
const CLIENT_IDLE_MAX: Duration = Duration::from_secs(10);
const CLIENT_KEEP_ALIVE: Duration = Duration::from_secs(3);

/// Initial round-trip estimate of a client: the handshake is repeated after three times this long,
/// so a restarted node is found quickly.
const CLIENT_FIRST_RTT: Duration = Duration::from_millis(100);

/// Maximum concurrent handshakes; others wait in the socket buffer.
const HANDSHAKES_MAX: usize = 1024;

/// Binds an endpoint that accepts on `address` and dials from it, with dedicated threads.
///
/// `secret` belongs to this node and must stay the same across restarts. A restarted node uses it
/// to send stateless resets (RFC 9000, 10.3), so that clients drop their old connections
/// immediately instead of timing out.
///
/// # Errors
///
/// The address is in use or not local, or no threads can be started.
pub fn bind(
    address: SocketAddr,
    tls: rustls::ServerConfig,
    secret: [u8; 32],
) -> Result<Endpoint, Error> {
    let threads = Threads::start().map_err(|source| Error::Bind { address, source })?;
    bind_on(&threads, address, tls, secret)
}

/// Binds an endpoint like [`bind`], but runs it on existing `threads`.
///
/// # Errors
/// The address is in use or not local.
pub fn bind_on(
    threads: &Threads,
    mut address: SocketAddr,
    tls: rustls::ServerConfig,
    secret: [u8; 32],
) -> Result<Endpoint, Error> {
    let crypto = QuicServerConfig::try_from(tls)?;
    let mut config = ServerConfig::with_crypto(Arc::new(crypto));
    let mut transport = transport(IDLE_MAX, KEEP_ALIVE);
    transport.max_concurrent_uni_streams(VarInt::from_u32(UNI_STREAMS_MAX));
    config.transport_config(Arc::new(transport));
    config.max_incoming(HANDSHAKES_MAX);
    let mut endpoint = EndpointConfig::new(Arc::new(ResetKey(secret)));
    // This key must also stay the same across restarts, because only connection ids generated with
    // it are answered with a stateless reset.
    let ids = blake3::derive_key("reelmesh 2026 quic ids v1", &secret);
    let key = u64::from_le_bytes(*ids.first_chunk().expect("32 bytes have a first eight"));
    endpoint.cid_generator(move || Box::new(HashedConnectionIdGenerator::from_key(key)));

    // All nodes can then listen on `[::]`, even if a machine has IPv6 turned off.
    if address.ip() == Ipv6Addr::UNSPECIFIED && !has_ipv6() {
        address.set_ip(Ipv4Addr::UNSPECIFIED.into());
    }
    open(address, endpoint, Some((config, threads)))
}

/// Endpoints for outgoing connections, each of which is opened when it is first needed.
#[derive(Debug)]
pub struct Outgoing {
    tls: rustls::ClientConfig,
    /// By whether their targets are IPv4 addresses, and whether they are loopback addresses.
    opened: Mutex<BTreeMap<(bool, bool), Endpoint>>,
}

impl Outgoing {
    pub fn new(tls: rustls::ClientConfig) -> Self {
        let opened = Mutex::default();
        Self { tls, opened }
    }

    /// An endpoint from [`bind_client`]; `None` if `target` needs IPv6, and the kernel has none.
    ///
    /// # Errors
    /// No UDP socket can be opened.
    pub fn endpoint(&self, target: SocketAddr) -> Result<Option<Endpoint>, Error> {
        let mut opened = self.opened.lock();
        let kind = (target.is_ipv4(), target.ip().is_loopback());
        if !opened.contains_key(&kind) && (target.is_ipv4() || has_ipv6()) {
            opened.insert(kind, bind_client(target, self.tls.clone())?);
        }
        Ok(opened.get(&kind).cloned())
    }

    /// Waits until all connections are closed, and have told their peers.
    pub async fn wait_idle(&self) {
        let opened = self.opened.lock().clone();
        futures::future::join_all(opened.values().map(Endpoint::wait_idle)).await;
    }
}

/// Completes a handshake. Returns `None` if the peer doesn't respond.
///
/// # Errors
/// The peer refuses the connection, or isn't trusted.
pub async fn handshake(connecting: Connecting) -> Result<Option<Connection>, Error> {
    match connecting.await {
        Err(ConnectionError::TimedOut) => Ok(None),
        connected => Ok(Some(connected?)),
    }
}

/// Whether the socket of `endpoint` supports the address family of `target`.
pub(super) fn can_reach(endpoint: &Endpoint, target: SocketAddr) -> bool {
    let own = endpoint.local_addr();
    own.is_ok_and(|own| own.is_ipv4() == target.is_ipv4() || own.ip() == Ipv6Addr::UNSPECIFIED)
}

fn has_ipv6() -> bool {
    Socket::new(Domain::IPV6, Type::DGRAM, Some(Protocol::UDP)).is_ok()
}

/// An endpoint for outgoing connections only, on any free port, with the trust settings of `tls`.
/// It is set up for the address family of `server`, and for whether that is a loopback address.
///
/// # Errors
/// No UDP socket can be opened.
pub fn bind_client(server: SocketAddr, tls: rustls::ClientConfig) -> Result<Endpoint, Error> {
    let any: SocketAddr = if server.is_ipv4() {
        ([0, 0, 0, 0], 0).into()
    } else {
        ([0_u16; 8], 0).into()
    };
    let mut endpoint = open(any, EndpointConfig::default(), None)?;
    let mut config = ClientConfig::new(Arc::new(QuicClientConfig::try_from(tls)?));
    let mut transport = transport(CLIENT_IDLE_MAX, CLIENT_KEEP_ALIVE);
    transport.initial_rtt(CLIENT_FIRST_RTT);
    if server.ip().is_loopback() {
        let loopback_window_bytes = loopback_window_bytes(any).map_err(|source| Error::Bind {
            address: any,
            source,
        })?;
        transport.congestion_controller_factory(Arc::new(Congestion {
            loopback_window_bytes,
        }));
    }
    config.transport_config(Arc::new(transport));
    endpoint.set_default_client_config(config);
    Ok(endpoint)
}

/// The bytes that fit safely into the socket buffer of a node on this machine. Half of the size
/// that Linux reports is overhead, and half of the rest is left for other senders.
fn loopback_window_bytes(address: SocketAddr) -> std::io::Result<u64> {
    let granted_bytes = Socket::from(socket(address)?).recv_buffer_size()?;
    Ok(granted_bytes as u64 / 4)
}

fn open(
    address: SocketAddr,
    mut config: EndpointConfig,
    server: Option<(ServerConfig, &Threads)>,
) -> Result<Endpoint, Error> {
    // This size is announced to the peer as the upper limit of its path MTU discovery.
    config
        .max_udp_payload_size(MTU_MAX)
        .expect("within what QUIC allows");
    let bind = |source| Error::Bind { address, source };
    let socket = socket(address).map_err(bind)?;
    let (server, runtime): (_, Arc<dyn quinn::Runtime>) = match server {
        Some((server, threads)) => (Some(server), Arc::new(threads.clone())),
        None => (None, Arc::new(quinn::TokioRuntime)),
    };
    Endpoint::new(config, server, socket, runtime).map_err(bind)
}

fn socket(address: SocketAddr) -> std::io::Result<std::net::UdpSocket> {
    let socket = Socket::new(
        Domain::for_address(address),
        Type::DGRAM,
        Some(Protocol::UDP),
    )?;
    // Smaller buffers only reduce throughput, so a refusal is logged and ignored.
    for result in [
        socket.set_recv_buffer_size(SOCKET_BUFFER_BYTES),
        socket.set_send_buffer_size(SOCKET_BUFFER_BYTES),
    ] {
        if let Err(error) = result {
            debug!(%error, "cannot increase the socket buffer size");
        }
    }
    if address.ip() == Ipv6Addr::UNSPECIFIED {
        socket.set_only_v6(false)?;
    }
    socket.set_nonblocking(true)?;
    socket.bind(&address.into())?;
    Ok(socket.into())
}

/// Generates stateless reset tokens.
#[derive(Debug)]
struct ResetKey([u8; 32]);

impl HmacKey for ResetKey {
    fn sign(&self, data: &[u8], signature_out: &mut [u8]) {
        signature_out.copy_from_slice(blake3::keyed_hash(&self.0, data).as_bytes());
    }

    fn signature_len(&self) -> usize {
        blake3::OUT_LEN
    }

    fn verify(&self, data: &[u8], signature: &[u8]) -> Result<(), CryptoError> {
        // Comparing BLAKE3 hashes takes constant time.
        match blake3::Hash::from_slice(signature) {
            Ok(signature) if signature == blake3::keyed_hash(&self.0, data) => Ok(()),
            _ => Err(CryptoError),
        }
    }
}

pub(super) fn transport(idle: Duration, keep_alive: Duration) -> TransportConfig {
    let mut mtu = MtuDiscoveryConfig::default();
    mtu.upper_bound(MTU_MAX);
    let idle = IdleTimeout::try_from(idle).expect("a constant of seconds");
    let mut config = TransportConfig::default();
    config
        .stream_receive_window(VarInt::from_u32(STREAM_WINDOW_BYTES))
        .receive_window(VarInt::from_u32(RECEIVE_WINDOW_BYTES))
        .send_window(SEND_WINDOW_BYTES)
        .max_concurrent_bidi_streams(VarInt::from_u32(STREAMS_MAX))
        .max_concurrent_uni_streams(VarInt::from_u32(0))
        .datagram_receive_buffer_size(None)
        .keep_alive_interval(Some(keep_alive))
        .max_idle_timeout(Some(idle))
        .mtu_discovery_config(Some(mtu))
        .congestion_controller_factory(Arc::new(Congestion::default()));
    config
}
