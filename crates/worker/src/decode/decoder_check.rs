//! Checks the output of a decoder: its order, its error flags, and the frames at a piece's seams.
//!
//! It also repeats frames in place of lost ones, if the render path allows that and the source is
//! damaged there.

use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use gst::prelude::*;
use parking_lot::Mutex;
use protocol::failure::Failure;
use protocol::media::fallback::index_mismatch;
use protocol::media::manifest::SeamFrame;
use protocol::media::{FrameRange, FrameRate};

use crate::base::pipeline::{Pipeline, Running, on_buffer};
use crate::decode::attempt::{self, Threads};
use crate::decode::decoder_errors;
use crate::decode::evidence::{Cause, Coded, Evidence};
use crate::decode::fingerprint::Fingerprint;
use crate::decode::frame_order::{FrameOrder, Mismatch};
use crate::source::check::Refusal;
use crate::source::frame_list::{FrameList, Start};
use crate::source::numbering::Numbering;

/// Number of frames that a piece decodes past its end. The first is usually a keyframe, and the
/// second shows whether frames after it refer to earlier ones.
pub(crate) const OVERLAP: u64 = 2;
/// Number of frames before its end that the next piece can decode too, for the deinterlacer.
const SHARED: u64 = 4;
/// Maximum number of damaged ranges. The last one grows to cover any others.
const DAMAGE_MAX: usize = 1000;

/// Watches the frames that leave [`Pipeline::DECODED`].
#[derive(Debug, Clone)]
pub(crate) struct DecoderCheck(Arc<Mutex<State>>);

#[derive(Debug)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts")]
struct State {
    numbering: Numbering,
    order: FrameOrder,
    rate: FrameRate,
    /// Set once [`Pipeline::GATE`] has ended the stream. Later frames are not needed.
    is_gate_closed: Arc<AtomicBool>,
    /// The frame to repeat in place of a lost one.
    previous: Option<gst::Buffer>,
    /// The number of decoder errors so far, and of those that a seek can't cause.
    errors: u64,
    data_errors: u64,
    /// Whether errors can still be about frames before the start.
    is_in_lead_in: bool,
    /// Whether a keyframe has been decoded completely, which shows that the start was valid.
    has_intact_keyframe: bool,
    /// The number of errors with rejected data; `None` while it can be about references before a seek.
    complaints: Option<u64>,
    /// The count of discarded frames before the latest keyframe. Those affect no further output.
    discarded: u64,
    /// Has its own lock, because the input can arrive on another thread while the output blocks.
    evidence: Arc<Mutex<Evidence>>,
    threads: Option<Threads>,
    damage: Vec<FrameRange>,
    /// The frames around all inputs that had no output, if their numbers can't show a loss.
    skipped: Option<FrameRange>,
    /// A counted frame that follows a loss, so that its number and all later ones are too low.
    miscounted: Option<u64>,
    has_seams: bool,
    seams: Vec<SeamFrame>,
    has_ended: bool,
}

impl DecoderCheck {
    /// Installs the check in `running`. It drops the frames that are hidden or not in `list`, and
    /// gives the others their presentation times.
    pub(crate) fn install(running: &Running, list: FrameList) -> Result<Self, Failure> {
        let FrameList {
            coded,
            numbering,
            expected,
            has_lead_in,
        } = list;
        let pad = running.pad(Pipeline::DECODED, "src")?;

        decoder_errors::listen();
        let has_all_references = !has_lead_in || expected.start == Start::File;
        let check = Self(Arc::new(Mutex::new(State {
            rate: numbering.rate(),
            is_gate_closed: watch_gate(running),
            numbering,
            order: FrameOrder::new(expected),
            previous: None,
            errors: decoder_errors::count(),
            data_errors: decoder_errors::count_in_data(),
            is_in_lead_in: has_lead_in,
            has_intact_keyframe: false,
            complaints: has_all_references.then(decoder_errors::count_with_rejections),
            discarded: decoder_errors::discarded(),
            evidence: watch_input(&coded),
            threads: attempt::threads(),
            damage: Vec::new(),
            skipped: None,
            miscounted: None,
            has_seams: false,
            seams: Vec::new(),
            has_ended: false,
        })));
        attempt::report_damage_of(&check);

        let (shared, failure_slot) = (check.clone(), running.failure_slot());
        let types = gst::PadProbeType::BUFFER | gst::PadProbeType::EVENT_DOWNSTREAM;
        pad.add_probe(types, move |pad, info| {
            let mut state = shared.0.lock();
            match &mut info.data {
                Some(gst::PadProbeData::Buffer(buffer)) => match state.take(pad, buffer) {
                    Ok(true) => return gst::PadProbeReturn::Ok,
                    Ok(false) => {}
                    Err(mismatch) => info.flow_res = Err(failure_slot.set(state.failure(mismatch))),
                },
                Some(gst::PadProbeData::Event(event)) => {
                    if let Err(mismatch) = state.event(pad, event) {
                        let _reported_at_the_end = failure_slot.set(state.failure(mismatch));
                    }
                    return gst::PadProbeReturn::Ok;
                }
                _ => return gst::PadProbeReturn::Ok,
            }
            // See `frame_range::install` for `Handled`.
            gst::PadProbeReturn::Handled
        });
        Ok(check)
    }

