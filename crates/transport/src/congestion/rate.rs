//! Pure: computes the congestion window from acknowledgements and losses.
//!
//! The window is the bandwidth-delay product: the highest recent delivery rate times the minimum
//! round-trip time. Loss alone says little on radio or long-distance links, so loss that does not
//! grow with the sending rate is attributed to the link. Three rules limit the window:
//!
//! - A probe that causes loss or delay is abandoned, and the next one is smaller.
//! - If a queue does not drain while this sender backs off, another flow is filling it. The window
//!   then follows CUBIC (RFC 9438), so that a TCP flow keeps its share.
//! - Loss above a ceiling always reduces the window.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::time::{Duration, Instant};

use super::cubic::{CUBIC_KEEP, Cubic};
use super::delivery::Delivery;
use super::path::Path;

/// Initial window in datagrams. RFC 9002 recommends ten; large senders use about three times as
/// many, paced over the first round trip.
const INITIAL_DATAGRAMS: u64 = 32;

/// Minimum window in datagrams, so that there are always acknowledgements to measure.
const LEAST_DATAGRAMS: u64 = 4;

/// Consecutive delayed acknowledgements that end the start-up.
const DELAYED_SAMPLES: u32 = 8;

/// Time after which the minimum round-trip time is measured again.
const MIN_RTT_FOR: Duration = Duration::from_secs(10);
/// Lifetime of the minimum round-trip time while other flows fill the queue, which hides the true
/// minimum.
const MIN_RTT_FOR_SHARED: Duration = Duration::from_secs(30);

/// Interval between round-trip time probes while other flows share the path.
const PROBE_RTT_EVERY_SHARED: Duration = Duration::from_secs(8);

/// Delay that timers and scheduling of both hosts add to a round trip.
const HOST_DELAY: Duration = Duration::from_millis(1);

/// Multipliers (gains) for the estimated rate, in thousandths.
const PROBE_GAIN: u64 = 1_250;
/// Gain of the first probe if the start-up found only a short queue.
const PROBE_GAIN_SHORT: u64 = 1_060;
const PROBE_GAIN_LEAST: u64 = 1_020;
const DRAIN_GAIN: u64 = 900;
const CRUISE_GAIN: u64 = 1_050;

/// Rounds of one cycle: one above the estimate, one below, the others at it.
const CYCLE_ROUNDS: u32 = 12;

/// Loss per round in thousandths, beyond that of the link, that indicates congestion.
const LOSS_OF_OWN: u64 = 10;
/// Loss at the end of the start-up in thousandths that indicates a short queue.
const LOSS_OF_START: u64 = 100;
/// Loss in thousandths that always reduces the rate.
const LOSS_CEILING: u64 = 150;

/// Share of the rate kept after an ECN mark (RFC 8511), in thousandths.
const ECN_KEEP: u64 = 850;

/// The controller state of one connection.
#[derive(Debug, Clone)]
pub(super) struct Rate {
    mtu: u64,
    window: u64,
    /// Minimum window for a receiver on this machine; 0 for any other.
    loopback_window: u64,
    phase: Phase,
    delivery: Delivery,
    round: Round,
    path: Path,
    /// Gain of the next probe, in thousandths.
    probe_gain: u64,
    /// Consecutive cycles in which the queue did not drain.
    undrained_cycles: u32,
    /// The CUBIC window, while another flow fills the queue.
    cubic: Option<Cubic>,
    rtt_probed_at: Instant,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Phase {
    /// Almost doubles the window each round until the rate stops growing or a queue builds up.
    Startup,
    /// Sends below the estimate until the queue of the start-up has drained.
    Drain { rounds: u32 },
    /// Round of the cycle: 0 probes above the estimate, 1 drains.
    Cycle { round: u32 },
    /// Sends at half the estimate to measure the path without a queue.
    ProbeRtt { until: Instant, rounds: u32 },
}

/// Measurements of one round trip.
#[derive(Debug, Clone)]
struct Round {
    number: u64,
    /// Count of delivered bytes at which the next round begins.
    ends_at: u64,
    began_at: u64,
    lost: u64,
    rtt: Option<Duration>,
    /// Consecutive acknowledgements with queueing delay.
    delayed: u32,
    /// Whether the window was full at some point, so that the rate reflects the path and not an
    /// application-limited sender.
    was_full: bool,
    /// Whether a congestion signal has already been handled in this round.
    answered: bool,
}

impl Rate {
    pub(super) fn new(now: Instant, mtu: u16) -> Self {
        let mtu = u64::from(mtu);
        Self {
            mtu,
            window: INITIAL_DATAGRAMS * mtu,
            loopback_window: 0,
            phase: Phase::Startup,
            delivery: Delivery::new(now),
            round: Round {
                number: 0,
                ends_at: 0,
                began_at: 0,
                lost: 0,
                rtt: None,
                delayed: 0,
                was_full: false,
                answered: false,
            },
            path: Path::new(now),
            probe_gain: PROBE_GAIN,
            undrained_cycles: 0,
            cubic: None,
            rtt_probed_at: now,
        }
    }

