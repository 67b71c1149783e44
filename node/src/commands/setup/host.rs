//! The machine that `reelmesh setup` changes: its files, its addresses and the service's user.

use std::collections::BTreeMap;
use std::fs::{self, File, OpenOptions, Permissions};
use std::io::{self, Write as _};
use std::net::{IpAddr, ToSocketAddrs as _, UdpSocket};
use std::os::unix::fs::{MetadataExt as _, OpenOptionsExt as _, PermissionsExt as _};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use node_base::config::Config;
use node_base::text_file;
use node_cli::Error;
use rustix::fs::Mode;
use rustix::process::{geteuid, umask};
use tempfile::NamedTempFile;

use super::file::{self, Machine};
use super::plan::{Data, State};
use super::{failed, usage};
use crate::commands::doctor::{CONFIG, DATA_DIR, VARIABLES, variables_of};

pub(super) const NODE: &str = "REELMESH_NODE";

const FOLDER: &str = "/etc/reelmesh";
/// Holds [`State::pending`].
const PENDING: &str = "/etc/reelmesh/setup-pending";
pub(super) const FSTAB: &str = "/etc/fstab";
const BINARY: &str = "/usr/bin/reelmesh";
/// The `PATH` of a systemd service.
const PATH: &str = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

pub(super) struct Host {
    pub(super) config: PathBuf,
    pub(super) data_dir: PathBuf,
    /// The service's environment, which includes credentials.
    variables: BTreeMap<String, String>,
    /// The lines that the environment file doesn't have yet.
    unsaved: String,
    _lock: File,
}

impl Host {
    pub(super) fn open() -> Result<Self, Error> {
        if !Path::new(BINARY).exists() || !Path::new("/run/systemd/system").exists() {
            return Err(usage("setup needs the Reelmesh package and systemd")
                .hint("install the package, or create a cluster with `reelmesh cluster init`"));
        }
        if !geteuid().is_root() {
            return Err(usage("setup must run as root").hint("run the command with sudo"));
        }
        // With a stricter mask, the service couldn't read its configuration.
        umask(Mode::WGRP | Mode::WOTH);

        let lock = fs::create_dir_all(FOLDER).and_then(|()| File::open(FOLDER));
        let lock = lock.map_err(|error| cannot("open", Path::new(FOLDER), &error))?;
        lock.try_lock().map_err(|error| {
            failed(format!("cannot lock {FOLDER}: {error}"))
                .hint("wait for the other `reelmesh setup` to finish")
        })?;

        let text = read(Path::new(VARIABLES))?.unwrap_or_default();
        let variables: BTreeMap<String, String> =
            [("REELMESH_CONFIG", CONFIG), ("REELMESH_DATA_DIR", DATA_DIR)]
                .into_iter()
                .chain(variables_of(&text).filter(|(_, value)| !value.is_empty()))
                .map(|(name, value)| (name.to_owned(), value.to_owned()))
                .collect();

        // A relative path starts at the service's working directory.
        Ok(Self {
            config: Path::new(DATA_DIR).join(&variables["REELMESH_CONFIG"]),
            data_dir: Path::new(DATA_DIR).join(&variables["REELMESH_DATA_DIR"]),
            variables,
            unsaved: String::new(),
            _lock: lock,
        })
    }

    pub(super) fn state(&self) -> Result<State, Error> {
        let has = |name: &str| {
            let path = self.data_dir.join(name);
            path.try_exists()
                .map_err(|error| cannot("read", &path, &error))
        };
        let data = if has("tls/node.pem")? {
            Data::Member
        } else if has("raft")? || has("blobs")? {
            Data::Orphaned
        } else {
            Data::Empty
        };

        let is_edited = !file::is_unedited(&self.config_text()?);
        Ok(State {
            config: is_edited.then(|| load(&self.config)).transpose()?,
            data,
            pending: read(Path::new(PENDING))?,
        })
    }

    pub(super) fn config_text(&self) -> Result<String, Error> {
        Ok(read(&self.config)?.unwrap_or_default())
    }

