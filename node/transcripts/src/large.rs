//! Keeps one text that is too large for the cache while it is in use.
//!
//! Otherwise the index and every step of a request would each parse and hold their own copy.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

use crate::handle::{Text, TextKey};

/// Longer than the pause between a player's requests for subtitle segments.
const IDLE_TIME: Duration = Duration::from_secs(30);

#[derive(Debug, Default)]
pub(crate) struct LargeText(Mutex<Option<Entry>>);

#[derive(Debug)]
struct Entry {
    key: TextKey,
    text: Arc<Text>,
    used_at: Instant,
}

impl LargeText {
    pub(crate) fn get(&self, key: TextKey) -> Option<Arc<Text>> {
        let mut slot = self.0.lock();
        let entry = slot.as_mut().filter(|entry| entry.key == key)?;
        entry.used_at = Instant::now();
        Some(Arc::clone(&entry.text))
    }

    pub(crate) fn set(&self, key: TextKey, text: Arc<Text>) {
        let used_at = Instant::now();
        *self.0.lock() = Some(Entry { key, text, used_at });
    }

    pub(crate) fn release_if_idle(&self) {
        self.0
            .lock()
            .take_if(|entry| entry.used_at.elapsed() >= IDLE_TIME);
    }
}
