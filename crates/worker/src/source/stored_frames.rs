//! Locates the coded frames of a file without sample tables, and reads them without GStreamer.

use std::io;

use container::image_metadata::CodecSetup;
use container::mp4::annex_b;
use container::mp4::random_access::FrameIndex;
use container::mp4::samples::Sample;
use container::mxf::HEAD_BYTES;
use container::seek::ts;
use protocol::failure::Failure;
use protocol::media::{FrameRange, klv};

use super::Input;
use super::original::Original;
use super::sample_reader::{FRAME_MAX_BYTES, unreadable};
use super::window::Seekable;

/// The frames around a range of an MXF, Matroska or DV file, or of a transport stream.
#[derive(Debug)]
pub(crate) struct StoredFrames {
    pub(crate) index: FrameIndex,
    /// The number in the video of the first frame of `index`.
    pub(crate) first_frame: u64,
    pub(crate) setup: CodecSetup,
    /// The offset of the first frame of the file.
    pub(crate) data_start: u64,
    /// The packet size and the PID, if the frames are in a transport stream.
    packets: Option<(u8, u32)>,
}

impl StoredFrames {
    /// Locates the whole GOPs that `frames` need, at a constant rate. Their times are in ticks of the
    /// rate's numerator. The probe must have found random access.
    pub(crate) fn around(
        input: Input<'_>,
        file: &Original,
        frames: FrameRange,
    ) -> Result<Self, Failure> {
        let (index, first_frame, packets, data_start);
        if let Some(seekable) = Seekable::of(input)? {
            let (first, window) = seekable.window(frames, 1, &[])?;
            let all = &seekable.index;
            (first_frame, index) = seekable.frames_of(first, window);
            packets = (all.packet_bytes > 0).then_some((all.packet_bytes, all.video.id));
            data_start = all.points.first().map(|point| point.offset);
        } else {
            index = match input.atom()? {
                Some(atom) => atom.frames,
                None => input.blocks()?,
            };
            (first_frame, packets) = (0, None);
            data_start = index.samples().first().map(|sample| sample.offset);
        }

        let data_start = data_start.unwrap_or(0);
        let head = || {
            file.read_up_to(0, data_start.min(HEAD_BYTES))
                .map_err(|error| unreadable(&error))
        };
        let setup = match input.probe.container.as_str() {
            "mxf" => CodecSetup::of_mxf(&head()?),
            "mkv" | "webm" => CodecSetup::of_matroska(&head()?),
            _ => None,
        };

        Ok(Self {
            index: index.with_frame_duration(input.probe.video.frame_rate.den()),
            first_frame,
            setup: setup.unwrap_or_default(),
            data_start,
            packets,
        })
    }

    /// Whether each frame is one run of bytes in the file.
    pub(crate) const fn is_contiguous(&self) -> bool {
        self.packets.is_none()
    }

    /// Reads the frame in the first `max_bytes` bytes of `sample`.
    pub(crate) fn read(
        &self,
        file: &Original,
        sample: &Sample,
        max_bytes: u32,
    ) -> io::Result<Vec<u8>> {
        let size = sample.size.min(max_bytes);
        if size > FRAME_MAX_BYTES {
            return Err(io::Error::other(format!("a frame has {size} bytes")));
        }
        let data = file.bytes_at(sample.offset, size)?;

        match self.packets {
            Some((size, pid)) => ts::payload(&data, size, pid).map_err(io::Error::other),
            None => Ok(data),
        }
    }
}

/// The [`annex_b::header`] of the H.264 frame at `offset`, or in the MXF element there. It is empty if
/// the frame has none.
pub(crate) fn h264_header(file: &Original, offset: u64) -> io::Result<Vec<u8>> {
    const SEARCHED_BYTES: u64 = 64 << 10;
    let head = file.read_up_to(offset, SEARCHED_BYTES)?;

    let frame = match klv::header(&head) {
        Ok((key, _, value)) if key.starts_with(&klv::LABEL) => value,
        _ => &head,
    };
    Ok(annex_b::header(frame).unwrap_or_default().to_vec())
}
