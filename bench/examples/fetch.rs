//! Load generator that repeatedly fetches one URL over HTTP/2 or HTTP/3.
//!
//! Usage: `fetch h2|h3 URL CONNECTIONS SECONDS CERTIFICATE`. It prints the request rate and
//! latency. Each connection has one request in flight, like a player. `CERTIFICATE` is the server
//! certificate to trust, in PEM format. This tool exists because no off-the-shelf one supports both
//! protocols.

#![expect(clippy::print_stdout, reason = "a line of JSON is its result")]

use std::net::{SocketAddr, ToSocketAddrs};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Context, bail, ensure};
use bytes::{Buf, Bytes};
use http_body_util::{BodyExt, Empty};
use hyper::{Request, Uri};
use hyper_util::rt::{TokioExecutor, TokioIo};
use quinn::crypto::rustls::QuicClientConfig;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, ServerName};
use rustls::{ClientConfig, RootCertStore};
use socket2::{Domain, Protocol, Socket, Type};
use tokio::sync::Barrier;
use tokio_rustls::TlsConnector;

/// Flow control window. Like a browser's, it is large enough never to stall a segment.
const WINDOW_BYTES: u32 = 8 << 20;

/// The receive buffer size that Chromium requests for a QUIC socket.
const RECEIVE_BUFFER_BYTES: usize = 1 << 20;

/// Number of warm-up requests on each connection before the measurement starts.
const WARM: usize = 3;

#[derive(Debug, Clone)]
struct Target {
    uri: Uri,
    host: String,
    address: SocketAddr,
    tls: ClientConfig,
}

/// The latency of each request, and the total bytes received.
#[derive(Debug, Default)]
struct Tally {
    took: Vec<Duration>,
    bytes: u64,
}

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let words: Vec<String> = std::env::args().skip(1).collect();
    let [kind, url, connections, seconds, certificate] = &words[..] else {
        bail!("usage: fetch h2|h3 URL CONNECTIONS SECONDS CERTIFICATE");
    };
    let connections: usize = connections.parse()?;
    let target = Target::new(url, Path::new(certificate), kind)?;
    let start = Arc::new(Barrier::new(connections + 1));
    let stop = Arc::new(AtomicBool::new(false));
    let mut tasks = Vec::new();
    for _ in 0..connections {
        let (target, start, stop) = (target.clone(), Arc::clone(&start), Arc::clone(&stop));
        tasks.push(match kind.as_str() {
            "h2" => tokio::spawn(http2(target, start, stop)),
            _ => tokio::spawn(http3(target, start, stop)),
        });
    }
    // Use a timeout, because a failed connection never reaches the barrier, and the others would
    // wait for it forever.
    tokio::time::timeout(Duration::from_mins(1), start.wait())
        .await
        .context("not every connection came to be")?;
    let began = Instant::now();
    tokio::time::sleep(Duration::from_secs(seconds.parse()?)).await;
    stop.store(true, Ordering::Relaxed);
    let mut all = Tally::default();
    for task in tasks {
        let tally = task.await??;
        all.took.extend(tally.took);
        all.bytes += tally.bytes;
    }
    let elapsed = began.elapsed().as_micros();
    let count = all.took.len();
    ensure!(count > 0, "not one request was answered in time");
    all.took.sort_unstable();
    let rate = count as u128 * 10_000_000 / elapsed;
    println!(
        "{{\"protocol\":\"{kind}\",\"connections\":{connections},\"requests\":{count},\"bytes\":{},\
         \"per_second\":{}.{},\"p50_us\":{},\"p99_us\":{}}}",
        all.bytes,
        rate / 10,
        rate % 10,
        all.took[count / 2].as_micros(),
        all.took[count * 99 / 100].as_micros(),
    );
    Ok(())
}

impl Target {
    fn new(url: &str, certificate: &Path, alpn: &str) -> anyhow::Result<Self> {
        let uri: Uri = url.parse()?;
        let host = uri.host().context("the URL names no host")?.to_owned();
        let port = uri.port_u16().unwrap_or(443);
        let address = (host.as_str(), port).to_socket_addrs()?.next();
        let address = address.context("the host has no address")?;
        let mut roots = RootCertStore::empty();
        roots.add(CertificateDer::from_pem_file(certificate)?)?;
        let provider = Arc::new(rustls::crypto::ring::default_provider());
        let mut tls = ClientConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()?
            .with_root_certificates(roots)
            .with_no_client_auth();
        tls.alpn_protocols = vec![alpn.as_bytes().to_vec()];
        Ok(Self {
            uri,
            host,
            address,
            tls,
        })
    }
}

