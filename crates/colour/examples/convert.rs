//! Converts planar samples from stdin to 8-bit RGB on stdout, for the comparison with OpenColorIO.
//!
//! Usage: `convert SPACE VIEW FORMAT [REPEATS]`. `FORMAT` is `f16`, `f32` or a bit depth. `REPEATS`
//! converts the same samples several times, for measuring speed. For a LUT view, stdin starts with
//! a table of `LUT_SIZE` points per axis, by default 33. All numbers are little-endian. `ASC_SOP`
//! and `ASC_SAT` add a grade. These three are environment variables.

use std::error::Error;
use std::io::{Read, Write};

use colour::{Converter, Row};
use protocol::grade::Cdl;
use protocol::preset::Lut;
use protocol::sequence::colour::{Transform, View};

fn main() -> Result<(), Box<dyn Error>> {
    let args: Vec<String> = std::env::args().skip(1).collect();
    let [space, view, format, rest @ ..] = &args[..] else {
        return Err("usage: convert SPACE VIEW FORMAT [REPEATS]".into());
    };
    let repeats = rest.first().map_or(Ok(1), |text| text.parse::<u32>())?;
    let [sop, saturation] = ["ASC_SOP", "ASC_SAT"].map(|name| std::env::var(name).ok());
    let grade = Cdl::parse(sop.as_deref(), saturation.as_deref())?;
    let transform = Transform {
        space: space.parse()?,
        view: view.parse()?,
        grade: Some(grade).filter(|grade| *grade != Cdl::IDENTITY),
    };
    let mut input = Vec::new();
    std::io::stdin().read_to_end(&mut input)?;
    let is_lut = matches!(transform.view, View::Lut { .. });
    let size: u8 = std::env::var("LUT_SIZE").map_or(Ok(33), |text| text.parse())?;
    let table_bytes = usize::from(size).pow(3) * 6;
    let (table, input) = input.split_at(if is_lut { table_bytes } else { 0 });
    let lut = Lut {
        name: "test".to_owned(),
        size,
        input: protocol::preset::LutInput::Levels,
        table: numbers(table, u16::from_le_bytes),
    };
    let (words, floats) = (
        numbers(input, u16::from_le_bytes),
        numbers(input, f32::from_le_bytes),
    );
    let (row, samples) = match format.as_str() {
        "f32" => (Row::F32(planes(&floats)), floats.len()),
        "f16" => (Row::F16(planes(&words)), words.len()),
        bits => (
            Row::Integer {
                planes: planes(&words),
                bits: bits.parse()?,
            },
            words.len(),
        ),
    };
    let converter = Converter::new(transform, Some(&lut))?;
    let mut out = vec![[0; 3]; samples / 3];
    for _ in 0..repeats {
        converter.convert(row, &mut out);
    }
    Ok(std::io::stdout().write_all(out.as_flattened())?)
}

fn numbers<T, const N: usize>(bytes: &[u8], parse: impl Fn([u8; N]) -> T) -> Vec<T> {
    bytes.as_chunks().0.iter().copied().map(parse).collect()
}

fn planes<T>(samples: &[T]) -> [&[T]; 3] {
    let length = samples.len() / 3;
    [0, 1, 2].map(|plane| &samples[plane * length..][..length])
}
