//! The sandbox policy, progress and exit status of a worker that is replaced by the speech engine.

use std::io;

use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::job::Progress;
use protocol::worker::{EngineTask, Event, Output};
use tokio::io::{AsyncRead, AsyncReadExt as _};
use tokio::sync::watch;

use super::End;
use super::exit::Exit;
use super::group::Ended;
use crate::sandbox::{Policy, Program};

/// Extends the `policy` of a worker for `task`.
pub(super) fn policy(mut policy: Policy, task: &EngineTask) -> Policy {
    policy.read.extend(task.readable.iter().map(Into::into));
    policy.program = Some(Program {
        path: task.program.clone().into(),
        arguments: task.arguments.clone(),
        variables: variables(task),
    });
    let limits = &mut policy.limits;
    // faster-whisper holds the model as it is stored, and as it is converted for the device.
    let more_bytes = task.model_bytes.saturating_mul(3);
    limits.address_space_bytes = limits.address_space_bytes.saturating_add(more_bytes);
    policy
}

fn variables(task: &EngineTask) -> Vec<(String, String)> {
    let devices = task.cuda_device.iter();
    devices
        .map(|device| ("CUDA_VISIBLE_DEVICES".to_owned(), device.clone()))
        .collect()
}

/// Sends the progress in `text`, which is standard error, to `percent`. Returns the other lines.
pub(super) fn take_progress(text: &str, percent: &watch::Sender<u64>) -> String {
    let mut others = String::new();
    for line in text.split_inclusive('\n') {
        // As in `whisper_print_progress_callback: progress =  35%`.
        let number = line.split_once("progress =").map(|(_, number)| number);
        let number = number.and_then(|number| number.trim().strip_suffix('%'));
        match number.and_then(|number| number.parse::<u64>().ok()) {
            Some(number) => percent.send_modify(|percent| *percent = number.min(100)),
            None => others.push_str(line),
        }
    }
    others
}

/// The next change of `percent`; `None` at the end of standard output. The engine prints the
/// recognised text there, which is discarded so that it never reaches a log. Cancel safe.
pub(super) async fn next_event(
    stdout: &mut (impl AsyncRead + Unpin),
    percent: &mut watch::Receiver<u64>,
) -> io::Result<Option<Event>> {
    let mut discarded = [0; 512];
    loop {
        tokio::select! {
            biased;
            Ok(()) = percent.changed() => {
                let done = *percent.borrow_and_update();
                return Ok(Some(Event::Progress(Progress { done, total: 100 })));
            }
            read = stdout.read(&mut discarded) => {
                if read? == 0 {
                    return Ok(None);
                }
            }
        }
    }
}

/// The result of an engine that has exited.
pub(super) fn end(ended: Ended, stderr: String) -> End {
    if ended.status.success() {
        return End::Done(Output::Engine);
    }
    let exit = Exit::from(ended.status);
    End::Failed(Failure::new(
        FailureClass::Crashed,
        FailureCode::SpeechEngineFailed,
        format!("The speech engine did not finish: {exit}. Run `reelmesh doctor` on the node."),
        stderr,
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn progress_is_taken_out_of_the_log() {
        let (percent, seen) = watch::channel(0);
        let line =
            |number: u64| format!("whisper_print_progress_callback: progress = {number:3}%\n");
        let text = format!("{}error: no model\n{}", line(5), line(35));
        assert_eq!(take_progress(&text, &percent), "error: no model\n");
        assert_eq!(*seen.borrow(), 35);
        assert_eq!(take_progress(&line(272), &percent), "");
        assert_eq!(*seen.borrow(), 100);
    }
}
