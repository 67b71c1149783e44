//! Replaces the system's random numbers on the threads of a simulation.
//!
//! openraft draws its election timeouts, and tokio the order in which it wakes tasks, from
//! generators that each thread seeds once from the system. Both call libc's `getrandom`, which this
//! test binary overrides.

use std::cell::Cell;

thread_local! {
    /// `None`: the thread gets random numbers from the kernel.
    static SEED: Cell<Option<u64>> = const { Cell::new(None) };
}

/// Must be called before the thread draws any random number.
pub fn seed_this_thread(seed: u64) {
    SEED.set(Some(seed));
}

#[expect(
    unsafe_code,
    reason = "a symbol of libc, and memory that its caller lends"
)]
#[unsafe(no_mangle)]
extern "C" fn getrandom(
    buffer: *mut libc::c_void,
    length: libc::size_t,
    flags: libc::c_uint,
) -> libc::ssize_t {
    let Some(seed) = SEED.get() else {
        // SAFETY: the arguments are passed on unchanged.
        let filled = unsafe { libc::syscall(libc::SYS_getrandom, buffer, length, flags) };
        return isize::try_from(filled).expect("a length or -1");
    };
    let mut chance = super::random::Rng::new(seed);
    SEED.set(Some(chance.next()));
    // SAFETY: the caller provides `length` writable bytes at `buffer`.
    let buffer = unsafe { std::slice::from_raw_parts_mut(buffer.cast::<u8>(), length) };
    for chunk in buffer.chunks_mut(8) {
        chunk.copy_from_slice(&chance.next().to_le_bytes()[..chunk.len()]);
    }
    isize::try_from(length).expect("memory has a length")
}
