//! Pure: the support for `#[derive(Record)]`, which every stored or sent type has.
//!
//! - `#[since(N)]` on a field: below format level N it isn't stored, and is read as its default. Any
//!   other value can't be encoded there.
//! - `#[since(N)]` on a variant: below format level N it can't be encoded or decoded.
//! - `#[record(as = Layout)]` on a struct: it is stored as the frozen struct `Layout`, through
//!   `From<&Self>` and `From<Layout>`. Fields with `#[since]` are stored after it.

use std::cell::Cell;

pub use bincode::de::{Decode, Decoder};
pub use bincode::enc::{Encode, Encoder};
pub use bincode::error::{DecodeError, EncodeError};

use crate::format_level::FormatLevel;

/// The settings of the encoding or decoding that is running on this thread.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Scope {
    pub(crate) level: FormatLevel,
    /// Whether to drop fields that are newer than `level`, even if they are set.
    pub(crate) drops_newer_fields: bool,
    /// After a failed encoding, the format level that the value would have needed.
    pub(crate) needed: Option<FormatLevel>,
}

thread_local! {
    // A thread-local, because a bincode encoder can't carry custom settings.
    static SCOPE: Cell<Scope> = const {
        Cell::new(Scope { level: FormatLevel::NEWEST, drops_newer_fields: false, needed: None })
    };
}

/// Runs `work`, which encodes or decodes, with `scope` active. Returns its result and the updated
/// scope.
pub(crate) fn within<T>(scope: Scope, work: impl FnOnce() -> T) -> (T, Scope) {
    let before = SCOPE.replace(scope);
    let done = work();
    (done, SCOPE.replace(before))
}

/// Whether the record that is being encoded or decoded is at format level `level` or above.
pub fn has_level(level: u8) -> bool {
    SCOPE.get().level.number() >= level
}

/// Fails the encoding if the record is below format level `level`.
pub fn require_level(level: u8) -> Result<(), EncodeError> {
    if has_level(level) {
        return Ok(());
    }
    let scope = SCOPE.get();
    SCOPE.set(Scope {
        needed: scope.needed.max(Some(FormatLevel::new(level))),
        ..scope
    });
    Err(EncodeError::Other("the value needs a newer format level"))
}

/// Encodes a field that was added at format level `level`.
pub fn encode_since<T: Encode + Default + PartialEq, E: Encoder>(
    level: u8,
    value: &T,
    encoder: &mut E,
) -> Result<(), EncodeError> {
    if has_level(level) {
        value.encode(encoder)
    } else if SCOPE.get().drops_newer_fields || *value == T::default() {
        Ok(())
    } else {
        require_level(level)
    }
}

/// Decodes a field that was added at format level `level`.
pub fn decode_since<T: Decode<D::Context> + Default, D: Decoder>(
    level: u8,
    decoder: &mut D,
) -> Result<T, DecodeError> {
    if has_level(level) {
        T::decode(decoder)
    } else {
        Ok(T::default())
    }
}

/// The error for a variant that doesn't exist at the record's format level.
pub fn unknown_variant(type_name: &str, tag: u32) -> DecodeError {
    DecodeError::OtherString(format!("{type_name} has no variant {tag}"))
}

#[cfg(test)]
mod tests {
    use crate::Record;
    use crate::codec::{self, decode, encode, encode_at, encode_reduced};

    use super::*;

    /// A record that gained a field in the middle and an enum variant at format level 2.
    #[derive(Debug, Clone, PartialEq, Eq, Record)]
    struct Clip {
        name: String,
        #[since(2)]
        rotation: u16,
        kind: Kind,
    }

    #[derive(Debug, Clone, PartialEq, Eq, Record)]
    enum Kind {
        Plain,
        #[since(2)]
        Hdr(u8),
    }

    /// The same record as it was at format level 1.
    #[derive(Debug, PartialEq, Eq, Record)]
    struct OldClip {
        name: String,
        kind: OldKind,
    }

    #[derive(Debug, PartialEq, Eq, Record)]
    enum OldKind {
        Plain,
    }

    fn clip(rotation: u16, kind: Kind) -> Clip {
        Clip {
            name: "a".to_owned(),
            rotation,
            kind,
        }
    }

    #[test]
    fn a_record_without_new_fields_has_the_old_bytes() {
        let old = encode(&OldClip {
            name: "a".to_owned(),
            kind: OldKind::Plain,
        });
        let new = clip(0, Kind::Plain);
        let bytes = encode(&new).expect("fits");
        assert_eq!(bytes, old.expect("small"));
        assert_eq!(decode::<Clip>(&bytes).expect("whole"), new);
    }

    #[test]
    fn new_fields_are_kept_at_their_level_and_refused_below() {
        for news in [clip(90, Kind::Plain), clip(0, Kind::Hdr(7))] {
            let bytes = encode_at(FormatLevel::new(2), &news).expect("fits");
            assert_eq!(bytes[0], 2);
            assert_eq!(decode::<Clip>(&bytes).expect("whole"), news);
            let refused = encode(&news);
            assert!(
                matches!(refused, Err(codec::Error::NeedsLevel { needed }) if needed == FormatLevel::new(2))
            );
        }
        let reduced = encode_reduced(FormatLevel::new(1), &clip(90, Kind::Plain)).expect("fits");
        assert_eq!(decode::<Clip>(&reduced).expect("whole").rotation, 0);
    }

    #[test]
    fn a_new_variant_in_an_old_record_is_damage() {
        let mut bytes = encode_at(FormatLevel::new(2), &clip(0, Kind::Hdr(7))).expect("fits");
        bytes[0] = 1;
        assert!(decode::<Clip>(&bytes).is_err());
    }

    /// The same data as [`OldClip`] in another shape, and a field that was added later.
    #[derive(Debug, Default, PartialEq, Eq, Record)]
    #[record(as = OldClip)]
    struct Reshaped {
        words: Vec<String>,
        #[since(2)]
        rotation: u16,
    }

    impl From<&Reshaped> for OldClip {
        fn from(clip: &Reshaped) -> Self {
            Self {
                name: clip.words.join(" "),
                kind: OldKind::Plain,
            }
        }
    }

    impl From<OldClip> for Reshaped {
        fn from(old: OldClip) -> Self {
            let words = old.name.split(' ').map(str::to_owned).collect();
            Self {
                words,
                ..Default::default()
            }
        }
    }

    #[test]
    fn a_reshaped_record_keeps_its_layout_and_can_gain_fields() {
        let mut clip = Reshaped {
            words: vec!["a".to_owned(), "b".to_owned()],
            rotation: 0,
        };
        assert_eq!(encode(&clip).expect("fits"), b"\x01\x03a b\x00");
        clip.rotation = 90;
        assert!(encode(&clip).is_err());
        let bytes = encode_at(FormatLevel::SECOND, &clip).expect("fits");
        assert_eq!(bytes, b"\x02\x03a b\x00\x5a");
        assert_eq!(decode::<Reshaped>(&bytes).expect("whole"), clip);
    }
}
