//! The command that starts a worker.
//!
//! A worker inherits none of the node's environment variables except those listed here.

use std::ffi::OsString;
use std::process::Command;

use super::{Options, SUBCOMMAND};

/// Variables with which an administrator selects devices and drivers.
const DEVICE_VARIABLES: [&str; 5] = [
    "CUDA_VISIBLE_DEVICES",
    "LIBVA_DRIVER_NAME",
    "LIBVA_DRIVERS_PATH",
    "NVIDIA_VISIBLE_DEVICES",
    "ROCR_VISIBLE_DEVICES",
];

/// Variables with which an administrator adds folders of libraries, plug-ins and fonts. The sandbox
/// lets workers read these folders.
const PATH_VARIABLES: [&str; 7] = [
    "FONTCONFIG_FILE",
    "FONTCONFIG_PATH",
    "LD_LIBRARY_PATH",
    "GST_PLUGIN_PATH",
    "GST_PLUGIN_PATH_1_0",
    "GST_PLUGIN_SYSTEM_PATH",
    "GST_PLUGIN_SYSTEM_PATH_1_0",
];

/// Builds the command for a worker without a sandbox.
pub(super) fn unconfined(options: &Options) -> Command {
    let mut command = Command::new(&options.program);
    command
        .arg(SUBCOMMAND)
        .env_clear()
        .envs(library_paths())
        .envs(inherited(&DEVICE_VARIABLES))
        .env("PATH", "/usr/local/bin:/usr/bin:/bin")
        .env("HOME", "/nonexistent")
        .env("XDG_RUNTIME_DIR", "/nonexistent")
        .env("LANG", "C.UTF-8")
        // Number NVIDIA GPUs as `nvidia-smi` does, instead of fastest first.
        .env("CUDA_DEVICE_ORDER", "PCI_BUS_ID")
        .env("GIO_USE_VFS", "local")
        .env("GSETTINGS_BACKEND", "memory")
        .env("GST_DEBUG_NO_COLOR", "1")
        // Limit the number of malloc arenas. Each reserves 64 MiB of address space, and by default
        // libc creates eight for every core.
        .env("MALLOC_ARENA_MAX", "8")
        // Hundreds of multi-megabyte frames are allocated and freed. Letting libc keep that memory
        // instead of returning it to the kernel saves 3 % of the render time.
        .env("MALLOC_MMAP_THRESHOLD_", "1073741824")
        .env("MALLOC_TRIM_THRESHOLD_", "4294967296")
        .env("MALLOC_TOP_PAD_", "67108864")
        // Huge pages save most page faults, and 7 % of the time for a short clip.
        .env("GLIBC_TUNABLES", "glibc.malloc.hugetlb=1")
        // The frames of image sequences come from jemalloc, which would return every buffer of
        // 8 MiB or more at once. Page faults then took a fifth of the decoding time.
        .env("_RJEM_MALLOC_CONF", "oversize_threshold:0,thp:always")
        // The threads of whisper.cpp would otherwise spin while one of them waits for a CPU, which
        // makes it many times slower next to renders.
        .env("OMP_WAIT_POLICY", "PASSIVE")
        .env("GOMP_SPINCOUNT", "3000")
        .env("GST_REGISTRY", &options.registry)
        .current_dir("/");
    command
}

/// Builds the command for a worker that sandboxes itself. Such a worker can neither start
/// GStreamer's plug-in scanner nor write the plug-in registry. Without a registry it loads all
/// plug-ins itself, which is slow but works.
pub(super) fn confined(options: &Options) -> Command {
    let mut command = unconfined(options);
    command.env("GST_REGISTRY_FORK", "no");
    if options.registry.exists() {
        command.env("GST_REGISTRY_UPDATE", "no");
    }
    command
}

/// The library, plug-in and font path variables that are set in this node's environment.
pub(super) fn library_paths() -> impl Iterator<Item = (&'static str, OsString)> {
    inherited(&PATH_VARIABLES)
}

fn inherited(names: &'static [&'static str]) -> impl Iterator<Item = (&'static str, OsString)> {
    let names = names.iter();
    names.filter_map(|name| Some((*name, std::env::var_os(name)?)))
}
