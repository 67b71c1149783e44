//! File access for a watched folder: finds open writers, and moves imported files away.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::{FileExt, MetadataExt};
use std::path::{Path, PathBuf};

use node_base::listing::{TAKEN, has_entries};
use protocol::name::fitted;

/// Longest extension that a shortened name keeps, in bytes.
const ENDING_MAX: usize = 16;

/// Bytes of two files that are compared at once.
const COMPARED_BYTES: usize = 1 << 20;

/// `O_WRONLY` and `O_RDWR` in the octal flags of `/proc/PID/fdinfo`.
const WRITING: u32 = 0o3;

/// Files that a program on this machine has open for writing. Processes of other users are visible
/// to root only, and those of other machines not at all.
pub fn being_written() -> BTreeSet<PathBuf> {
    let mut open = BTreeSet::new();
    let Ok(processes) = fs::read_dir("/proc") else {
        return open;
    };
    for process in processes.flatten() {
        let name = process.file_name();
        if !name.to_string_lossy().bytes().all(|b| b.is_ascii_digit()) {
            continue;
        }
        let folder = process.path();
        let Ok(files) = fs::read_dir(folder.join("fd")) else {
            continue;
        };
        for file in files.flatten() {
            let Ok(path) = fs::read_link(file.path()) else {
                continue;
            };
            let info = folder.join("fdinfo").join(file.file_name());
            if path.is_absolute() && fs::read_to_string(info).is_ok_and(|info| is_writing(&info)) {
                open.insert(path);
            }
        }
    }
    open
}

fn is_writing(info: &str) -> bool {
    info.lines()
        .find_map(|line| line.strip_prefix("flags:"))
        .and_then(|flags| u32::from_str_radix(flags.trim(), 8).ok())
        .is_some_and(|flags| flags & WRITING != 0)
}

/// Fails if `root` is an empty folder, but was a mount point. The file `marker` remembers that,
/// because a share is most often missing after a reboot.
pub(super) fn check_mounted(root: &Path, marker: &Path) -> io::Result<()> {
    let is_mounted = root.metadata()?.dev() != root.join("..").metadata()?.dev();
    match (is_mounted, marker.exists()) {
        (true, false) => durable::replace(marker, b"", 0o666),
        (false, true) if has_entries(root)? => fs::remove_file(marker),
        (false, true) => Err(io::Error::other("it is an empty mount point")),
        _ => Ok(()),
    }
}

/// Moves a file into the folder `taken` beside it, under an unused name.
///
/// # Errors
/// The folder cannot be written.
pub fn put_away(path: &Path) -> io::Result<PathBuf> {
    let folder = path.parent().unwrap_or_else(|| Path::new(".")).join(TAKEN);
    fs::create_dir_all(&folder)?;
    let name = path.file_name().unwrap_or_default();
    let text = name.to_string_lossy();
    let dot = text.rfind('.').filter(|dot| text.len() - dot <= ENDING_MAX);
    let (stem, ending) = text.split_at(dot.unwrap_or(text.len()));
    for number in 0..10_000_u32 {
        let target = if number == 0 {
            folder.join(name)
        } else {
            folder.join(fitted(&format!("{number}-{stem}"), ending))
        };
        // Try a hard link first: unlike a rename, it never replaces an existing file.
        match fs::hard_link(path, &target) {
            Ok(()) => {
                fs::remove_file(path)?;
                return Ok(target);
            }
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {}
            // The file system has no hard links, as on some network mounts.
            Err(_) if !target.exists() => {
                fs::rename(path, &target)?;
                return Ok(target);
            }
            Err(_) => {}
        }
    }
    Err(io::Error::other("too many files already have this name"))
}

/// Whether `part` is an unfinished copy of `whole`, i.e. all its non-zero bytes match. Zeros are
/// ignored because some copy tools preallocate the file or write the end before the middle.
///
/// # Errors
/// One of the files cannot be read.
pub fn is_unfinished_copy(part: &File, whole: &File) -> io::Result<bool> {
    let size_bytes = part.metadata()?.len();
    if size_bytes > whole.metadata()?.len() {
        return Ok(false);
    }
    let (mut some, mut all) = (vec![0; COMPARED_BYTES], vec![0; COMPARED_BYTES]);
    let mut at = 0;
    while at < size_bytes {
        let left = usize::try_from(size_bytes - at).unwrap_or(usize::MAX);
        let length = COMPARED_BYTES.min(left);
        part.read_exact_at(&mut some[..length], at)?;
        whole.read_exact_at(&mut all[..length], at)?;
        let mut pairs = some[..length].iter().zip(&all[..length]);
        if some[..length] != all[..length] && !pairs.all(|(some, all)| some == all || *some == 0) {
            return Ok(false);
        }
        at += length as u64;
    }
    Ok(true)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_open_for_writing_are_found() {
        let dir = tempfile::tempdir().unwrap();
        // /proc lists paths with all symbolic links resolved.
        let path = dir.path().canonicalize().unwrap().join("a.mov");
        let writer = File::create(&path).unwrap();
        assert!(being_written().contains(&path));
        drop(writer);
        let reader = File::open(&path).unwrap();
        assert!(!being_written().contains(&path));
        drop(reader);
        assert!(is_writing("pos:\t0\nflags:\t0100001\n") && !is_writing("flags:\t0100000\n"));
    }

    #[test]
    fn an_unfinished_copy_is_distinguished_from_another_file() {
        let dir = tempfile::tempdir().unwrap();
        let open = |name: &str, content: &[u8]| {
            let path = dir.path().join(name);
            fs::write(&path, content).unwrap();
            File::open(path).unwrap()
        };
        let whole = open("whole", b"a film");
        for (part, is_half) in [
            (&b"a fi"[..], true),
            (b"a fi\0\0", true),
            (b"a\0\0\0lm", true),
            (b"a film", true),
            (b"a Fi", false),
            (b"a film\0", false),
        ] {
            let found = is_unfinished_copy(&open("part", part), &whole).unwrap();
            assert_eq!(found, is_half, "{part:?}");
        }
    }

    #[test]
    fn moving_a_file_away_replaces_nothing() {
        let dir = tempfile::tempdir().unwrap();
        let longest = format!("{}é.mov", "a".repeat(249));
        for name in ["a.mov", "no ending", longest.as_str()] {
            let path = dir.path().join(name);
            let mut targets = BTreeSet::new();
            for content in ["one", "two", "three"] {
                fs::write(&path, content).unwrap();
                let target = put_away(&path).unwrap();
                assert_eq!(fs::read_to_string(&target).unwrap(), content);
                assert_eq!(target.extension(), path.extension());
                assert!(targets.insert(target) && !path.exists());
            }
        }
    }
}
