//! Pure: turns a worker's exit status into a failure with a readable message.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use protocol::failure::{Failure, FailureClass, FailureCode};

/// How a process ended. Exactly one of the fields is set.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Exit {
    pub(super) code: Option<i32>,
    pub(super) signal: Option<i32>,
}

/// Signals that terminate a worker, with their likely causes.
const SIGNALS: [(i32, &str, &str); 10] = [
    (
        libc::SIGSEGV,
        "SIGSEGV",
        "it crashed with a segmentation fault",
    ),
    (libc::SIGBUS, "SIGBUS", "it crashed with a bus error"),
    (libc::SIGABRT, "SIGABRT", "a library aborted"),
    (libc::SIGILL, "SIGILL", "it executed an illegal instruction"),
    (
        libc::SIGFPE,
        "SIGFPE",
        "it crashed with an arithmetic error",
    ),
    (libc::SIGTRAP, "SIGTRAP", "a library aborted"),
    (libc::SIGSYS, "SIGSYS", "the sandbox denied a system call"),
    (libc::SIGXCPU, "SIGXCPU", "it exceeded its CPU time limit"),
    (libc::SIGXFSZ, "SIGXFSZ", "it exceeded its file size limit"),
    (
        libc::SIGKILL,
        "SIGKILL",
        "the system killed it, most likely because memory ran out",
    ),
];

impl Exit {
    /// The failure for a worker that exited without a result. `detail` is the tail of its standard
    /// error.
    pub(super) fn failure(self, detail: String) -> Failure {
        if self.code == Some(i32::from(super::super::sandbox::EXIT_UNCONFINED)) {
            return Failure::new(
                FailureClass::Resource,
                FailureCode::SandboxUnavailable,
                "This node cannot render because the worker sandbox is unavailable. Run \
                 `reelmesh doctor` on the node to see what is missing.",
                detail,
            );
        }
        let code = if worker::is_out_of_memory(&detail) {
            FailureCode::OutOfMemory
        } else {
            FailureCode::WorkerCrashed
        };
        let advice = self.advice(&detail);
        let message = format!("The worker exited without a result: {self}.{advice}");
        Failure::new(FailureClass::Crashed, code, message, detail)
    }

    /// A sentence to append to the message. Only a crash can be caused by a damaged file; limits
    /// and signals from other processes are not.
    fn advice(self, stderr: &str) -> &'static str {
        match self.signal {
            Some(libc::SIGKILL) => " Give the node more memory or fewer slots.",
            _ if worker::is_out_of_memory(stderr) => {
                " It ran out of memory. Give the node more memory, or raise render.worker_memory if it is set."
            }
            None
            | Some(
                libc::SIGSEGV
                | libc::SIGBUS
                | libc::SIGABRT
                | libc::SIGILL
                | libc::SIGFPE
                | libc::SIGTRAP
                | libc::SIGSYS,
            ) => " The file may be damaged.",
            Some(_) => "",
        }
    }
}

impl std::fmt::Display for Exit {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match (self.signal, self.code) {
            (Some(signal), _) => match SIGNALS.iter().find(|(number, ..)| *number == signal) {
                Some((_, name, meaning)) => write!(f, "{meaning} ({name})"),
                None => write!(f, "it was terminated by signal {signal}"),
            },
            (None, Some(0)) => f.write_str("it stopped early with exit status 0"),
            (None, Some(code)) => write!(f, "it failed with exit status {code}"),
            (None, None) => f.write_str("the cause is unknown"),
        }
    }
}

/// Sanitises a failure that a worker reported. The worker has read untrusted input, so its texts
/// are truncated and cleaned, and it cannot claim that a user cancelled the job.
pub(super) fn reported(failure: Failure) -> Failure {
    let class = match failure.class {
        FailureClass::Cancelled => FailureClass::Crashed,
        class => class,
    };
    let is_code = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '_';
    let name = failure.code.name();
    let code = if !name.is_empty() && name.chars().all(is_code) {
        failure.code
    } else {
        FailureCode::WorkerCrashed
    };
    let message = printable(&failure.message).replace('\n', " ");
    Failure::new(class, code, message, printable(&failure.detail))
}

/// Strips control characters other than newlines, which could manipulate a terminal.
pub(super) fn printable(text: &str) -> String {
    text.chars()
        .filter(|&c| c == '\n' || !c.is_control())
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn signals_are_named_and_explained() {
        for (signal, part, code) in [
            (libc::SIGSEGV, "(SIGSEGV)", FailureCode::WorkerCrashed),
            (
                libc::SIGSYS,
                "the sandbox denied a system call",
                FailureCode::WorkerCrashed,
            ),
            (libc::SIGXCPU, "CPU time limit", FailureCode::WorkerCrashed),
            (libc::SIGKILL, "memory ran out", FailureCode::WorkerCrashed),
            (62, "signal 62", FailureCode::WorkerCrashed),
        ] {
            let exit = Exit {
                code: None,
                signal: Some(signal),
            };
            let failure = exit.failure(String::new());
            assert!(failure.message.contains(part), "{}", failure.message);
            assert_eq!(failure.code, code);
            assert_eq!(failure.class, FailureClass::Crashed);
        }
    }

    #[test]
    fn only_a_crash_is_blamed_on_the_file() {
        for (signal, stderr, is_blamed) in [
            (libc::SIGSEGV, "", true),
            (libc::SIGABRT, "assertion failed", true),
            (libc::SIGKILL, "", false),
            (libc::SIGTERM, "", false),
            (libc::SIGXCPU, "", false),
            (libc::SIGXFSZ, "", false),
            (libc::SIGABRT, "memory allocation of 8 bytes failed", false),
            (
                libc::SIGTRAP,
                "GLib-ERROR: failed to allocate 8 bytes",
                false,
            ),
            (libc::SIGABRT, "what():  std::bad_alloc", false),
        ] {
            let exit = Exit {
                code: None,
                signal: Some(signal),
            };
            let message = exit.failure(stderr.to_owned()).message;
            assert_eq!(message.contains("damaged"), is_blamed, "{message}");
        }
    }

    #[test]
    fn a_missing_sandbox_is_not_blamed_on_the_file() {
        let exit = Exit {
            code: Some(i32::from(crate::sandbox::EXIT_UNCONFINED)),
            signal: None,
        };
        let failure = exit.failure("landlock: no".to_owned());
        assert_eq!(failure.class, FailureClass::Resource);
        assert_eq!(failure.detail, "landlock: no");
    }

    #[test]
    fn a_reported_failure_is_sanitised() {
        let failure = reported(Failure {
            class: FailureClass::Cancelled,
            code: FailureCode::named("Rm -rf"),
            message: "\u{1b}[2Jgone\nline".to_owned(),
            detail: "x".repeat(100_000),
        });
        assert_eq!(failure.class, FailureClass::Crashed);
        assert_eq!(failure.code, FailureCode::WorkerCrashed);
        assert_eq!(failure.message, "[2Jgone line");
        assert_eq!(failure.detail.len(), Failure::DETAIL_MAX);
    }
}