    pub(super) fn variable(&self, name: &str) -> Option<&str> {
        self.variables.get(name).map(String::as_str)
    }

    /// Adds a variable to the service's environment, unless it is already set.
    pub(super) fn set_default(&mut self, name: &str, value: &str) -> Result<(), Error> {
        if self.variable(name).is_none() && !value.is_empty() {
            self.unsaved.push_str(&file::variable(name, value)?);
            self.variables.insert(name.to_owned(), value.to_owned());
        }
        Ok(())
    }

    /// Marks the setup as unfinished, and saves the configuration and the new variables.
    pub(super) fn save(&self, draft: &Draft, admin: &str) -> Result<(), Error> {
        let current = self.config_text()?;
        if current != draft.text && !file::is_unedited(&current) {
            return Err(failed(format!(
                "{} was edited during the checks",
                self.config.display()
            ))
            .hint("run the command again"));
        }

        replace(Path::new(PENDING), admin, 0o600)?;
        if current != draft.text {
            // The purge command can contain a CDN's credentials.
            if draft.config.delivery.purge_command.is_empty() {
                replace(&self.config, &draft.text, 0o644)?;
            } else {
                replace(&self.config, &draft.text, 0o400)?;
                give_to_service(&self.config)?;
            }
        }
        self.save_variables()
    }

    pub(super) fn save_variables(&self) -> Result<(), Error> {
        if self.unsaved.is_empty() {
            return Ok(());
        }

        let path = Path::new(VARIABLES);
        if path.exists() {
            fs::set_permissions(path, Permissions::from_mode(0o600))
                .map_err(|error| cannot("restrict access to", path, &error))?;
        }
        append(path, &self.unsaved)
    }

    /// The installed binary, with the service's user and environment.
    pub(super) fn reelmesh(&self) -> Command {
        let mut command = as_service(BINARY);
        command
            .envs(&self.variables)
            .env("REELMESH_CONFIG", &self.config)
            .env("REELMESH_DATA_DIR", &self.data_dir);
        command
    }
}

/// A valid configuration in a temporary file that the service's user can read.
pub(super) struct Draft {
    pub(super) config: Config,
    text: String,
    file: NamedTempFile,
}

impl Draft {
    pub(super) fn new(text: String) -> Result<Self, Error> {
        // Root's TMPDIR can be private.
        let folder = Path::new("/run");
        let unwritable = |error: io::Error| cannot("write to", folder, &error);
        let mut file = NamedTempFile::new_in(folder).map_err(unwritable)?;
        file.write_all(text.as_bytes()).map_err(unwritable)?;

        let config = load(file.path())?;
        give_to_service(file.path())?;
        Ok(Self { config, text, file })
    }

    pub(super) fn path(&self) -> &Path {
        self.file.path()
    }
}

/// Refuses a folder at or below a mount point that `fstab` lists, but that isn't mounted.
pub(super) fn check_mounted(path: &Path, fstab: &str) -> Result<(), Error> {
    let is_in = |table: &[&str], folder: &Path| {
        let mut findmnt = Command::new("findmnt");
        findmnt.args(table).arg("--mountpoint").arg(folder);
        findmnt.output().is_ok_and(|it| it.status.success())
    };

    // A missing folder has no real path.
    let path = path.canonicalize().unwrap_or_else(|_| path.to_owned());
    for folder in path.ancestors() {
        if is_in(&["--fstab", "--tab-file", fstab], folder) && !is_in(&[], folder) {
            let shown = folder.display();
            return Err(
                failed(format!("{shown} is in {fstab}, but is not mounted")).hint(format!(
                    "run `sudo mount {shown}`, and run the command again"
                )),
            );
        }
    }
    Ok(())
}

/// Refuses a share that is unmounted or missing. A new folder might exist only on this machine.
pub(super) fn check_share(path: &Path, fstab: &str) -> Result<(), Error> {
    check_mounted(path, fstab)?;
    if matches!(path.try_exists(), Ok(false)) {
        return Err(failed(format!(
            "the shared folder {} does not exist",
            path.display()
        ))
        .hint("mount the share, or create the folder on it, and run the command again"));
    }
    Ok(())
}

