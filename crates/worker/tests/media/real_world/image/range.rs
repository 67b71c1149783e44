//! Black and white keep their levels in every output, whatever the range of the source.

use protocol::subclip::Mode;

use super::{Video, check_grids, prores_proxy};
use crate::first_or_all;

#[test]
fn levels_are_kept() {
    let cases = [
        ("yuv420p", "tv", "smpte170m"),
        ("yuv420p", "pc", "bt709"),
        ("yuv420p10le", "pc", "smpte170m"),
        ("yuv422p10le", "pc", "bt709"),
    ];
    for (format, range, matrix) in first_or_all(3, cases) {
        let source = format!(
            "color=s=128x64:d=0.2,format=rgb24,geq=r='32+192*gte(X,64)':g='32+192*gte(X,64)':b='32+192*gte(X,64)',scale=out_range={range},format={format}"
        );
        let options = format!("-c:v libx264 -color_range {range} -colorspace {matrix}");
        let video = Video::new("a.mp4", &source, &options);
        let probe = video.probe();
        let others = [
            video.proxy(&probe, &prores_proxy()),
            video.subclip(&probe, 1, Mode::Encode),
        ];
        let files = video.playback(&probe).into_iter().chain(others);
        check_grids(files, "null", &[&[32, 224]]);
    }
}
