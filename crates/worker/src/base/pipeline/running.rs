//! Runs a pipeline, and turns the errors on its bus into failures.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, mpsc};
use std::time::Duration;

use gst::prelude::*;
use parking_lot::Mutex;
use protocol::failure::Failure;

use super::build::link;
use super::failure::classify;
use super::{FailureSlot, Pipeline, internal, pad_of, undecodable};
use crate::base::cpu_wait::Timeout;

/// Longest wait for a bus message before progress is reported again.
const TICK: gst::ClockTime = gst::ClockTime::from_mseconds(100);
/// Maximum number of warnings to log. A damaged file can cause one per frame.
const WARNINGS_MAX: usize = 20;

/// Number of warnings in the current task.
pub(crate) static WARNINGS: AtomicUsize = AtomicUsize::new(0);

/// Running pipeline. Dropping it sets its state to `Null`, so that no streaming thread outlives its
/// job.
#[derive(Debug)]
pub(crate) struct Running {
    pub(crate) pipeline: gst::Pipeline,
    /// The first failure of our own code in a streaming thread. It explains the error that
    /// GStreamer reports afterwards.
    failure_slot: FailureSlot,
    /// Set if a demuxer's track can't be linked, so that nothing will reach the sinks.
    pub(crate) is_unlinked: Arc<AtomicBool>,
    /// Whether a demuxer's error only ends its tracks.
    pub(crate) survives_demuxer: bool,
    /// Starts the thread of [`Self::feed`].
    feed_start: Mutex<Option<mpsc::Sender<()>>>,
}

impl Running {
    pub(crate) fn build(description: &Pipeline) -> Result<Self, Failure> {
        let pipeline = gst::Pipeline::new();
        description.build_in(&pipeline)?;

        Ok(Self {
            pipeline,
            failure_slot: FailureSlot::default(),
            is_unlinked: Arc::default(),
            survives_demuxer: false,
            feed_start: Mutex::default(),
        })
    }

    /// Builds `description`, with one of `sources` before each of its audio entries.
    pub(crate) fn with_sources(
        description: &Pipeline,
        sources: &[impl IsA<gst::Element>],
    ) -> Result<Self, Failure> {
        let running = Self::build(description)?;
        for (index, source) in sources.iter().enumerate() {
            running.add_source(source.as_ref(), &Pipeline::entry(index))?;
        }
        Ok(running)
    }

    /// Builds `description`, with `source` before its [`Pipeline::ENTRY`].
    pub(crate) fn with_source(
        description: &Pipeline,
        source: &gst::Element,
    ) -> Result<Self, Failure> {
        let running = Self::build(description)?;
        running.add_source(source, Pipeline::ENTRY)?;
        Ok(running)
    }

    fn add_source(&self, source: &gst::Element, entry: &str) -> Result<(), Failure> {
        let entry = self.element(entry)?;
        let added = self.pipeline.add(source);
        added.map_err(|error| internal(&error.to_string()))?;
        link(source, &entry)
    }

    /// Calls `push` on a separate thread once the pipeline starts, and then ends `sources`. A push
    /// fails when the pipeline needs no more data, and `push` must then return.
    pub(crate) fn feed(
        &self,
        sources: Vec<gst_app::AppSrc>,
        push: impl FnOnce() -> Result<(), Failure> + Send + 'static,
    ) -> Result<(), Failure> {
        let (start, started) = mpsc::channel();
        *self.feed_start.lock() = Some(start);

        let failure_slot = self.failure_slot();
        let feed = move || {
            if started.recv().is_err() {
                return;
            }
            if let Err(failure) = push() {
                let _ = failure_slot.set(failure);
            }
            // After an error, this stops the pipeline, which then reports the error.
            for source in sources {
                let _ended = source.end_of_stream();
            }
        };

        let spawned = std::thread::Builder::new()
            .name("feed".to_owned())
            .spawn(feed);
        spawned
            .map(drop)
            .map_err(|error| internal(&error.to_string()))
    }

    pub(crate) fn element(&self, name: &str) -> Result<gst::Element, Failure> {
        self.pipeline
            .by_name(name)
            .ok_or_else(|| internal(&format!("the pipeline has no element {name:?}")))
    }

    pub(crate) fn pad(&self, element: &str, name: &str) -> Result<gst::Pad, Failure> {
        pad_of(&self.element(element)?, name)
    }

    pub(crate) fn sink(&self, index: usize) -> Result<gst_app::AppSink, Failure> {
        self.element(&Pipeline::sink(index))?
            .downcast()
            .map_err(|_| internal("the sink is not an appsink"))
    }

    pub(crate) fn app_source(&self) -> Result<gst_app::AppSrc, Failure> {
        self.element(Pipeline::SOURCE)?
            .downcast()
            .map_err(|_| internal("the source is not an appsrc"))
    }

    pub(crate) fn failure_slot(&self) -> FailureSlot {
        self.failure_slot.clone()
    }

