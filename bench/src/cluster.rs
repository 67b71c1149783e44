//! Runs a cluster of real nodes at the two ends of an emulated link.

use std::fmt::Write as _;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Child, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context, ensure};

use crate::inside;
use crate::link::{FAR, FAR_NAMESPACE, FIRST_QUIC_PORT, NEAR, NEAR_NAMESPACE};

const FIRST_HTTP_PORT: u16 = 8_080;

/// A node of the cluster. Its site is `near` or `far`.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Member {
    pub(crate) is_near: bool,
    pub(crate) role: &'static str,
}

impl Member {
    /// Its site, namespace and IP address.
    const fn location(self) -> (&'static str, &'static str, &'static str) {
        if self.is_near {
            ("near", NEAR_NAMESPACE, NEAR)
        } else {
            ("far", FAR_NAMESPACE, FAR)
        }
    }
}

/// The nodes are numbered from 0, render nothing, and are killed when this is dropped.
pub(crate) struct Cluster {
    program: PathBuf,
    members: Vec<Member>,
    children: Vec<Child>,
    folder: tempfile::TempDir,
}

impl Cluster {
    /// Starts the nodes, with one copy of each original.
    pub(crate) fn start(program: &Path, members: &[Member]) -> anyhow::Result<Self> {
        let mut cluster = Self {
            program: program.to_owned(),
            members: members.to_vec(),
            children: Vec::new(),
            folder: tempfile::tempdir_in(std::env::current_dir()?)?,
        };
        fs::create_dir(cluster.folder.path().join("origin"))?;
        let config = cluster.write_config(1, "")?;
        let init = ["cluster", "init", "--config", &config, "--node", "n0"];
        cluster.run(NEAR_NAMESPACE, &init)?;
        for (node, member) in members.iter().enumerate() {
            let mut serve = inside(member.location().1, program);
            serve.args(["serve", "--config", &config, "--node", &format!("n{node}")]);
            if node > 0 {
                let token = cluster.cli(0, &["tokens", "create", "--role", member.role])?;
                serve.env("REELMESH_JOIN_TOKEN", token.trim());
            }
            let log = cluster.folder.path().join(format!("n{node}.log"));
            serve.stdout(Stdio::null()).stderr(File::create(&log)?);
            cluster.children.push(serve.spawn()?);
            let is_up = || Ok(cluster.cli(node, &["ls", "--json"]).is_ok());
            wait_until("a node to start", Duration::from_mins(1), is_up)
                .with_context(|| fs::read_to_string(&log).unwrap_or_default())?;
        }
        cluster.apply(1, "")?;
        Ok(cluster)
    }

    fn write_config(&self, copies: u32, rest: &str) -> anyhow::Result<String> {
        let folder = self.folder.path().display();
        let mut text = format!(
            "[auth]\nrequire_token = false\n[cluster]\ncopies = {copies}\n[origin]\nurl = \"file://{folder}/origin\"\nshared = true\n"
        );
        for (node, member) in (0..).zip(&self.members) {
            let (site, _, address) = member.location();
            writeln!(
                text,
                "[[node]]\nname = \"n{node}\"\nsite = \"{site}\"\nrole = \"{}\"\nslots = 0\n\
                 http = \"0.0.0.0:{}\"\nquic = \"{address}:{}\"\ncertificate = \"\"\ndata_dir = \"{folder}/n{node}\"",
                member.role,
                FIRST_HTTP_PORT + node,
                FIRST_QUIC_PORT + node,
            )?;
        }
        let path = format!("{folder}/cluster.toml");
        fs::write(&path, text + rest)?;
        Ok(path)
    }

    /// Applies the number of copies, and the further sections in `rest`.
    pub(crate) fn apply(&self, copies: u32, rest: &str) -> anyhow::Result<()> {
        let config = self.write_config(copies, rest)?;
        self.cli(0, &["apply", &config]).map(drop)
    }

    fn run(&self, namespace: &str, words: &[&str]) -> anyhow::Result<String> {
        let output = inside(namespace, &self.program).args(words).output()?;
        let error = String::from_utf8_lossy(&output.stderr);
        ensure!(output.status.success(), "reelmesh {}: {error}", words[0]);
        Ok(String::from_utf8(output.stdout)?)
    }

    /// Runs a command on the machine of `node`.
    fn cli(&self, node: usize, words: &[&str]) -> anyhow::Result<String> {
        let url = format!("http://127.0.0.1:{}", usize::from(FIRST_HTTP_PORT) + node);
        let words = [words, &["--server", &url]].concat();
        self.run(self.members[node].location().1, &words)
    }

    /// Uploads a file from `namespace` to `node`.
    pub(crate) fn upload(&self, namespace: &str, node: usize, path: &Path) -> anyhow::Result<()> {
        let address = self.members[node].location().2;
        let url = format!("http://{address}:{}", usize::from(FIRST_HTTP_PORT) + node);
        let path = path.to_str().context("the path is not UTF-8")?;
        self.run(namespace, &["upload", "--server", &url, path])
            .map(drop)
    }

    /// The Raft term of `node`.
    pub(crate) fn term(&self, node: usize) -> anyhow::Result<u64> {
        let port = usize::from(FIRST_HTTP_PORT) + node;
        let url = format!("http://127.0.0.1:{port}/metrics");
        let mut curl = inside(self.members[node].location().1, Path::new("curl"));
        let output = curl.args(["-fsS", "--noproxy", "*", &url]).output()?;
        let metrics = String::from_utf8(output.stdout)?;
        let term = metrics
            .lines()
            .find_map(|line| line.strip_prefix("reelmesh_raft_term "));
        Ok(term
            .context("cannot read the Raft term with curl")?
            .parse()?)
    }

    /// Whether `node` has begun to fetch an original.
    pub(crate) fn is_fetching(&self, node: usize) -> bool {
        let incoming = self.folder.path().join(format!("n{node}/blobs/incoming"));
        fs::read_dir(incoming).is_ok_and(|mut files| files.next().is_some())
    }

    /// Whether `node` stores a verified original of this size.
    pub(crate) fn has_original(&self, node: usize, size_bytes: u64) -> anyhow::Result<bool> {
        for folder in fs::read_dir(self.folder.path().join(format!("n{node}/blobs")))? {
            let folder = folder?;
            // The store's folders are named after the first two digits of the hash.
            if folder.file_name().len() != 2 {
                continue;
            }
            let mut files = fs::read_dir(folder.path())?.flatten();
            if files.any(|file| file.metadata().is_ok_and(|it| it.len() == size_bytes)) {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        for child in &mut self.children {
            drop(child.kill());
            drop(child.wait());
        }
    }
}

/// Polls until `is_done` returns true.
pub(crate) fn wait_until(
    what: &str,
    timeout: Duration,
    is_done: impl Fn() -> anyhow::Result<bool>,
) -> anyhow::Result<()> {
    let start = Instant::now();
    while !is_done()? {
        ensure!(start.elapsed() < timeout, "timed out waiting for {what}");
        std::thread::sleep(Duration::from_millis(20));
    }
    Ok(())
}
