//! Tells decoders how many threads the current attempt at a render allows, and collects their damage.

use std::cell::RefCell;

use super::decoder_check::DecoderCheck;

/// How many threads the decoders of an attempt have.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Threads {
    Planned,
    One,
}

/// One call of a render function.
struct Attempt {
    threads: Threads,
    /// The check of the latest decoder. Earlier ones decode only a part of the same frames.
    check: Option<DecoderCheck>,
}

thread_local! {
    /// The attempt for which this thread builds pipelines.
    static ATTEMPT: RefCell<Option<Attempt>> = const { RefCell::new(None) };
}

/// Calls `render` as one attempt. Also returns the check of its latest decoder.
pub(crate) fn run<T>(threads: Threads, render: impl FnOnce() -> T) -> (T, Option<DecoderCheck>) {
    ATTEMPT.set(Some(Attempt {
        threads,
        check: None,
    }));
    let result = render();
    (result, ATTEMPT.take().and_then(|attempt| attempt.check))
}

/// Calls `read`, which decodes a file other than the source, without affecting the current attempt.
pub(crate) fn outside_attempt<T>(read: impl FnOnce() -> T) -> T {
    let attempt = ATTEMPT.take();
    let result = read();
    ATTEMPT.set(attempt);
    result
}

/// The threads of the current attempt. Probes and posters have no attempts, because they never use
/// frame threads.
pub(super) fn threads() -> Option<Threads> {
    ATTEMPT.with_borrow(|attempt| Some(attempt.as_ref()?.threads))
}

/// Makes the current attempt report the damage that `check` finds.
pub(super) fn report_damage_of(check: &DecoderCheck) {
    ATTEMPT.with_borrow_mut(|attempt| {
        if let Some(attempt) = attempt {
            attempt.check = Some(check.clone());
        }
    });
}
