//! The Unix socket over which the CLI reaches a node on the same machine.
//!
//! Only root and the node's own user can open it, so requests over it need no token. The CLI finds
//! out which user listens on the HTTP port, and trusts a socket only if that user owns it.

use std::fs::{self, DirBuilder, Permissions};
use std::io::{self, BufRead as _};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::os::unix::fs::{
    DirBuilderExt as _, FileTypeExt as _, MetadataExt as _, PermissionsExt as _,
};
use std::os::unix::net::UnixStream as StdStream;
use std::path::{Path, PathBuf};

use parking_lot::Mutex;
use rustix::process::geteuid;
use tokio::net::{UnixListener, UnixStream};
use tracing::debug;

/// User id of root.
const ROOT: u32 = 0;

/// State of a listening socket in `/proc/net/tcp`.
const LISTENS: &str = "0A";

/// Folders for the socket of a node that runs as `user`, in order of preference. The names are
/// short because the path of a socket has at most 107 bytes.
pub fn folders(user: u32) -> [PathBuf; 2] {
    [
        // Created by root or by the unit file: `RuntimeDirectory=reelmesh`.
        PathBuf::from("/run/reelmesh"),
        PathBuf::from(format!("/tmp/reelmesh-{user}")),
    ]
}

/// The folders of [`folders`] for every user that has one.
pub fn folders_of_all_users() -> Vec<PathBuf> {
    let entries = fs::read_dir("/tmp").into_iter().flatten().flatten();
    let users = entries.filter_map(|entry| {
        let name = entry.file_name();
        name.to_str()?
            .strip_prefix("reelmesh-")?
            .parse::<u32>()
            .ok()
    });
    let mut all: Vec<PathBuf> = users.chain([ROOT]).flat_map(folders).collect();
    all.sort_unstable();
    all.dedup();
    all
}

/// File name for a node that listens at `http`. Nodes may share a port on different addresses.
fn name(http: SocketAddr) -> String {
    let (ip, port) = (http.ip(), http.port());
    if is_usual(ip) {
        format!("{port}.sock")
    } else {
        format!("{ip}-{port}.sock")
    }
}

fn is_usual(ip: IpAddr) -> bool {
    ip.is_unspecified() || ip == Ipv4Addr::LOCALHOST || ip == Ipv6Addr::LOCALHOST
}

/// The socket of this node; its file is removed on drop.
#[derive(Debug)]
pub struct Socket {
    listener: UnixListener,
    path: PathBuf,
}

impl Socket {
    /// Creates the socket of the node that listens at `http`.
    ///
    /// # Errors
    /// No folder can be used; the error is that of the last one.
    pub fn open(http: SocketAddr) -> io::Result<Self> {
        Self::open_in(&folders(geteuid().as_raw()), http)
    }

    fn open_in(folders: &[PathBuf], http: SocketAddr) -> io::Result<Self> {
        let mut failed = io::Error::from(io::ErrorKind::NotFound);
        for folder in folders {
            match own(folder).and_then(|()| Self::listen(folder.join(name(http)))) {
                Ok(socket) => return Ok(socket),
                Err(error) => {
                    let text = format!("{}: {error}", folder.display());
                    failed = io::Error::new(error.kind(), text);
                }
            }
        }
        Err(failed)
    }

    fn listen(path: PathBuf) -> io::Result<Self> {
        // This process holds the HTTP port. So a socket that accepts connections belongs to a node
        // in another network namespace, and one that does not was left behind by a killed node.
        if StdStream::connect(&path).is_ok() {
            return Err(io::ErrorKind::AddrInUse.into());
        }
        match fs::remove_file(&path) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
            _ => {}
        }
        let listener = UnixListener::bind(&path)?;
        fs::set_permissions(&path, Permissions::from_mode(0o600))?;
        Ok(Self { listener, path })
    }

    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Accepts the next connection from root or this node's own user.
    ///
    /// # Errors
    /// The system cannot accept another connection.
    pub async fn accept(&self) -> io::Result<UnixStream> {
        loop {
            let (stream, _) = self.listener.accept().await?;
            let user = stream.peer_cred()?.uid();
            if user == ROOT || user == geteuid().as_raw() {
                return Ok(stream);
            }
            debug!(user, "refused a connection from another user");
        }
    }
}

