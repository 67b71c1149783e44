//! Encodes positions in lists. A cursor is opaque to clients, and valid for one sort order only.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use protocol::codec;
use protocol::record::{Decode, Encode};

use crate::error::Error;

pub(crate) fn write(after: impl Encode, order: u8) -> String {
    // A sort key is a name or a number, far below the codec's size limit.
    URL_SAFE_NO_PAD.encode(codec::encode(&(order, after)).expect("a cursor is small"))
}

pub(crate) fn read<T: Decode<()>>(text: &str, order: u8) -> Result<T, Error> {
    let bytes = URL_SAFE_NO_PAD.decode(text).ok();
    match bytes.and_then(|bytes| codec::decode::<(u8, T)>(&bytes).ok()) {
        Some((own, after)) if own == order => Ok(after),
        _ => Err(Error::bad_cursor()),
    }
}
