//! Locks the folders in which tests cache generated files.

use std::fs::{self, File};
use std::path::Path;

/// Creates `folder` and locks it against other threads and processes until the result is dropped.
///
/// nextest runs each test in its own process. With the lock, one test generates a file while the
/// others wait for it. Write the file under another name and rename it, because a test can be
/// killed.
#[must_use = "dropping the file releases the lock"]
pub fn lock_folder(folder: &Path) -> File {
    fs::create_dir_all(folder).expect("the cache folder can be created");
    let lock = File::open(folder).expect("the cache folder can be opened");
    lock.lock().expect("the cache folder can be locked");
    lock
}
