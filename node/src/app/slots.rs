//! Computes how many renders a machine runs at once, from its CPU cores and its memory; a small
//! container on a large machine is limited by memory.

use catalog::render::budget::SLOT_MEMORY_BYTES;
use node_base::config::Slots;
use tracing::info;

/// Limits the automatic number of render slots by the available memory. A `memory_bytes` of 0 means
/// unknown. An explicit number in the configuration is returned unchanged.
pub(super) fn bounded(requested: Slots, cores: u16, memory_bytes: u64) -> Slots {
    let by_cores = requested.count(cores);
    let by_memory = u16::try_from(memory_bytes / SLOT_MEMORY_BYTES).unwrap_or(u16::MAX);
    if requested != Slots::Auto || memory_bytes == 0 || by_memory >= by_cores {
        return requested;
    }
    let slots = by_memory.max(1);
    info!(
        slots,
        by_cores, "the number of parallel renders is limited by memory"
    );
    Slots::Count(slots)
}

/// Number of renders on GPUs that fit into the memory that `cpu_slots` renders leave free. A
/// `memory_bytes` of 0 means unknown.
pub(super) fn left_for_gpus(cpu_slots: u16, memory_bytes: u64) -> u16 {
    if memory_bytes == 0 {
        return u16::MAX;
    }
    let by_memory = u16::try_from(memory_bytes / SLOT_MEMORY_BYTES).unwrap_or(u16::MAX);
    by_memory.saturating_sub(cpu_slots)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn slots_of_a_small_container_are_limited_by_its_memory() {
        let slots = |cores, gib: u64| bounded(Slots::Auto, cores, gib << 30).count(cores);
        assert_eq!(slots(64, 256), 33);
        assert_eq!([slots(64, 4), slots(64, 1), slots(64, 0)], [4, 1, 33]);
        assert_eq!(bounded(Slots::Auto, 64, 100 << 20).count(64), 1);
        let seven = Slots::Count(7);
        assert_eq!(bounded(seven, 64, 1 << 30), seven);
    }
}
