//! Reads and decodes frames on several threads, and returns them in order.

use std::sync::mpsc;

use parking_lot::{Condvar, Mutex};

/// Number of files that are read ahead while all decoders are busy.
const READ_AHEAD: usize = 2;
/// Memory for the frames that are in progress at once.
const MEMORY_BYTES: u64 = 2 << 30;

/// How many frames are in progress at once, and how many of them are being decoded.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Limits {
    lanes: usize,
    decoders: usize,
}

impl Limits {
    /// The limits for `threads` threads, if a frame in progress takes `frame_bytes`.
    pub(super) fn new(threads: usize, frame_bytes: u64) -> Self {
        let fitting = usize::try_from(MEMORY_BYTES / frame_bytes.max(1)).unwrap_or(usize::MAX);
        Self {
            lanes: fitting.clamp(1, threads + READ_AHEAD),
            decoders: threads.max(1),
        }
    }
}

/// Calls `consume` with the results of `read` and then `decode` for each of `items`, in order. The
/// remaining work is cancelled when it returns. `decode` must not panic.
pub(super) fn map<T: Sync, F, R: Send, C>(
    items: &[T],
    limits: Limits,
    read: impl Fn(&T) -> F + Sync,
    decode: impl Fn(F) -> R + Sync,
    consume: impl FnOnce(&mut dyn Iterator<Item = R>) -> C,
) -> C {
    let (free, freed) = (Mutex::new(limits.decoders), Condvar::new());
    let work = &|item: &T| {
        let file = read(item);
        let mut left = free.lock();
        freed.wait_while(&mut left, |left| *left == 0);
        *left -= 1;
        drop(left);

        let result = decode(file);
        *free.lock() += 1;
        freed.notify_one();
        result
    };
    let count = limits.lanes.min(items.len());
    std::thread::scope(|scope| {
        let start = |lane: usize| {
            // Without a queue, each lane holds at most one frame.
            let (sender, receiver) = mpsc::sync_channel(0);
            let mut own = items.iter().skip(lane).step_by(count);
            scope.spawn(move || own.all(|item| sender.send(work(item)).is_ok()));
            receiver
        };
        let lanes: Vec<_> = (0..count).map(start).collect();
        consume(&mut lanes.iter().cycle().map_while(|lane| lane.recv().ok()))
    })
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicUsize, Ordering};

    use super::*;

    #[test]
    fn results_keep_their_order() {
        for (length, threads) in [(0, 2), (1, 4), (50, 1), (51, 3)] {
            let items: Vec<u32> = (0..length).collect();
            let limits = Limits::new(threads, 1);
            let all: Vec<u32> = map(
                &items,
                limits,
                |it| it + 1,
                |it| it - 1,
                |all| all.collect(),
            );
            assert_eq!(all, items);
        }
    }

    #[test]
    fn only_a_few_frames_are_read_ahead() {
        for (frame_bytes, most) in [(1, 10 + 3 + READ_AHEAD), (MEMORY_BYTES * 2, 11)] {
            let reads = AtomicUsize::new(0);
            let read = |(): &()| reads.fetch_add(1, Ordering::Relaxed);
            let limits = Limits::new(3, frame_bytes);
            let taken = map(&[(); 1000], limits, read, drop, |all| all.take(10).count());
            assert_eq!((taken, reads.into_inner()), (10, most));
        }
    }
}