    pub(super) const fn set_loopback_window(&mut self, bytes: u64) {
        self.loopback_window = bytes;
    }

    /// The congestion window in bytes.
    pub(super) fn window(&self) -> u64 {
        // A loopback address with a longer round trip is a tunnel to another machine.
        if self.path.rtt.is_some_and(|rtt| rtt < HOST_DELAY) {
            self.window.max(self.loopback_window)
        } else {
            self.window
        }
    }

    pub(super) const fn initial_window(&self) -> u64 {
        INITIAL_DATAGRAMS * self.mtu
    }

    /// Estimated rate of the path in bytes per second; `None` before the first measurement.
    pub(super) fn rate(&self) -> Option<u64> {
        self.path.rate()
    }

    pub(super) const fn set_mtu(&mut self, mtu: u16) {
        self.mtu = mtu as u64;
    }

    pub(super) fn on_sent(&mut self, now: Instant) {
        self.delivery.on_sent(now);
    }

    pub(super) fn on_ack(&mut self, now: Instant, sent: Instant, bytes: u64) {
        let delivery = &mut self.delivery;
        delivery.bytes += bytes;
        delivery.at = now;
        delivery.newest = Some(delivery.newest.map_or(sent, |newest| newest.max(sent)));
        if self.phase == Phase::Startup && self.round.was_full {
            // Slightly less than doubling per round, since an overshoot is only noticed a round
            // later.
            self.window += bytes * 7 / 8;
        }
    }

    /// Called after all acknowledgements of one packet.
    pub(super) fn on_end_acks(&mut self, now: Instant, in_flight: u64, is_app_limited: bool) {
        let Some(newest) = self.delivery.newest.take() else {
            return;
        };
        self.delivery.is_app_limited = is_app_limited;
        self.delivery.is_idle = in_flight == 0;
        // Allow a margin of eight datagrams for the bytes just acknowledged, which were in flight
        // until now.
        if !is_app_limited || in_flight + 8 * self.mtu >= self.window {
            self.round.was_full = true;
        }
        let rtt = now.saturating_duration_since(newest);
        self.path.on_rtt(now, rtt);
        self.round.rtt = Some(self.round.rtt.map_or(rtt, |least| least.min(rtt)));
        self.round.delayed = if self.path.is_queue(rtt) {
            self.round.delayed + 1
        } else {
            0
        };
        let Some(moment) = self.delivery.moment_of(newest) else {
            return;
        };
        if let Some(rate) = self.delivery.rate_since(&moment, newest) {
            let is_limited = moment.is_app_limited || !self.round.was_full;
            self.path.on_rate(self.round.number, rate, is_limited);
        }
        self.delivery.sent_at = newest;
        if moment.bytes >= self.round.ends_at {
            self.end_round(now);
        } else if self.phase == Phase::Startup && self.round.delayed >= DELAYED_SAMPLES {
            // React at once: by the end of the round the queue would double.
            self.phase = Phase::Drain { rounds: 0 };
        }
        self.set_window(now);
    }

    /// Called when packets were lost, or marked by routers (`lost` is 0 then).
    pub(super) fn on_congestion(
        &mut self,
        now: Instant,
        sent: Instant,
        lost: u64,
        is_persistent: bool,
    ) {
        if is_persistent {
            // Persistent congestion: the estimates of the path are no longer valid.
            let mtu = u16::try_from(self.mtu).unwrap_or(u16::MAX);
            *self = Self::new(now, mtu);
            self.window = LEAST_DATAGRAMS * self.mtu;
            return;
        }
        self.loopback_window /= 2;
        self.round.lost += lost;
        if self.phase == Phase::Startup && self.is_overflowing() {
            self.phase = Phase::Drain { rounds: 0 };
            self.set_window(now);
        }
        if self.round.answered {
            return;
        }
        if lost == 0 {
            self.round.answered = true;
            self.on_mark(now);
        } else if let Some(cubic) = &mut self.cubic {
            // A loss while the queue is short is caused by the link; a packet sent before the last
            // reduction has already been accounted for.
            if self.path.is_queue_long(self.round.rtt) && sent >= cubic.since {
                self.round.answered = true;
                cubic.shrink(now, CUBIC_KEEP, self.mtu);
                self.set_window(now);
            }
        }
    }

