//! Asks for confirmations and passwords. A script pipes its password to standard input.

use std::io::{self, IsTerminal as _};

use console::{Key, Term};

use super::{Error, Kind};

/// Whether a user can see and answer a question.
pub(super) fn is_interactive() -> bool {
    super::table::is_terminal() && io::stdin().is_terminal() && io::stderr().is_terminal()
}

/// Asks a yes-or-no question. Every key but Y means no, including Ctrl-C.
pub(super) fn confirm(question: &str) -> bool {
    let terminal = Term::stderr();
    let asked = terminal.write_str(&format!("{question} [y/N] "));
    let key = asked.and_then(|()| terminal.read_key());
    let is_yes = matches!(key, Ok(Key::Char('y' | 'Y')));
    drop(terminal.write_line(if is_yes { "yes" } else { "no" }));
    is_yes
}

pub(super) fn password() -> Result<String, Error> {
    read().map_err(|error| {
        Error::new(Kind::Usage, format!("cannot read the password: {error}"))
            .hint("run the command in a terminal, or pipe the password to its standard input")
    })
}

fn read() -> io::Result<String> {
    if !io::stdin().is_terminal() {
        let line = io::stdin().lines().next();
        return line.unwrap_or_else(|| Err(io::Error::other("standard input is empty")));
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
