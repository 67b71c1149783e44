//! Pure: stored LUTs, used by edit proxy presets and colour transforms.
//!
//! A LUT that is too large for one command arrives in parts, and only exists once all parts have
//! arrived. An incomplete LUT is dropped after a timeout.

use std::collections::BTreeMap;
use std::sync::Arc;

use protocol::format_level::FormatLevel;
use protocol::id::BlobHash;
use protocol::preset::{Lut, LutPart};
use protocol::time::{Span, Timestamp};

use super::proxy::ProxyRecord;
use crate::Catalog;
use crate::legacy::rules::LevelRules;
use crate::limits::{self, count};
use crate::outcome::{Rejection, Reply};
use crate::rejection::Reason;

/// Maximum number of LUTs at format levels 1 and 2.
const LUTS_BELOW_LEVEL_3: usize = 16;
const PARTS_DIFFER: &str = "its uploaded parts don't match; upload it again";
/// Size of the largest LUT, in points per axis, that always fits into one command and one record.
pub const WHOLE_SIZE_MAX: u8 = 19;

/// Maximum length of a name, as for a new LUT.
const NAME_CHARS: usize = 100;

/// How long an incomplete LUT is kept after its most recent part arrived.
const UNFINISHED_KEPT: Span = Span::from_secs(600);

/// All LUTs by hash.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Luts {
    whole: BTreeMap<BlobHash, Arc<Lut>>,
    unfinished: BTreeMap<BlobHash, Unfinished>,
    /// The names of renamed LUTs. A LUT keeps its first name, which is part of its hash.
    names: BTreeMap<BlobHash, String>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
struct Unfinished {
    /// Time of the newest part.
    at: Timestamp,
    parts: BTreeMap<u16, LutPart>,
}

impl Luts {
    pub(crate) fn contains(&self, hash: BlobHash) -> bool {
        self.whole.contains_key(&hash)
    }

    pub(crate) fn load(&mut self, lut: Lut) {
        self.whole.insert(lut.hash(), Arc::new(lut));
    }

    pub(crate) fn rename(&mut self, hash: BlobHash, name: String) {
        self.names.insert(hash, name);
    }

    /// Stores a part, and assembles the LUT if this was the last one. Returns whether all parts
    /// have arrived.
    pub(crate) fn load_part(&mut self, at: Timestamp, part: LutPart) -> bool {
        let (hash, expected) = (part.lut, part.count());
        let unfinished = self.unfinished.entry(hash).or_default();
        unfinished.at = at;
        unfinished.parts.insert(part.number, part);
        if unfinished.parts.len() < expected {
            return false;
        }
        if let Some(lut) = Lut::joined(&unfinished.parts) {
            self.whole.insert(hash, Arc::new(lut));
        }
        self.unfinished.remove(&hash);
        true
    }

    /// Drops unfinished LUTs whose last part is too old.
    pub(crate) fn forget_unfinished(&mut self, now: Timestamp) {
        self.unfinished
            .retain(|_, lut| lut.at + UNFINISHED_KEPT > now);
    }

    /// Whether [`Self::forget_unfinished`] would drop a LUT.
    pub(crate) fn has_abandoned(&self, now: Timestamp) -> bool {
        self.unfinished
            .values()
            .any(|lut| lut.at + UNFINISHED_KEPT <= now)
    }

    /// The snapshot records at format level `level`.
    pub(crate) fn records(&self, level: FormatLevel) -> impl Iterator<Item = ProxyRecord> {
        let whole = self.whole.values();
        let whole = whole.flat_map(move |lut| records_of(lut, level));
        let unfinished = self.unfinished.values().flat_map(|lut| {
            let parts = lut.parts.values().cloned();
            parts.map(|part| ProxyRecord::LutPart(lut.at, part))
        });
        let names = self.names.iter();
        let names = names.map(|(hash, name)| ProxyRecord::LutName(*hash, name.clone()));
        whole.chain(unfinished).chain(names)
    }
}

