//! Encodes `DNxHR` with libav, also at frame sizes that GStreamer does not list.

use gst::prelude::*;
use protocol::failure::Failure;
use protocol::media::probe::Colour;
use protocol::preset::EditCodec;

use super::alignment::aligned;
use crate::base::pipeline::{
    Pipeline, caps_of, chain, element, filter_buffers, internal, pad_of, raw_video, retag, unlinked,
};

/// The ITU-T H.273 code point of the BT.2020 matrix.
const BT2020: u16 = 9;

/// The encoder of `lane`.
pub(super) fn describe(codec: EditCodec, lane: u16) -> Pipeline {
    // These profiles have no interlaced mode, so both fields are coded as one frame.
    let name = format!("dnxhr{lane}");
    let input = retag(raw_video().with("interlace-mode", "progressive")).named(&name);

    let encoder = element("avenc_dnxhd").set("profile", codec.as_str());
    let encoder = encoder.on_build(move |encoder| {
        let sink = pad_of(encoder, "sink")?;
        accept_any_size(&sink, "video/x-raw,format={Y42B,I422_10LE}");
        accept_any_size(&pad_of(encoder, "src")?, "video/x-dnxhd");
        align_frames(&sink);

        let pipeline = encoder.parent().and_downcast::<gst::Bin>();
        let input = pipeline.and_then(|pipeline| pipeline.by_name(&name));
        let input = input.ok_or_else(|| internal("the encoder has no input"))?;
        let linked = pad_of(&input, "src")?.link_full(&sink, gst::PadLinkCheck::empty());
        linked
            .map(drop)
            .map_err(|error| internal(&error.to_string()))
    });
    chain![input, unlinked(), encoder]
}

/// A copy of `frame` whose header states the matrix of a master, because decoders prefer it to the
/// container's.
pub(super) fn with_colour(
    frame: &[u8],
    codec: EditCodec,
    colour: Colour,
) -> Result<Vec<u8>, Failure> {
    let mut frame = frame.to_vec();
    let flags = frame.get_mut(44);
    let flags = flags.ok_or_else(|| internal("an encoded frame has no header"))?;

    // The colour volume in SMPTE ST 2019-1: 0 is BT.709, and 1 is BT.2020.
    *flags |= u8::from(codec.is_master() && colour.matrix == BT2020) << 1;
    Ok(frame)
}

fn align_frames(pad: &gst::Pad) {
    // A frame that can't be aligned is left out, and verification then fails the job.
    filter_buffers(pad, |pad, buffer| {
        let info = gst_video::VideoInfo::from_caps(&caps_of(pad)).ok();
        let frame = info.and_then(|info| aligned(buffer, &info));
        frame.map(|frame| *buffer = frame).is_some()
    });
}

/// Answers caps queries so that `pad` accepts `caps` with any frame size.
///
/// GStreamer 1.22 lists only the two frame sizes of the original DNxHD for its encoder. `DNxHR` has
/// no such limit, and neither has libav, which does the encoding.
fn accept_any_size(pad: &gst::Pad, caps: &'static str) {
    let queries = gst::PadProbeType::QUERY_DOWNSTREAM | gst::PadProbeType::QUERY_UPSTREAM;
    pad.add_probe(queries, move |_, info| {
        let Some(gst::PadProbeData::Query(query)) = &mut info.data else {
            return gst::PadProbeReturn::Ok;
        };
        match query.view_mut() {
            gst::QueryViewMut::Caps(query) => {
                let Ok(caps) = caps.parse::<gst::Caps>() else {
                    return gst::PadProbeReturn::Ok;
                };
                let requested = match query.filter() {
                    Some(filter) => caps.intersect(filter),
                    None => caps,
                };
                query.set_result(&requested);
                gst::PadProbeReturn::Handled
            }
            gst::QueryViewMut::AcceptCaps(query) => {
                query.set_result(true);
                gst::PadProbeReturn::Handled
            }
            _ => gst::PadProbeReturn::Ok,
        }
    });
}
