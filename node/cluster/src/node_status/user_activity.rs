//! Detects keyboard and mouse activity on this machine.
//!
//! Input is never read: the kernel only reports that there is some.

use std::fs::{self, File, OpenOptions};
use std::os::unix::fs::{MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::time::{SystemTime, UNIX_EPOCH};

use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::fs::OFlags;

/// Watches terminals, keyboards and mice. Opening input devices requires membership of the `input`
/// group.
#[derive(Debug)]
pub(super) struct UserActivity {
    /// Folder of terminals. The access time of a terminal is that of the last key press.
    terminals: PathBuf,
    /// Folder of keyboards and mice, as named by udev.
    devices: PathBuf,
    checked_at: SystemTime,
    /// Devices opened by the previous check, so that they report input since then.
    open: Vec<File>,
}

impl UserActivity {
    pub(super) fn new() -> Self {
        Self::at("/dev/pts".into(), "/dev/input/by-path".into())
    }

    fn at(terminals: PathBuf, devices: PathBuf) -> Self {
        Self {
            open: open_all(&devices),
            terminals,
            devices,
            checked_at: SystemTime::now(),
        }
    }

    /// Whether there was any input since the last call.
    pub(super) fn moved(&mut self) -> bool {
        let since = std::mem::replace(&mut self.checked_at, SystemTime::now());
        let typed = fs::read_dir(&self.terminals).is_ok_and(|mut terminals| {
            terminals.any(|terminal| {
                let of = terminal.and_then(|terminal| terminal.metadata());
                of.is_ok_and(|of| accessed_after(&of, since))
            })
        });
        let moved = self.open.iter().any(has_input);
        // The files are never read, so they stay readable after the first event. Reopen them to
        // clear that.
        self.open = open_all(&self.devices);
        typed || moved
    }
}

/// Whether the access time is later than `since`. The kernel rounds it to eight seconds for
/// terminals, so that keystrokes cannot be timed.
fn accessed_after(of: &fs::Metadata, since: SystemTime) -> bool {
    let since = since.duration_since(UNIX_EPOCH).unwrap_or_default();
    u64::try_from(of.atime()).is_ok_and(|at| at > since.as_secs())
}

fn open_all(devices: &Path) -> Vec<File> {
    let Ok(entries) = fs::read_dir(devices) else {
        return Vec::new();
    };
    let selected = entries.flatten().filter(|entry| {
        let name = entry.file_name();
        let name = name.to_string_lossy();
        name.ends_with("-event-kbd") || name.ends_with("-event-mouse")
    });
    let flags = i32::try_from(OFlags::NONBLOCK.bits()).unwrap_or(0);
    let open = |path: PathBuf| {
        let mut options = OpenOptions::new();
        options.read(true).custom_flags(flags).open(path).ok()
    };
    selected.filter_map(|entry| open(entry.path())).collect()
}

fn has_input(device: &File) -> bool {
    let mut poll_fds = [PollFd::new(device, PollFlags::IN)];
    let at_once = Timespec::default();
    poll(&mut poll_fds, Some(&at_once)).is_ok_and(|count| count > 0)
        && poll_fds[0].revents().contains(PollFlags::IN)
}

#[cfg(test)]
mod tests {
    use std::io::Write;
    use std::time::Duration;

    use super::*;

    #[test]
    fn a_key_press_on_a_terminal_is_reported_once() {
        let folder = tempfile::tempdir().unwrap();
        let terminal = File::create(folder.path().join("0")).unwrap();
        let mut hands = UserActivity::at(folder.path().to_owned(), "/nowhere".into());
        assert!(!hands.moved());
        let later = SystemTime::now() + Duration::from_secs(8);
        let times = fs::FileTimes::new().set_accessed(later);
        terminal.set_times(times).unwrap();
        assert!(hands.moved());
        hands.checked_at = later;
        assert!(!hands.moved());
    }

    #[test]
    fn mouse_movement_is_reported_and_other_devices_are_ignored() {
        let folder = tempfile::tempdir().unwrap();
        let pipe = |name: &str| {
            let path = folder.path().join(name);
            let made = std::process::Command::new("mkfifo").arg(&path).status();
            assert!(made.unwrap().success());
            OpenOptions::new()
                .read(true)
                .write(true)
                .open(path)
                .unwrap()
        };
        let mut mouse = pipe("usb-1-event-mouse");
        let mut button = pipe("platform-power-event");
        let mut hands = UserActivity::at("/nowhere".into(), folder.path().to_owned());
        button.write_all(b"!").unwrap();
        assert!(!hands.moved());
        mouse.write_all(b"!").unwrap();
        assert!(hands.moved());
    }
}
