//! Frames in memory, and random descriptions.

use proptest::prelude::*;
use proptest::sample::select;

use super::*;
use crate::colour::{Grade, Lut, Step};

pub(super) const BT601: (f64, f64) = (0.299, 0.114);
pub(super) const BT709: (f64, f64) = (0.2126, 0.0722);
/// The value of bytes that belong to no sample.
pub(super) const UNUSED: u8 = 0xa5;

#[derive(Debug, Clone, PartialEq)]
pub(super) struct Frame {
    pub(super) layout: Layout,
    /// Rows are padded, except for the last.
    pub(super) planes: Vec<Plane<Vec<u8>>>,
}

impl Frame {
    /// `sample` gets a component's index, a column and a row.
    pub(super) fn new(layout: Layout, mut sample: impl FnMut(usize, usize, usize) -> u16) -> Self {
        let mut frame = Self {
            layout,
            planes: Vec::new(),
        };
        let stride = layout.width as usize * 8 + 6;
        frame.planes.resize(
            4,
            Plane {
                bytes: Vec::new(),
                stride,
            },
        );

        for (index, x, y) in samples(&layout) {
            let (plane, start) = frame.locate(index, x, y);
            let mut word = (sample(index, x, y) << layout.shift).to_le_bytes();
            let word = &mut word[..layout.bytes()];
            if layout.is_big_endian {
                word.reverse();
            }

            let bytes = &mut frame.planes[plane].bytes;
            bytes.resize(bytes.len().max(start + word.len()), UNUSED);
            bytes[start..][..word.len()].copy_from_slice(word);
        }
        frame
    }

    /// Random samples. Colours stay within `percent` of their range around its middle.
    pub(super) fn noise(layout: Layout, mut seed: u64, percent: u64) -> Self {
        let max = (1 << layout.depth) - 1;
        Self::new(layout, |index, _, _| {
            seed = seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
            let random = (seed >> 33) % (max + 1);
            match index {
                // Dividing by a faint alpha would amplify rounding errors.
                ALPHA if random < max / 4 => 0,
                ALPHA => random as u16,
                _ => ((random * percent + max * (100 - percent) / 2) / 100) as u16,
            }
        })
    }

    pub(super) fn get(&self, index: usize, x: usize, y: usize) -> u16 {
        let (plane, start) = self.locate(index, x, y);
        let word = match self.planes[plane].bytes[start..][..self.layout.bytes()] {
            [high, low] if self.layout.is_big_endian => u16::from_be_bytes([high, low]),
            [low, high] => u16::from_le_bytes([low, high]),
            ref byte => byte[0].into(),
        };
        word >> self.layout.shift
    }

    fn locate(&self, index: usize, x: usize, y: usize) -> (usize, usize) {
        let Component {
            plane,
            offset,
            step,
        } = self.layout.component(index).unwrap();
        (plane, y * self.planes[plane].stride + offset + x * step)
    }

    pub(super) fn through(&self, stage: &mut Stage) -> Result<Self, Error> {
        let mut result = Self::new(stage.output, |_, _, _| 77);
        let input = self.planes.iter().map(|Plane { bytes, stride }| Plane {
            bytes: &bytes[..],
            stride: *stride,
        });
        let output = result
            .planes
            .iter_mut()
            .map(|Plane { bytes, stride }| Plane {
                bytes: &mut bytes[..],
                stride: *stride,
            });
        stage.run(&input.collect::<Vec<_>>(), &mut output.collect::<Vec<_>>())?;
        Ok(result)
    }

    pub(super) fn converted(&self, description: &Description) -> Self {
        self.through(&mut Stage::new(description, 1).unwrap())
            .unwrap()
    }
}

/// The component, column and row of every sample.
pub(super) fn samples(layout: &Layout) -> Vec<(usize, usize, usize)> {
    let mut all = Vec::new();
    for index in (0..=ALPHA).filter(|index| layout.component(*index).is_some()) {
        let [across, down] = layout.subsampling(index).map(Subsampling::step);
        for y in 0..(layout.height as usize).div_ceil(down) {
            all.extend((0..(layout.width as usize).div_ceil(across)).map(|x| (index, x, y)));
        }
    }
    all
}

pub(super) fn yuv420(width: u32, height: u32, depth: u8) -> Layout {
    let chroma = [Subsampling::Cosited(2), Subsampling::Centred(2)];
    Layout::planar(
        width,
        height,
        Model::Yuv {
            kr_kb: BT709,
            chroma,
        },
        depth,
    )
}

