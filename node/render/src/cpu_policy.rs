//! Sets the kernel's scheduling policy of the node's threads and of its workers.
//!
//! Niceness only divides CPU time. A thread that wakes up to answer a request can still wait for
//! several timer ticks behind a worker with a niceness of 19.

/// The time slice of [`CpuPolicy::Responsive`].
const SHORT_SLICE_NS: u64 = 300_000;

/// A scheduling policy. Threads and processes inherit it from the thread that starts them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CpuPolicy {
    /// A short time slice, with which a waking thread preempts others (Linux 6.12 and later). The
    /// thread's share of the CPU stays the same.
    Responsive,
    /// The kernel's default time slice.
    Normal,
    /// `SCHED_IDLE`: any other thread preempts this one as soon as it wakes.
    Idle,
}

impl CpuPolicy {
    /// Applies the policy to the calling thread. It needs no privileges. If the kernel refuses, the
    /// thread keeps its policy, which only costs latency.
    pub fn apply(self) {
        let Ok(niceness) = rustix::process::getpriority_process(None) else {
            return;
        };
        // Keep a policy that an administrator has chosen, unless the new one is lower.
        let keep = u64::from(libc::SCHED_FLAG_KEEP_POLICY.cast_unsigned());
        let (policy, flags, slice_ns) = match self {
            Self::Responsive => (libc::SCHED_OTHER, keep, SHORT_SLICE_NS),
            Self::Normal => (libc::SCHED_OTHER, keep, 0),
            Self::Idle => (libc::SCHED_IDLE, 0, 0),
        };
        let attributes = libc::sched_attr {
            size: u32::try_from(size_of::<libc::sched_attr>()).expect("the struct is small"),
            sched_policy: policy.cast_unsigned(),
            sched_flags: flags,
            sched_nice: niceness,
            sched_priority: 0,
            sched_runtime: slice_ns,
            sched_deadline: 0,
            sched_period: 0,
        };
        #[expect(unsafe_code, reason = "no safe wrapper has sched_setattr")]
        // SAFETY: the kernel only reads `size` bytes of `attributes`, which outlives the call.
        unsafe {
            libc::syscall(libc::SYS_sched_setattr, 0, &raw const attributes, 0);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The niceness and the policy of the calling thread: fields 19 and 41 in `proc_pid_stat(5)`.
    fn current() -> (i32, i32) {
        let stat = std::fs::read_to_string("/proc/thread-self/stat").unwrap();
        let fields: Vec<&str> = stat.rsplit_once(") ").unwrap().1.split(' ').collect();
        (fields[16].parse().unwrap(), fields[38].parse().unwrap())
    }

    #[test]
    fn only_the_idle_policy_changes_a_threads_share() {
        let check = || {
            let before = current();
            for policy in [CpuPolicy::Responsive, CpuPolicy::Normal] {
                policy.apply();
                assert_eq!(current(), before);
            }
            CpuPolicy::Idle.apply();
            let inherited = std::thread::spawn(current).join().unwrap();
            assert_eq!(inherited, (before.0, libc::SCHED_IDLE));
        };
        std::thread::spawn(check).join().unwrap();
    }
}
