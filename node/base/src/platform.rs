//! File operations that differ between Linux, macOS and Windows.
//!
//! A node runs only on Linux. The client-only build also runs on the other two.

use std::borrow::Cow;
use std::path::{MAIN_SEPARATOR, Path};

pub(crate) use os::{FileExt, changed_ns, inode};

/// Returns a relative path with `/` as the separator, as cards, checksum files and journals store
/// it. `None` if it is not valid Unicode.
pub fn slash_path(path: &Path) -> Option<Cow<'_, str>> {
    let text = path.to_str()?;
    Some(if MAIN_SEPARATOR == '/' {
        text.into()
    } else {
        text.replace(MAIN_SEPARATOR, "/").into()
    })
}

#[cfg(unix)]
mod os {
    use std::fs::Metadata;
    pub(crate) use std::os::unix::fs::FileExt;
    use std::os::unix::fs::MetadataExt as _;

    pub(crate) fn inode(metadata: &Metadata) -> u64 {
        metadata.ino()
    }

    /// When the file's content or attributes last changed. Programs can't set this time.
    #[expect(clippy::unnecessary_wraps, reason = "Windows has no such time")]
    pub(crate) fn changed_ns(metadata: &Metadata) -> Option<i128> {
        Some(i128::from(metadata.ctime()) * 1_000_000_000 + i128::from(metadata.ctime_nsec()))
    }
}

#[cfg(windows)]
mod os {
    use std::fs::{File, Metadata};
    use std::io::{self, ErrorKind};
    use std::os::windows::fs::FileExt as _;

    pub(crate) trait FileExt {
        /// Fills `buffer` from `offset`. Several threads can call it at once. Unlike on Unix, it
        /// moves the file's cursor.
        fn read_exact_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<()>;
    }

    impl FileExt for File {
        fn read_exact_at(&self, mut buffer: &mut [u8], mut offset: u64) -> io::Result<()> {
            while !buffer.is_empty() {
                match self.seek_read(buffer, offset) {
                    Ok(0) => return Err(ErrorKind::UnexpectedEof.into()),
                    Ok(length) => {
                        buffer = &mut buffer[length..];
                        offset += length as u64;
                    }
                    Err(error) if error.kind() == ErrorKind::Interrupted => {}
                    Err(error) => return Err(error),
                }
            }
            Ok(())
        }
    }

    /// Always 0. Only watched folders compare inodes, and only a node watches folders.
    pub(crate) const fn inode(_: &Metadata) -> u64 {
        0
    }

    pub(crate) const fn changed_ns(_: &Metadata) -> Option<i128> {
        None
    }
}