async fn http2(
    target: Target,
    start: Arc<Barrier>,
    stop: Arc<AtomicBool>,
) -> anyhow::Result<Tally> {
    let stream = tokio::net::TcpStream::connect(target.address).await?;
    stream.set_nodelay(true)?;
    let name = ServerName::try_from(target.host.clone())?;
    let stream = TlsConnector::from(Arc::new(target.tls.clone()))
        .connect(name, stream)
        .await?;
    let (mut sender, connection) = hyper::client::conn::http2::Builder::new(TokioExecutor::new())
        .initial_stream_window_size(WINDOW_BYTES)
        .initial_connection_window_size(WINDOW_BYTES)
        .handshake(TokioIo::new(stream))
        .await?;
    tokio::spawn(connection);
    let mut tally = Tally::default();
    for round in 0.. {
        if round == WARM {
            start.wait().await;
        }
        let began = Instant::now();
        sender.ready().await?;
        let request = Request::get(target.uri.clone()).body(Empty::<Bytes>::new())?;
        let response = sender.send_request(request).await?;
        ensure!(response.status() == 200, "{}", response.status());
        let mut body = response.into_body();
        let mut bytes = 0;
        while let Some(frame) = body.frame().await {
            bytes += frame?.data_ref().map_or(0, Bytes::len);
        }
        if stop.load(Ordering::Relaxed) {
            break;
        }
        if round >= WARM {
            tally.took.push(began.elapsed());
            tally.bytes += bytes as u64;
        }
    }
    Ok(tally)
}

/// Creates the endpoint for one viewer. Its receive buffer absorbs bursts, like a browser's, and
/// datagrams can use the full path MTU, as TCP does.
fn endpoint() -> anyhow::Result<quinn::Endpoint> {
    let socket = Socket::new(Domain::IPV4, Type::DGRAM, Some(Protocol::UDP))?;
    socket.set_recv_buffer_size(RECEIVE_BUFFER_BYTES)?;
    socket.bind(&SocketAddr::from(([127, 0, 0, 1], 0)).into())?;
    let mut config = quinn::EndpointConfig::default();
    config.max_udp_payload_size(u16::MAX - 8)?;
    let runtime = Arc::new(quinn::TokioRuntime);
    Ok(quinn::Endpoint::new(config, None, socket.into(), runtime)?)
}

async fn http3(
    target: Target,
    start: Arc<Barrier>,
    stop: Arc<AtomicBool>,
) -> anyhow::Result<Tally> {
    let mut endpoint = endpoint()?;
    let mut config =
        quinn::ClientConfig::new(Arc::new(QuicClientConfig::try_from(target.tls.clone())?));
    let mut transport = quinn::TransportConfig::default();
    transport
        .stream_receive_window(WINDOW_BYTES.into())
        .receive_window(WINDOW_BYTES.into());
    config.transport_config(Arc::new(transport));
    endpoint.set_default_client_config(config);
    let connection = endpoint.connect(target.address, &target.host)?.await?;
    let (mut driver, mut sender) = h3::client::new(h3_quinn::Connection::new(connection)).await?;
    tokio::spawn(async move { drop(std::future::poll_fn(|cx| driver.poll_close(cx)).await) });
    let mut tally = Tally::default();
    for round in 0.. {
        if round == WARM {
            start.wait().await;
        }
        let began = Instant::now();
        let request = Request::get(target.uri.clone()).body(())?;
        let mut stream = sender.send_request(request).await?;
        stream.finish().await?;
        let response = stream.recv_response().await?;
        ensure!(response.status() == 200, "{}", response.status());
        let mut bytes = 0;
        while let Some(data) = stream.recv_data().await? {
            bytes += data.remaining();
        }
        if stop.load(Ordering::Relaxed) {
            break;
        }
        if round >= WARM {
            tally.took.push(began.elapsed());
            tally.bytes += bytes as u64;
        }
    }
    Ok(tally)
}
