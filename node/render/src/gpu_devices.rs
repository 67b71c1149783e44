//! Pure: assigns hardware encoders to attempts, and learns their limits from failures.
//!
//! A GPU supports only so many concurrent encode sessions, and has no reliable way of reporting
//! that limit. So the limit is measured at startup, and lowered whenever an attempt fails while
//! others are running. An attempt that fails on a device is immediately retried in software. The
//! device is only blamed if that retry succeeds; otherwise the file was the cause.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use protocol::worker::Device;

/// A device is disabled after this many consecutive failures with no other session running on it.
const FAILURES_MAX: u8 = 2;

/// The hardware encoders of one node and their current load.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Devices(Vec<DeviceState>);

#[derive(Debug, Clone, PartialEq, Eq)]
struct DeviceState {
    device: Device,
    /// The known limit on concurrent sessions.
    limit: u16,
    busy: u16,
    /// Failures with no other session running, since the last success.
    failures: u8,
}

/// Sessions reserved on a device. Release them with [`Devices::release`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Grant {
    pub device: Device,
    place: usize,
    sessions: u16,
}

/// A failure on a device that may have been caused by either the device or the file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct UnexplainedFailure {
    place: usize,
    /// Number of other sessions that were running on the device.
    beside: u16,
}

impl Devices {
    /// Keeps only the hardware devices in `found`.
    pub fn new(found: &[Device]) -> Self {
        let hardware = found.iter().filter(|device| !device.encoder.is_software());
        let place = |device: &Device| DeviceState {
            device: device.clone(),
            limit: device.sessions.unwrap_or(u16::MAX),
            busy: 0,
            failures: 0,
        };
        Self(hardware.map(place).collect())
    }

    /// Reserves `sessions` on the device with the most free sessions, preferring the better kind of
    /// encoder in a tie. `None` means that the attempt must encode in software.
    pub fn take(&mut self, sessions: u16) -> Option<Grant> {
        let free = |place: &DeviceState| place.limit.saturating_sub(place.busy);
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

    /// Releases `grant`. If the attempt failed, the return value can be passed to
    /// [`Devices::record_failure`].
    pub fn release(&mut self, grant: &Grant) -> UnexplainedFailure {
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

    /// Records that the attempt succeeded on the device of `grant`.
    pub fn record_success(&mut self, grant: &Grant) {
        if let Some(place) = self.0.get_mut(grant.place) {
            place.failures = 0;
        }
    }

    /// Records a failure of the device: the software retry succeeded, so the file was not the
    /// cause.
    pub fn record_failure(&mut self, failed: UnexplainedFailure) {
        let Some(place) = self.0.get_mut(failed.place) else {
            return;
        };
        if failed.beside > 0 {
            // Assume that the attempt exceeded the session limit.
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

    /// Two NVIDIA GPUs, the second with a higher limit; an integrated GPU; and x264.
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
    fn work_is_spread_over_all_gpus() {
        let found = [
            device(Encoder::Nv, "nvh264enc", Some(8)),
            device(Encoder::Nv, "nvh264device1enc", Some(8)),
        ];
        let mut devices = Devices::new(&found);
        let first = takes(&mut devices, 3, Some("nvh264enc")).expect("free");
        takes(&mut devices, 3, Some("nvh264device1enc"));
        takes(&mut devices, 3, Some("nvh264enc"));
        takes(&mut devices, 3, Some("nvh264device1enc"));
        // Each GPU has two free sessions, and a ladder needs three.
        takes(&mut devices, 3, None);
        devices.release(&first);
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
        let failed = devices.release(&grants[2]);
        devices.record_failure(failed);
        // Six sessions were running when the third ladder failed.
        takes(&mut devices, 3, None);
        devices.release(&grants[0]);
        takes(&mut devices, 3, Some("nvh264enc"));
    }

    /// Runs one attempt per outcome, and returns whether each one got the GPU. `false` stands for
    /// an attempt that fails on the GPU but succeeds in software.
    fn attempts<const N: usize>(outcomes: [bool; N]) -> [bool; N] {
        let mut devices = Devices::new(&[device(Encoder::Va, "vah264enc", None)]);
        outcomes.map(|is_good| {
            let Some(grant) = devices.take(2) else {
                return false;
            };
            let failed = devices.release(&grant);
            if is_good {
                devices.record_success(&grant);
            } else {
                devices.record_failure(failed);
            }
            true
        })
    }

    #[test]
    fn a_gpu_that_fails_without_other_sessions_is_disabled() {
        let outcomes = attempts([false, true, false, false, false]);
        assert_eq!(outcomes, [true, true, true, true, false]);
    }

    /// Regression test: two corrupt videos disabled the GPU until the node was restarted.
    #[test]
    fn a_gpu_is_not_disabled_for_videos_that_also_fail_in_software() {
        let mut devices = Devices::new(&[device(Encoder::Va, "vah264enc", None)]);
        for _ in 0..9 {
            let grant = takes(&mut devices, 2, Some("vah264enc")).expect("free");
            let _failed = devices.release(&grant);
        }
    }
}
