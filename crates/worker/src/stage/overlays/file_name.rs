//! Burns the file name into the upper edge of a proxy's frames.

use gst::prelude::*;
use protocol::failure::Failure;
use protocol::media::Resolution;

use super::TextArea;
use super::canvas::{BLACK, Canvas, Viewport, WHITE};
use super::text::Font;
use crate::base::pipeline::internal;

/// Draws `name` with an outline on the frames that enter `element`, which are planar and of `size`.
pub(crate) fn burn_name(
    element: &gst::Element,
    area: TextArea,
    size: Resolution,
    name: &str,
) -> Result<(), Failure> {
    // Like the timecode, the name follows the stored frame.
    let area = TextArea {
        rotation: 0,
        pixel_aspect: (1, 1),
        ..area
    };
    let view = Viewport::new(area, size);
    // The lengths are for a frame of 960x540 pixels.
    let scaled = |length: usize| (length * view.width / 960).min(length * view.height / 180);
    let font = Font::new(scaled(22).max(6), false)?;
    let radius = scaled(2).max(1);

    let text = font.line(name, view.width.saturating_sub(2 * radius))?;
    let outline = text.dilated(radius);
    let left = view.width.saturating_sub(outline.width) / 2;
    let top = scaled(36).saturating_sub(font.baseline() + radius);

    let pad = element.static_pad("sink");
    let pad = pad.ok_or_else(|| internal("the overlay element has no sink pad"))?;
    pad.add_probe(gst::PadProbeType::BUFFER, move |pad, info| {
        if let Some(caps) = pad.current_caps()
            && let Ok(format) = gst_video::VideoInfo::from_caps(&caps)
            && let Some(gst::PadProbeData::Buffer(buffer)) = &mut info.data
            && let Ok(mut frame) =
                gst_video::VideoFrameRef::from_buffer_ref_writable(buffer.make_mut(), &format)
        {
            let mut canvas = Canvas::new(view, &mut frame);
            outline.draw(&mut canvas, left, top, BLACK);
            text.draw(&mut canvas, left + radius, top + radius, WHITE);
        }
        gst::PadProbeReturn::Ok
    });
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::pipeline::{Pipeline, Running};

    #[test]
    fn the_name_is_white_with_a_black_outline_at_the_top_centre() {
        gst::init().unwrap();
        let text = "videotestsrc num-buffers=1 pattern=red ! video/x-raw,format=I420,width=960,height=540 ! appsink name=sink0 sync=false async=false wait-on-eos=false".to_owned();
        let running = Running::build(&Pipeline { text }).unwrap();
        let sink = running.sink(0).unwrap();
        let area = TextArea::of(&crate::jobs::ladder::pipeline::tests::probe().video);
        let size = Resolution {
            width: 960,
            height: 540,
        };

        burn_name(sink.upcast_ref(), area, size, "<A&B> لقطة.mov").unwrap();
        running.run(|| true).unwrap();

        let sample = sink.pull_sample().unwrap();
        let frame = sample.buffer().unwrap().map_readable().unwrap();
        let luma = &frame[..960 * 540];
        assert!(luma.contains(&WHITE[0]) && luma.contains(&BLACK[0]));
        for (index, value) in luma.iter().enumerate() {
            let is_in_box = (360..600).contains(&(index % 960)) && index / 960 < 48;
            assert!(is_in_box || *value == luma[0], "{index}");
        }
    }
}
