//! The plain data that says what the frame stage does.

use crate::colour::Step;

/// The index of alpha among the components.
pub(super) const ALPHA: usize = 3;
/// The largest width and height. It bounds the memory of the filters.
const SIDE_MAX: u32 = 1 << 16;

/// The input, the output, and the changes between them, in the order in which they apply.
#[derive(Debug, Clone, PartialEq)]
pub struct Description {
    pub input: Layout,
    pub alpha: Alpha,
    /// The part of the input that is used, before it is mirrored or rotated.
    pub crop: Rect,
    /// Whether left and right are swapped before the rotation.
    pub is_mirrored: bool,
    /// Clockwise, in degrees: 0, 90, 180 or 270.
    pub rotation: u16,
    /// Whether each field is scaled separately. Even rows stay even rows.
    pub has_fields: bool,
    /// The part of the output that the image is scaled to. The rest is opaque black.
    pub target: Rect,
    /// Changes to R′G′B′, in which black is 0 and white is 1. Values beyond them are kept.
    pub colour: Vec<Step>,
    pub output: Layout,
}

impl Description {
    /// Scales the whole input to the whole output, and converts its format, range and matrix.
    pub const fn new(input: Layout, output: Layout) -> Self {
        Self {
            input,
            alpha: Alpha::Unchanged,
            crop: input.whole(),
            is_mirrored: false,
            rotation: 0,
            has_fields: false,
            target: output.whole(),
            colour: Vec::new(),
            output,
        }
    }

    /// Whether the output is a copy of the input, so that a caller can pass frames through.
    pub fn is_identity(&self) -> bool {
        let copy = Self {
            has_fields: self.has_fields,
            alpha: self.input.alpha.map_or(self.alpha, |_| Alpha::Unchanged),
            ..Self::new(self.input, self.input)
        };
        *self == copy
    }

    /// Whether the output's rows are columns of the input.
    pub(super) const fn is_transposed(&self) -> bool {
        matches!(self.rotation, 90 | 270)
    }

    /// Says why the stage can't do what is described.
    pub(super) fn check(&self) -> Result<(), &'static str> {
        let Self { input, output, .. } = self;
        input.check()?;
        output.check()?;

        if output.depth > 12 || output.is_big_endian || output.model == Model::Grey {
            Err("the output is grey, is big-endian, or has more than 12 bits")
        } else if !self.crop.is_within(input) {
            Err("the crop is empty or outside the input")
        } else if !self.target.is_within(output) {
            Err("the target is empty or outside the output")
        } else if !matches!(self.rotation, 0 | 90 | 180 | 270) {
            Err("the rotation is not 0, 90, 180 or 270 degrees")
        } else if self.has_fields && self.is_transposed() {
            Err("fields can't be rotated by a quarter turn")
        } else {
            Ok(())
        }
    }
}

/// The size of a frame, the meaning of its samples, and their place in memory.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Layout {
    pub width: u32,
    pub height: u32,
    pub model: Model,
    /// Whether black and white are the lowest and highest codes. For alpha, they always are.
    pub is_full_range: bool,
    /// Bits per sample: 8 to 16 in an input, and 8 to 12 in an output. Above 8, a sample is a word.
    pub depth: u8,
    /// Unused bits below each sample, such as the 6 of P010.
    pub shift: u8,
    /// Only an input can be big-endian.
    pub is_big_endian: bool,
    /// Y′, Cb and Cr, or R′, G′ and B′. Grey uses only the first.
    pub components: [Component; 3],
    /// An output's alpha is opaque if the input has none.
    pub alpha: Option<Component>,
}

impl Layout {
    /// A limited-range layout without alpha, with one plane for each component.
    pub fn planar(width: u32, height: u32, model: Model, depth: u8) -> Self {
        Self {
            width,
            height,
            model,
            is_full_range: false,
            depth,
            shift: 0,
            is_big_endian: false,
            components: [0, 1, 2].map(|plane| Component {
                plane,
                offset: 0,
                step: depth.div_ceil(8).into(),
            }),
            alpha: None,
        }
    }

    pub const fn whole(&self) -> Rect {
        Rect {
            x: 0,
            y: 0,
            width: self.width,
            height: self.height,
        }
    }

    /// The component at `index`, which is [`ALPHA`] for alpha.
    pub(super) fn component(&self, index: usize) -> Option<Component> {
        match (index, self.model) {
            (ALPHA, _) => self.alpha,
            (_, Model::Grey) => Some(self.components[0]),
            _ => Some(self.components[index]),
        }
    }