impl Drop for Socket {
    fn drop(&mut self) {
        if let Err(error) = fs::remove_file(&self.path) {
            debug!(path = %self.path.display(), %error, "cannot remove the socket file");
        }
    }
}

/// Creates `folder` for this user alone, or restricts its permissions. Fails if another user owns
/// it.
pub fn own(folder: &Path) -> io::Result<()> {
    match DirBuilder::new().mode(0o700).create(folder) {
        Err(error) if error.kind() != io::ErrorKind::AlreadyExists => return Err(error),
        _ => {}
    }
    let found = fs::symlink_metadata(folder)?;
    if !found.is_dir() || found.uid() != geteuid().as_raw() {
        let text = "it belongs to another user; remove it";
        return Err(io::Error::new(io::ErrorKind::PermissionDenied, text));
    }
    if found.mode() & 0o777 != 0o700 {
        fs::set_permissions(folder, Permissions::from_mode(0o700))?;
    }
    Ok(())
}

/// Finds the socket of the node that listens on this machine at one of `addresses`. Returns `None`
/// if there is no such node, if it has no socket, or if the socket cannot be used or trusted.
///
/// Must be called within a Tokio runtime.
pub fn find(addresses: &[SocketAddr]) -> Option<PathBuf> {
    static LAST_FOUND: Mutex<Option<Listener>> = Mutex::new(None);

    let mut last_found = LAST_FOUND.lock();
    find_in(addresses, folders, &mut last_found)
}

/// Tries the listener that was `last_found` first, because a command can create several clients,
/// and the kernel needs about 10 ms for each of its socket tables. It passes the same checks again.
fn find_in<F>(
    addresses: &[SocketAddr],
    folders: impl Fn(u32) -> F,
    last_found: &mut Option<Listener>,
) -> Option<PathBuf>
where
    F: IntoIterator<Item = PathBuf>,
{
    let me = geteuid().as_raw();
    let known = last_found.filter(|listener| listener.takes_any(addresses));

    let (listener, path) = known
        .into_iter()
        .chain(listeners(addresses))
        .filter(|listener| me == ROOT || me == listener.user)
        .find_map(|listener| {
            let mut paths = folders(listener.user)
                .into_iter()
                .map(|folder| folder.join(name(listener.address)));
            let path = paths.find(|path| listener.owns(path).unwrap_or(false))?;
            Some((listener, path))
        })?;

    *last_found = Some(listener);
    Some(path)
}

/// A listening TCP socket on this machine.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Listener {
    address: SocketAddr,
    user: u32,
    inode: u64,
}

impl Listener {
    /// Parses a line of `/proc/net/tcp` or `tcp6` (`proc_net_tcp` in the kernel's documentation).
    fn parse(line: &str) -> Option<Self> {
        let fields: Vec<&str> = line.split_ascii_whitespace().collect();
        if *fields.get(3)? != LISTENS {
            return None;
        }
        let (ip, port) = fields[1].split_once(':')?;
        // The kernel prints each word of the address as a native integer, although it is in network
        // byte order.
        let word = |at: usize| {
            let word = u32::from_str_radix(ip.get(at..at + 8)?, 16).ok()?;
            Some(word.to_ne_bytes())
        };
        let ip = if ip.len() == 8 {
            IpAddr::from(word(0)?)
        } else {
            let words = [word(0)?, word(8)?, word(16)?, word(24)?];
            IpAddr::from(<[u8; 16]>::try_from(words.concat()).ok()?)
        };
        Some(Self {
            address: SocketAddr::new(ip, u16::from_str_radix(port, 16).ok()?),
            user: fields.get(7)?.parse().ok()?,
            inode: fields.get(9)?.parse().ok()?,
        })
    }

    fn takes_any(&self, addresses: &[SocketAddr]) -> bool {
        addresses.iter().any(|address| self.takes(*address))
    }

