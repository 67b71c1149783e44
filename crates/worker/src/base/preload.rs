//! Loads what most tasks need, once for all the workers that are forked from this process.

use protocol::media::elements::{Purpose, Requirement};

/// The elements for common formats, besides those that all rendering needs.
const COMMON: &str = "aacparse avdec_dnxhd avdec_h265 avdec_prores avenc_dnxhd h265parse \
    matroskademux mxfdemux pipeline qtdemux webpenc";

/// Errors are ignored here. A task that needs a missing plug-in reports it.
pub fn run() {
    if gst::init().is_err() {
        return;
    }
    drop(gst::Plugin::load_by_name("typefindfunctions"));

    // Creating an element loads its plug-in and initialises its class. `libav` alone loads a hundred
    // libraries. None of these starts a thread or opens a device.
    let always = Requirement::all().filter(|it| it.purpose == Purpose::Always);
    for name in always.map(|it| it.element).chain(COMMON.split(' ')) {
        drop(gst::ElementFactory::make(name).build());
    }
}
