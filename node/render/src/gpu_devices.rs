//! Pure: which of a node's encoders an attempt gets, and what is learned when one fails.
//!
//! A graphics card takes only so many encodes at once, and says so in many ways, none of them
//! reliable. So the limit is tried at the start, and lowered whenever an attempt fails beside others.
//! Whatever fails on a device is done again in software, at once; only if that succeeds was it the
//! device, and not the file.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use protocol::worker::Device;

/// Attempts that may fail with nothing else on the device before it is left alone.
const FAILURES_MAX: u8 = 2;

/// The devices of one node and what they are doing.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Devices(Vec<Place>);

#[derive(Debug, Clone, PartialEq, Eq)]
struct Place {
    device: Device,
    /// Encodes at once, as far as is known.
    limit: u16,
    busy: u16,
    /// Attempts that failed with nothing beside them, since the last that succeeded.
    failures: u8,
}

/// Encodes that run on a device; to be given back with [`Devices::give_back`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Grant {
    pub device: Device,
    place: usize,
    sessions: u16,
}

/// An attempt that failed on a device, as long as it is not known whether the file was at fault.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct UnexplainedFailure {
    place: usize,
    /// Encodes that ran there at the same time.
    beside: u16,
}

impl Devices {
    /// Those in hardware of all that were `found`.
    pub fn new(found: &[Device]) -> Self {
        let hardware = found.iter().filter(|device| !device.encoder.is_software());
        let place = |device: &Device| Place {
            device: device.clone(),
            limit: device.sessions.unwrap_or(u16::MAX),
            busy: 0,
            failures: 0,
        };
        Self(hardware.map(place).collect())
    }

    /// Room for `sessions` encodes on one device: the one with the most room left, the better kind
    /// if several have as much. None: software has to do it.
    pub fn take(&mut self, sessions: u16) -> Option<Grant> {
        let free = |place: &Place| place.limit.saturating_sub(place.busy);
        let places = self.0.iter_mut().enumerate();
        let able = places.filter(|(_, place)| {
            sessions > 0 && place.failures < FAILURES_MAX && free(place) >= sessions
        });
        let (number, place) = able.min_by_key(|(number, place)| {
            (u16::MAX - free(place), place.device.encoder, *number)
        })?;
        place.busy += sessions;
        Some(Grant {
            device: place.device.clone(),
            place: number,
            sessions,
        })
    }

    /// The attempt of `grant` is over. If it failed, what comes back is for [`Devices::note_failure`].
    pub fn give_back(&mut self, grant: &Grant) -> UnexplainedFailure {
        let mut beside = 0;
        if let Some(place) = self.0.get_mut(grant.place) {
            beside = place.busy.saturating_sub(grant.sessions);
            place.busy = beside;
        }
        UnexplainedFailure {
            place: grant.place,
            beside,
        }
    }

    /// The device of `grant` has done what it was asked for.
    pub fn note_success(&mut self, grant: &Grant) {
        if let Some(place) = self.0.get_mut(grant.place) {
            place.failures = 0;
        }
    }

    /// Software has done what failed on the device, so it was not the file.
    pub fn note_failure(&mut self, failed: UnexplainedFailure) {
        let Some(place) = self.0.get_mut(failed.place) else {
            return;
        };
        if failed.beside > 0 {
            // It would have worked alone, for all that is known.
            place.limit = place.limit.min(failed.beside);
        } else {
            place.failures = place.failures.saturating_add(1);
        }
    }
}

#[cfg(test)]
mod tests {
    use protocol::worker::Encoder;

    use super::*;

    fn device(encoder: Encoder, element: &str, sessions: Option<u16>) -> Device {
        Device {
            encoder,
            element: element.to_owned(),
            sessions,
            whole: false,
        }
    }

    /// Two cards of one maker, the second with room for more; a processor with its own; software.
    fn three() -> Devices {
        Devices::new(&[
            device(Encoder::Nv, "nvh264enc", Some(3)),
            device(Encoder::Nv, "nvh264device1enc", Some(8)),
            device(Encoder::Va, "vah264enc", None),
            device(Encoder::X264, "x264enc", None),
        ])
    }

    #[track_caller]
    fn takes(devices: &mut Devices, sessions: u16, element: Option<&str>) -> Option<Grant> {
        let grant = devices.take(sessions);
        let found = grant.as_ref().map(|grant| grant.device.element.as_str());
        assert_eq!(found, element);
        grant
    }

    #[test]
    fn work_is_spread_over_all_cards() {
        let found = [
            device(Encoder::Nv, "nvh264enc", Some(8)),
            device(Encoder::Nv, "nvh264device1enc", Some(8)),
        ];
        let mut devices = Devices::new(&found);
        let first = takes(&mut devices, 3, Some("nvh264enc")).expect("free");
        takes(&mut devices, 3, Some("nvh264device1enc"));
        takes(&mut devices, 3, Some("nvh264enc"));
        takes(&mut devices, 3, Some("nvh264device1enc"));
        // Two are left on each, and a ladder needs three.
        takes(&mut devices, 3, None);
        devices.give_back(&first);
        takes(&mut devices, 3, Some("nvh264enc"));
    }

    #[test]
    fn software_is_no_device_and_a_copy_needs_none() {
        let mut devices = Devices::new(&[device(Encoder::X264, "x264enc", None)]);
        takes(&mut devices, 1, None);
        let mut others = three();
        takes(&mut others, 0, None);
    }

    #[test]
    fn one_without_a_limit_has_the_most_room() {
        takes(&mut three(), 3, Some("vah264enc"));
    }

    #[test]
    fn a_failure_beside_others_lowers_the_limit() {
        let mut devices = Devices::new(&[device(Encoder::Nv, "nvh264enc", Some(9))]);
        let grants: Vec<Grant> = (0..3).filter_map(|_| devices.take(3)).collect();
        let failed = devices.give_back(&grants[2]);
        devices.note_failure(failed);
        // Six were running when the third ladder was refused.
        takes(&mut devices, 3, None);
        devices.give_back(&grants[0]);
        takes(&mut devices, 3, Some("nvh264enc"));
    }

    /// Whether the card was there for each attempt; those that are `false` fail there and not in
    /// software.
    fn attempts<const N: usize>(outcomes: [bool; N]) -> [bool; N] {
        let mut devices = Devices::new(&[device(Encoder::Va, "vah264enc", None)]);
        outcomes.map(|is_good| {
            let Some(grant) = devices.take(2) else {
                return false;
            };
            let failed = devices.give_back(&grant);
            if is_good {
                devices.note_success(&grant);
            } else {
                devices.note_failure(failed);
            }
            true
        })
    }

    #[test]
    fn a_card_that_fails_alone_is_left_alone() {
        let outcomes = attempts([false, true, false, false, false]);
        assert_eq!(outcomes, [true, true, true, true, false]);
    }

    /// Two broken films, and the card was not used again until the node was started anew.
    #[test]
    fn a_card_is_not_given_up_for_films_that_software_cannot_render_either() {
        let mut devices = Devices::new(&[device(Encoder::Va, "vah264enc", None)]);
        for _ in 0..9 {
            let grant = takes(&mut devices, 2, Some("vah264enc")).expect("free");
            let _failed = devices.give_back(&grant);
        }
    }
}
