//! A source element that replaces `filesrc` for a spanned recording, and for a file of which
//! parts may be missing. `filesrc` would read those as zeros.

use std::path::Path;
use std::sync::OnceLock;

use gst::glib;
use gst::prelude::*;
use gst_video::gst_base;
use gst_video::gst_base::subclass::prelude::*;
use protocol::failure::Failure;

use crate::base::pipeline::{Element, Pipeline, element, own_element};
use crate::base::subclass::describe_element;
use crate::source::original::{Original, is_partial};
use crate::source::sample_reader::unreadable;

/// The [`Pipeline::SOURCE`] that reads the original at `path`.
pub(crate) fn file(path: &Path) -> Element {
    let source = if super::mounted(path).is_some() || is_partial(path) {
        own_element("reelmeshspansrc", SpanSource::static_type)
    } else {
        element("filesrc")
    };

    let path = path.to_owned();
    source.named(Pipeline::SOURCE).on_build(move |source| {
        if let Some(source) = source.downcast_ref::<SpanSource>() {
            return source.open(&path);
        }
        source.set_property("location", &path);
        Ok(())
    })
}

glib::wrapper! {
    pub(crate) struct SpanSource(ObjectSubclass<SpanSourceImpl>)
        @extends gst_base::BaseSrc, gst::Element, gst::Object;
}

impl SpanSource {
    /// Opens the file at `path`, or the recording that starts with it.
    fn open(&self, path: &Path) -> Result<(), Failure> {
        super::prepare_for_demuxer(path)?;
        let file = Original::open(path).map_err(|error| unreadable(&error))?;
        self.imp().file.get_or_init(|| file);
        Ok(())
    }
}

#[derive(Default)]
pub(crate) struct SpanSourceImpl {
    file: OnceLock<Original>,
}

#[glib::object_subclass]
impl ObjectSubclass for SpanSourceImpl {
    const NAME: &'static str = "ReelmeshSpanSource";
    type Type = SpanSource;
    type ParentType = gst_base::BaseSrc;
}

impl ObjectImpl for SpanSourceImpl {}
impl GstObjectImpl for SpanSourceImpl {}

impl ElementImpl for SpanSourceImpl {
    describe_element! {
        name: "Span source",
        class: "Source",
        description: "Reads the files of a spanned recording as one",
        src: gst::Caps::new_any(),
    }
}

impl BaseSrcImpl for SpanSourceImpl {
    fn is_seekable(&self) -> bool {
        true
    }

    fn size(&self) -> Option<u64> {
        self.file.get().map(Original::size_bytes)
    }

    fn fill(
        &self,
        offset: u64,
        length: u32,
        buffer: &mut gst::BufferRef,
    ) -> Result<gst::FlowSuccess, gst::FlowError> {
        let file = self.file.get().ok_or(gst::FlowError::Error)?;
        // The base class has limited the length to the size of the file.
        buffer.set_size(length as usize);
        buffer.set_offset(offset);
        buffer.set_offset_end(offset + u64::from(length));
        let mut bytes = buffer.map_writable().map_err(|_| gst::FlowError::Error)?;
        file.read_exact_at(&mut bytes, offset).map_err(|error| {
            gst::element_imp_error!(self, gst::ResourceError::Read, ["{error}"]);
            gst::FlowError::Error
        })?;
        Ok(gst::FlowSuccess::Ok)
    }
}
