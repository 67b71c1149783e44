//! Pure: protocol error codes, each with a stable number and name, a retry flag and advice.

use bincode::{Decode, Encode};

macro_rules! codes {
    ($($(#[$doc:meta])* $variant:ident = $number:literal, $name:literal, $retry:literal, $advice:literal;)*) => {
        /// Error code. Append only: the numbers are used on the wire and in scripts.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
        #[repr(u16)]
        pub enum ErrorCode {
            $($(#[$doc])* $variant = $number,)*
        }

        impl ErrorCode {
            /// All codes in order of their numbers.
            pub const ALL: &[Self] = &[$(Self::$variant),*];

            /// The stable, lower-case name, as in the `code` field of a problem document.
            pub const fn name(self) -> &'static str {
                match self { $(Self::$variant => $name,)* }
            }

            /// Whether retrying the same request can succeed.
            pub const fn is_retryable(self) -> bool {
                match self { $(Self::$variant => $retry,)* }
            }

            /// A full sentence that tells the user what to do.
            pub const fn advice(self) -> &'static str {
                match self { $(Self::$variant => $advice,)* }
            }

            const fn from_number(number: u16) -> Option<Self> {
                match number { $($number => Some(Self::$variant),)* _ => None }
            }
        }
    };
}

codes! {
    /// The request is malformed.
    InvalidRequest = 1, "invalid_request", false,
        "Correct the request and try again.";
    /// This node does not know the upload.
    UploadNotFound = 2, "upload_not_found", false,
        "Start the upload again; it may have expired or been cancelled.";
    /// The bytes of a chunk do not match its hash.
    ChunkMismatch = 3, "chunk_mismatch", true,
        "Send the chunk again.";
    /// The received file differs from the announced one.
    FileMismatch = 4, "file_mismatch", false,
        "The file changed during the upload; upload it again.";
    /// There isn't enough free space for the whole file.
    NoSpace = 5, "no_space", false,
        "Free some space on the node's disk, or upload to another node.";
    /// The file is larger than this node accepts.
    TooLarge = 6, "too_large", false,
        "Raise the limit in the node's configuration.";
    /// The file is empty.
    EmptyFile = 7, "empty_file", false,
        "Check that the file has finished copying or exporting.";
    /// The file name contains no printable characters.
    InvalidName = 8, "invalid_name", false,
        "Rename the file.";
    /// A newer connection has taken over this upload.
    Superseded = 9, "superseded", false,
        "Nothing to do: the upload continues over the newer connection.";
    /// Chunks are missing.
    Incomplete = 10, "incomplete", true,
        "Resume the upload and send the missing chunks.";
    /// The node has reached its limit of concurrent uploads.
    Busy = 11, "busy", true,
        "Try again in a moment.";
    /// The node is stopping.
    ShuttingDown = 12, "shutting_down", true,
        "Try again when the node is back.";
    /// The node's disk failed.
    Storage = 13, "storage", false,
        "Check the node's log and disk.";
    /// The catalogue is currently read-only, because there is no leader or no quorum.
    CatalogueUnavailable = 14, "catalogue_unavailable", true,
        "Try again in a moment.";
    /// The catalogue refused the change.
    Refused = 15, "refused", false,
        "See the message for details.";
    /// A bug in Reelmesh.
    Internal = 16, "internal", true,
        "Try again, and report the problem if it persists.";
    /// The data does not continue at the current offset of the upload.
    OffsetConflict = 17, "offset_conflict", true,
        "Request the current offset and continue from there.";

    // 30 to 39: uploads over HTTP.
    /// The data does not match the checksum sent with it.
    ChecksumMismatch = 30, "checksum_mismatch", true,
        "Send the same bytes again; none of them were kept.";
    /// The listed partial uploads cannot be combined into a file.
    PartUnusable = 31, "part_unusable", false,
        "Finish every part first, and list each part only once.";
    /// The maximum number of uploads in the cluster is reached.
    Overloaded = 32, "overloaded", true,
        "Try again when other uploads have finished.";
    /// The node requires an API token.
    Unauthorized = 33, "unauthorized", false,
        "Run `reelmesh login`, or pass an API token with --api-token or REELMESH_TOKEN.";
    /// The file exceeds the quota of the API token.
    QuotaExceeded = 34, "quota_exceeded", false,
        "Delete videos that you no longer need, or ask an administrator to raise the quota.";
    /// The file does not match the checksum file (MHL) that came with it.
    HashListMismatch = 35, "hash_list_mismatch", false,
        "Copy the file from the card again; it has changed since its checksum was recorded.";
}

impl ErrorCode {
    /// The stable number.
    pub const fn number(self) -> u16 {
        self as u16
    }
}

impl std::fmt::Display for ErrorCode {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(self.name())
    }
}

impl Encode for ErrorCode {
    fn encode<E: bincode::enc::Encoder>(
        &self,
        encoder: &mut E,
    ) -> Result<(), bincode::error::EncodeError> {
        self.number().encode(encoder)
    }
}

impl<C> Decode<C> for ErrorCode {
    /// Unknown numbers from newer versions are read as [`ErrorCode::Refused`]; the message still
    /// explains the error.
    fn decode<D: bincode::de::Decoder<Context = C>>(
        decoder: &mut D,
    ) -> Result<Self, bincode::error::DecodeError> {
        Ok(Self::from_number(u16::decode(decoder)?).unwrap_or(Self::Refused))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::codec;

    #[test]
    fn numbers_round_trip_and_names_are_distinct() {
        let mut names = std::collections::BTreeSet::new();
        for &code in ErrorCode::ALL {
            let bytes = codec::encode(&code).expect("small");
            assert_eq!(codec::decode::<ErrorCode>(&bytes).expect("known"), code);
            assert!(names.insert(code.name()), "{code} is there twice");
            assert!(code.advice().ends_with('.'));
        }
    }

    #[test]
    fn an_unknown_code_is_read_as_refused() {
        let bytes = codec::encode(&9999_u16).expect("small");
        assert_eq!(
            codec::decode::<ErrorCode>(&bytes).expect("decodes"),
            ErrorCode::Refused
        );
    }
}
