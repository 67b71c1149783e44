//! Pure: explains why a GPU or one of its stages cannot be used, and what to do about it.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::io;

use protocol::gpu::Api;

use super::devices::{Device, NVIDIA_CONTROL, Plugin};
use super::nvidia::Cuda;

/// Why GStreamer has no elements for `device`. `open_error` is the result of opening its device
/// file.
pub(super) fn no_elements(
    device: &Device,
    open_error: Option<&io::Error>,
    plugin: &Plugin,
    cuda: &Cuda,
) -> String {
    if device.id == NVIDIA_CONTROL {
        return "The NVIDIA driver is loaded, but no GPU was found. Check that `nvidia-smi` lists one, and that a container is given its device file, such as /dev/nvidia0.".to_owned();
    }
    let path = device.path();
    let path = path.display();
    match (open_error, plugin) {
        (Some(error), _) if error.kind() == io::ErrorKind::PermissionDenied => format!(
            "Reelmesh doesn't have permission to open {path}. Add its user to the group that owns this file (usually `render` or `video`), and restart the node."
        ),
        (Some(error), _) => format!(
            "{path} can't be opened: {error}. Check that the GPU's kernel driver is loaded."
        ),
        (None, Plugin::Unloadable(file)) => format!(
            "The GStreamer plugin for this GPU is installed but can't be loaded. Run `gst-inspect-1.0 {}` as the node's user to see why.",
            file.display()
        ),
        (None, Plugin::Missing) => {
            "The GStreamer plugin for this GPU is missing. Install gstreamer1.0-plugins-bad."
                .to_owned()
        }
        _ if device.api == Api::Nvidia => no_nvidia_elements(cuda),
        _ => format!(
            "No VA-API driver for video was found for {path}. {}",
            va_driver(device)
        ),
    }
}

fn no_nvidia_elements(cuda: &Cuda) -> String {
    let in_brackets = |error: &Option<String>| match error {
        Some(error) => format!(" ({error})"),
        None => String::new(),
    };
    match cuda {
        Cuda::NoUvm => {
            "CUDA can't start because /dev/nvidia-uvm is missing. Run `nvidia-modprobe -u -c 0` as root at boot.".to_owned()
        }
        Cuda::Failed(error) => format!(
            "CUDA did not start{}. Install libcuda1, libnvidia-encode1 and libnvcuvid1 in the version of the kernel driver, and check that `nvidia-smi` works.",
            in_brackets(error)
        ),
        Cuda::FailedInSandbox(error) => format!(
            "CUDA works outside the worker sandbox, but not inside it{}. If the driver's libraries are outside /usr and /lib, add their folder to the node's LD_LIBRARY_PATH. Otherwise, please report this with the output of `reelmesh doctor --gpu`.",
            in_brackets(error)
        ),
        Cuda::Started => {
            "CUDA works, but this GPU offers no video decoder or encoder. Install libnvcuvid1, and check that the GPU has free memory. With drivers 570 and 580, give a container all of the host's GPUs, and select one with CUDA_VISIBLE_DEVICES.".to_owned()
        }
    }
}

pub(super) fn no_encoder(device: &Device) -> String {
    let advice = match device.api {
        Api::Nvidia => {
            "Install libnvidia-encode1; a container needs the `video` driver capability. The encoder is also missing while other programs hold all NVENC sessions."
        }
        Api::Va => va_driver(device),
    };
    format!("The driver offers no H.264 encoder, so videos are encoded in software. {advice}")
}

pub(super) fn no_decoder(device: &Device) -> String {
    let advice = match device.api {
        Api::Nvidia => "Install libnvcuvid1; a container needs the `video` driver capability.",
        Api::Va => va_driver(device),
    };
    format!("The driver offers no decoder, so videos are decoded in software. {advice}")
}

