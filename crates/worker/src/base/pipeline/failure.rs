//! The failures of pipelines.

use std::sync::Arc;

use parking_lot::Mutex;
use protocol::failure::{Failure, FailureClass, FailureCode};

/// Shared slot for the failure that made a streaming thread stop the stream.
#[derive(Debug, Clone, Default)]
pub(crate) struct FailureSlot(Arc<Mutex<Option<Failure>>>);

impl FailureSlot {
    /// Keeps the first failure, and returns the error for the callback.
    pub(crate) fn set(&self, failure: Failure) -> gst::FlowError {
        let mut failure_slot = self.0.lock();
        failure_slot.get_or_insert(failure);
        gst::FlowError::Error
    }

    pub(super) fn take(&self) -> Option<Failure> {
        self.0.lock().take()
    }
}

/// Classifies a GStreamer error as caused by the file, the node or our own code.
pub(super) fn classify(error: &gst::glib::Error, debug: Option<&str>) -> Failure {
    let summary = error.message().trim_end_matches('.');
    let detail = format!("{summary}; {}", debug.unwrap_or_default());
    if error.matches(gst::CoreError::MissingPlugin)
        || error.matches(gst::StreamError::CodecNotFound)
    {
        return Failure::new(
            FailureClass::Resource,
            FailureCode::MissingPlugin,
            "A GStreamer element that this video needs is not installed on the node. Run `reelmesh doctor` there to see which.",
            detail,
        );
    }
    if error.matches(gst::StreamError::Encode) {
        return Failure::new(
            FailureClass::Resource,
            FailureCode::EncoderFailed,
            "The encoder failed. The node may be out of memory.",
            detail,
        );
    }
    // Decoders report a failed allocation as a stream error, which would fail the video permanently.
    if crate::is_out_of_memory(&detail) {
        return Failure::new(
            FailureClass::Resource,
            FailureCode::OutOfMemory,
            "The worker ran out of memory. Give the node more memory, or raise render.worker_memory if it is set.",
            detail,
        );
    }
    if error.is::<gst::StreamError>() {
        return undecodable(&detail);
    }
    if error.is::<gst::ResourceError>() {
        return unreadable(&detail);
    }
    internal(&detail)
}

pub(crate) fn unreadable(error: &impl ToString) -> Failure {
    Failure::new(
        FailureClass::Resource,
        FailureCode::InputNotRead,
        "The node could not read the original. The job will be retried.",
        error.to_string(),
    )
}

pub(crate) fn undecodable(detail: &str) -> Failure {
    Failure::new(
        FailureClass::Input,
        FailureCode::NotDecodable,
        "The file could not be decoded. It may be damaged or use an unsupported variant of its format. Export it again and upload the new file.",
        detail,
    )
}

pub(crate) fn internal(detail: &str) -> Failure {
    Failure::new(
        FailureClass::Internal,
        FailureCode::WorkerFailed,
        "The video could not be processed. This is a bug in Reelmesh.",
        detail,
    )
}