    /// Records the frames at the seams of a piece that ends before source frame `end`. Later frames
    /// are decoded only for that.
    pub(crate) fn record_seams(&self, end: u64) {
        let mut state = self.0.lock();
        state.has_seams = true;
        state.order.expected.frames.end = end;
    }

    /// Whether the decoder can still output frames that the seam needs.
    pub(crate) fn awaits_seam(&self) -> bool {
        let state = self.0.lock();
        state.has_seams && !state.has_ended
    }

    /// Checks that no frame was lost before the gate ended the stream.
    pub(crate) fn finish(&self) -> Result<(), Failure> {
        let state = self.0.lock();
        // Counting shows a loss only at the end of the video, which a subclip needn't reach.
        if let Some(frame) = state.miscounted.filter(|_| !state.order.is_complete()) {
            return Err(state.failure(Mismatch::Lost(frame)));
        }

        state
            .order
            .check_losses()
            .map_err(|mismatch| state.failure(mismatch))
    }

    pub(crate) fn seams(&self) -> Vec<SeamFrame> {
        std::mem::take(&mut self.0.lock().seams)
    }

    /// The frames that were repeated or concealed, or that can refer to such a frame.
    pub(crate) fn damage(&self) -> Vec<FrameRange> {
        self.0.lock().damage.clone()
    }
}

fn watch_input(coded: &gst::Pad) -> Arc<Mutex<Evidence>> {
    let evidence = Arc::new(Mutex::new(Evidence::default()));
    let shared = Arc::clone(&evidence);
    on_buffer(coded, move |_, buffer| {
        let frame = if buffer.flags().contains(gst::BufferFlags::DELTA_UNIT) {
            Coded::Delta
        } else {
            let discarded = decoder_errors::discarded();
            Coded::Key { discarded }
        };
        let pts = buffer.pts().map(gst::ClockTime::nseconds);
        shared.lock().input(pts, frame);
    });
    evidence
}

/// Returns a flag that is set when the gate of `running` ends the stream. The pad's own flag won't
/// do, because stopping the pipeline clears it while the decoder is still draining.
fn watch_gate(running: &Running) -> Arc<AtomicBool> {
    let is_closed = Arc::new(AtomicBool::new(false));
    if let Ok(pad) = running.pad(Pipeline::GATE, "src") {
        let flag = Arc::clone(&is_closed);
        pad.add_probe(gst::PadProbeType::EVENT_DOWNSTREAM, move |_, info| {
            let is_end = info.event().map(|it| it.type_()) == Some(gst::EventType::Eos);
            flag.fetch_or(is_end, Ordering::Relaxed);
            gst::PadProbeReturn::Ok
        });
    }
    is_closed
}

