//! Finds the GPUs of this machine, and the GStreamer elements that drive each of them.

use std::fs::{self, OpenOptions};
use std::io;
use std::path::{Path, PathBuf};

use gst::prelude::*;
use protocol::gpu::Api;
use protocol::worker::Encoder;

use super::visible::{self, Identity};

/// Plug-ins whose elements each belong to one device.
const PLUGINS: [(&str, Api); 3] = [("nvcodec", Api::Nvidia), ("va", Api::Va), ("qsv", Api::Va)];

/// The device file of NVIDIA's kernel driver itself. It exists only where that driver is loaded.
pub(super) const NVIDIA_CONTROL: &str = "nvidiactl";

/// The state of the GStreamer plug-in for a device.
#[derive(Debug)]
pub(super) enum Plugin {
    Loaded,
    /// This file exists, but GStreamer could not load it.
    Unloadable(PathBuf),
    Missing,
}

/// A GPU before its trial.
#[derive(Debug, Clone)]
pub(super) struct Device {
    /// Name of its device file.
    pub(super) id: String,
    pub(super) name: String,
    pub(super) api: Api,
    /// Its kernel driver, such as `i915`; empty if unknown.
    pub(super) driver: String,
    /// Its number in CUDA, which counts only the GPUs that this process can use.
    pub(super) cuda_index: Option<u32>,
    /// The value of `CUDA_VISIBLE_DEVICES` that selects only this GPU, if CUDA sees several.
    pub(super) cuda_selector: Option<String>,
    /// Names of its elements.
    pub(super) elements: Vec<String>,
}

impl Device {
    fn new(api: Api, id: String) -> Self {
        let driver = fs::read_link(format!("/sys/class/drm/{id}/device/driver")).ok();
        let driver = driver.as_deref().map(file_name).unwrap_or_default();
        let name = match (api, driver.as_str()) {
            (Api::Nvidia, _) => {
                nvidia_field(&id, "Model:").unwrap_or_else(|| "NVIDIA GPU".to_owned())
            }
            (_, "i915" | "xe") => "Intel GPU".to_owned(),
            (_, "amdgpu" | "radeon") => "AMD GPU".to_owned(),
            (_, "nouveau" | "nvidia") => "NVIDIA GPU".to_owned(),
            (_, "") => "VA-API GPU".to_owned(),
            (_, driver) => format!("{driver} GPU"),
        };
        Self {
            id,
            name,
            api,
            driver,
            cuda_index: None,
            cuda_selector: None,
            elements: Vec::new(),
        }
    }

    pub(super) fn path(&self) -> PathBuf {
        let folder = if self.api == Api::Va {
            "/dev/dri"
        } else {
            "/dev"
        };
        Path::new(folder).join(&self.id)
    }

    /// Why the device file cannot be opened.
    pub(super) fn open_error(&self) -> Option<io::Error> {
        OpenOptions::new()
            .read(true)
            .write(true)
            .open(self.path())
            .err()
    }

    /// Whether the process's cgroup denies access to the device. File permissions and the sandbox
    /// cause `EACCES` instead.
    fn is_denied(&self) -> bool {
        let errno = self.open_error().and_then(|error| error.raw_os_error());
        errno == Some(rustix::io::Errno::PERM.raw_os_error())
    }

    pub(super) fn plugin(&self) -> Plugin {
        let Some((name, _)) = PLUGINS.iter().find(|(_, api)| *api == self.api) else {
            return Plugin::Missing;
        };
        let registry = gst::Registry::get();
        if registry.find_plugin(name).is_some() {
            return Plugin::Loaded;
        }
        // Packages install all plug-ins in the same folder.
        registry
            .find_plugin("coreelements")
            .and_then(|core| core.filename())
            .map(|core| core.with_file_name(format!("libgst{name}.so")))
            .filter(|file| file.exists())
            .map_or(Plugin::Missing, Plugin::Unloadable)
    }
}