/// Makes a folder writable for the service, if it is missing, or is empty and belongs to root.
///
/// With `needs_mount`, a folder on a system partition stays unchanged, because it is probably a
/// bare mount point.
pub(super) fn prepare_folder(path: &Path, needs_mount: bool) -> Result<(), Error> {
    check_mounted(path, FSTAB)?;

    let succeeds = |command: &mut Command| {
        command
            .arg(path)
            .output()
            .is_ok_and(|it| it.status.success())
    };
    let is_writable = || succeeds(as_service("test").arg("-w"));
    if is_writable() {
        return Ok(());
    }

    let shown = path.display();
    let existing = path.ancestors().find(|it| it.exists()).unwrap_or(path);
    let mut findmnt = Command::new("findmnt");
    findmnt
        .args(["--noheadings", "--output=TARGET", "--target"])
        .arg(existing);
    if needs_mount
        && output(&mut findmnt, "list the mounts")?
            .lines()
            .all(|target| matches!(target, "/" | "/var"))
    {
        return Err(failed(format!(
            "the service cannot write to {shown}, and nothing is mounted there"
        ))
        .hint("mount the share or the disk, and run the command again")
        .hint(format!(
            "to use the system disk, run `sudo install -d -o reelmesh -g reelmesh {shown}`"
        )));
    }

    // A file server can refuse either user. The last check reports all failures.
    if !succeeds(as_service("mkdir").arg("--mode=750")) {
        succeeds(Command::new("mkdir").arg("--mode=750"));
    }
    let is_empty = fs::read_dir(path).is_ok_and(|mut entries| {
        entries.all(|entry| entry.is_ok_and(|it| it.file_name() == "lost+found"))
    });
    if is_empty && fs::metadata(path).is_ok_and(|folder| folder.uid() == 0) {
        drop(give_to_service(path));
    }
    if is_writable() {
        return Ok(());
    }

    let id = output(
        Command::new("id").args(["-u", "reelmesh"]),
        "find the service's user",
    )?;
    Err(failed(format!("the user reelmesh cannot write to {shown}")).hint(format!(
        "create the folder and make user ID {id} its owner; for a share, do that on the file server"
    )))
}

pub(super) fn start_service() -> Result<(), Error> {
    let mut command = Command::new("systemctl");
    output(
        command.args(["enable", "--now", "reelmesh"]),
        "start the service",
    )
    .map(drop)
    .map_err(|error| error.hint("fix that, and run `sudo reelmesh setup` again"))
}

pub(super) fn mark_finished() -> Result<(), Error> {
    let path = Path::new(PENDING);
    fs::remove_file(path)
        .and_then(|()| durable::sync_parent(path))
        .map_err(|error| cannot("remove", path, &error))
}

pub(super) fn resolve(host: &str) -> Result<Vec<IpAddr>, Error> {
    let found = (host, 0_u16).to_socket_addrs().map_err(|error| {
        usage(format!("cannot resolve {host}: {error}"))
            .hint("correct the name, add it to DNS, or use the IP address")
    })?;
    Ok(found.map(|address| address.ip()).collect())
}

pub(in crate::commands) fn is_local(host: &str) -> bool {
    resolve(host).is_ok_and(|found| found.into_iter().any(|ip| UdpSocket::bind((ip, 0)).is_ok()))
}

/// Whether any of the machines has an IPv6 address. Fails if a name doesn't resolve.
pub(super) fn needs_ipv6(machines: &[Machine]) -> Result<bool, Error> {
    let mut is_needed = false;
    for machine in machines {
        for address in resolve(&machine.host)? {
            if let IpAddr::V6(ip) = address {
                is_needed |= !ip.is_loopback() && !ip.is_unicast_link_local();
            }
        }
    }
    Ok(is_needed)
}