impl State {
    /// Takes a decoded frame, and returns whether it is shown.
    fn take(&mut self, pad: &gst::Pad, buffer: &mut gst::Buffer) -> Result<bool, Mismatch> {
        let pts = buffer.pts().map(gst::ClockTime::nseconds);
        let is_corrupt = buffer.flags().contains(gst::BufferFlags::CORRUPTED);
        let coded = self.evidence.lock().output(pts);
        if !is_corrupt && let Some(Coded::Key { discarded }) = coded {
            self.discarded = discarded;
            self.has_intact_keyframe = true;
        }
        self.check_errors(coded);

        let Some(frame) = self.numbering.number(pts) else {
            return Ok(false);
        };
        if self.is_gate_closed.load(Ordering::Relaxed) {
            self.record_seam(pad, buffer, frame);
            return Ok(false);
        }

        // libav also flags the frames whose references were lost to damage, or to a race.
        let is_incomplete = is_corrupt && (!self.has_intact_keyframe || self.can_race());
        let step = self.order.push(frame, is_incomplete)?;
        // A discarded frame before the range leaves no gap, but this one can refer to it.
        if step.is_shown && self.can_race() && decoder_errors::discarded() > self.discarded {
            return Err(Mismatch::Lost(frame));
        }

        self.check_cause(frame, &step.lost, is_corrupt);
        let is_key = matches!(coded, Some(Coded::Key { .. }));
        if !step.lost.is_empty() && !is_key {
            self.evidence.lock().mark_gop();
        }
        self.fill(pad, step.lost, Some(buffer));
        self.record_seam(pad, buffer, frame);

        if step.is_shown {
            self.is_in_lead_in = false;
            if is_corrupt {
                self.order.expected.is_damaged = true;
                self.evidence.lock().mark_gop();
            }
            if self.evidence.lock().is_damaged() {
                self.record_damage(frame..frame + 1);
                if self.numbering.is_exact() && self.numbering.first_gap() == Some(frame) {
                    self.miscounted = Some(frame);
                }
            }
            if self.numbering.replaces_timestamps() {
                self.stamp(buffer, frame);
            }
        }
        if self.order.fills() {
            self.previous = Some(buffer.clone());
        }
        Ok(step.is_shown)
    }

    fn event(&mut self, pad: &gst::Pad, event: &gst::Event) -> Result<(), Mismatch> {
        match event.type_() {
            gst::EventType::Caps => self.previous = None,
            gst::EventType::Eos if !std::mem::replace(&mut self.has_ended, true) => {
                if !self.is_gate_closed.load(Ordering::Relaxed) {
                    let lost = self.order.end()?;
                    self.evidence.lock().output(Some(u64::MAX));
                    self.check_cause(lost.start, &lost, false);
                    self.order.check_losses()?;
                    self.check_count()?;
                    self.fill(pad, lost, None);
                }
                self.previous = None;
            }
            _ => {}
        }
        Ok(())
    }

    fn can_race(&self) -> bool {
        self.threads == Some(Threads::Planned)
    }

    /// Takes the errors since the previous output. Those before the range count too, because its
    /// frames can refer to the damaged ones.
    fn check_errors(&mut self, coded: Option<Coded>) {
        let rises = |seen: &mut u64, count: u64| std::mem::replace(seen, count) < count;
        let has_error = rises(&mut self.errors, decoder_errors::count());
        let has_bad_data = rises(&mut self.data_errors, decoder_errors::count_in_data());

        if has_bad_data || has_error && !self.is_in_lead_in {
            self.order.expected.is_damaged = true;
            self.evidence.lock().mark_pending();
        } else if has_error && self.has_intact_keyframe && coded == Some(Coded::Delta) {
            // A seek causes errors in the first open GOP of H.264, so any keyframe ends these.
            self.evidence.lock().mark_gop();
        }
    }

    /// Rejects the loss of the frames `lost` before `frame`, unless the source is damaged there.
    fn check_cause(&mut self, frame: u64, lost: &Range<u64>, is_corrupt: bool) {
        let complaints = decoder_errors::count_with_rejections();
        let before = self.complaints.replace(complaints);
        let has_error = before.is_some_and(|before| before < complaints);
        let count = lost.end - lost.start;
        let cause = self
            .evidence
            .lock()
            .cause(frame, count, has_error || is_corrupt);

        if count > 0 && self.numbering.is_exact() && !cause.is_damage(self.can_race()) {
            self.order.reject_loss(lost.start);
        }

        if !self.numbering.is_exact() && cause != Cause::Missing {
            let next = self.numbering.output_frame(frame);
            let (start, end) = (next.saturating_sub(1), next + 1);
            self.skipped.get_or_insert(FrameRange { start, end }).end = end;
        }
    }

