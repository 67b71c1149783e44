//! The frame stage by its definition, one sample at a time in double precision.

use std::collections::BTreeMap;

use super::frame::{Frame, samples};
use super::*;

/// The exact code of every output sample, in the order of [`samples`].
pub(super) fn render(description: &Description, frame: &Frame) -> Vec<f64> {
    let Description {
        output,
        target,
        has_fields,
        ..
    } = description;
    let mut pixels = BTreeMap::new();

    let code = |(index, x, y): (usize, usize, usize)| {
        let subsampling = output.subsampling(index);
        let [columns, rows] = covered(*target, subsampling);
        let centre = [centre(x, subsampling[0]), centre(y, subsampling[1])];
        let field = has_fields.then_some(y % 2);
        let spacing = spacing(subsampling, field);

        let value = if !columns.contains(&x) || !rows.contains(&y) {
            f64::from(u8::from(index == ALPHA))
        } else if index == ALPHA || !changes_colours(description) {
            scaled(description, frame, index, centre, spacing, field)
        } else {
            let full = [Subsampling::Full; 2];
            filter(*target, full, field, centre, spacing, |x, y| {
                let pixel = pixels.entry((x, y, field));
                pixel.or_insert_with(|| converted(description, frame, [x, y], field))[index]
            })
        };
        let (zero, span) = levels(output, index);
        (zero + span * value).clamp(0.0, f64::from((1 << output.depth) - 1))
    };
    samples(output).into_iter().map(code).collect()
}

pub(super) fn changes_colours(description: &Description) -> bool {
    !description.colour.is_empty() || kr_kb(&description.input) != kr_kb(&description.output)
}

fn kr_kb(layout: &Layout) -> Option<(f64, f64)> {
    match layout.model {
        Model::Yuv { kr_kb, .. } => Some(kr_kb),
        _ => None,
    }
}

/// The code of 0, and the distance to that of 1.
fn levels(layout: &Layout, index: usize) -> (f64, f64) {
    let unit = f64::from(1 << (layout.depth - 8));
    let is_chroma = kr_kb(layout).is_some() && matches!(index, 1 | 2);
    match (layout.is_full_range || index == ALPHA, is_chroma) {
        (true, _) => (
            f64::from(u8::from(is_chroma)) * 128.0 * unit,
            256.0 * unit - 1.0,
        ),
        (false, true) => (128.0 * unit, 224.0 * unit),
        (false, false) => (16.0 * unit, 219.0 * unit),
    }
}

/// The output's components at a pixel. The colour steps have their own tests.
fn converted(
    description: &Description,
    frame: &Frame,
    [x, y]: [usize; 2],
    field: Option<usize>,
) -> [f64; 3] {
    let (centre, spacing) = (
        [x as f64 + 0.5, y as f64 + 0.5],
        spacing([Subsampling::Full; 2], field),
    );
    let input = [0, 1, 2].map(|index| scaled(description, frame, index, centre, spacing, field));

    let rgb = kr_kb(&description.input).map_or(input, |(kr, kb)| {
        let [luma, cb, cr] = input;
        let (red, blue) = (luma + 2.0 * (1.0 - kr) * cr, luma + 2.0 * (1.0 - kb) * cb);
        [red, (luma - kr * red - kb * blue) / (1.0 - kr - kb), blue]
    });
    let rgb = apply_to_pixel(&description.colour, rgb.map(|it| it as f32)).map(f64::from);
    kr_kb(&description.output).map_or(rgb, |(kr, kb)| {
        let [red, green, blue] = rgb;
        let luma = kr * red + (1.0 - kr - kb) * green + kb * blue;
        [
            luma,
            (blue - luma) / (2.0 - 2.0 * kb),
            (red - luma) / (2.0 - 2.0 * kr),
        ]
    })
}

