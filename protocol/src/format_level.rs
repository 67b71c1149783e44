//! Pure: format levels, which let nodes of different versions run in one cluster.
//!
//! A format level is a set of record layouts and rules. Each binary supports a range of levels. A
//! cluster runs at one level, and moves to the next when all of its nodes support it.
//! [`codec`](crate::codec) encodes a record at a given level and stores that level in the record's
//! first byte.
//!
//! The types show which level added what: a new struct field has the type [`Since`], and a new enum
//! variant contains an [`Only`]. Never add anything else to a type that is stored or sent.

use std::cell::Cell;
use std::fmt;
use std::ops::{Deref, DerefMut};
use std::str::FromStr;

use bincode::de::{BorrowDecode, BorrowDecoder, Decode, Decoder};
use bincode::enc::{Encode, Encoder};
use bincode::error::{DecodeError, EncodeError};
use serde::{Deserialize, Serialize};

/// A format level: a set of record layouts and rules.
///
/// A format level never changes once it is released.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = Level))]
pub struct FormatLevel(u8);

impl FormatLevel {
    /// The format that commit `464a10b` reads and writes.
    pub const FIRST: Self = Self(1);
    /// The format that commit `f5b1a520` reads and writes.
    pub const SECOND: Self = Self(2);
    /// The format that commit `aa2fe677` reads and writes.
    pub const THIRD: Self = Self(3);
    /// The format of this version, which is not released yet.
    pub const FOURTH: Self = Self(4);
    /// The newest released format level. New records and rules belong to the next one.
    pub const RELEASED: Self = Self::THIRD;
    /// The newest format level that this binary supports. The first new record or rule after a
    /// release raises it, so that a cluster never gives up its way back for an empty level.
    pub const NEWEST: Self = Self::FOURTH;

    pub const fn new(number: u8) -> Self {
        Self(number)
    }

    pub const fn number(self) -> u8 {
        self.0
    }

    #[must_use]
    pub const fn next(self) -> Self {
        Self(self.0 + 1)
    }
}

impl Default for FormatLevel {
    fn default() -> Self {
        Self::FIRST
    }
}

impl fmt::Display for FormatLevel {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl Encode for FormatLevel {
    fn encode<E: Encoder>(&self, encoder: &mut E) -> Result<(), EncodeError> {
        self.0.encode(encoder)
    }
}

impl<Context> Decode<Context> for FormatLevel {
    fn decode<D: Decoder<Context = Context>>(decoder: &mut D) -> Result<Self, DecodeError> {
        u8::decode(decoder).map(Self)
    }
}

impl<'de, Context> BorrowDecode<'de, Context> for FormatLevel {
    fn borrow_decode<D: BorrowDecoder<'de, Context = Context>>(
        decoder: &mut D,
    ) -> Result<Self, DecodeError> {
        Self::decode(decoder)
    }
}

/// The range of format levels that a binary supports. The default is the range of commit `464a10b`.
#[derive(
    Debug,
    Clone,
    Copy,
    Default,
    PartialEq,
    Eq,
    Serialize,
    Deserialize,
    bincode::Encode,
    bincode::Decode,
)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = Levels))]
pub struct FormatLevels {
    pub oldest: FormatLevel,
    pub newest: FormatLevel,
}

impl FormatLevels {
    /// The range that this binary supports.
    pub const OWN: Self = Self {
        oldest: FormatLevel::FIRST,
        newest: FormatLevel::NEWEST,
    };
    pub fn contains(self, level: FormatLevel) -> bool {
        (self.oldest..=self.newest).contains(&level)
    }
}

/// The version string that a node announces, with its release and format levels, as in
/// `0.2.0 (levels 1-2)`.
///
/// The levels are part of the string because nodes at format level 1 can't read additional fields.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Version {
    pub program: String,
    pub levels: FormatLevels,
}

impl fmt::Display for Version {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let FormatLevels { oldest, newest } = self.levels;
        write!(f, "{} (levels {oldest}-{newest})", self.program)
    }
}

impl From<&str> for Version {
    /// Accepts any string. A version without levels comes from a binary at format level 1.
    fn from(text: &str) -> Self {
        let parse = || {
            let (program, rest) = text.strip_suffix(')')?.split_once(" (levels ")?;
            let (oldest, newest) = rest.split_once('-')?;
            let number = |text| u8::from_str(text).ok().map(FormatLevel);
            let (oldest, newest) = (number(oldest)?, number(newest)?);
            Some(Self {
                program: program.to_owned(),
                levels: FormatLevels { oldest, newest },
            })
        };
        parse().unwrap_or_else(|| Self {
            program: text.to_owned(),
            levels: FormatLevels::default(),
        })
    }
}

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

fn level() -> FormatLevel {
    SCOPE.get().level
}

fn needs(level: FormatLevel) -> EncodeError {
    let scope = SCOPE.get();
    SCOPE.set(Scope {
        needed: scope.needed.max(Some(level)),
        ..scope
    });
    EncodeError::Other("the value needs a newer format level")
}

/// A field that was added at format level `LEVEL`. Below that level it isn't stored, and decodes as
/// its default value.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Since<const LEVEL: u8, T>(pub T);

impl<const LEVEL: u8, T> Deref for Since<LEVEL, T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.0
    }
}