    /// Whether connections to `address` reach this socket.
    fn takes(&self, address: SocketAddr) -> bool {
        let is_all = self.address.ip().is_unspecified() && address.ip().is_loopback();
        self.address.port() == address.port() && (is_all || self.address.ip() == address.ip())
    }

    /// Whether the socket at `path` belongs to the process that has this TCP socket.
    fn owns(&self, path: &Path) -> io::Result<bool> {
        let folder = path.parent().map(fs::symlink_metadata).transpose()?;
        let is_safe = folder
            .is_some_and(|it| it.is_dir() && it.uid() == self.user && it.mode() & 0o777 == 0o700);
        let file = fs::symlink_metadata(path)?;
        if !is_safe || !file.file_type().is_socket() || file.uid() != self.user {
            return Ok(false);
        }
        let stream = StdStream::connect(path)?;
        stream.set_nonblocking(true)?;
        let other = UnixStream::from_std(stream)?.peer_cred()?;
        let is_here = other.pid().is_some_and(|process| self.is_held_by(process));
        Ok(other.uid() == self.user && is_here)
    }

    /// Whether `process` has this TCP socket: a node in another network namespace may have the same
    /// address. If the process cannot be inspected, only its user is checked.
    fn is_held_by(&self, process: i32) -> bool {
        let expected = format!("socket:[{}]", self.inode);
        match fs::read_dir(format!("/proc/{process}/fd")) {
            Ok(files) => files
                .flatten()
                .filter_map(|file| fs::read_link(file.path()).ok())
                .any(|target| target.as_os_str() == expected.as_str()),
            Err(error) => error.kind() == io::ErrorKind::PermissionDenied,
        }
    }
}

/// The TCP sockets that listen on this machine at `addresses`. A table is read only if it is reached.
fn listeners(addresses: &[SocketAddr]) -> impl Iterator<Item = Listener> {
    ["/proc/net/tcp", "/proc/net/tcp6"]
        .into_iter()
        .filter(|_| !addresses.is_empty())
        .filter_map(|table| fs::File::open(table).ok())
        .flat_map(|table| io::BufReader::new(table).lines().map_while(Result::ok))
        .filter_map(|line| Listener::parse(&line))
        .filter(|listener| listener.takes_any(addresses))
}

#[cfg(test)]
mod tests {
    use std::net::TcpListener;

    use super::*;

    /// A folder of this user, a TCP port, and the node's socket.
    fn node(folder: &Path) -> (TcpListener, SocketAddr, Socket) {
        let http = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = http.local_addr().unwrap();
        let socket = Socket::open_in(&[folder.to_owned()], address).unwrap();
        (http, address, socket)
    }

    fn find_at(address: SocketAddr, folder: &Path) -> Option<PathBuf> {
        find_in(&[address], |_| [folder.to_owned()], &mut None)
    }

    #[tokio::test]
    async fn a_remembered_listener_is_checked_again() {
        let dir = tempfile::tempdir().unwrap();
        let (http, address, socket) = node(dir.path());
        let (_other_http, other_address, other_socket) = node(dir.path());
        let mut last_found = None;
        let mut find = |address| find_in(&[address], |_| [dir.path().to_owned()], &mut last_found);

        assert_eq!(find(other_address).as_deref(), Some(other_socket.path()));
        assert_eq!(find(address).as_deref(), Some(socket.path()));
        assert_eq!(find(address).as_deref(), Some(socket.path()));

        drop(http);
        assert_eq!(find(address), None);
    }

