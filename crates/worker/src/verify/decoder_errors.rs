//! Counts the errors that libav logs while it decodes.
//!
//! libav conceals most damage and returns a frame. gst-libav doesn't flag that frame, so its log is
//! the only sign.

use std::sync::Once;
use std::sync::atomic::{AtomicU64, Ordering};

/// The debug category to which gst-libav forwards libav's log.
const CATEGORY: &str = "libav";
/// Words in errors about metadata, or about frames before an open GOP. They don't affect the image.
const HARMLESS: [&str; 4] = ["APP fields", "SEI", "VUI", "mmco"];
/// Maximum number of errors in the job's log.
const LOGGED_MAX: u64 = 5;

static ERRORS: AtomicU64 = AtomicU64::new(0);

/// The number of errors in this process since the first call.
pub(super) fn count() -> u64 {
    static LISTEN: Once = Once::new();
    LISTEN.call_once(listen);
    ERRORS.load(Ordering::Relaxed)
}

fn listen() {
    if std::env::var_os("GST_DEBUG").is_none() {
        gst::log::remove_default_log_function();
        gst::log::set_threshold_for_name(CATEGORY, gst::DebugLevel::Error);
    }
    gst::log::add_log_function(|category, level, file, _, _, _, message| {
        // The plugin's own messages name a source file.
        let is_error = level == gst::DebugLevel::Error && category.name() == CATEGORY;
        let Some(text) = message.get().filter(|_| is_error && file.is_empty()) else {
            return;
        };
        let is_harmless = HARMLESS.iter().any(|word| text.as_str().contains(word));
        if !is_harmless && ERRORS.fetch_add(1, Ordering::Relaxed) < LOGGED_MAX {
            crate::log(&format!("decoder: {text}"));
        }
    });
}