/// The records of one LUT at format level `level`.
pub(crate) fn records_of(lut: &Lut, level: FormatLevel) -> Vec<ProxyRecord> {
    // At format level 1, every LUT arrived in a single command, so it fits into one record.
    if !LevelRules(level).has_large_luts() || lut.size <= WHOLE_SIZE_MAX {
        return vec![ProxyRecord::Lut(lut.clone())];
    }
    let parts = lut.parts().into_iter();
    let at = Timestamp::default();
    parts.map(|part| ProxyRecord::LutPart(at, part)).collect()
}

impl Catalog {
    pub fn lut(&self, hash: BlobHash) -> Option<&Arc<Lut>> {
        self.proxy_tables.luts.whole.get(&hash)
    }

    pub fn luts(&self) -> impl Iterator<Item = (&BlobHash, &Arc<Lut>)> {
        self.proxy_tables.luts.whole.iter()
    }

    /// The current name of a LUT.
    pub fn lut_name(&self, hash: BlobHash) -> Option<&str> {
        let lut = self.lut(hash)?;
        Some(self.proxy_tables.luts.names.get(&hash).unwrap_or(&lut.name))
    }

    pub(crate) fn rename_lut(&mut self, hash: BlobHash, name: String) -> Result<Reply, Rejection> {
        let current = self
            .lut_name(hash)
            .ok_or_else(|| Rejection::not_found(format!("LUT {hash}")))?;
        if current == name {
            return Ok(Reply::Already);
        }
        limits::check_line("the name of a LUT", &name, NAME_CHARS)?;
        self.proxy_tables.luts.rename(hash, name);
        Ok(Reply::Done)
    }

    pub(crate) fn save_lut(&mut self, lut: Lut) -> Result<Reply, Rejection> {
        lut.check().map_err(|error| unusable(&error))?;
        let hash = lut.hash();
        if self.proxy_tables.luts.contains(hash) {
            return Ok(Reply::Already);
        }
        self.check_room_for_lut(hash, lut.size)?;
        self.proxy_tables.luts.load(lut);
        Ok(Reply::Done)
    }

    pub(crate) fn save_lut_part(&mut self, part: LutPart) -> Result<Reply, Rejection> {
        part.check().map_err(|error| unusable(&error))?;
        let hash = part.lut;
        if self.proxy_tables.luts.contains(hash) {
            return Ok(Reply::Already);
        }
        let unfinished = self.proxy_tables.luts.unfinished.get(&hash);
        match unfinished.and_then(|lut| lut.parts.first_key_value()) {
            None => self.check_room_for_lut(hash, part.size)?,
            Some((_, first)) if (&first.name, first.size) == (&part.name, part.size) => {}
            Some(_) => return Err(unusable(&PARTS_DIFFER)),
        }
        if self.proxy_tables.luts.load_part(self.at, part) && !self.proxy_tables.luts.contains(hash)
        {
            return Err(unusable(&PARTS_DIFFER));
        }
        Ok(Reply::Done)
    }

    /// Whether `part` is the last missing part of its LUT.
    pub(crate) fn completes_lut(&self, part: &LutPart) -> bool {
        let unfinished = self.proxy_tables.luts.unfinished.get(&part.lut);
        let numbers = unfinished.into_iter().flat_map(|lut| lut.parts.keys());
        numbers.filter(|number| **number != part.number).count() + 1 == part.count()
    }

    pub(crate) fn delete_lut(&mut self, hash: BlobHash) -> Result<Reply, Rejection> {
        if let Some(preset) = self.preset_with_lut(hash) {
            return Err(Rejection::wrong_state(
                "this LUT",
                format!(
                    "used by preset {:?}; change or delete the preset first",
                    preset.name
                ),
            ));
        }
        if self.is_view(hash) {
            return Err(Rejection::wrong_state(
                "the LUT",
                "the view of an image sequence or a project. Choose another view there first",
            ));
        }
        if self.is_colour_transform(hash) {
            return Err(Rejection::wrong_state(
                "this LUT",
                "applied to a video, camera or project; reset it there first",
            ));
        }
        self.proxy_tables.luts.names.remove(&hash);
        match self.proxy_tables.luts.whole.remove(&hash) {
            Some(_) => Ok(Reply::Done),
            None => Err(Rejection::not_found(format!("LUT {hash}"))),
        }
    }