/// Every GPU that has a device file or an element, each listed once, except those that this
/// process was not given. NVIDIA's driver is listed instead if it has no GPU.
pub(super) fn find() -> Vec<Device> {
    // Test each name, because the sandbox does not allow listing `/dev`.
    let nvidia = (0..32).map(|number| (Api::Nvidia, format!("/dev/nvidia{number}")));
    let render = (128..192).map(|number| (Api::Va, format!("/dev/dri/renderD{number}")));
    let files = nvidia
        .chain(render)
        .filter(|(_, path)| Path::new(path).exists());
    let mut devices: Vec<Device> = files
        .map(|(api, path)| Device::new(api, file_name(path.as_ref())))
        .collect();
    let has_nvidia_files = devices.iter().any(|device| device.api == Api::Nvidia);
    let mut hidden: Vec<bool> = devices.iter().map(Device::is_denied).collect();
    select_nvidia(&mut devices, &mut hidden);
    select_amd(&devices, &mut hidden);
    // Hidden devices are removed last, because their elements would add them again.
    for (plugin, api) in PLUGINS {
        for name in element_names(plugin) {
            add_element(&mut devices, api, name);
        }
    }
    set_cuda_devices(&mut devices);
    let mut hidden = hidden.into_iter();
    devices.retain(|_| !hidden.next().unwrap_or(false));
    // NVIDIA's driver also creates a render node for the same chip.
    if has_nvidia_files || devices.iter().any(|device| device.api == Api::Nvidia) {
        devices.retain(|device| device.driver != "nvidia");
    } else if Path::new("/dev").join(NVIDIA_CONTROL).exists()
        && variable("CUDA_VISIBLE_DEVICES").is_none()
        && variable("NVIDIA_VISIBLE_DEVICES").as_deref() != Some("none")
    {
        devices.push(Device {
            name: "NVIDIA driver".to_owned(),
            ..Device::new(Api::Nvidia, NVIDIA_CONTROL.to_owned())
        });
    }
    devices
}

/// Numbers the NVIDIA GPUs as CUDA does, and hides those that the environment doesn't select.
fn select_nvidia(devices: &mut [Device], hidden: &mut [bool]) {
    let mut gpus = Vec::new();
    for (position, device) in devices.iter().enumerate() {
        if device.api == Api::Nvidia && !hidden[position] {
            let field = |name| nvidia_field(&device.id, name).unwrap_or_default();
            let uuid = field("GPU UUID:");
            gpus.push((field("Bus Location:"), Identity { position, uuid }));
        }
    }
    // CUDA counts in the order of the PCI bus, which the device files don't always follow.
    gpus.sort_by(|one, other| one.0.cmp(&other.0));
    let gpus: Vec<Identity> = gpus.into_iter().map(|(_, gpu)| gpu).collect();
    let in_cuda = visible::by_runtime(&gpus, variable("CUDA_VISIBLE_DEVICES").as_deref());
    let given = visible::by_container(&gpus, variable("NVIDIA_VISIBLE_DEVICES").as_deref());
    for (index, position) in (0..).zip(&in_cuda) {
        devices[*position].cuda_index = Some(index);
    }
    for Identity { position, .. } in gpus {
        hidden[position] = !in_cuda.contains(&position) || !given.contains(&position);
    }
}

/// Names each NVIDIA GPU for `CUDA_VISIBLE_DEVICES`, if CUDA sees several.
fn set_cuda_devices(devices: &mut [Device]) {
    if devices.iter().all(|it| it.cuda_index.unwrap_or(0) == 0) {
        return;
    }
    let list = variable("CUDA_VISIBLE_DEVICES");
    for device in devices {
        if let Some(index) = device.cuda_index {
            let uuid = nvidia_field(&device.id, "GPU UUID:");
            device.cuda_selector = Some(visible::only(index, uuid, list.as_deref()));
        }
    }
}

/// The version of the NVRTC library that GStreamer has loaded, such as `13.0.88`.
pub(super) fn nvrtc_version() -> Option<String> {
    let maps = fs::read_to_string("/proc/self/maps").ok()?;
    let (_, rest) = maps.split_once("/libnvrtc.so.")?;
    rest.split_whitespace().next().map(str::to_owned)
}

