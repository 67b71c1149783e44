//! Pure: bulk indexing of names, several times faster than inserting them one at a time.

use protocol::name::without_accents;
use roaring::RoaringBitmap;

use super::{Entries, NameEntry, Order, Sets, Slot, Sort, bigram_key, index};
use crate::shared::Shared;

/// Batch size: the number of names whose slots are collected before they are added to their sets.
const BATCH_SIZE: usize = if cfg!(test) { 7 } else { 1 << 16 };

/// All slots in `sort` order.
pub(super) fn order(named: &Entries, sort: Sort) -> Order {
    let mut all: Vec<_> = named
        .filled()
        .map(|(slot, named)| (prefix(named, sort), slot))
        .collect();
    let key = |slot: Slot| named.get(slot).map(|named| named.key(sort));
    all.sort_unstable_by(|(first, one), (second, other)| {
        first.cmp(second).then_with(|| key(*one).cmp(&key(*other)))
    });
    Order::of(all.into_iter().map(|(_, slot)| slot))
}

/// The first 24 bytes of the sort key as integers, so that most comparisons do not have to read the
/// video.
fn prefix(named: &NameEntry, sort: Sort) -> [u64; 3] {
    let (high, low) = named.id.as_uuid().as_u64_pair();
    match sort {
        Sort::Created => {
            let at = named.created_at.as_millis().abs_diff(i64::MIN);
            [at, high, low]
        }
        Sort::Length => [named.length_ms.into(), high, low],
        Sort::Timecode => [named.timecode_ms.into(), high, low],
        Sort::Shot => [named.shot_at.as_millis().abs_diff(i64::MIN), high, low],
        Sort::Size => [named.size_bytes, high, low],
        Sort::Name => text_prefix(&named.name),
        Sort::Natural => text_prefix(&named.natural),
    }
}

fn text_prefix(text: &str) -> [u64; 3] {
    let mut words = [[0; 8]; 3];
    let bytes = words.as_flattened_mut();
    let length = text.len().min(bytes.len());
    bytes[..length].copy_from_slice(&text.as_bytes()[..length]);
    words.map(u64::from_be_bytes)
}

/// For each byte value, the slots of the names that contain it.
pub(super) fn by_byte(named: &Entries) -> Sets<u8> {
    let mut sets = vec![Vec::<u8>::new(); 256];
    for (slot, name) in named.filled() {
        for byte in without_accents(&name.name).bytes() {
            let bits = &mut sets[usize::from(byte)];
            if bits.is_empty() {
                bits.resize(named.len().div_ceil(8), 0);
            }
            bits[index(slot) / 8] |= 1 << (slot % 8);
        }
    }
    let sets = (0..=u8::MAX).zip(sets).filter(|(_, bits)| !bits.is_empty());
    sets.map(|(byte, bits)| (byte, Shared::new(RoaringBitmap::from_lsb0_bytes(0, &bits))))
        .collect()
}

/// For each positional bigram ([`bigram_key`]), the slots of the names that contain it.
pub(super) fn by_bigram(named: &Entries) -> Sets<u64> {
    // Maps offset, first byte and second byte to an index into `sets` plus one. Zero means no set
    // yet.
    let mut numbers: Vec<[Option<Box<[usize; 256]>>; 256]> = Vec::new();
    let mut sets: Vec<(u64, Vec<Slot>, RoaringBitmap)> = Vec::new();
    let mut filled = named.filled().peekable();
    while filled.peek().is_some() {
        for (slot, named) in filled.by_ref().take(BATCH_SIZE) {
            let text = without_accents(&named.name);
            if numbers.len() < text.len() {
                numbers.resize(text.len(), [const { None }; 256]);
            }
            for ((at, pair), numbers) in (0..).zip(text.as_bytes().windows(2)).zip(&mut numbers) {
                let seconds = &mut numbers[usize::from(pair[0])];
                let seconds = seconds.get_or_insert_with(|| Box::new([0; 256]));
                let number = &mut seconds[usize::from(pair[1])];
                if *number == 0 {
                    let key = bigram_key([pair[0], pair[1]], at);
                    sets.push((key, Vec::new(), RoaringBitmap::new()));
                    *number = sets.len();
                }
                sets[*number - 1].1.push(slot);
            }
        }
        for (_, slots, set) in &mut sets {
            set.append(slots.drain(..))
                .expect("sorted, and above those of the part before");
        }
    }
    let sets = sets.into_iter();
    sets.map(|(key, _, set)| (key, Shared::new(set))).collect()
}
