//! A buffer pool that lets libav's decoders output reference frames without copying them.
//!
//! A decoder keeps a frame mapped for writing while later frames refer to it, although it has
//! finished writing when it outputs the frame. GStreamer can't share memory that is mapped for
//! writing, so it copies the frame. The buffers of this pool take only a read lock instead.

use std::ffi::{c_int, c_uint};
use std::sync::OnceLock;

use gst::glib;
use gst::prelude::*;
use gst::subclass::prelude::*;
use gst_video::prelude::*;
use gst_video::{VideoInfo, VideoMeta};
use parking_lot::Mutex;

use crate::base::pipeline::factory_name;

/// Decoders that never write to a frame after they have output it.
const DECODERS: [&str; 2] = ["avdec_h264", "avdec_h265"];

/// Offers a [`DecoderPool`] to `decoder`, if it is one of the [`DECODERS`].
pub(super) fn install(decoder: &gst::Element) {
    let answered = gst::PadProbeType::QUERY_DOWNSTREAM | gst::PadProbeType::PULL;
    if DECODERS.contains(&factory_name(decoder).as_str())
        && let Some(pad) = decoder.static_pad("src")
    {
        pad.add_probe(answered, |_, info| {
            if let Some(query) = info.query_mut()
                && let gst::QueryViewMut::Allocation(query) = query.view_mut()
            {
                offer_pool(query);
            }
            gst::PadProbeReturn::Ok
        });
    }
}

/// Changes the answer to `query`, unless the next element needs unpadded frames or has memory of
/// its own, as a GPU does.
fn offer_pool(query: &mut gst::query::Allocation) {
    let Some((pool, size, min, max)) = query.allocation_pools().next() else {
        return;
    };
    let is_plain = pool
        .is_none_or(|pool| pool.type_() == gst_video::VideoBufferPool::static_type())
        && query
            .allocation_params()
            .all(|(allocator, _)| allocator.is_none());
    if is_plain && query.find_allocation_meta::<VideoMeta>().is_some() {
        let pool: DecoderPool = glib::Object::new();
        query.set_nth_allocation_pool(0, Some(&pool), size, min, max);
    }
}

glib::wrapper! {
    pub(crate) struct DecoderPool(ObjectSubclass<Pool>) @extends gst::BufferPool, gst::Object;
}

/// Implementation of [`DecoderPool`].
#[derive(Default)]
pub(crate) struct Pool {
    /// The layout of a frame, with the decoder's padding.
    layout: Mutex<Option<VideoInfo>>,
}

#[glib::object_subclass]
impl ObjectSubclass for Pool {
    const NAME: &'static str = "ReelmeshDecoderPool";
    type Type = DecoderPool;
    type ParentType = gst::BufferPool;
}

impl ObjectImpl for Pool {}
impl GstObjectImpl for Pool {}

impl BufferPoolImpl for Pool {
    fn options() -> &'static [&'static str] {
        &[
            "GstBufferPoolOptionVideoMeta",
            "GstBufferPoolOptionVideoAlignment",
        ]
    }

    fn set_config(&self, config: &mut gst::BufferPoolConfigRef) -> bool {
        let Some(layout) = configure(config) else {
            return false;
        };
        *self.layout.lock() = Some(layout);
        self.parent_set_config(config)
    }

    fn alloc_buffer(
        &self,
        params: Option<&gst::BufferPoolAcquireParams>,
    ) -> Result<gst::Buffer, gst::FlowError> {
        let layout = self.layout.lock();
        let layout = layout.as_ref().ok_or(gst::FlowError::NotNegotiated)?;
        let mut buffer = self.parent_alloc_buffer(params)?;
        let mut meta = VideoMeta::add_full(
            buffer.make_mut(),
            gst_video::VideoFrameFlags::empty(),
            layout.format(),
            layout.width(),
            layout.height(),
            layout.offset(),
            layout.stride(),
        )
        .map_err(|_| gst::FlowError::Error)?;
        #[expect(unsafe_code, reason = "the bindings can't set a meta's map function")]
        // SAFETY: the meta belongs to a new buffer, to which there is no other reference.
        let meta = unsafe { &mut *meta.as_mut_ptr() };
        DEFAULT_MAP.get_or_init(|| meta.map);
        meta.map = Some(map_without_write_lock);
        Ok(buffer)
    }
}

/// Returns the layout that `config` asks for, and sets the buffer size in `config` to match.
fn configure(config: &mut gst::BufferPoolConfigRef) -> Option<VideoInfo> {
    let (caps, size, min, max) = config.params()?;
    let mut layout = VideoInfo::from_caps(caps.as_ref()?).ok()?;
    if let Some(mut alignment) = config.video_alignment() {
        layout.align(&mut alignment).ok()?;
    }
    let size = size.max(u32::try_from(layout.size()).ok()?);
    config.set_params(caps.as_ref(), size, min, max);
    Some(layout)
}

