//! Pure: describes the files of a spanned recording as one file of the same container format.

pub mod mp4;
mod mxf_write;
pub mod op1a;
pub mod op_atom;
mod op_atom_header;
pub mod recipe;
pub mod ts;
pub mod wave;

use std::io::{self, Read, Seek, SeekFrom};

/// Why files cannot be joined.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error(transparent)]
    Io(#[from] io::Error),
    /// The reason, as the end of a sentence about the files.
    #[error("{0}")]
    Mismatch(&'static str),
}

pub const DIFFERENT_FORMATS: Error = Error::Mismatch("their tracks or formats differ");
const BAD_INDEX: Error = Error::Mismatch("one of them has no usable index");
const TRIMMED: Error = Error::Mismatch("one of them is trimmed or edited");
const TOO_LONG: Error = Error::Mismatch("the recording is too long");

fn size_of(file: &mut (impl Read + Seek)) -> io::Result<u64> {
    file.seek(SeekFrom::End(0))
}

/// Returns `Ok` if `condition` holds.
fn require(condition: bool, error: Error) -> Result<(), Error> {
    if condition { Ok(()) } else { Err(error) }
}
