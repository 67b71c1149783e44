//! Asks NVIDIA's driver what GStreamer's elements don't tell: why CUDA didn't start, and whether a
//! model has an encoder.

use std::path::Path;
use std::sync::mpsc;

use nvml_wrapper::Nvml;
use nvml_wrapper::enum_wrappers::device::EncoderType;
use nvml_wrapper::error::NvmlError;

/// The plug-in, and its debug category.
const PLUGIN: &str = "nvcodec";
/// The plug-in has this element whenever CUDA has started.
const ANY_ELEMENT: &str = "cudaupload";

/// Whether CUDA works in this process. Each error is GStreamer's, and has CUDA's error code.
#[derive(Debug)]
pub(super) enum Cuda {
    Started,
    /// `/dev/nvidia-uvm` doesn't exist.
    NoUvm,
    /// It worked during the plug-in scan, which runs outside the sandbox.
    FailedInSandbox(Option<String>),
    Failed(Option<String>),
}

impl Cuda {
    /// Loads the plug-in. Call this before creating any of its elements, because it logs its error
    /// only once.
    pub(super) fn start() -> Self {
        let worked_in_scan = gst::ElementFactory::find(ANY_ELEMENT).is_some();

        let (sender, warnings) = mpsc::channel();
        gst::log::set_threshold_for_name(PLUGIN, gst::DebugLevel::Warning);
        let listener = gst::log::add_log_function(move |category, _, _, _, _, _, message| {
            if let Some(text) = message.get().filter(|_| category.name() == PLUGIN) {
                // The receiver outlives this function.
                drop(sender.send(text.to_string()));
            }
        });
        let is_loaded = gst::Plugin::load_by_name(PLUGIN).is_ok();
        gst::log::remove_log_function(listener);
        let error = warnings.try_iter().last();

        if is_loaded && gst::ElementFactory::make(ANY_ELEMENT).build().is_ok() {
            Self::Started
        } else if !Path::new("/dev/nvidia-uvm").exists() {
            Self::NoUvm
        } else if worked_in_scan {
            Self::FailedInSandbox(error)
        } else {
            Self::Failed(error)
        }
    }
}

/// Whether the GPU with the device file `id` is a model without an encoder, such as an A100 or H200.
/// It is false if the driver doesn't say.
pub(super) fn lacks_encoder(id: &str) -> bool {
    // The unversioned name of the library exists only in development packages.
    let library = Nvml::builder()
        .lib_path("libnvidia-ml.so.1".as_ref())
        .init();
    let Ok(library) = library else {
        return false;
    };

    let count = library.device_count().unwrap_or(0);
    let mut gpus = (0..count).filter_map(|index| library.device_by_index(index).ok());
    let gpu = gpus.find(|gpu| {
        gpu.minor_number()
            .is_ok_and(|minor| id == format!("nvidia{minor}"))
    });
    let capacity = gpu.map(|gpu| gpu.encoder_capacity(EncoderType::H264));
    matches!(capacity, Some(Err(NvmlError::NotSupported)))
}