/// The type of `GstVideoMeta.map`, which maps one plane of a frame.
type MapFunction = unsafe extern "C" fn(
    *mut gst_video::ffi::GstVideoMeta,
    c_uint,
    *mut gst::ffi::GstMapInfo,
    *mut glib::ffi::gpointer,
    *mut c_int,
    gst::ffi::GstMapFlags,
) -> glib::ffi::gboolean;

static DEFAULT_MAP: OnceLock<Option<MapFunction>> = OnceLock::new();

/// Takes only a read lock to read and write memory that no other buffer shares. Shared memory is
/// mapped as usual, so an element that draws on a reference frame gets a copy.
#[expect(
    unsafe_code,
    reason = "GStreamer calls this through a C function pointer"
)]
unsafe extern "C" fn map_without_write_lock(
    meta: *mut gst_video::ffi::GstVideoMeta,
    plane: c_uint,
    info: *mut gst::ffi::GstMapInfo,
    data: *mut glib::ffi::gpointer,
    stride: *mut c_int,
    flags: gst::ffi::GstMapFlags,
) -> glib::ffi::gboolean {
    let Some(Some(default_map)) = DEFAULT_MAP.get() else {
        return glib::ffi::GFALSE;
    };
    // SAFETY: GStreamer passes a meta that is attached to a live buffer.
    let buffer = unsafe { gst::BufferRef::from_ptr((*meta).buffer) };
    // A view of another buffer's memory counts as writable, and only its flag protects it.
    let is_exclusive = buffer.is_all_memory_writable()
        && buffer.iter_memories().all(|memory| {
            memory.is_type("SystemMemory") && !memory.flags().contains(gst::MemoryFlags::READONLY)
        });
    // Keep the other flags: one of them tells GStreamer whether unmapping releases the buffer.
    let flags = if is_exclusive && flags & gst::ffi::GST_MAP_READ != 0 {
        flags & !gst::ffi::GST_MAP_WRITE
    } else {
        flags
    };
    // SAFETY: the pointers are GStreamer's own. System memory has the same address whatever the
    // flags, and the caller can write to it because no other buffer shares it.
    unsafe { default_map(meta, plane, info, data, stride, flags) }
}

#[cfg(test)]
mod tests {
    use gst_video::{VideoFormat, VideoFrame, VideoFrameRef};

    use super::*;

    #[test]
    fn a_mapped_frame_is_shared_until_another_element_writes_to_it() {
        gst::init().unwrap();
        let info = VideoInfo::builder(VideoFormat::I420, 64, 36).build();
        let info = info.unwrap();
        let pool: DecoderPool = glib::Object::new();
        let mut config = pool.config();
        config.set_params(Some(&info.to_caps().unwrap()), 0, 0, 0);
        config.set_video_alignment(&gst_video::VideoAlignment::new(0, 1, 0, 8, &[31; 4]));
        pool.set_config(config).unwrap();
        pool.set_active(true).unwrap();

        let mut buffer = pool.acquire_buffer(None).unwrap();
        // Unmapping must not return the buffer to the pool.
        drop(VideoFrameRef::from_buffer_ref_writable(buffer.make_mut(), &info).unwrap());
        assert_ne!(pool.acquire_buffer(None).unwrap().as_ptr(), buffer.as_ptr());

        let mut reference = VideoFrame::from_buffer_writable(buffer, &info).unwrap();
        assert_eq!(reference.plane_stride(), [128, 64, 64]);
        reference.plane_data_mut(0).unwrap()[0] = 1;
        let mut output = reference.buffer().copy();
        let address = reference.plane_data(0).unwrap().as_ptr();
        let read = VideoFrameRef::from_buffer_ref_readable(&output, &info).unwrap();
        assert_eq!(read.plane_data(0).unwrap().as_ptr(), address);
        drop(read);

        let mut drawn = VideoFrameRef::from_buffer_ref_writable(output.make_mut(), &info).unwrap();
        assert_eq!(drawn.plane_data(0).unwrap()[0], 1);
        drawn.plane_data_mut(0).unwrap()[0] = 2;
        assert_eq!(reference.plane_data(0).unwrap()[0], 1);

        // Resizing a buffer replaces its shared memory with a read-only view.
        let mut view = reference.buffer().copy();
        let view = view.make_mut();
        view.replace_all_memory(reference.buffer().peek_memory(0).share(..));
        let mut drawn = VideoFrameRef::from_buffer_ref_writable(view, &info).unwrap();
        drawn.plane_data_mut(0).unwrap()[0] = 3;
        assert_eq!(reference.plane_data(0).unwrap()[0], 1);
    }
}
