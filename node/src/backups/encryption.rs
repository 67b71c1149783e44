//! Encrypts backups with age. The plain text stays in memory, so it needs no disk space.
//!
//! age's own errors are never displayed: a debug build reads their texts from age's source folder.

use std::fs::File;
use std::io::{self, ErrorKind, Seek as _};
use std::iter;
use std::os::fd::AsRawFd as _;
use std::path::Path;

use age::x25519::{Identity, Recipient};
use age::{DecryptError, Decryptor, Encryptor};
use coordinator::raft::Backup;
use node_base::config::Config;
use rustix::fs::{MemfdFlags, memfd_create};

use super::Error;

pub(crate) fn public_key(config: &Config) -> Result<Recipient, Error> {
    config
        .backup
        .public_key
        .parse()
        .map_err(|_| Error::PublicKey)
}

pub(super) fn encrypt(backup: &Backup, key: &Recipient) -> io::Result<Vec<u8>> {
    let mut plain = memory_file()?;
    backup.write(&plain)?;
    plain.rewind()?;

    let key: &dyn age::Recipient = key;
    let mut writer = Encryptor::with_recipients(iter::once(key))
        .expect("there is exactly one recipient")
        .wrap_output(Vec::new())?;
    io::copy(&mut plain, &mut writer)?;
    writer.finish()
}

/// Decrypts a backup and verifies it. Blocks.
pub(crate) fn decrypt(bytes: &[u8], key: &Identity) -> io::Result<Backup> {
    let key: &dyn age::Identity = key;
    let mut reader = Decryptor::new_buffered(bytes)
        .and_then(|decryptor| decryptor.decrypt(iter::once(key)))
        .map_err(|error| match error {
            DecryptError::NoMatchingKeys => io::Error::other("it needs another recovery key"),
            _ => io::Error::new(ErrorKind::InvalidData, "it is damaged, or not encrypted"),
        })?;

    let mut plain = memory_file()?;
    io::copy(&mut reader, &mut plain)?;
    Backup::read(Path::new(&format!("/proc/self/fd/{}", plain.as_raw_fd())))
}

fn memory_file() -> io::Result<File> {
    Ok(File::from(memfd_create("backup", MemfdFlags::CLOEXEC)?))
}