/// Tiny frames, and those that are wider than a block or higher than a band.
fn sizes() -> impl Strategy<Value = (u32, u32)> {
    prop_oneof![
        (1..6_u32, 1..6_u32),
        (1..400_u32, 1..12_u32),
        (1..24_u32, 1..140_u32)
    ]
}

pub(super) fn layouts(is_input: bool) -> impl Strategy<Value = Layout> {
    use Subsampling::{Centred, Cosited, Full};

    let chroma = select(vec![Full, Centred(2), Cosited(2), Cosited(4)]);
    let yuv = (select(vec![BT601, BT709]), [chroma.clone(), chroma]);
    let models = prop_oneof![
        6 => yuv.prop_map(|(kr_kb, chroma)| Model::Yuv { kr_kb, chroma }),
        1 => Just(Model::Rgb),
        1 => Just(if is_input { Model::Grey } else { Model::Rgb }),
    ];
    let depths = select(vec![8, 8, 10, 10, 12, if is_input { 16 } else { 9 }]);
    let rarely = || prop::bool::weighted(0.25);
    let flags = [rarely(), rarely(), rarely(), rarely(), rarely()];

    (sizes(), models, depths, flags).prop_map(move |((width, height), model, depth, flags)| {
        let [
            is_full_range,
            has_alpha,
            is_shifted,
            is_big_endian,
            is_interleaved,
        ] = flags;
        let mut layout = Layout {
            is_full_range,
            shift: if is_shifted { (16 - depth) % 8 } else { 0 },
            is_big_endian: is_big_endian && is_input,
            ..Layout::planar(width, height, model, depth)
        };

        let bytes = layout.bytes();
        let component = |plane, position: usize, count: usize| Component {
            plane,
            offset: position * bytes,
            step: count * bytes,
        };
        layout.alpha = has_alpha.then_some(component(3, 0, 1));
        if is_interleaved && model == Model::Rgb {
            let count = 3 + usize::from(has_alpha);
            layout.components = [2, 1, 0].map(|position| component(0, position, count));
            layout.alpha = has_alpha.then_some(component(0, 3, count));
        } else if is_interleaved {
            layout.components = [component(0, 0, 1), component(1, 0, 2), component(1, 1, 2)];
        }
        layout
    })
}

fn rects(layout: Layout) -> impl Strategy<Value = Rect> {
    let part = |side: u32| (0..side).prop_flat_map(move |start| (Just(start), 1..=side - start));
    let parts = (part(layout.width), part(layout.height));
    let parts = parts.prop_map(|((x, width), (y, height))| Rect {
        x,
        y,
        width,
        height,
    });
    prop_oneof![2 => Just(layout.whole()), 1 => parts]
}

/// The points of a LUT, which are random.
pub(super) fn tables() -> impl Strategy<Value = (u8, Vec<u16>)> {
    let table = |size: u8| prop::collection::vec(any::<u16>(), 3 * usize::from(size).pow(3));
    (2..5_u8).prop_flat_map(move |size| (Just(size), table(size)))
}

pub(super) fn grades() -> impl Strategy<Value = Grade> {
    use prop::array::uniform3;

    let power = prop::option::of(uniform3(1.0..2.0_f32));
    let numbers = (
        uniform3(0.5..1.2_f32),
        uniform3(-0.1..0.1_f32),
        power,
        0.0..1.3_f32,
    );
    numbers.prop_map(|(slope, offset, power, saturation)| Grade {
        slope,
        offset,
        power,
        saturation,
    })
}

pub(super) fn descriptions() -> impl Strategy<Value = Description> {
    let steps = (grades(), tables()).prop_map(|(grade, (size, table))| {
        vec![
            Step::Grade(grade),
            Step::Lut(Lut::new(size, &table).unwrap()),
        ]
    });
    let changes = (
        select(vec![
            Alpha::Unchanged,
            Alpha::Composite,
            Alpha::Unpremultiply,
        ]),
        select(vec![0, 0, 0, 90, 180, 270]),
        [prop::bool::weighted(0.25), prop::bool::weighted(0.25)],
        prop_oneof![3 => Just(Vec::new()), 1 => steps],
    );
    let frame = |is_input| layouts(is_input).prop_flat_map(|layout| (Just(layout), rects(layout)));

    (frame(true), frame(false), changes).prop_map(|((input, crop), (output, target), changes)| {
        let (alpha, rotation, [is_mirrored, has_fields], colour) = changes;
        Description {
            input,
            alpha,
            crop,
            is_mirrored,
            rotation,
            has_fields: has_fields && matches!(rotation, 0 | 180),
            target,
            colour,
            output,
        }
    })
}
