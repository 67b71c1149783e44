//! Loads what most tasks need, once for all the workers that are forked from this process.

/// Creating an element loads its plug-in and initialises its class. `libav` alone loads a hundred
/// libraries. None of these starts a thread or opens a device.
const ELEMENTS: [&str; 28] = [
    "aacparse",
    "appsink",
    "appsrc",
    "audioconvert",
    "audioresample",
    "avdec_aac",
    "avdec_h264",
    "avdec_h265",
    "avdec_prores",
    "avenc_aac",
    "capsfilter",
    "capssetter",
    "fakesink",
    "filesrc",
    "h264parse",
    "h265parse",
    "identity",
    "jpegenc",
    "matroskademux",
    "mxfdemux",
    "pipeline",
    "qtdemux",
    "queue",
    "tee",
    "typefind",
    "videoconvert",
    "webpenc",
    "x264enc",
];

/// Errors are ignored here. A task that needs a missing plug-in reports it.
pub fn run() {
    if gst::init().is_err() {
        return;
    }
    drop(gst::Plugin::load_by_name("typefindfunctions"));
    for name in ELEMENTS {
        drop(gst::ElementFactory::make(name).build());
    }
}
