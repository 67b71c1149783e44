//! A decoder for the 20-bit and 24-bit PCM of Blu-ray and AVCHD.
//!
//! `dvdlpcmdec` unpacks these samples as those of a DVD, which turns them into noise.

use gst::glib;
use gst::prelude::*;
use gst_audio::AudioChannelPosition as Speaker;

use crate::base::pipeline::{Element, own_element};

const SAMPLE_BYTES: usize = 3;

glib::wrapper! {
    pub(crate) struct Decoder(ObjectSubclass<imp::Decoder>)
        @extends gst_audio::AudioDecoder, gst::Element, gst::Object;
}

pub(super) fn element() -> Element {
    own_element("reelmeshbluraypcm", Decoder::static_type)
}

/// The format in the header of a frame.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Format {
    rate: u32,
    /// The channels in GStreamer's order, each with its position in the stored samples.
    channels: &'static [(Speaker, usize)],
}

impl Format {
    fn of([_, _, codes, depth]: [u8; 4]) -> Option<Self> {
        use Speaker::{
            FrontCenter as C, FrontLeft as L, FrontRight as R, Lfe1, Mono, RearCenter, RearLeft,
            RearRight, SideLeft, SideRight,
        };
        #[rustfmt::skip]
        let channels: &[_] = match codes >> 4 {
            1 => &[(Mono, 0)],
            3 => &[(L, 0), (R, 1)],
            4 => &[(L, 0), (R, 1), (C, 2)],
            5 => &[(L, 0), (R, 1), (RearCenter, 2)],
            6 => &[(L, 0), (R, 1), (C, 2), (RearCenter, 3)],
            7 => &[(L, 0), (R, 1), (SideLeft, 2), (SideRight, 3)],
            8 => &[(L, 0), (R, 1), (C, 2), (SideLeft, 3), (SideRight, 4)],
            9 => &[(L, 0), (R, 1), (C, 2), (Lfe1, 5), (SideLeft, 3), (SideRight, 4)],
            10 => &[(L, 0), (R, 1), (C, 2), (RearLeft, 4), (RearRight, 5), (SideLeft, 3), (SideRight, 6)],
            11 => &[(L, 0), (R, 1), (C, 2), (Lfe1, 7), (RearLeft, 4), (RearRight, 5), (SideLeft, 3), (SideRight, 6)],
            _ => return None,
        };
        let rate = match codes & 15 {
            1 => 48_000,
            4 => 96_000,
            5 => 192_000,
            _ => return None,
        };
        (depth >> 6 >= 2).then_some(Self { rate, channels })
    }

    fn info(self) -> Result<gst_audio::AudioInfo, glib::BoolError> {
        let speakers: Vec<Speaker> = self.channels.iter().map(|(speaker, _)| *speaker).collect();
        let count = u32::try_from(speakers.len()).unwrap_or(0);
        gst_audio::AudioInfo::builder(gst_audio::AudioFormat::S24be, self.rate, count)
            .positions(&speakers)
            .build()
    }
}

/// Decodes the frames in `data`, up to the first that is invalid or has another format.
fn decode(mut data: &[u8]) -> Option<(Format, Vec<u8>)> {
    let format = Format::of(*data.first_chunk()?)?;
    // Channels are stored in pairs.
    let stored_bytes = format.channels.len().next_multiple_of(2) * SAMPLE_BYTES;
    let mut samples = Vec::with_capacity(data.len());
    while let Some((header, rest)) = data.split_first_chunk()
        && Format::of(*header) == Some(format)
    {
        let size = usize::from(u16::from_be_bytes([header[0], header[1]]));
        let frame;
        (frame, data) = rest.split_at(size.min(rest.len()));
        for stored in frame.chunks_exact(stored_bytes) {
            for (_, position) in format.channels {
                samples.extend_from_slice(&stored[position * SAMPLE_BYTES..][..SAMPLE_BYTES]);
            }
        }
    }
    (!samples.is_empty()).then_some((format, samples))
}

mod imp {
    use parking_lot::Mutex;

    use gst::glib;
    use gst_audio::prelude::*;
    use gst_audio::subclass::prelude::*;

    use super::{Format, decode};
    use crate::base::subclass::describe_element;

    #[derive(Debug, Default)]
    pub(crate) struct Decoder {
        format: Mutex<Option<Format>>,
    }

    #[glib::object_subclass]
    impl ObjectSubclass for Decoder {
        const NAME: &'static str = "ReelmeshBlurayPcm";
        type Type = super::Decoder;
        type ParentType = gst_audio::AudioDecoder;
    }

    impl ObjectImpl for Decoder {}

    impl GstObjectImpl for Decoder {}

    impl ElementImpl for Decoder {
        describe_element! {
            name: "Blu-ray PCM decoder",
            class: "Codec/Decoder/Audio",
            description: "Decodes the 20-bit and 24-bit PCM of Blu-ray and AVCHD",
            sink: gst::Caps::new_empty_simple("audio/x-private-ts-lpcm"),
            src: gst::Caps::new_empty_simple("audio/x-raw"),
        }
    }

    impl AudioDecoderImpl for Decoder {
        fn handle_frame(
            &self,
            buffer: Option<&gst::Buffer>,
        ) -> Result<gst::FlowSuccess, gst::FlowError> {
            let Some(buffer) = buffer else {
                return Ok(gst::FlowSuccess::Ok);
            };
            let data = buffer.map_readable().map_err(|_| gst::FlowError::Error)?;
            let decoder = self.obj();
            let Some((format, samples)) = decode(&data) else {
                return decoder.finish_frame(None, 1);
            };
            if self.format.lock().replace(format) != Some(format) {
                let info = format.info().map_err(|_| gst::FlowError::NotNegotiated)?;
                decoder.set_output_format(&info)?;
            }
            decoder.finish_frame(Some(gst::Buffer::from_mut_slice(samples)), 1)
        }
    }
}