    /// Checks the limits for a new LUT of `size` points per axis. Unfinished LUTs count in full.
    fn check_room_for_lut(&self, new: BlobHash, size: u8) -> Result<(), Rejection> {
        let luts = &self.proxy_tables.luts;
        let others = luts.unfinished.iter().filter(|(hash, _)| **hash != new);
        let unfinished = others.filter_map(|(_, lut)| lut.parts.values().next());
        let sizes: Vec<u8> = luts
            .whole
            .values()
            .map(|lut| lut.size)
            .chain(unfinished.map(|part| part.size))
            .chain([size])
            .collect();
        let limit = if self.level.allows_more_luts() {
            limits::LUTS_MAX
        } else {
            LUTS_BELOW_LEVEL_3
        };
        limits::at_most("the number of LUTs", count(sizes.len()), count(limit))?;
        // 16 LUTs of the largest size are far below this limit, so it only affects level 3.
        limits::at_most(
            "the total size of all LUTs in bytes",
            sizes.into_iter().map(table_bytes).sum(),
            limits::LUTS_TOTAL_MAX_BYTES,
        )
    }
}

/// The memory that a LUT of `size` points per axis takes: three 16-bit values for each point.
fn table_bytes(size: u8) -> u64 {
    u64::from(size).pow(3) * 6
}

fn unusable(error: &dyn std::fmt::Display) -> Rejection {
    Reason::UnusableLut(error.to_string()).into()
}

#[cfg(test)]
mod tests {
    use protocol::codec;

    use super::super::proxy::ProxyCommand;
    use super::*;
    use crate::{Command, Stamp};

    fn lut(size: u8, first: u16) -> Lut {
        let numbers = usize::from(size).pow(3) * 3;
        let mut table = vec![60_000; numbers];
        table[0] = first;
        Lut {
            name: "day".to_owned(),
            size,
            input: protocol::preset::LutInput::Levels,
            table,
        }
    }

    fn send(catalog: &mut Catalog, secs: i64, part: LutPart) -> Result<Reply, Rejection> {
        let stamp = Stamp::new(1, Timestamp::from_millis(secs * 1000));
        let command = ProxyCommand::SaveLutPart(part);
        catalog.apply(stamp, Command::Proxy(command)).reply
    }

    fn reloaded(catalog: &Catalog) -> Catalog {
        let level = catalog.level();
        Catalog::from_records(catalog.records().map(|record| {
            let bytes = codec::encode_at(level, &record).expect("every record fits");
            codec::decode(&bytes).expect("whole")
        }))
    }

    #[test]
    fn a_large_lut_exists_once_all_parts_are_there() {
        for size in [33, 65] {
            let mut catalog = Catalog::at_level(FormatLevel::new(2));
            let lut = lut(size, 1);
            let mut parts = lut.parts();
            // Send the parts out of order, with a duplicate and with a snapshot in between.
            parts.reverse();
            parts.insert(1, parts[0].clone());
            for part in parts {
                assert!(catalog.luts().next().is_none());
                let number = part.number;
                assert_eq!(send(&mut catalog, 0, part), Ok(Reply::Done));
                if number == 1 {
                    assert_eq!(reloaded(&catalog), catalog);
                    catalog = reloaded(&catalog);
                }
            }
            assert_eq!(reloaded(&catalog), catalog);
            assert_eq!(catalog.lut(lut.hash()).map(AsRef::as_ref), Some(&lut));
            let again = send(&mut catalog, 0, lut.parts().remove(0));
            assert_eq!(again, Ok(Reply::Already));
            assert!(catalog.proxy_tables.luts.unfinished.is_empty());
        }
    }