    /// Whether the start-up overflowed a queue too short to cause a measurable delay: an eighth is
    /// lost, and not in a single burst.
    const fn is_overflowing(&self) -> bool {
        let delivered = self.delivery.bytes - self.round.began_at;
        self.round.lost >= 32 * self.mtu && self.round.lost * 8 > delivered
    }

    fn on_mark(&mut self, now: Instant) {
        if let Some(cubic) = &mut self.cubic {
            cubic.shrink(now, ECN_KEEP, self.mtu);
        } else {
            self.probe_gain = PROBE_GAIN_LEAST;
            self.path.scale_rates(ECN_KEEP);
            if self.phase == Phase::Startup {
                self.phase = Phase::Drain { rounds: 0 };
            }
        }
        self.set_window(now);
    }

    fn end_round(&mut self, now: Instant) {
        let delivered = self.delivery.bytes - self.round.began_at;
        let sum = delivered + self.round.lost;
        let loss = (self.round.lost * 1_000).checked_div(sum).unwrap_or(0);
        let rtt = self.round.rtt;
        let was_full = self.round.was_full;
        let is_measured = delivered >= 32 * self.mtu;
        if loss > LOSS_CEILING && is_measured && self.phase != Phase::Startup {
            self.path.scale_rates(900);
            if let Some(cubic) = &mut self.cubic {
                cubic.shrink(now, CUBIC_KEEP, self.mtu);
            }
        }
        self.phase = self.next_phase(now, loss, is_measured, rtt, was_full);
        if let Some(cubic) = &mut self.cubic {
            cubic.grow(now, self.mtu);
        }
        self.round = Round {
            number: self.round.number + 1,
            ends_at: self.delivery.bytes,
            began_at: self.delivery.bytes,
            lost: 0,
            rtt: None,
            delayed: self.round.delayed,
            was_full: false,
            answered: false,
        };
    }

    fn next_phase(
        &mut self,
        now: Instant,
        loss: u64,
        is_measured: bool,
        rtt: Option<Duration>,
        was_full: bool,
    ) -> Phase {
        match self.phase {
            Phase::Startup => {
                let rate = self.path.rate().unwrap_or(0);
                if rate * 4 >= self.path.full_rate * 5 {
                    (self.path.full_rate, self.path.full_rounds) = (rate, 0);
                } else if was_full {
                    self.path.full_rounds += 1;
                }
                let is_queue = rtt.is_some_and(|rtt| self.path.is_queue(rtt));
                let is_full = self.path.full_rounds >= 3;
                if is_queue || is_full {
                    Phase::Drain { rounds: 0 }
                } else {
                    Phase::Startup
                }
            }
            Phase::Drain { rounds } => {
                if is_measured && loss > LOSS_OF_START {
                    self.probe_gain = PROBE_GAIN_SHORT;
                }
                let is_empty = rtt.is_some_and(|rtt| !self.path.is_queue(rtt));
                if rounds >= 1 && (is_empty || rounds >= 4) {
                    self.path.cycle_rtt = None;
                    self.rtt_probed_at = now;
                    Phase::Cycle { round: 2 }
                } else {
                    Phase::Drain { rounds: rounds + 1 }
                }
            }
            Phase::Cycle { round } => self.next_of_cycle(now, round, loss, is_measured, rtt),
            Phase::ProbeRtt { until, rounds } => {
                if now >= until && rounds >= 2 {
                    self.end_probe_rtt(now, rtt);
                    Phase::Cycle { round: 2 }
                } else {
                    Phase::ProbeRtt {
                        until,
                        rounds: rounds + 1,
                    }
                }
            }
        }
    }

