//! Pure: the messages with which a node uses the origin through another node.
//!
//! Each stream starts with one [`Request`]. A request or response that has a `length` is followed by
//! that many bytes.

use crate::Record;
use crate::cluster::bandwidth::Class;

/// The most bytes that one [`Operation::Read`] returns. It is the flow control window of a stream,
/// so larger objects are read faster with several requests at once.
pub const READ_BYTES: u64 = 1 << 20;

#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Request {
    /// The version of the origin's location. A node that knows another one refuses the request.
    pub version: u32,
    pub class: Class,
    pub operation: Operation,
}

/// Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum Operation {
    /// Requests up to `length` bytes; with 0, only the metadata.
    Read {
        key: String,
        offset: u64,
        length: u64,
    },
    Write {
        key: String,
        headers: Headers,
        condition: Condition,
        length: u64,
    },
    /// Begins a multipart upload. The same stream later carries an [`End`]; if it closes first, the
    /// upload is aborted.
    Upload {
        key: String,
        headers: Headers,
        /// The object's size, for which a folder reserves space; 0 if it isn't known.
        #[since(7)]
        size_bytes: u64,
    },
    /// A part of an upload on this connection. Their numbers start at 0.
    Part {
        upload: u64,
        number: u32,
        length: u64,
    },
    Delete(Vec<String>),
    /// Lists a folder, in pages. An empty page ends the listing.
    List(String),
    Copy {
        from: String,
        to: String,
    },
}

/// Ends a multipart upload. Append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub enum End {
    Complete,
    Abort,
}

/// The HTTP headers that a bucket stores with an object.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Headers {
    pub content_type: Option<String>,
    pub cache_control: Option<String>,
}

/// When a write succeeds. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum Condition {
    Always,
    Missing,
    Unchanged(Version),
}

/// The store's identifiers of an object's content.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Version {
    pub entity_tag: Option<String>,
    pub version: Option<String>,
}

/// Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum Response {
    Failed(Failure),
    Done,
    Read {
        object: Object,
        length: u64,
    },
    Written(Version),
    /// The upload has begun, and has this ID.
    Begun(u64),
    Page(Vec<Object>),
}

#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Object {
    pub key: String,
    pub size_bytes: u64,
    /// Milliseconds since 1970, by the store's clock.
    pub modified_ms: i64,
    pub version: Version,
}

#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Failure {
    pub kind: FailureKind,
    pub message: String,
    pub remedy: Option<String>,
}

/// Append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub enum FailureKind {
    NotFound,
    /// The condition of a write isn't met.
    Condition,
    /// The node can't use the origin; another one may.
    Unavailable,
    /// The store rejects the node's credentials.
    Credentials,
    NoBucket,
    /// Only this request has failed.
    Other,
}