    /// Calls `take` with each sample of sink `index`. Its failure stops the pipeline.
    pub(crate) fn on_sample(
        &self,
        index: usize,
        mut take: impl FnMut(gst::Sample) -> Result<(), Failure> + Send + 'static,
    ) -> Result<(), Failure> {
        let failure_slot = self.failure_slot();
        let callbacks = gst_app::AppSinkCallbacks::builder().new_sample(move |sink| {
            let sample = sink.pull_sample().map_err(|_| gst::FlowError::Eos)?;
            take(sample).map_err(|failure| failure_slot.set(failure))?;
            Ok(gst::FlowSuccess::Ok)
        });

        self.sink(index)?.set_callbacks(callbacks.build());
        Ok(())
    }

    /// The next sample of sink `index`; `None` at its end, or after the time `limit`.
    pub(crate) fn next_sample(
        &self,
        index: usize,
        limit: Duration,
    ) -> Result<Option<gst::Sample>, Failure> {
        let sink = self.sink(index)?;
        let mut timeout = Timeout::after(limit);
        loop {
            // Most samples arrive within this time. A sample doesn't end the wait for the bus below.
            if let Some(sample) = sink.try_pull_sample(gst::ClockTime::from_mseconds(200)) {
                return Ok(Some(sample));
            }
            if sink.is_eos() || timeout.has_expired() {
                return Ok(None);
            }
            self.poll_bus()?;
        }
    }

    /// A function that does the same as [`wake`], and doesn't keep the pipeline alive.
    pub(crate) fn waker(&self) -> impl Fn() + Send + Sync + use<> {
        let pipeline = self.pipeline.downgrade();
        move || pipeline.upgrade().iter().for_each(wake)
    }

    /// Makes this pipeline use the GPU contexts that `other` has created.
    pub(crate) fn share_contexts_of(&self, other: &Self) {
        for context in other.pipeline.contexts() {
            self.pipeline.set_context(&context);
        }
    }

    /// Sets the pipeline to `Playing`.
    pub(crate) fn play(&self) -> Result<(), Failure> {
        self.change(gst::State::Playing)
    }

    /// Prerolls the pipeline.
    pub(crate) fn pause(&self) -> Result<(), Failure> {
        self.change(gst::State::Paused)
    }

    /// Seeks to `position` in stream time.
    pub(crate) fn seek(
        &self,
        flags: gst::SeekFlags,
        position: gst::ClockTime,
    ) -> Result<(), Failure> {
        self.pipeline
            .seek_simple(flags, position)
            .map_err(|error| internal(&error.to_string()))
    }

    fn change(&self, state: gst::State) -> Result<(), Failure> {
        if let Err(error) = self.set_state_with_sinks_blocked(state) {
            self.drain_bus()?;
            return Err(internal(&error.to_string()));
        }
        if let Some(start) = self.feed_start.lock().take() {
            // The thread waits for this, so sending can't fail.
            let _sent = start.send(());
        }
        Ok(())
    }

    /// Changes the state, and keeps buffers out of the sinks until the change has returned.
    ///
    /// A sink with `async=false` starts to render as soon as `Playing` is pending, which is before
    /// the state change takes the sink's preroll lock. An `appsink` that is full or at EOS holds
    /// that lock until its samples are pulled. The thread that pulls them is the one that changes
    /// the state, so the two would deadlock.
    fn set_state_with_sinks_blocked(
        &self,
        state: gst::State,
    ) -> Result<gst::StateChangeSuccess, gst::StateChangeError> {
        let mask =
            gst::PadProbeType::BLOCK | gst::PadProbeType::BUFFER | gst::PadProbeType::BUFFER_LIST;
        let mut probes = Vec::new();
        for element in self.pipeline.children() {
            if element.element_flags().contains(gst::ElementFlags::SINK) {
                for pad in element.sink_pads() {
                    let probe = pad.add_probe(mask, |_, _| gst::PadProbeReturn::Ok);
                    probes.extend(probe.map(|probe| (pad, probe)));
                }
            }
        }
        let result = self.pipeline.set_state(state);
        for (pad, probe) in probes {
            pad.remove_probe(probe);
        }
        result
    }

    /// Plays until every sink has reached EOS, and calls `tick` several times a second. `tick`
    /// returns false to stop early.
    pub(crate) fn run(&self, mut tick: impl FnMut() -> bool) -> Result<(), Failure> {
        self.play()?;
        while !self.poll_bus()? {
            if !tick() {
                return Ok(());
            }
        }
        tick();
        match self.failure_slot.take() {
            Some(failure) => Err(failure),
            None => Ok(()),
        }
    }

    /// Handles the next bus message, if one arrives within [`TICK`]. Returns true at the end of the
    /// stream.
    pub(crate) fn poll_bus(&self) -> Result<bool, Failure> {
        let bus = self
            .pipeline
            .bus()
            .ok_or_else(|| internal("the pipeline has no bus"))?;
        let message = bus.timed_pop_filtered(
            TICK,
            &[
                gst::MessageType::Eos,
                gst::MessageType::Error,
                gst::MessageType::Warning,
                gst::MessageType::Application,
            ],
        );
        if let Some(message) = message {
            return self.handle_message(&message);
        }
        if self.is_unlinked.load(Ordering::Acquire) {
            return Err(self
                .failure_slot
                .take()
                .unwrap_or_else(|| undecodable("the demuxer does not expose the track")));
        }
        Ok(false)
    }

