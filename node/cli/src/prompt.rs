//! Asks for values, confirmations and passwords. A script pipes its password to standard input.

use std::io::{self, IsTerminal as _};

use console::{Key, Term};
use node_base::text_file;

use super::{Error, Kind};

/// Whether a user can see and answer a question.
pub fn is_interactive() -> bool {
    // Unit tests are never asked, wherever they run.
    !cfg!(test)
        && io::stdin().is_terminal()
        && io::stdout().is_terminal()
        && io::stderr().is_terminal()
}

/// Asks for a line of text. Check [`is_interactive`] first.
pub fn ask(question: &str) -> Result<String, Error> {
    ask_with(question, |_| first_line())
}

/// Like [`ask`], without echo.
pub fn ask_secret(question: &str) -> Result<String, Error> {
    ask_with(question, Term::read_secure_line)
}

fn ask_with(question: &str, read_line: fn(&Term) -> io::Result<String>) -> Result<String, Error> {
    let terminal = Term::stderr();
    terminal
        .write_str(&format!("{question}: "))
        .and_then(|()| read_line(&terminal))
        .map(|line| line.trim().to_owned())
        .map_err(|error| Error::new(Kind::Usage, format!("cannot read the answer: {error}")))
}

/// Asks a yes-or-no question. Every key but Y means no, including Ctrl-C.
pub(super) fn confirm(question: &str) -> bool {
    let terminal = Term::stderr();
    let written = terminal.write_str(&format!("{question} [y/N] "));
    let key = written.and_then(|()| terminal.read_key());
    let is_yes = matches!(key, Ok(Key::Char('y' | 'Y')));
    drop(terminal.write_line(if is_yes { "yes" } else { "no" }));
    is_yes
}

/// Asks before a step that can't be undone. Without a terminal, it fails and suggests `--yes`.
pub fn require_confirmation(question: &str) -> Result<(), Error> {
    if is_interactive() && confirm(question) {
        return Ok(());
    }

    let error = Error::new(
        Kind::Usage,
        "nothing was changed, because it wasn't confirmed",
    );
    Err(error.hint("add --yes to confirm it"))
}

pub(super) fn password() -> Result<String, Error> {
    read().map_err(|error| {
        Error::new(Kind::Usage, format!("cannot read the password: {error}"))
            .hint("run the command in a terminal, or pipe the password to its standard input")
    })
}

fn read() -> io::Result<String> {
    if !io::stdin().is_terminal() {
        return first_line();
    }
    // On a redirected stream, `console` returns an empty password without asking.
    let terminal = [Term::stderr(), Term::stdout()]
        .into_iter()
        .find(Term::is_term)
        .ok_or_else(|| io::Error::other("there is no terminal for the prompt"))?;
    terminal.write_str("Password: ")?;
    if cfg!(windows) {
        read_keys(&terminal)
    } else {
        terminal.read_secure_line()
    }
}

fn first_line() -> io::Result<String> {
    let line = text_file::first_line(io::stdin().lock())?;
    line.ok_or_else(|| io::Error::other("standard input is empty"))
}

/// Reads a line without echo. On Windows, `Term::read_secure_line` ignores Backspace.
fn read_keys(terminal: &Term) -> io::Result<String> {
    let mut line = String::new();
    loop {
        match terminal.read_key()? {
            Key::Enter => return terminal.write_line("").map(|()| line),
            Key::Backspace => _ = line.pop(),
            Key::Char(character) => line.push(character),
            _ => {}
        }
    }
}
