//! Stores the users' TOTP secrets outside the catalogue, so that workers never get them.
//!
//! Each secret is a file in `totp/`, named after the hash by which the catalogue refers to it.

pub mod replicate;

use std::path::{Path, PathBuf};
use std::{fs, io};

use catalog::access::users::TotpSecret;
use coordinator::raft::{Backup, Handle};
use parking_lot::Mutex;
use protocol::id::BlobHash;
use tracing::warn;

/// Writes of one file must not overlap, and a form can be submitted twice.
static WRITING: Mutex<()> = Mutex::new(());

/// The secrets on this node. Its methods block on the disk.
#[derive(Debug, Clone)]
pub struct Store {
    dir: PathBuf,
}

impl Store {
    pub fn new(data_dir: &Path) -> Self {
        Self {
            dir: data_dir.join("totp"),
        }
    }

    /// `None` if the file is missing, unreadable or damaged. It is then fetched from another node.
    pub fn get(&self, id: BlobHash) -> Option<TotpSecret> {
        let text = fs::read_to_string(self.dir.join(id.to_string())).ok()?;
        let secret = TotpSecret(text);
        (secret.id() == id).then_some(secret)
    }

    /// Stores `secrets` durably.
    pub fn put(&self, secrets: &[TotpSecret]) -> io::Result<()> {
        let _writing = WRITING.lock();
        for secret in secrets {
            durable::create_dir_all(&self.dir, 0o700)?;
            let path = self.dir.join(secret.id().to_string());
            durable::replace(&path, secret.0.as_bytes(), 0o600)?;
        }
        Ok(())
    }

    /// The hashes of the stored secrets.
    fn ids(&self) -> Vec<BlobHash> {
        let entries = fs::read_dir(&self.dir).into_iter().flatten();
        entries
            .filter_map(|entry| entry.ok()?.file_name().to_str()?.parse().ok())
            .collect()
    }

    /// Deletes the secrets whose hashes are the lines of `text`.
    fn remove(&self, text: &str) -> io::Result<()> {
        for id in text
            .lines()
            .filter_map(|line| line.parse::<BlobHash>().ok())
        {
            match fs::remove_file(self.dir.join(id.to_string())) {
                Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
                _ => {}
            }
        }
        Ok(())
    }

    /// A backup of `catalog` with the secrets that it refers to.
    pub fn backup(&self, catalog: &Handle) -> Backup {
        let mut backup = Backup::of(catalog);
        let ids = backup.catalog.totp_ids();
        let secrets: Vec<_> = ids.iter().filter_map(|id| self.get(*id)).collect();
        if secrets.len() < ids.len() {
            warn!(
                users = ids.len() - secrets.len(),
                "the backup lacks TOTP secrets that this node doesn't have; after a restore, these users need a recovery code"
            );
        }

        backup.catalog.add_totp_secrets_to_backup(secrets);
        backup
    }
}
