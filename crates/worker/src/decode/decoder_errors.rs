//! Counts the errors that decoders log in this process.
//!
//! libav conceals most damage and returns a frame. gst-libav doesn't flag that frame, so its log is
//! the only sign.

use std::cell::Cell;
use std::sync::Once;
use std::sync::atomic::{AtomicU64, Ordering};

/// The debug category to which gst-libav forwards libav's log.
const CATEGORY: &str = "libav";
/// The category and the function in which any video decoder logs data that it rejects.
const BASE_CATEGORY: &str = "videodecoder";
const REJECTING_FUNCTION: &str = "_gst_video_decoder_error";
/// libav's error for a frame that gst-libav has discarded before it was decoded.
const NO_BUFFER: &str = "get_buffer() failed";
/// Words in errors about metadata, or about frames before an open GOP. They don't affect the image.
const HARMLESS: [&str; 4] = ["APP fields", "SEI", "VUI", "mmco"];
/// Words in errors about slice data that can't be parsed. Missing references never cause them.
const BAD_DATA: [&str; 10] = [
    // MPEG-1, MPEG-2 and MPEG-4
    "ac-tex damaged",
    "mb incr damaged",
    "mb type in",
    "invalid cbp",
    "slice mismatch",
    "end mismatch left",
    "Error at MB",
    // H.264
    "error while decoding MB",
    // HEVC
    "CABAC_MAX_BIN",
    "The cu_qp_delta",
];
/// Maximum number of errors in the job's log.
const LOGGED_MAX: u64 = 5;

static ERRORS: AtomicU64 = AtomicU64::new(0);
static DATA_ERRORS: AtomicU64 = AtomicU64::new(0);
static REJECTED: AtomicU64 = AtomicU64::new(0);
static DISCARDED: AtomicU64 = AtomicU64::new(0);

thread_local! {
    /// During [`unless_discarded`], whether the frame has been discarded.
    static IS_DISCARDED: Cell<Option<bool>> = const { Cell::new(None) };
}

/// Starts counting, unless that has happened already.
pub(crate) fn listen() {
    static LISTEN: Once = Once::new();
    LISTEN.call_once(add_log_function);
}

/// Restarts [`count`] at zero. No decoder may be running.
pub(crate) fn reset_count() {
    ERRORS.store(0, Ordering::Relaxed);
}

/// The number of libav's errors.
pub(crate) fn count() -> u64 {
    ERRORS.load(Ordering::Relaxed)
}

/// Like [`count`], but only the errors that a seek can't cause.
pub(crate) fn count_in_data() -> u64 {
    DATA_ERRORS.load(Ordering::Relaxed)
}

/// Like [`count`], but also rises if a decoder rejects data without giving a reason.
pub(crate) fn count_with_rejections() -> u64 {
    count() + REJECTED.load(Ordering::Relaxed)
}

/// Rises whenever gst-libav discards a frame by mistake. That says nothing about the source.
pub(crate) fn discarded() -> u64 {
    DISCARDED.load(Ordering::Relaxed)
}

/// Calls `decode`, which decodes one frame on this thread. Returns `None` if gst-libav discards the
/// frame, and doesn't count the errors that follow from that.
pub(crate) fn unless_discarded<T>(decode: impl FnOnce() -> T) -> Option<T> {
    IS_DISCARDED.set(Some(false));
    let result = decode();

    (IS_DISCARDED.take() != Some(true)).then_some(result)
}

fn add_log_function() {
    let requested = std::env::var("GST_DEBUG").unwrap_or_default();
    if requested.is_empty() {
        gst::log::remove_default_log_function();
    }
    for (category, level) in [
        (CATEGORY, gst::DebugLevel::Error),
        (BASE_CATEGORY, gst::DebugLevel::Warning),
    ] {
        if !requested.contains(category) {
            gst::log::set_threshold_for_name(category, level);
        }
    }

    gst::log::add_log_function(|category, level, file, function, _, _, message| {
        if IS_DISCARDED.get() == Some(true) {
            return;
        }
        if function.as_str() == REJECTING_FUNCTION {
            REJECTED.fetch_add(1, Ordering::Relaxed);
        }

        // The plugin's own messages name a source file.
        let is_error = level == gst::DebugLevel::Error && category.name() == CATEGORY;
        if let Some(text) = message.get().filter(|_| is_error && file.is_empty()) {
            record(text.as_str());
        }
    });
}

pub(super) fn record(error: &str) {
    if error.contains(NO_BUFFER) {
        if IS_DISCARDED.get().is_some() {
            IS_DISCARDED.set(Some(true));
            return;
        }
        DISCARDED.fetch_add(1, Ordering::Relaxed);
    }

    if is_bad_data(error) {
        DATA_ERRORS.fetch_add(1, Ordering::Relaxed);
    }

    let is_harmless = HARMLESS.iter().any(|word| error.contains(word));
    if !is_harmless && ERRORS.fetch_add(1, Ordering::Relaxed) < LOGGED_MAX {
        crate::log(&format!("decoder: {error}"));
    }
}

fn is_bad_data(error: &str) -> bool {
    BAD_DATA.iter().any(|word| error.contains(word))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_damaged_keyframe_is_not_mistaken_for_a_seek() {
        for (error, expected) in [
            ("error while decoding MB 3 6, bytestream -5", true),
            ("CABAC_MAX_BIN : 7", true),
            ("The cu_qp_delta 40 is outside the valid range", true),
            ("end mismatch left=80 2AAAAA at 0 7", true),
            ("Missing reference picture, default is 0", false),
            ("reference picture missing during reorder", false),
            ("co located POCs unavailable", false),
            ("decode_slice_header error", false),
        ] {
            assert_eq!(is_bad_data(error), expected, "{error}");
        }
    }
}