    pub(super) const fn subsampling(&self, index: usize) -> [Subsampling; 2] {
        match (index, self.model) {
            (1 | 2, Model::Yuv { chroma, .. }) => chroma,
            _ => [Subsampling::Full; 2],
        }
    }

    /// Bytes per sample.
    pub(super) const fn bytes(&self) -> usize {
        self.depth.div_ceil(8) as usize
    }

    /// Whether `planes` hold every sample.
    pub(super) fn fits(&self, planes: &[Plane<impl AsRef<[u8]>>]) -> bool {
        (0..=ALPHA).all(|index| {
            let Some(component) = self.component(index) else {
                return true;
            };
            let [across, down] = self.subsampling(index).map(Subsampling::step);
            let columns = (self.width as usize).div_ceil(across);
            let rows = (self.height as usize).div_ceil(down);
            let row = component.offset + (columns - 1) * component.step + self.bytes();

            planes.get(component.plane).is_some_and(|plane| {
                let end = plane.stride.saturating_mul(rows - 1).saturating_add(row);
                plane.stride >= row && end <= plane.bytes.as_ref().len()
            })
        })
    }

    fn check(&self) -> Result<(), &'static str> {
        let components = || (0..=ALPHA).filter_map(|index| Some((index, self.component(index)?)));
        let is_stored = |(index, component): (usize, Component)| {
            let rows = |index: usize| self.subsampling(index)[1].step();
            let mut neighbours = components().filter(|(_, other)| other.plane == component.plane);
            (self.bytes()..=16).contains(&component.step)
                && component.offset < 16
                && (component.offset | component.step).is_multiple_of(self.bytes())
                && neighbours.all(|(other, _)| rows(other) == rows(index))
        };
        let bits = usize::from(self.depth) + usize::from(self.shift);
        let steps = self.subsampling(1).map(Subsampling::step);

        if self.width.max(self.height) > SIDE_MAX {
            Err("a frame is too large")
        } else if !(8..=16).contains(&self.depth) || bits > 8 * self.bytes() {
            Err("samples must have 8 to 16 bits, in a byte or a word")
        } else if !steps.iter().all(|step| matches!(step, 1 | 2 | 4)) {
            Err("the chroma subsampling is unknown")
        } else if !components().all(is_stored) {
            Err("the components don't fit their planes")
        } else if let Model::Yuv {
            kr_kb: (kr, kb), ..
        } = self.model
            && !(kr > 0.0 && kb > 0.0 && kr + kb < 1.0)
        {
            Err("the luma weights are invalid")
        } else {
            Ok(())
        }
    }
}

/// The components of a pixel.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Model {
    Yuv {
        /// The luma weights of red and blue (ITU-T H.273, table 4).
        kr_kb: (f64, f64),
        /// The horizontal and the vertical subsampling of chroma.
        chroma: [Subsampling; 2],
    },
    Rgb,
    /// Only an input can be grey.
    Grey,
}

/// Where the samples of a component lie among the pixels, in one direction.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Subsampling {
    /// One sample for each pixel.
    Full,
    /// One sample for this many pixels (2 or 4), in their middle.
    Centred(u8),
    /// One sample for this many pixels (2 or 4), on the first.
    Cosited(u8),
}

impl Subsampling {
    /// Pixels per sample.
    pub(super) const fn step(self) -> usize {
        match self {
            Self::Full => 1,
            Self::Centred(pixels) | Self::Cosited(pixels) => pixels as usize,
        }
    }
}

/// Where the samples of a component are stored.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Component {
    pub plane: usize,
    /// The position of a row's first sample, and the distance to the next one, in bytes.
    pub offset: usize,
    pub step: usize,
}

/// How the input's alpha changes its colours, before they are scaled.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Alpha {
    Unchanged,
    /// Multiplies them by alpha, which shows straight alpha over black.
    Composite,
    /// Divides them by alpha, which makes premultiplied alpha straight.
    Unpremultiply,
}

/// A rectangle in pixels.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Rect {
    pub x: u32,
    pub y: u32,
    pub width: u32,
    pub height: u32,
}

impl Rect {
    fn is_within(self, frame: &Layout) -> bool {
        let fits =
            |start: u32, length, side: u32| (1..=side.saturating_sub(start)).contains(&length);
        fits(self.x, self.width, frame.width) && fits(self.y, self.height, frame.height)
    }
}

/// The bytes of a plane, whose rows start `stride` bytes apart.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Plane<Bytes> {
    pub bytes: Bytes,
    pub stride: usize,
}
