//! A three-node etcd cluster and a minimal gRPC client for it.
//!
//! A request is one HTTP/2 stream: a five-byte gRPC header and a protobuf message of up to two
//! fields.

use std::net::TcpListener;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context, bail, ensure};
use axum::http::{Method, Request, Version};
use bytes::Bytes;
use h2::client::SendRequest;

use crate::stats::{self, Measurement, Table};

/// A running etcd cluster, stopped when dropped.
struct Etcd {
    children: Vec<Child>,
    /// The client port of each member.
    ports: Vec<u16>,
}

impl Drop for Etcd {
    fn drop(&mut self) {
        for child in &mut self.children {
            drop(child.kill());
            drop(child.wait());
        }
    }
}

fn free_port() -> anyhow::Result<u16> {
    Ok(TcpListener::bind("127.0.0.1:0")?.local_addr()?.port())
}

impl Etcd {
    /// Starts a cluster as the etcd documentation describes, with default settings.
    fn start(program: &Path, dir: &Path) -> anyhow::Result<Self> {
        let mut peers = Vec::new();
        for node in 0..3 {
            peers.push(format!("e{node}=http://127.0.0.1:{}", free_port()?));
        }
        let mut etcd = Self {
            children: Vec::new(),
            ports: Vec::new(),
        };
        for (node, peer) in peers.iter().enumerate() {
            let port = free_port()?;
            let (name, peer) = peer.split_once('=').context("a name and a URL")?;
            let client = format!("http://127.0.0.1:{port}");
            let log = std::fs::File::create(dir.join(format!("e{node}.log")))?;
            let child = Command::new(program)
                .args(["--name", name, "--initial-cluster", &peers.join(",")])
                .args(["--initial-cluster-state", "new", "--logger", "zap"])
                .args([
                    "--listen-peer-urls",
                    peer,
                    "--initial-advertise-peer-urls",
                    peer,
                ])
                .args([
                    "--listen-client-urls",
                    &client,
                    "--advertise-client-urls",
                    &client,
                ])
                .arg("--data-dir")
                .arg(dir.join(name))
                .stdout(Stdio::null())
                .stderr(log)
                .spawn()
                .with_context(|| format!("cannot start {}", program.display()))?;
            etcd.children.push(child);
            etcd.ports.push(port);
        }
        Ok(etcd)
    }

    /// Waits for a leader and returns its client port.
    async fn leader(&self) -> anyhow::Result<u16> {
        let start = Instant::now();
        loop {
            for &port in &self.ports {
                if let Ok(true) = leads(port).await {
                    return Ok(port);
                }
            }
            ensure!(
                start.elapsed() < Duration::from_secs(30),
                "etcd has no leader"
            );
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    }
}

/// A client with its own connection.
#[derive(Clone)]
struct Client {
    requests: SendRequest<Bytes>,
    authority: String,
}

impl Client {
    async fn connect(port: u16) -> anyhow::Result<Self> {
        let stream = tokio::net::TcpStream::connect(("127.0.0.1", port)).await?;
        stream.set_nodelay(true)?;
        let (requests, connection) = h2::client::handshake(stream).await?;
        tokio::spawn(connection);
        Ok(Self {
            requests,
            authority: format!("127.0.0.1:{port}"),
        })
    }

