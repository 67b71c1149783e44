//! Gives each attempt on this node its budget, and keeps account of the memory of their threads.

use std::sync::Arc;

use catalog::render::budget::{Budget, Footprint, Machine, Share};
use parking_lot::Mutex;

/// Shared by all services that run workers. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Allocator {
    machine: Machine,
    /// The free part of [`Machine::memory_for_threads_bytes`].
    spare_bytes: Arc<Mutex<u64>>,
}

/// A budget that is in use. Dropping it frees its memory.
#[derive(Debug)]
pub(crate) struct Grant {
    pub(crate) budget: Budget,
    allocator: Allocator,
}

impl Allocator {
    pub fn new(machine: Machine) -> Self {
        Self {
            machine,
            spare_bytes: Arc::new(Mutex::new(machine.memory_for_threads_bytes())),
        }
    }

    pub(crate) const fn machine(&self) -> Machine {
        self.machine
    }

    pub(crate) fn grant(&self, footprint: Footprint, share: Share) -> Grant {
        let mut spare_bytes = self.spare_bytes.lock();
        let budget = footprint.budget(self.machine, share, *spare_bytes);
        *spare_bytes -= budget.thread_memory_bytes;

        Grant {
            budget,
            allocator: self.clone(),
        }
    }
}

impl Drop for Grant {
    fn drop(&mut self) {
        *self.allocator.spare_bytes.lock() += self.budget.thread_memory_bytes;
    }
}