/// Hides the AMD GPUs that `ROCR_VISIBLE_DEVICES` doesn't select. It counts the GPUs in the
/// topology of the compute driver; a GPU that isn't listed there stays visible.
fn select_amd(devices: &[Device], hidden: &mut [bool]) {
    let Some(list) = variable("ROCR_VISIBLE_DEVICES") else {
        return;
    };
    let gpu = |node: u32| {
        let path = format!("/sys/class/kfd/kfd/topology/nodes/{node}/properties");
        let text = fs::read_to_string(path).ok()?;
        let id = format!("renderD{}", field(&text, "drm_render_minor ")?);
        let position = devices.iter().position(|device| device.id == id)?;
        let unique: Option<u64> = field(&text, "unique_id ").and_then(|id| id.parse().ok());
        let uuid = unique
            .map(|id| format!("GPU-{id:016x}"))
            .unwrap_or_default();
        (!hidden[position]).then_some(Identity { position, uuid })
    };
    let gpus: Vec<Identity> = (0..128).filter_map(gpu).collect();
    let given = visible::by_runtime(&gpus, Some(&list));
    for Identity { position, .. } in gpus {
        hidden[position] = !given.contains(&position);
    }
}

fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok()
}

/// The encoders, decoders and VA-API filters of `plugin`. Those of the first device come first.
fn element_names(plugin: &str) -> Vec<String> {
    let features = gst::Registry::get().features_by_plugin(plugin);
    let is_needed = |name: &String| {
        let mut suffixes = ["dec", "postproc", "deinterlace"].iter();
        Encoder::ALL.iter().any(|kind| kind.is_element(name))
            || (matches!(plugin, "nvcodec" | "va") && suffixes.any(|end| name.ends_with(end)))
    };
    let names = features.iter().map(|feature| feature.name().to_string());
    let mut names: Vec<String> = names.filter(is_needed).collect();
    names.sort_unstable_by(|a, b| (a.len(), a).cmp(&(b.len(), b)));
    names
}

/// Adds the element called `name` to its device, which is created if it has no device file.
fn add_element(devices: &mut Vec<Device>, api: Api, name: String) {
    let Ok(element) = gst::ElementFactory::make(&name).build() else {
        return;
    };
    let property = |name: &str| {
        element
            .find_property(name)
            .map(|_| element.property_value(name))
    };
    let cuda_index = (api == Api::Nvidia).then(|| {
        let index = property("cuda-device-id").and_then(|value| value.get::<u32>().ok());
        index.unwrap_or(0)
    });
    let path = property("device-path");
    let path = path.and_then(|value| value.get::<String>().ok());
    let id = match (cuda_index, path) {
        (Some(index), _) => format!("nvidia{index}"),
        (None, Some(path)) => file_name(path.as_ref()),
        (None, None) => render_node_in(&name).unwrap_or_else(|| {
            let first = devices.iter().find(|device| device.api == api);
            first.map_or_else(|| "renderD128".to_owned(), |device| device.id.clone())
        }),
    };
    let found = devices.iter_mut().find(|device| match cuda_index {
        Some(_) => device.cuda_index == cuda_index,
        None => device.id == id,
    });
    match found {
        Some(device) => device.elements.push(name),
        None => devices.push(Device {
            cuda_index,
            elements: vec![name],
            ..Device::new(api, id)
        }),
    }
}

/// The device in an element name such as `varenderD129postproc`.
fn render_node_in(element: &str) -> Option<String> {
    let number = element.strip_prefix("varenderD")?.get(..3)?;
    Some(format!("renderD{number}"))
}

/// A field of the driver's description of the GPU with the device file `id`.
fn nvidia_field(id: &str, name: &str) -> Option<String> {
    let minor = id.strip_prefix("nvidia")?;
    let mut gpus = fs::read_dir("/proc/driver/nvidia/gpus").ok()?.flatten();
    gpus.find_map(|gpu| {
        let text = fs::read_to_string(gpu.path().join("information")).ok()?;
        let value = field(&text, name)?.to_owned();
        (field(&text, "Device Minor:")? == minor).then_some(value)
    })
}

/// The rest of the line of `text` that starts with `name`.
fn field<'a>(text: &'a str, name: &str) -> Option<&'a str> {
    let value = text.lines().find_map(|line| line.strip_prefix(name));
    value.map(str::trim)
}

fn file_name(path: &Path) -> String {
    path.file_name()
        .unwrap_or_default()
        .to_string_lossy()
        .into_owned()
}
