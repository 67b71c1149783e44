//! The metrics that this process reads back to check its own alerts.

use parking_lot::Mutex;
use protocol::time::Timestamp;

/// Counters start with the process.
#[derive(Debug, Clone, Copy, Default)]
pub struct Readings {
    pub responses: u64,
    pub server_errors: u64,
    pub units_published: u64,
    pub units_to_publish: usize,
    pub backed_up_at: Option<Timestamp>,
    /// Whether the last scheduled backup to any destination failed.
    pub has_backup_failed: bool,
    /// Whether this is the only node that makes backups, and it keeps them in its data folder.
    pub has_only_own_backups: bool,
    /// The start and the end of the public certificate's validity.
    pub certificate: Option<(Timestamp, Timestamp)>,
}

static READINGS: Mutex<Option<Readings>> = Mutex::new(None);

pub fn current() -> Readings {
    let readings = READINGS.lock();
    readings.unwrap_or_default()
}

pub fn update(change: impl FnOnce(&mut Readings)) {
    let mut readings = READINGS.lock();
    change(readings.get_or_insert_default());
}
