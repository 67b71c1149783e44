//! Reads token, password and key files, in any encoding that editors and shells on Windows use.

use std::path::Path;
use std::{fs, io};

use media::text::{self, Legacy};

/// Reads a file with a secret. Lines of the result end with `\n`.
///
/// # Errors
/// The file can't be read, or isn't Unicode text. Guessing a code page could change a password.
pub fn read(path: impl AsRef<Path>) -> io::Result<String> {
    let bytes = fs::read(path)?;
    let text = text::decode(&bytes, Legacy::Refused);
    let text = text.map_err(|error| io::Error::new(io::ErrorKind::InvalidData, error))?;
    Ok(text.into_owned())
}

/// Reads a PEM file and converts it to UTF-8. A file that isn't text is returned unchanged, so that
/// the PEM parser reports what it lacks.
///
/// # Errors
/// The file can't be read.
pub fn read_pem(path: impl AsRef<Path>) -> io::Result<Vec<u8>> {
    let bytes = fs::read(path)?;
    let text = text::decode(&bytes, Legacy::Windows1252).map(|text| text.as_bytes().to_vec());
    Ok(text.unwrap_or(bytes))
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
            assert_eq!(read_pem(&path).unwrap(), "pässword\n".as_bytes());
        }
        fs::write(&path, b"p\xe4ssword").unwrap();
        let error = read(&path).unwrap_err().to_string();
        assert_eq!(error, "line 1 is not UTF-8 text; save the file as UTF-8");
    }
}
