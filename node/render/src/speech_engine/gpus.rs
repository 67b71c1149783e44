//! Spreads a node's speech jobs over its NVIDIA GPUs, and records whether they really use a GPU.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use parking_lot::Mutex;

#[derive(Debug, Default)]
pub(crate) struct GpuUse {
    /// Each running job holds a clone of its device's name.
    devices: Mutex<BTreeMap<String, Arc<str>>>,
    fell_back: AtomicBool,
}

impl GpuUse {
    /// Returns the one of `devices` that has the fewest jobs. The job counts until that is dropped.
    pub(crate) fn assign(&self, devices: &[String]) -> Option<Arc<str>> {
        let mut known = self.devices.lock();
        let holders = |device: &&String| known.get(*device).map_or(1, Arc::strong_count);
        let device = devices.iter().min_by_key(holders)?;

        let entry = known.entry(device.clone());
        Some(Arc::clone(
            entry.or_insert_with(|| Arc::from(device.as_str())),
        ))
    }

    /// Records where a job that was offered a GPU has finished.
    pub(crate) fn record(&self, used_gpu: bool) {
        self.fell_back.store(!used_gpu, Ordering::Relaxed);
    }

    /// Whether the last such job finished on the CPU.
    pub(super) fn fell_back(&self) -> bool {
        self.fell_back.load(Ordering::Relaxed)
    }
}

/// The values of `CUDA_VISIBLE_DEVICES` that each select one GPU. `visible` is the node's own value.
pub(super) fn cuda_devices(device_files: &BTreeSet<String>, visible: Option<&str>) -> Vec<String> {
    if let Some(visible) = visible {
        // CUDA ignores everything from an invalid entry, such as -1.
        let names = visible.split(',').map(str::trim);
        let names = names.take_while(|name| name.starts_with(char::is_alphanumeric));
        return names.map(str::to_owned).collect();
    }

    // CUDA counts from 0 even in a container whose only file is `nvidia3`.
    let numbers = device_files
        .iter()
        .filter_map(|name| name.strip_prefix("nvidia"));
    let count = numbers
        .filter(|number| number.parse::<u32>().is_ok())
        .count();
    (0..count).map(|index| index.to_string()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_job_gets_the_gpu_with_the_fewest_jobs() {
        let gpus = GpuUse::default();
        let assign = || gpus.assign(&["0".to_owned(), "1".to_owned()]).unwrap();
        let [first, second, third] = [assign(), assign(), assign()];
        assert_eq!([&*first, &*second, &*third], ["0", "1", "0"]);

        drop((first, third));
        assert_eq!(&*assign(), "0");
        assert_eq!(gpus.assign(&[]), None);
    }

    #[test]
    fn only_visible_gpus_are_used() {
        let files = BTreeSet::from(["nvidia2", "nvidia3", "nvidiactl"].map(str::to_owned));
        assert_eq!(cuda_devices(&files, None), ["0", "1"]);
        assert_eq!(
            cuda_devices(&files, Some("1, GPU-ab,-1,0")),
            ["1", "GPU-ab"]
        );
        assert!(cuda_devices(&files, Some("")).is_empty());
    }
}