    async fn call(&mut self, method: &str, message: &[u8]) -> anyhow::Result<Vec<u8>> {
        let request = Request::builder()
            .version(Version::HTTP_2)
            .method(Method::POST)
            .uri(format!("http://{}/etcdserverpb.{method}", self.authority))
            .header("content-type", "application/grpc")
            .header("te", "trailers")
            .body(())?;
        let mut frame = vec![0];
        frame.extend(u32::try_from(message.len())?.to_be_bytes());
        frame.extend(message);
        let mut requests = self.requests.clone().ready().await?;
        let (response, mut body) = requests.send_request(request, false)?;
        body.send_data(frame.into(), true)?;
        let mut answer = response.await?.into_body();
        let mut bytes = Vec::new();
        while let Some(data) = answer.data().await {
            let data = data?;
            answer.flow_control().release_capacity(data.len())?;
            bytes.extend(data);
        }
        let trailers = answer.trailers().await?.context("etcd says no status")?;
        let status = trailers.get("grpc-status").context("etcd says no status")?;
        ensure!(status == "0", "etcd refuses: {trailers:?}");
        Ok(bytes.get(5..).context("etcd says nothing")?.to_vec())
    }
}

/// Encodes a length-delimited protobuf field, shorter than 2 MiB.
fn field(number: u8, bytes: &[u8], out: &mut Vec<u8>) {
    out.push(number << 3 | 2);
    let mut left = bytes.len();
    while left > 0x7f {
        out.push(u8::try_from(left & 0x7f).unwrap_or(0) | 0x80);
        left >>= 7;
    }
    out.push(u8::try_from(left).unwrap_or(0));
    out.extend(bytes);
}

/// Decodes the varint and length-delimited fields of a protobuf message as (field number, value,
/// bytes).
fn fields(mut message: &[u8]) -> anyhow::Result<Vec<(u64, u64, &[u8])>> {
    let mut found = Vec::new();
    while !message.is_empty() {
        let key = varint(&mut message)?;
        let value = varint(&mut message)?;
        let bytes = match key & 7 {
            0 => &[],
            2 => {
                let (bytes, rest) = message
                    .split_at_checked(usize::try_from(value)?)
                    .context("cut off")?;
                message = rest;
                bytes
            }
            kind => bail!("etcd sends a field of kind {kind}"),
        };
        found.push((key >> 3, value, bytes));
    }
    Ok(found)
}

fn varint(message: &mut &[u8]) -> anyhow::Result<u64> {
    let mut value = 0;
    for shift in (0..64).step_by(7) {
        let (&byte, rest) = message.split_first().context("cut off")?;
        *message = rest;
        value |= u64::from(byte & 0x7f) << shift;
        if byte < 0x80 {
            return Ok(value);
        }
    }
    bail!("a number without end")
}

/// Whether the member at `port` is the leader. Compares the member's own id, in the response
/// header, with the leader's id, in field 4.
async fn leads(port: u16) -> anyhow::Result<bool> {
    let status = Client::connect(port)
        .await?
        .call("Maintenance/Status", &[])
        .await?;
    let status = fields(&status)?;
    let header = status
        .iter()
        .find(|field| field.0 == 1)
        .context("no header")?;
    let header = fields(header.2)?;
    let own = header
        .iter()
        .find(|field| field.0 == 2)
        .map(|field| field.1);
    let leader = status
        .iter()
        .find(|field| field.0 == 4)
        .map(|field| field.1);
    Ok(own.is_some() && own == leader)
}

async fn write(client: &mut Client, number: u64, turn: u64) -> anyhow::Result<()> {
    let mut put = Vec::with_capacity(300);
    field(1, format!("note-{number}").as_bytes(), &mut put);
    field(2, format!("{turn:0256}").as_bytes(), &mut put);
    client.call("KV/Put", &put).await?;
    Ok(())
}

async fn read(client: &mut Client, number: u64) -> anyhow::Result<()> {
    let mut range = Vec::new();
    field(1, format!("note-{number}").as_bytes(), &mut range);
    let answer = client.call("KV/Range", &range).await?;
    ensure!(answer.len() > 256, "the note is gone");
    Ok(())
}

async fn load(
    port: u16,
    reads: bool,
    clients: u64,
    run: Duration,
) -> anyhow::Result<Vec<Duration>> {
    let mut all = Vec::new();
    for _ in 0..clients {
        all.push(Client::connect(port).await?);
    }
    let end = Instant::now() + run;
    let tasks: Vec<_> = (0..)
        .zip(all)
        .map(|(number, mut client)| {
            tokio::spawn(async move {
                let mut took = Vec::new();
                let mut turn = 0;
                while Instant::now() < end {
                    let start = Instant::now();
                    if reads {
                        read(&mut client, number).await?;
                    } else {
                        write(&mut client, number, turn).await?;
                    }
                    took.push(start.elapsed());
                    turn += 1;
                }
                anyhow::Ok(took)
            })
        })
        .collect();
    let mut took = Vec::new();
    for task in tasks {
        took.extend(task.await??);
    }
    Ok(took)
}

#[tokio::main]
pub(crate) async fn measure(
    program: &Path,
    dir: &Path,
    secs: u64,
    table: &mut Table,
) -> anyhow::Result<()> {
    let etcd = Etcd::start(program, dir)?;
    let leader = etcd.leader().await?;
    let run = Duration::from_secs(secs);
    for (what, reads, clients) in [
        (stats::WRITES_1, false, 1),
        (stats::WRITES_64, false, 64),
        (stats::READS_1, true, 1),
        (stats::READS_64, true, 64),
    ] {
        load(leader, reads, clients, run / 4).await?;
        let took = load(leader, reads, clients, run).await?;
        table.record(what, "etcd", &Measurement::of(took, run)?);
    }
    Ok(())
}