    /// Handles all pending bus messages without waiting.
    pub(crate) fn drain_bus(&self) -> Result<(), Failure> {
        while let Some(message) = self.pipeline.bus().and_then(|bus| bus.pop()) {
            self.handle_message(&message)?;
        }
        Ok(())
    }

    fn handle_message(&self, message: &gst::Message) -> Result<bool, Failure> {
        match message.view() {
            gst::MessageView::Eos(_) => Ok(true),
            gst::MessageView::Error(error) if is_silence(error) => Ok(false),
            gst::MessageView::Error(error)
                if self.survives_demuxer
                    && error.error().is::<gst::StreamError>()
                    && error.src().is_some_and(|it| it.name() == Pipeline::DEMUX) =>
            {
                // The demuxer sends EOS next.
                crate::log(&format!("warning: {}", error.error()));
                Ok(false)
            }
            gst::MessageView::Error(error) => Err(self
                .failure_slot
                .take()
                .unwrap_or_else(|| classify(&error.error(), error.debug().as_deref()))),
            gst::MessageView::Warning(warning) => {
                if WARNINGS.fetch_add(1, Ordering::Relaxed) < WARNINGS_MAX {
                    crate::log(&format!("warning: {}", warning.error()));
                }
                Ok(false)
            }
            _ => Ok(false),
        }
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.pipeline.set_state(gst::State::Null);
    }
}

/// Whether `error` only means that a decoder has produced no audio, because its part of a track is
/// too short or damaged. The decoder ends its stream as usual, so that part is silent. After any
/// error that stops the stream, the source reports an error too.
fn is_silence(error: &gst::message::Error) -> bool {
    let source = error.src();
    source.is_some_and(ObjectExt::is::<gst_audio::AudioDecoder>)
        && error.error().matches(gst::StreamError::Decode)
}

/// Wakes up [`Running::run`], so that it calls its `tick` at once.
pub(crate) fn wake(element: &impl IsA<gst::Element>) {
    let enough = gst::message::Application::new(gst::Structure::new_empty("enough"));
    // Ignore the error, which only means that the pipeline is shutting down.
    let _posted = element.post_message(enough);
}

#[cfg(test)]
mod tests {
    use gst::glib;
    use gst_video::gst_base;
    use gst_video::gst_base::subclass::prelude::*;

    use super::*;
    use crate::base::pipeline::{chain, element, own_element};
    use crate::base::subclass::describe_element;

    glib::wrapper! {
        pub(crate) struct SlowSink(ObjectSubclass<SlowSinkImpl>)
            @extends gst_base::BaseSink, gst::Element, gst::Object;
    }

    /// Sink that is slow to reach `Playing`, as on a loaded machine. It fails if it has to render
    /// before then, which is where an `appsink` could deadlock.
    #[derive(Default)]
    pub(crate) struct SlowSinkImpl {
        is_playing: AtomicBool,
    }

    #[glib::object_subclass]
    impl ObjectSubclass for SlowSinkImpl {
        const NAME: &'static str = "ReelmeshSlowSink";
        type Type = SlowSink;
        type ParentType = gst_base::BaseSink;
    }

    impl ObjectImpl for SlowSinkImpl {}
    impl GstObjectImpl for SlowSinkImpl {}

    impl ElementImpl for SlowSinkImpl {
        describe_element! {
            name: "Slow sink",
            class: "Sink",
            description: "For tests",
            sink: gst::Caps::new_any(),
        }

        fn change_state(
            &self,
            transition: gst::StateChange,
        ) -> Result<gst::StateChangeSuccess, gst::StateChangeError> {
            if transition == gst::StateChange::PausedToPlaying {
                std::thread::sleep(Duration::from_millis(500));
                self.is_playing.store(true, Ordering::Release);
            }
            self.parent_change_state(transition)
        }
    }

    impl BaseSinkImpl for SlowSinkImpl {
        fn render(&self, _buffer: &gst::Buffer) -> Result<gst::FlowSuccess, gst::FlowError> {
            if self.is_playing.load(Ordering::Acquire) {
                Ok(gst::FlowSuccess::Ok)
            } else {
                Err(gst::FlowError::Error)
            }
        }
    }

    #[test]
    fn a_sink_gets_no_buffer_during_the_change_to_playing() {
        gst::init().unwrap();
        let sink = own_element("slowsink", SlowSink::static_type);
        // The buffer arrives after 100 ms, while the sink is changing its state.
        let description = chain![
            element("fakesrc").set("num-buffers", 1),
            element("identity").set("sleep-time", 100_000),
            sink.set("sync", false).set("async", false),
        ];
        let running = Running::build(&description).unwrap();
        running.run(|| true).unwrap();
    }
}
