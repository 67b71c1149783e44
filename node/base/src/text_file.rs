//! Reads the text files that users save or pipe, in any encoding that editors and shells on Windows
//! use.

use std::io::{BufRead, Read};
use std::path::Path;
use std::{fs, io};

use media::text;

/// Reads a file with a secret or with settings. Lines of the result end with `\n`.
///
/// # Errors
/// The file can't be read, or isn't Unicode text. Guessing a code page could change a password.
pub fn read(path: impl AsRef<Path>) -> io::Result<String> {
    decode(&fs::read(path)?)
}

/// Like [`read`], for a pipe.
///
/// # Errors
/// As for [`read`].
pub fn read_from(mut input: impl Read) -> io::Result<String> {
    let mut bytes = Vec::new();
    input.read_to_end(&mut bytes)?;
    decode(&bytes)
}

/// Reads the first line of `input`, without its line ending; `None` if `input` is empty. It doesn't
/// wait for the end of UTF-8 input, because a script can keep its pipe open.
///
/// # Errors
/// As for [`read`].
pub fn first_line(mut input: impl BufRead) -> io::Result<Option<String>> {
    let mut bytes = Vec::new();
    input.read_until(b'\n', &mut bytes)?;
    // In UTF-16, the byte of a line feed is only half of a character.
    if bytes.contains(&0) || str::from_utf8(&bytes).is_err() {
        input.read_to_end(&mut bytes)?;
    }
    Ok(decode(&bytes)?.lines().next().map(str::to_owned))
}

/// Reads a PEM file and converts it to UTF-8. A file that isn't text is returned unchanged, so that
/// the PEM parser reports what it lacks.
///
/// # Errors
/// The file can't be read.
pub fn read_pem(path: impl AsRef<Path>) -> io::Result<Vec<u8>> {
    let bytes = fs::read(path)?;
    Ok(text::decode(&bytes).map_or(bytes, |decoded| decoded.text.into_bytes()))
}

fn decode(bytes: &[u8]) -> io::Result<String> {
    text::decode_unicode(bytes).map_err(|error| io::Error::new(io::ErrorKind::InvalidData, error))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_saved_on_windows_give_the_same_secret() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("secret");
        let saved = "\u{feff}pässword\r\n";
        let utf16: Vec<u8> = saved.encode_utf16().flat_map(u16::to_le_bytes).collect();
        for bytes in [saved.as_bytes(), utf16.as_slice()] {
            fs::write(&path, bytes).unwrap();
            assert_eq!(read(&path).unwrap(), "pässword\n");
            assert_eq!(read_from(bytes).unwrap(), "pässword\n");
            assert_eq!(read_pem(&path).unwrap(), "pässword\n".as_bytes());
        }
        fs::write(&path, b"p\xe4ssword").unwrap();
        let error = read(&path).unwrap_err().to_string();
        assert_eq!(error, "line 1 is not UTF-8 text; save the file as UTF-8");
    }

    #[test]
    fn a_piped_password_loses_its_byte_order_mark_but_not_its_spaces() {
        // The code unit of 上 contains the byte of a line feed.
        let saved = "\u{feff} a 上 \r\nmore";
        let utf16 = |order: fn(u16) -> [u8; 2]| saved.encode_utf16().flat_map(order).collect();
        let forms: [Vec<u8>; 4] = [
            " a 上 ".into(),
            saved.into(),
            utf16(u16::to_le_bytes),
            utf16(u16::to_be_bytes),
        ];
        for bytes in forms {
            assert_eq!(first_line(&bytes[..]).unwrap().unwrap(), " a 上 ");
        }

        let mut open_pipe = &b"\nmore"[..];
        assert_eq!(first_line(&mut open_pipe).unwrap().unwrap(), "");
        assert_eq!(open_pipe, b"more");
        assert_eq!(first_line(io::empty()).unwrap(), None);
    }
}
