//! Pure: describes the result of a GPU's trial for administrators.

use protocol::gpu::{Decoder, Gpu, GpuState, GpuStatus};

/// Limits on a GPU's problems, which are part of every status report.
const PROBLEMS_MAX: usize = 6;
const PROBLEM_CHARS_MAX: usize = 500;

/// The status of an idle GPU, without slots. A full ladder needs `ladder_sessions` encoder sessions.
pub fn describe(gpu: &Gpu, ladder_sessions: u16) -> GpuStatus {
    let problems = gpu.problems.iter().take(PROBLEMS_MAX);
    let mut problems: Vec<String> = problems.map(|problem| shorten(problem)).collect();
    let encoder = gpu.encoder.as_ref();
    if let Some(limited) = encoder.filter(|encoder| encoder.sessions < ladder_sessions) {
        problems.push(format!(
            "Its encoder's session limit is {}, but a full ladder needs {ladder_sessions} sessions, so its smaller renditions are encoded in software. Update the driver, or remove rungs from render.ladder.",
            limited.sessions
        ));
    }
    let mut decodes = Vec::new();
    for name in gpu.decoders.iter().map(source_name) {
        if !decodes.contains(&name) {
            decodes.push(name);
        }
    }
    let filters = [
        ("scale", &gpu.filters.scale),
        ("scale 10-bit", &gpu.filters.scale_10_bit),
        ("rotate", &gpu.filters.rotate),
        ("deinterlace", &gpu.filters.deinterlace),
    ];
    let filters = filters.into_iter().filter(|(_, element)| element.is_some());
    GpuStatus {
        id: gpu.id.clone(),
        name: gpu.name.clone(),
        state: if gpu.is_usable() {
            GpuState::Available
        } else {
            GpuState::Unusable
        },
        slots: 0,
        encoder: encoder.map(|encoder| encoder.element.clone()),
        decodes,
        filters: filters.map(|(name, _)| name.to_owned()).collect(),
        problems,
    }
}

/// Puts `text` on one line of limited length.
pub(crate) fn shorten(text: &str) -> String {
    let line = text.split_whitespace().collect::<Vec<_>>().join(" ");
    line.chars().take(PROBLEM_CHARS_MAX).collect()
}

/// For example `H.264` or `HEVC 10-bit 4:2:2`.
fn source_name(decoder: &Decoder) -> String {
    let mut words = vec![match decoder.codec.as_str() {
        "h264" => "H.264".to_owned(),
        other => other.to_uppercase(),
    }];
    if decoder.bit_depth != 8 {
        words.push(format!("{}-bit", decoder.bit_depth));
    }
    if decoder.chroma != "4:2:0" {
        words.push(decoder.chroma.clone());
    }
    words.join(" ")
}