impl<const LEVEL: u8, T> DerefMut for Since<LEVEL, T> {
    fn deref_mut(&mut self) -> &mut T {
        &mut self.0
    }
}

impl<const LEVEL: u8, T: Encode + Default + PartialEq> Encode for Since<LEVEL, T> {
    fn encode<E: Encoder>(&self, encoder: &mut E) -> Result<(), EncodeError> {
        if level() >= FormatLevel(LEVEL) {
            return self.0.encode(encoder);
        }
        if SCOPE.get().drops_newer_fields || self.0 == T::default() {
            return Ok(());
        }
        Err(needs(FormatLevel(LEVEL)))
    }
}

impl<const LEVEL: u8, T: Decode<Context> + Default, Context> Decode<Context> for Since<LEVEL, T> {
    fn decode<D: Decoder<Context = Context>>(decoder: &mut D) -> Result<Self, DecodeError> {
        if level() >= FormatLevel(LEVEL) {
            return T::decode(decoder).map(Self);
        }
        Ok(Self::default())
    }
}

impl<'de, const LEVEL: u8, T: Decode<Context> + Default, Context> BorrowDecode<'de, Context>
    for Since<LEVEL, T>
{
    fn borrow_decode<D: BorrowDecoder<'de, Context = Context>>(
        decoder: &mut D,
    ) -> Result<Self, DecodeError> {
        Self::decode(decoder)
    }
}

/// The payload of an enum variant that was added at format level `LEVEL`. Below that level it can't
/// be encoded or decoded.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Only<const LEVEL: u8, T>(pub T);

impl<const LEVEL: u8, T: Encode> Encode for Only<LEVEL, T> {
    fn encode<E: Encoder>(&self, encoder: &mut E) -> Result<(), EncodeError> {
        if level() < FormatLevel(LEVEL) {
            return Err(needs(FormatLevel(LEVEL)));
        }
        self.0.encode(encoder)
    }
}

impl<const LEVEL: u8, T: Decode<Context>, Context> Decode<Context> for Only<LEVEL, T> {
    fn decode<D: Decoder<Context = Context>>(decoder: &mut D) -> Result<Self, DecodeError> {
        if level() < FormatLevel(LEVEL) {
            return Err(DecodeError::Other("the variant is newer than the record"));
        }
        T::decode(decoder).map(Self)
    }
}

impl<'de, const LEVEL: u8, T: Decode<Context>, Context> BorrowDecode<'de, Context>
    for Only<LEVEL, T>
{
    fn borrow_decode<D: BorrowDecoder<'de, Context = Context>>(
        decoder: &mut D,
    ) -> Result<Self, DecodeError> {
        Self::decode(decoder)
    }
}

#[cfg(test)]
mod tests {
    use crate::codec::{self, decode, encode, encode_at, encode_reduced};

    use super::*;

    /// A record that gained a field in the middle and an enum variant at format level 2.
    #[derive(Debug, Clone, PartialEq, Eq, bincode::Encode, bincode::Decode)]
    struct Clip {
        name: String,
        rotation: Since<2, u16>,
        kind: Kind,
    }

    #[derive(Debug, Clone, PartialEq, Eq, bincode::Encode, bincode::Decode)]
    enum Kind {
        Plain,
        Hdr(Only<2, u8>),
    }

    /// The same record as it was at format level 1.
    #[derive(Debug, PartialEq, Eq, bincode::Encode, bincode::Decode)]
    struct OldClip {
        name: String,
        kind: OldKind,
    }

    #[derive(Debug, PartialEq, Eq, bincode::Encode, bincode::Decode)]
    enum OldKind {
        Plain,
    }

    fn clip(rotation: u16, kind: Kind) -> Clip {
        Clip {
            name: "a".to_owned(),
            rotation: Since(rotation),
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
        for news in [clip(90, Kind::Plain), clip(0, Kind::Hdr(Only(7)))] {
            let bytes = encode_at(FormatLevel(2), &news).expect("fits");
            assert_eq!(bytes[0], 2);
            assert_eq!(decode::<Clip>(&bytes).expect("whole"), news);
            let refused = encode(&news);
            assert!(
                matches!(refused, Err(codec::Error::NeedsLevel { needed }) if needed == FormatLevel(2))
            );
        }
        let reduced = encode_reduced(FormatLevel(1), &clip(90, Kind::Plain)).expect("fits");
        assert_eq!(decode::<Clip>(&reduced).expect("whole").rotation, Since(0));
    }

    #[test]
    fn a_new_variant_in_an_old_record_is_damage() {
        let mut bytes = encode_at(FormatLevel(2), &clip(0, Kind::Hdr(Only(7)))).expect("fits");
        bytes[0] = 1;
        assert!(decode::<Clip>(&bytes).is_err());
    }

    #[test]
    fn versions_of_all_programs_are_understood() {
        let own = Version {
            program: "0.2.0".to_owned(),
            levels: FormatLevels::OWN,
        };
        assert_eq!(Version::from(own.to_string().as_str()), own);
        for text in ["0.1.0", "", "1 (levels 1-x)"] {
            let version = Version::from(text);
            assert_eq!(
                (version.program.as_str(), version.levels),
                (text, FormatLevels::default())
            );
        }
    }
}