    #[test]
    fn the_kernels_socket_table_is_parsed() {
        let parse = |line: &str| {
            Listener::parse(line).map(|found| (found.address, found.user, found.inode))
        };
        let check = |line: &str, address: &str, user, inode| {
            assert_eq!(parse(line), Some((address.parse().unwrap(), user, inode)));
        };
        if cfg!(target_endian = "little") {
            check(
                "   0: 0100007F:1F90 00000000:0000 0A 00000000:00000000 00:00000000 00000000   998        0 1323 1 000000009a80fa00 100 0 0 10 0",
                "127.0.0.1:8080",
                998,
                1323,
            );
            check(
                "   1: 00000000000000000000000001000000:1F90 00000000000000000000000000000000:0000 0A 00000000:00000000 00:00000000 00000000     0        0 77 1 0 100 0 0 10 0",
                "[::1]:8080",
                0,
                77,
            );
        }
        let connected = "   1: 0100007F:1F90 0100007F:01BB 01 00000000:00000000 00:00000000 00000000     0        0 5110 1 0 20 4 8 20 146";
        let header = "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode";
        for bad in [connected, header, "", "0: x:y z 0A"] {
            assert_eq!(parse(bad), None, "{bad}");
        }
    }

    #[tokio::test]
    async fn a_command_finds_the_socket_by_the_nodes_address() {
        let folder = tempfile::tempdir().unwrap();
        let folder = folder.path().join("run");
        let (_http, address, socket) = node(&folder);
        let (_other_http, other_address, other) = node(&folder);
        assert_ne!(socket.path(), other.path());
        assert_eq!(find_at(address, &folder).as_deref(), Some(socket.path()));
        assert_eq!(
            find_at(other_address, &folder).as_deref(),
            Some(other.path())
        );
        for (path, mode) in [(folder.as_path(), 0o700), (socket.path(), 0o600)] {
            assert_eq!(fs::metadata(path).unwrap().mode() & 0o777, mode);
        }
        let path = socket.path().to_owned();
        drop(socket);
        assert!(!path.exists());
        assert_eq!(find_at(address, &folder), None);
    }

    #[tokio::test]
    async fn the_socket_of_a_killed_node_is_replaced() {
        let folder = tempfile::tempdir().unwrap();
        let folder = folder.path().join("run");
        let (http, address, socket) = node(&folder);
        // As after `kill -9`: the file exists, but nothing listens.
        let left = socket.path().to_owned();
        drop(socket);
        drop(std::os::unix::net::UnixListener::bind(&left).unwrap());
        assert!(left.exists());
        assert_eq!(find_at(address, &folder), None);
        let socket = Socket::open_in(std::slice::from_ref(&folder), address).unwrap();
        assert_eq!(find_at(address, &folder).as_deref(), Some(socket.path()));
        // The socket of a running node is not replaced.
        let error = Socket::open_in(&[folder], address).unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::AddrInUse);
        drop(http);
    }

    #[tokio::test]
    async fn a_folder_with_access_for_others_is_not_trusted() {
        let folder = tempfile::tempdir().unwrap();
        let folder = folder.path().join("run");
        let (_http, address, socket) = node(&folder);
        fs::set_permissions(&folder, Permissions::from_mode(0o755)).unwrap();
        assert_eq!(find_at(address, &folder), None);
        drop(socket);
        // Opening the socket again restores the folder's restricted permissions.
        let socket = Socket::open_in(std::slice::from_ref(&folder), address).unwrap();
        assert_eq!(find_at(address, &folder).as_deref(), Some(socket.path()));
        let link = folder.with_file_name("link");
        std::os::unix::fs::symlink(&folder, &link).unwrap();
        assert_eq!(find_at(address, &link), None);
        assert!(Socket::open_in(&[link], address).is_err());
    }

    #[tokio::test]
    async fn a_socket_of_another_process_on_the_same_address_is_not_trusted() {
        let folder = tempfile::tempdir().unwrap();
        let folder = folder.path().join("run");
        let (http, address, socket) = node(&folder);
        let listener = listeners(&[address]).next().unwrap();
        assert!(listener.owns(socket.path()).unwrap());
        // Simulate a node with the same address in another network namespace.
        let other = Listener {
            inode: listener.inode + 1_000_000,
            ..listener
        };
        assert!(!other.owns(socket.path()).unwrap());
        let other = Listener {
            user: listener.user + 1,
            ..listener
        };
        assert!(!other.owns(socket.path()).unwrap());
        drop(http);
        assert_eq!(listeners(&[address]).next(), None);
    }
}