    fn next_of_cycle(
        &mut self,
        now: Instant,
        round: u32,
        loss: u64,
        is_measured: bool,
        rtt: Option<Duration>,
    ) -> Phase {
        self.path.record_cycle_rtt(rtt);
        // The results of a round arrive one round later, so round 1 evaluates the probe that was
        // sent in round 0.
        match round {
            0 => self.path.full_rate = self.path.rate().unwrap_or(0),
            1 => {
                let own = loss.saturating_sub(self.path.link_loss / 16);
                if is_measured && own > LOSS_OF_OWN {
                    let above = self.probe_gain - 1_000;
                    self.probe_gain = (1_000 + above / 2).max(PROBE_GAIN_LEAST);
                } else {
                    self.probe_gain = (self.probe_gain + 10).min(PROBE_GAIN);
                    let rate = self.path.rate().unwrap_or(0);
                    if self.cubic.is_none() && rate * 8 > self.path.full_rate * 9 {
                        // The delivery rate rose by more than an eighth during the probe, so there
                        // may be much more bandwidth. Return to start-up to find it.
                        (self.path.full_rate, self.path.full_rounds) = (rate, 0);
                        return Phase::Startup;
                    }
                }
            }
            2 if is_measured => {
                // These packets were sent below the estimated rate, so the link caused their loss.
                self.path.link_loss = (self.path.link_loss * 3 + loss * 16) / 4;
            }
            _ => {}
        }
        if round + 1 < CYCLE_ROUNDS {
            return Phase::Cycle { round: round + 1 };
        }
        self.end_cycle(now)
    }

    /// Decides whether another flow fills the queue, and whether to probe the round-trip time.
    fn end_cycle(&mut self, now: Instant) -> Phase {
        let least = self.path.cycle_rtt.take();
        let is_undrained = least.is_some_and(|least| self.path.is_queue(least));
        self.undrained_cycles = if is_undrained {
            self.undrained_cycles + 1
        } else {
            0
        };
        if self.cubic.is_none() && self.undrained_cycles >= 2 {
            self.cubic = Some(Cubic::new(self.window, now));
            self.path.longest_rtt = least.unwrap_or_default();
            self.rtt_probed_at = now;
        }
        let (every, since) = match self.cubic {
            Some(_) => (PROBE_RTT_EVERY_SHARED, self.rtt_probed_at),
            None => (MIN_RTT_FOR, self.path.rtt_at.max(self.rtt_probed_at)),
        };
        if now.saturating_duration_since(since) >= every {
            let length = self
                .path
                .rtt
                .unwrap_or_default()
                .max(Duration::from_millis(50));
            return Phase::ProbeRtt {
                until: now + length,
                rounds: 0,
            };
        }
        Phase::Cycle { round: 0 }
    }

    fn end_probe_rtt(&mut self, now: Instant, rtt: Option<Duration>) {
        self.rtt_probed_at = now;
        let Some(rtt) = rtt else { return };
        if !self.path.is_queue(rtt) {
            // The queue drained when this sender backed off, so there is no other flow.
            self.cubic = None;
            self.undrained_cycles = 0;
            return;
        }
        let keep = match self.cubic {
            Some(_) => MIN_RTT_FOR_SHARED,
            None => MIN_RTT_FOR,
        };
        if now.saturating_duration_since(self.path.rtt_at) >= keep {
            self.path.rtt = Some(rtt);
            self.path.rtt_at = now;
        }
    }

    fn set_window(&mut self, now: Instant) {
        let least = LEAST_DATAGRAMS * self.mtu;
        let (Some(rate), Some(rtt)) = (self.path.rate(), self.path.rtt) else {
            return;
        };
        // On short paths the host delays exceed the path delay and would otherwise starve the flow.
        let bdp = bandwidth_delay_product(rate, rtt + HOST_DELAY);
        // Allowance for acknowledgements that cover several packets.
        let slack = 4 * self.mtu;
        self.window = match (self.phase, &self.cubic) {
            (Phase::Startup, _) => return,
            (Phase::ProbeRtt { .. }, Some(cubic)) => cubic.window / 2,
            (Phase::ProbeRtt { .. }, None) => bdp / 2,
            (_, Some(cubic)) => cubic.at(now, self.mtu),
            (Phase::Drain { .. }, None) => bdp * DRAIN_GAIN / 1_000 + slack,
            (Phase::Cycle { round }, None) => {
                let gain = match round {
                    0 => self.probe_gain,
                    1 => DRAIN_GAIN,
                    // Never cruise above the probe gain. A small probe gain indicates a path with a
                    // short queue.
                    _ => CRUISE_GAIN.min(self.probe_gain),
                };
                bdp * gain / 1_000 + slack
            }
        }
        .max(least);
    }
}

/// The bandwidth-delay product: bytes in flight at `rate` bytes per second over `time`.
fn bandwidth_delay_product(rate: u64, time: Duration) -> u64 {
    let bytes = u128::from(rate) * time.as_micros() / 1_000_000;
    u64::try_from(bytes).unwrap_or(u64::MAX)
}
