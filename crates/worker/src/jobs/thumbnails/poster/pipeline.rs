//! Pure: the pipeline that decodes single frames for posters.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use protocol::media::probe::Probe;

use crate::base::pipeline::Pipeline;
use crate::decode::colour;
use crate::decode::elements::{Error, crop, entry, source, upright, video_decoder};
use crate::jobs::ladder::pipeline as ladder;
use crate::stage::widen;

/// Decodes upright frames with square pixels, one at a time, to sink 0.
///
/// # Errors
/// An unsupported container or codec.
pub(crate) fn describe(probe: &Probe) -> Result<Pipeline, Error> {
    let video = &probe.video;
    let size = video.display.even();
    let deinterlace = if ladder::is_progressive(video) {
        String::new()
    } else {
        ladder::deinterlace(video, "linear")
    };
    let to_sdr = ladder::to_sdr(video);
    // As in a ladder, progressive video is tone-mapped after scaling. Interlaced video is
    // tone-mapped first, because the deinterlacer supports only 8 bits.
    let (sdr_first, sdr_last) = match deinterlace.as_str() {
        "" => ("", to_sdr.as_str()),
        _ => (to_sdr.as_str(), ""),
    };
    let raw = ladder::raw_caps(video);
    let colours = colour::normalised(video);
    let converter = widen::converter(video);
    source(&probe.container)?;
    let text = format!(
        "{} ! {} ! identity name={} silent=true ! {colours} ! {converter} ! {raw} ! {sdr_first}{deinterlace}{}{}videoscale add-borders=false ! video/x-raw,width={},height={},pixel-aspect-ratio=1/1 ! {sdr_last}appsink name={} sync=false max-buffers=1 wait-on-eos=false",
        entry(),
        // One thread gives the first frame soonest; frame threads would fill their queue first.
        video_decoder(video, 1)?,
        Pipeline::GATE,
        crop(video),
        upright(video),
        size.width,
        size.height,
        Pipeline::sink(0),
    );
    Ok(Pipeline { text })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn frames_are_upright_with_square_pixels() {
        let mut probe = ladder::tests::probe();
        probe.container = "webm".to_owned();
        probe.video.codec = "vp9".to_owned();
        probe.video.rotation = 180;
        assert_eq!(
            describe(&probe).expect("offered").text,
            "queue name=entry max-size-buffers=0 max-size-bytes=8388608 max-size-time=0 ! \
             vp9parse ! avdec_vp9 max-threads=1 output-corrupt=true ! \
             identity name=decoded silent=true ! \
             reelmeshconform width=1920 height=1080 par-n=1 par-d=1 ! \
             identity name=gate silent=true ! \
             capssetter caps=\"video/x-raw,framerate=30000/1001,colorimetry=(string)2:3:5:1\" ! videoconvert ! \
             capsfilter caps=\"video/x-raw,format=I420,colorimetry=(string){bt709,bt601,2:4:5:2,2:4:16:2,2:4:16:3,smpte240m}\" ! \
             videoflip video-direction=180 ! videoscale add-borders=false ! \
             video/x-raw,width=1920,height=1080,pixel-aspect-ratio=1/1 ! \
             appsink name=sink0 sync=false max-buffers=1 wait-on-eos=false"
        );
    }
}