    /// Checks the number of frames at the end of variable-rate video without an index.
    ///
    /// Not every input is a frame, and the probe's count can be too high. So a loss needs both signs,
    /// and one that a single thread repeats is reported as damage instead of failing.
    fn check_count(&mut self) -> Result<(), Mismatch> {
        let Some(skipped) = self.skipped.filter(|_| self.numbering.is_short()) else {
            return Ok(());
        };
        if self.can_race() {
            return Err(Mismatch::Lost(skipped.start));
        }

        // The decoder's errors locate the damage more precisely.
        if self.damage.is_empty() {
            self.damage.push(skipped);
        }
        Ok(())
    }

    /// Shows the previous frame, or else `next`, in place of the frames `lost`.
    fn fill(&mut self, pad: &gst::Pad, lost: Range<u64>, next: Option<&gst::Buffer>) {
        if lost.is_empty() || !self.numbering.is_exact() {
            return;
        }
        self.record_damage(lost.clone());
        let source = self.previous.as_ref().or(next);
        let Some((source, peer)) = source.zip(pad.peer()).filter(|_| self.order.fills()) else {
            return;
        };
        for frame in lost {
            let mut copy = source.copy();
            self.stamp(&mut copy, frame);
            // Bypasses this probe. A failure downstream recurs with the next frame.
            if peer.chain(copy).is_err() {
                break;
            }
        }
    }

    fn stamp(&self, buffer: &mut gst::Buffer, frame: u64) {
        let fields = buffer.make_mut();
        fields.set_pts(self.numbering.pts(frame).map(gst::ClockTime::from_nseconds));
        fields.set_dts(gst::ClockTime::NONE);
    }

    fn record_damage(&mut self, frames: Range<u64>) {
        let start = self.numbering.output_frame(frames.start);
        let end = self.numbering.output_frame(frames.end - 1) + 1;
        let damage = &mut self.damage;
        let is_full = damage.len() >= DAMAGE_MAX;
        match damage.last_mut() {
            Some(last) if is_full || start <= last.end + self.rate.frames_in_ms(1000) => {
                last.end = end.max(last.end);
            }
            _ => damage.push(FrameRange { start, end }),
        }
    }

    fn record_seam(&mut self, pad: &gst::Pad, buffer: &gst::BufferRef, frame: u64) {
        let Range { start, end } = self.order.expected.frames;
        let is_near = frame < start + OVERLAP || frame + SHARED >= end;
        let is_new = self.seams.last().is_none_or(|last| last.frame < frame);
        if self.has_seams && is_near && is_new && (start..end + OVERLAP).contains(&frame) {
            let cells = Fingerprint::at_pad(pad, buffer).map(Fingerprint::cells);
            let seam = cells.map(|cells| SeamFrame { frame, cells });
            self.seams.extend(seam);
        }
    }

    fn failure(&self, mismatch: Mismatch) -> Failure {
        index_mismatch(match mismatch {
            Mismatch::Lost(frame) => {
                let frame = self.numbering.first_gap().unwrap_or(frame);
                let at_ms = self.rate.frame_to_ns(self.numbering.output_frame(frame)) / 1_000_000;
                let mut failure =
                    Refusal::FramesLost { at_ms }.with_detail(format!("frame {frame}"));
                if self.order.has_rejected_loss() && !self.can_race() {
                    let time = protocol::time::clock(at_ms);
                    failure.message = format!(
                        "The decoder skipped frames around {time}, although no damage was found there. Export the video with another codec and upload the new file."
                    );
                }
                return failure;
            }
            Mismatch::Order(frame) => format!("the decoder's order differs near frame {frame}"),
            Mismatch::Incomplete(frame) => {
                format!("frame {frame} needs frames before the keyframe")
            }
            Mismatch::Surplus(count) => format!("the decoder outputs {count} frames too many"),
        })
    }
}