    #[test]
    fn a_renamed_lut_keeps_its_hash() {
        let mut catalog = Catalog::at_level(FormatLevel::NEWEST);
        let (hash, night) = (lut(2, 0).hash(), || "night".to_owned());
        assert!(catalog.rename_lut(hash, night()).is_err());
        catalog.save_lut(lut(2, 0)).expect("valid");
        assert!(catalog.rename_lut(hash, " ".to_owned()).is_err());
        assert_eq!(catalog.rename_lut(hash, night()), Ok(Reply::Done));
        assert_eq!(reloaded(&catalog).lut_name(hash), Some("night"));
        catalog.delete_lut(hash).expect("it is unused");
        assert_eq!(catalog, Catalog::at_level(FormatLevel::NEWEST));
    }

    #[test]
    fn nothing_of_an_unfinished_lut_stays() {
        let mut catalog = Catalog::at_level(FormatLevel::new(2));
        let (one, other) = (lut(33, 1), lut(33, 2));
        send(&mut catalog, 0, one.parts().remove(0)).expect("valid");
        send(&mut catalog, 599, one.parts().remove(1)).expect("valid");
        send(&mut catalog, 1198, other.parts().remove(0)).expect("valid");
        assert_eq!(catalog.proxy_tables.luts.unfinished.len(), 2);
        send(&mut catalog, 1199, other.parts().remove(1)).expect("valid");
        let left: Vec<_> = catalog.proxy_tables.luts.unfinished.keys().collect();
        assert_eq!(left, [&other.hash()]);
    }

    #[test]
    fn parts_that_do_not_belong_together_are_refused() {
        let mut catalog = Catalog::at_level(FormatLevel::new(2));
        let mut parts = lut(33, 1).parts();
        parts[0].table[1] += 1;
        let last = parts.pop().expect("several");
        for part in parts {
            send(&mut catalog, 0, part).expect("valid by itself");
        }
        let mut renamed = last.clone();
        renamed.name.push('2');
        assert!(send(&mut catalog, 0, renamed).is_err());
        assert!(send(&mut catalog, 0, last).is_err(), "another hash");
        assert_eq!(catalog, Catalog::at_level(FormatLevel::new(2)));
    }

    #[test]
    fn the_number_of_luts_is_limited() {
        let mut catalog = Catalog::at_level(FormatLevel::new(2));
        for number in 0..16 {
            send(&mut catalog, 0, lut(33, number).parts().remove(0)).expect("valid");
        }
        assert!(send(&mut catalog, 0, lut(33, 99).parts().remove(0)).is_err());
        send(&mut catalog, 0, lut(33, 3).parts().remove(1)).expect("it was begun before");
    }

    #[test]
    fn level_3_holds_many_small_luts() {
        let mut catalog = Catalog::at_level(FormatLevel::THIRD);
        let limit = u16::try_from(limits::LUTS_MAX).expect("it is small");
        for number in 0..limit {
            assert_eq!(catalog.save_lut(lut(2, number)), Ok(Reply::Done));
        }
        assert_eq!(reloaded(&catalog), catalog);
        let refused = catalog.save_lut(lut(2, limit));
        assert!(matches!(refused, Err(Rejection::Limit { given: 1001, .. })));
        catalog.delete_lut(lut(2, 0).hash()).expect("it is unused");
        assert_eq!(catalog.save_lut(lut(2, limit)), Ok(Reply::Done));
    }

    #[test]
    fn the_total_size_of_luts_is_limited() {
        let mut catalog = Catalog::at_level(FormatLevel::THIRD);
        let first = lut(65, 0).parts().remove(0);
        let begin = |catalog: &mut Catalog, number: u64| {
            let lut = BlobHash::of(&number.to_be_bytes());
            send(
                catalog,
                0,
                LutPart {
                    lut,
                    ..first.clone()
                },
            )
        };
        let room = limits::LUTS_TOTAL_MAX_BYTES / table_bytes(65);
        for number in 0..room {
            assert_eq!(begin(&mut catalog, number), Ok(Reply::Done));
        }
        let refused = begin(&mut catalog, room);
        assert!(matches!(
            refused,
            Err(Rejection::Limit {
                limit: limits::LUTS_TOTAL_MAX_BYTES,
                ..
            })
        ));
        assert_eq!(catalog.save_lut(lut(2, 0)), Ok(Reply::Done));
    }
}