/// Runs a command and returns its output. `purpose` completes the message "cannot …".
pub(super) fn output(command: &mut Command, purpose: &str) -> Result<String, Error> {
    let result = command.output().map_err(|error| {
        failed(format!(
            "cannot {purpose}: {}: {error}",
            command.get_program().display()
        ))
    })?;
    if result.status.success() {
        return Ok(String::from_utf8_lossy(&result.stdout).trim().to_owned());
    }

    let why = String::from_utf8_lossy(&result.stderr);
    Err(failed(format!(
        "cannot {purpose}: {}",
        why.trim().trim_start_matches("error: ")
    )))
}

/// Replaces the text of an existing file atomically, and keeps its owner and permissions.
pub(super) fn rewrite(path: &Path, text: &str) -> Result<(), Error> {
    let write = || -> io::Result<()> {
        let path = path.canonicalize()?;
        let before = path.metadata()?;

        let mut file = NamedTempFile::new_in(path.parent().unwrap_or(&path))?;
        file.write_all(text.as_bytes())?;
        std::os::unix::fs::fchown(file.as_file(), Some(before.uid()), Some(before.gid()))?;
        file.as_file().set_permissions(before.permissions())?;
        file.as_file().sync_all()?;
        file.persist(&path)?;
        durable::sync_parent(&path)
    };
    write().map_err(|error| cannot("write", path, &error))
}

/// Appends lines in place, which keeps the file's owner, mode and links. A new file is private.
pub(super) fn append(path: &Path, lines: &str) -> Result<(), Error> {
    // An unreadable file is reported below.
    if fs::read(path).is_ok_and(|bytes| bytes.contains(&0)) {
        let error = io::Error::other("it isn't UTF-8 text; save the file as UTF-8");
        return Err(cannot("add lines to", path, &error));
    }

    let before = read(path)?.unwrap_or_default();
    let separator = if before.is_empty() || before.ends_with('\n') {
        ""
    } else {
        "\n"
    };

    let write = || -> io::Result<()> {
        let mut file = OpenOptions::new()
            .create(true)
            .append(true)
            .mode(0o600)
            .open(path)?;
        let length = file.metadata()?.len();
        if let Err(error) = file.write_all(format!("{separator}{lines}").as_bytes()) {
            // A full disk must not leave half a line.
            file.set_len(length)?;
            return Err(error);
        }
        durable::sync_file(&file)?;
        durable::sync_parent(path)
    };
    write().map_err(|error| cannot("write", path, &error))
}

fn as_service(program: &str) -> Command {
    let mut command = Command::new("setpriv");
    command
        .args([
            "--reuid=reelmesh",
            "--regid=reelmesh",
            "--init-groups",
            "--",
            program,
        ])
        .env_clear()
        .envs([("PATH", PATH), ("HOME", DATA_DIR)])
        .current_dir("/")
        .stdin(Stdio::null());
    command
}

/// Never follows a link, which a user of the share could have placed there.
fn give_to_service(path: &Path) -> Result<(), Error> {
    // A trailing slash would follow it too.
    let path: PathBuf = path.components().collect();
    let mut command = Command::new("chown");
    command.args(["--no-dereference", "reelmesh:"]).arg(path);
    output(&mut command, "give a file to the service's user").map(drop)
}

fn load(path: &Path) -> Result<Config, Error> {
    Config::load(Some(path)).map_err(|error| usage(error.to_string()))
}

fn read(path: &Path) -> Result<Option<String>, Error> {
    match text_file::read(path) {
        Ok(text) => Ok(Some(text)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(cannot("read", path, &error)),
    }
}

fn replace(path: &Path, text: &str, mode: u32) -> Result<(), Error> {
    durable::replace(path, text.as_bytes(), mode).map_err(|error| cannot("write", path, &error))
}

fn cannot(verb: &str, path: &Path, error: &io::Error) -> Error {
    failed(format!("cannot {verb} {}: {error}", path.display()))
        .hint("fix that, and run the command again")
}
