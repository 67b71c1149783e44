//! Signals, permissions and standard output, which differ between Unix and Windows.

pub(super) use os::{Signal, is_stdout, mode, set_mode, signals, stdout, temporary_file};

#[cfg(unix)]
mod os {
    use std::fs::{self, File, Metadata, Permissions};
    use std::io;
    use std::os::fd::AsFd as _;
    use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _};
    use std::path::Path;

    pub(crate) use tokio::signal::unix::Signal;
    use tokio::signal::unix::{SignalKind, signal};

    /// Starts receiving the signals that end a command.
    pub(crate) fn signals() -> Vec<Signal> {
        let mut kinds = vec![SignalKind::interrupt(), SignalKind::terminate()];
        // Only Linux reports ignored signals. Elsewhere, handling SIGHUP would defeat `nohup`.
        if cfg!(target_os = "linux") {
            kinds.push(SignalKind::hangup());
            let ignored = ignored_signals();
            kinds.retain(|kind| ignored & (1 << (kind.as_raw_value() - 1)) == 0);
        }
        kinds.into_iter().flat_map(signal).collect()
    }

    /// Bit mask of the signals that the parent process set to be ignored, as `nohup` does. They
    /// stay ignored.
    fn ignored_signals() -> u64 {
        let status = fs::read_to_string("/proc/self/status").unwrap_or_default();
        let mask = status.lines().find_map(|line| line.strip_prefix("SigIgn:"));
        mask.and_then(|mask| u64::from_str_radix(mask.trim(), 16).ok())
            .unwrap_or_default()
    }

    pub(crate) fn stdout() -> io::Result<File> {
        io::stdout().as_fd().try_clone_to_owned().map(File::from)
    }

    /// Whether `path` is the file that standard output writes to.
    pub(crate) fn is_stdout(path: &Path) -> bool {
        let identity = |found: Metadata| (found.dev(), found.ino());
        let own = stdout().and_then(|file| file.metadata()).map(identity);
        own.is_ok_and(|own| fs::metadata(path).is_ok_and(|found| identity(found) == own))
    }

    pub(crate) fn mode(metadata: &Metadata) -> u32 {
        metadata.mode() & 0o777
    }

    /// Overrides the umask. Best effort: exFAT and SMB disks may have no permissions to set.
    pub(crate) fn set_mode(file: &File, mode: u32) {
        drop(file.set_permissions(Permissions::from_mode(mode)));
    }

    /// A builder for a temporary file that has the permissions `mode` from its creation on.
    pub(crate) fn temporary_file(mode: u32) -> tempfile::Builder<'static, 'static> {
        let mut builder = tempfile::Builder::new();
        builder.permissions(Permissions::from_mode(mode));
        builder
    }
}

/// Windows has no file modes. A new file inherits the access control list of its folder.
#[cfg(windows)]
mod os {
    use std::fs::{File, Metadata};
    use std::io;
    use std::os::windows::io::AsHandle as _;
    use std::path::Path;

    pub(crate) use tokio::signal::windows::CtrlC as Signal;

    pub(crate) fn signals() -> Vec<Signal> {
        tokio::signal::windows::ctrl_c().into_iter().collect()
    }

    pub(crate) fn stdout() -> io::Result<File> {
        let handle = io::stdout().as_handle().try_clone_to_owned();
        handle.map(File::from)
    }

    /// Windows has no path like `/dev/stdout`.
    pub(crate) const fn is_stdout(_: &Path) -> bool {
        false
    }

    pub(crate) const fn mode(_: &Metadata) -> u32 {
        0o666
    }

    pub(crate) const fn set_mode(_: &File, _mode: u32) {}

    pub(crate) fn temporary_file(_mode: u32) -> tempfile::Builder<'static, 'static> {
        tempfile::Builder::new()
    }
}