/// `nvrtc` is the version of NVIDIA's runtime compiler, if GStreamer has found one.
pub(super) fn no_scaler(device: &Device, nvrtc: Option<&str>) -> String {
    let packages = "Debian's nvidia-cuda-dev, or NVIDIA's cuda-nvrtc-dev-12-8";
    let advice = match (device.api, nvrtc) {
        (Api::Nvidia, Some(version)) => format!(
            "GStreamer can't compile its scaler with NVRTC {version}; NVRTC 13 needs GStreamer 1.26.7 or later. Make libnvrtc.so refer to NVRTC 11 or 12, from {packages}."
        ),
        (Api::Nvidia, None) => {
            format!("GStreamer needs libnvrtc.so of NVRTC 11 or 12 for that. Install {packages}.")
        }
        _ => va_driver(device).to_owned(),
    };
    format!("The GPU can't scale, so frames are scaled on the CPU. {advice}")
}

/// Describes the encoders of one GPU that failed their trial, each given with its error. If one
/// blames the presets, the others are left out: they fail for the same reason without saying so.
pub(super) fn encoders_failed(errors: &[(&str, String)]) -> Vec<String> {
    let has_cause = errors.iter().any(|(_, error)| blames_presets(error));
    errors
        .iter()
        .filter(|(_, error)| !has_cause || blames_presets(error))
        .map(|(element, error)| failed("Encoding", element, error))
        .collect()
}

fn blames_presets(error: &str) -> bool {
    error.to_lowercase().contains("preset")
}

/// Describes a stage that failed its trial with GStreamer's `error`.
pub(super) fn failed(stage: &str, element: &str, error: &str) -> String {
    let element = element.split(' ').next().unwrap_or(element);
    let advice = if blames_presets(error) {
        "This NVIDIA driver has dropped the presets that this version of GStreamer uses. Upgrade to GStreamer 1.24 or later (Debian 13)."
    } else {
        "Check that no other program is using the GPU, and update its driver."
    };
    let error = error.trim_end_matches(['.', ';', ' ']);
    format!("{stage} with {element} failed its test: {error}. {advice}")
}

fn va_driver(device: &Device) -> &'static str {
    match device.driver.as_str() {
        "i915" | "xe" => {
            "Install intel-media-va-driver-non-free, or i965-va-driver for GPUs from before 2015."
        }
        "amdgpu" | "radeon" => "Install mesa-va-drivers.",
        "nouveau" | "nvidia" => {
            "Install NVIDIA's own driver, and make /dev/nvidia0 available to the node."
        }
        _ => "Install va-driver-all, and check what `vainfo` lists.",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unusable_gpu_gets_the_first_thing_to_fix() {
        let device = |api, id: &str, driver: &str| Device {
            id: id.to_owned(),
            name: String::new(),
            api,
            driver: driver.to_owned(),
            cuda_index: None,
            cuda_selector: None,
            elements: Vec::new(),
        };
        let amd = device(Api::Va, "renderD129", "amdgpu");
        let nvidia = device(Api::Nvidia, "nvidia0", "");
        let control = device(Api::Nvidia, NVIDIA_CONTROL, "");
        let unloadable = Plugin::Unloadable("/lib/libgstva.so".into());
        let denied = io::ErrorKind::PermissionDenied.into();
        for (text, expected) in [
            (
                no_elements(&amd, Some(&denied), &Plugin::Missing, &Cuda::NoUvm),
                "permission to open /dev/dri/renderD129",
            ),
            (
                no_elements(&amd, None, &Plugin::Missing, &Cuda::NoUvm),
                "gstreamer1.0-plugins-bad",
            ),
            (
                no_elements(&amd, None, &unloadable, &Cuda::NoUvm),
                "gst-inspect-1.0 /lib/libgstva.so",
            ),
            (
                no_elements(&control, None, &Plugin::Loaded, &Cuda::Failed(None)),
                "no GPU was found",
            ),
            (
                no_elements(&amd, None, &Plugin::Loaded, &Cuda::NoUvm),
                "mesa-va-drivers",
            ),
            (
                no_elements(&nvidia, None, &Plugin::Loaded, &Cuda::NoUvm),
                "nvidia-modprobe",
            ),
            (
                no_elements(&nvidia, None, &Plugin::Loaded, &Cuda::Failed(None)),
                "libcuda1",
            ),
            (
                no_elements(&nvidia, None, &Plugin::Loaded, &Cuda::Started),
                "all of the host's GPUs",
            ),
        ] {
            assert!(text.contains(expected), "{text}");
        }
    }
}