/// An input component at `centre` of the output, for samples that are `spacing` pixels apart.
fn scaled(
    description: &Description,
    frame: &Frame,
    index: usize,
    centre: [f64; 2],
    spacing: [f64; 2],
    field: Option<usize>,
) -> f64 {
    let Description {
        input,
        crop,
        target,
        ..
    } = description;
    if input.component(index).is_none() {
        return 1.0;
    }

    let x = (centre[0] - f64::from(target.x)) / f64::from(target.width);
    let y = (centre[1] - f64::from(target.y)) / f64::from(target.height);
    let across = spacing[0] / f64::from(target.width);
    let down = spacing[1] / f64::from(target.height);
    let (x, y, across, down) = match description.rotation {
        90 => (y, 1.0 - x, down, across),
        180 => (1.0 - x, 1.0 - y, across, down),
        270 => (1.0 - y, x, down, across),
        _ => (x, y, across, down),
    };
    let x = if description.is_mirrored { 1.0 - x } else { x };
    let (width, height) = (f64::from(crop.width), f64::from(crop.height));
    let centre = [
        f64::from(crop.x) + x * width,
        f64::from(crop.y) + y * height,
    ];

    let subsampling = input.subsampling(index);
    let (zero, span) = levels(input, index);
    let opaque = levels(input, ALPHA).1;
    filter(
        *crop,
        subsampling,
        field,
        centre,
        [across * width, down * height],
        |x, y| {
            let (x_pixel, y_pixel) = (x * subsampling[0].step(), y * subsampling[1].step());
            let alpha = input.alpha.filter(|_| index != ALPHA);
            let alpha = alpha.map_or(1.0, |_| {
                f64::from(frame.get(ALPHA, x_pixel, y_pixel)) / opaque
            });
            let gain = match description.alpha {
                Alpha::Composite => alpha,
                Alpha::Unpremultiply if alpha > 0.0 => alpha.recip(),
                _ => 1.0,
            };
            ((f64::from(frame.get(index, x, y)) - zero) * gain).clamp(-zero, opaque - zero) / span
        },
    )
}

/// Filters the samples that cover `rect`. `centre` and `spacing` are in pixels.
fn filter(
    rect: Rect,
    subsampling: [Subsampling; 2],
    field: Option<usize>,
    centre: [f64; 2],
    spacing: [f64; 2],
    mut sample: impl FnMut(usize, usize) -> f64,
) -> f64 {
    let [columns, rows] = covered(rect, subsampling);
    let own = self::spacing(subsampling, field);
    let in_field = |row: &usize| rows.len() == 1 || field.is_none_or(|field| row % 2 == field);
    let used: [Vec<_>; 2] = [columns.collect(), rows.clone().filter(in_field).collect()];

    let [columns, rows] = [0, 1].map(|axis| {
        let position = (centre[axis] - self::centre(used[axis][0], subsampling[axis])) / own[axis];
        let stretch = (spacing[axis] / own[axis]).max(1.0);
        let mut weights = BTreeMap::new();
        for tap in (position - 2.0 * stretch).floor() as i64..=(position + 2.0 * stretch) as i64 {
            let nearest = used[axis][(tap.max(0) as usize).min(used[axis].len() - 1)];
            *weights.entry(nearest).or_insert(0.0) += keys((tap as f64 - position) / stretch);
        }
        weights
    });

    let mut sum = 0.0;
    for (y, down) in &rows {
        sum += down
            * columns
                .iter()
                .map(|(x, across)| across * sample(*x, *y))
                .sum::<f64>();
    }
    sum / columns.values().sum::<f64>() / rows.values().sum::<f64>()
}

fn keys(distance: f64) -> f64 {
    match distance.abs() {
        x if x < 1.0 => 1.25 * x.powi(3) - 2.25 * x * x + 1.0,
        x if x < 2.0 => -0.75 * x.powi(3) + 3.75 * x * x - 6.0 * x + 3.0,
        _ => 0.0,
    }
}

fn covered(rect: Rect, [across, down]: [Subsampling; 2]) -> [std::ops::Range<usize>; 2] {
    [(rect.x, rect.width, across), (rect.y, rect.height, down)].map(|(start, length, it)| {
        start as usize / it.step()..((start + length) as usize).div_ceil(it.step())
    })
}

fn centre(sample: usize, subsampling: Subsampling) -> f64 {
    match subsampling {
        Subsampling::Centred(pixels) => (sample as f64 + 0.5) * f64::from(pixels),
        _ => (sample * subsampling.step()) as f64 + 0.5,
    }
}

fn spacing([across, down]: [Subsampling; 2], field: Option<usize>) -> [f64; 2] {
    [across.step(), down.step() << u8::from(field.is_some())].map(|it| it as f64)
}
