//! Pure: interprets the variables with which farm managers assign GPUs to a process.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

/// A GPU that this process can open.
#[derive(Debug, Clone)]
pub(super) struct Identity {
    /// Its position in the caller's list of devices.
    pub(super) position: usize,
    /// Starts with `GPU-`; empty if unknown.
    pub(super) uuid: String,
}

/// The positions of the GPUs that `CUDA_VISIBLE_DEVICES` or `ROCR_VISIBLE_DEVICES` selects, in the
/// order of `list`. As in CUDA, the list ends at the first invalid entry, such as `NoDevFiles`.
pub(super) fn by_runtime(gpus: &[Identity], list: Option<&str>) -> Vec<usize> {
    let Some(list) = list else {
        return all(gpus);
    };
    let mut selected = Vec::new();
    for position in list.split(',').map_while(|entry| find(gpus, entry)) {
        if selected.contains(&position) {
            break;
        }
        selected.push(position);
    }
    selected
}

/// The positions of the GPUs that `NVIDIA_VISIBLE_DEVICES` selects.
///
/// A container runtime normally applies it by leaving out device files, and its indexes are those
/// of the host. So it only matters if more GPUs are present than it lists, as in a privileged
/// container. Runtimes also set it to `void` or a path after providing GPUs in another way.
pub(super) fn by_container(gpus: &[Identity], list: Option<&str>) -> Vec<usize> {
    match list {
        Some("none") => Vec::new(),
        Some(list) if list.split(',').count() < gpus.len() => {
            let entries = list.split(',');
            let listed: Option<Vec<usize>> = entries.map(|entry| find(gpus, entry)).collect();
            listed.unwrap_or_else(|| all(gpus))
        }
        _ => all(gpus),
    }
}

/// The value of `CUDA_VISIBLE_DEVICES` that selects only the GPU that is number `index` under its
/// current value, `list`. An entry of that list is kept as it is, because it can name a MIG instance.
pub(super) fn only(index: u32, uuid: Option<String>, list: Option<&str>) -> String {
    let entry = list.and_then(|list| list.split(',').nth(index as usize));
    let entry = entry.map(|entry| entry.trim().to_owned());
    // The driver shows question marks until it has initialised the GPU.
    let uuid = uuid.filter(|uuid| !uuid.contains('?'));
    entry.or(uuid).unwrap_or_else(|| index.to_string())
}

/// The name that an NVIDIA `element` has if its GPU is the only visible one: without the number in
/// `nvh264device1enc` or `cudaconvertscale cuda-device-id=1`.
pub(super) fn name_when_alone(element: &str) -> String {
    let name = element.split(' ').next().unwrap_or(element);
    match name.split_once("device") {
        Some((start, rest)) => start.to_owned() + rest.trim_start_matches(char::is_numeric),
        None => name.to_owned(),
    }
}

fn all(gpus: &[Identity]) -> Vec<usize> {
    gpus.iter().map(|gpu| gpu.position).collect()
}

/// The position of the GPU with this index, UUID or unique UUID prefix.
fn find(gpus: &[Identity], entry: &str) -> Option<usize> {
    let entry = entry.trim();
    if !entry.starts_with("GPU-") {
        return Some(gpus.get(entry.parse::<usize>().ok()?)?.position);
    }
    let mut matching = gpus.iter().filter(|gpu| gpu.uuid.starts_with(entry));
    let first = matching.next()?;
    matching.next().is_none().then_some(first.position)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn gpus() -> [Identity; 3] {
        [(5, "GPU-aa11"), (4, "GPU-aa22"), (6, "GPU-bb33")].map(|(position, uuid)| Identity {
            position,
            uuid: uuid.to_owned(),
        })
    }

    #[test]
    fn the_runtime_sees_the_listed_gpus_in_the_listed_order() {
        for (list, expected) in [
            (None, vec![5, 4, 6]),
            (Some("2,0"), vec![6, 5]),
            (Some("GPU-aa22,GPU-b"), vec![4, 6]),
            (Some("1,-1,0"), vec![4]),
            (Some("GPU-aa"), vec![]),
            (Some("3"), vec![]),
            (Some(""), vec![]),
            (Some("NoDevFiles"), vec![]),
        ] {
            assert_eq!(by_runtime(&gpus(), list), expected, "{list:?}");
        }
    }

    #[test]
    fn a_job_gets_one_of_the_gpus_that_the_node_was_given() {
        let uuid = |text: &str| Some(text.to_owned());
        assert_eq!(only(1, uuid("GPU-aa22"), None), "GPU-aa22");
        assert_eq!(only(1, uuid("GPU-????"), None), "1");
        assert_eq!(only(0, None, Some("2,0")), "2");
        assert_eq!(only(1, uuid("GPU-aa22"), Some("MIG-1, MIG-2")), "MIG-2");
    }

    #[test]
    fn the_container_variable_hides_only_surplus_gpus() {
        for (list, expected) in [
            (None, vec![5, 4, 6]),
            (Some("all"), vec![5, 4, 6]),
            (Some("void"), vec![5, 4, 6]),
            (Some("2,5,7"), vec![5, 4, 6]),
            (Some("1"), vec![4]),
            (Some("GPU-bb33"), vec![6]),
            (Some("none"), vec![]),
        ] {
            assert_eq!(by_container(&gpus(), list), expected, "{list:?}");
        }
    }
}
