//! Encodes a generated video with ffmpeg.

use std::fmt::Write as _;
use std::fs;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::process::Command;

use super::super::reference::SAMPLE_RATE;
use super::{GOP, Recipe, content, patch};

/// Writes the video into `folder`. Returns its path and the numbers of its decodable frames.
pub(super) fn video(recipe: &Recipe, folder: &Path) -> Result<(PathBuf, Vec<usize>), String> {
    let extension = recipe.extension;
    let name = format!("video.{extension}");
    let (audio_input, mut output) = audio(recipe, folder);
    if extension == "mkv" {
        let title = patch::RESERVED_TITLE;
        let _ = write!(output, " -write_crc32 0 -metadata:s:v title={title}");
    }
    let mut decodable: Vec<usize> = (0..recipe.frames).collect();
    decodable.retain(|frame| !recipe.dropped.contains(frame));
    if let Some((at, _)) = recipe.change {
        let mut list = String::new();
        for frames in [0..at, at..recipe.frames] {
            let part = format!("{}.{extension}", frames.start);
            let duration_us = frames.len() * 1_000_000 * recipe.rate.1 / recipe.rate.0;
            let _ = writeln!(list, "file {part}\nduration {duration_us}us");
            let (input, encoder) = frames_input(recipe, frames, folder);
            ffmpeg(folder, &format!("{input} {encoder} {part}"))?;
        }
        fs::write(folder.join("list"), list).expect("writable");
        let input = "-f concat -auto_convert 0 -i list";
        ffmpeg(
            folder,
            &format!("{input} {audio_input} -c:v copy {output} {name}"),
        )?;
    } else if recipe.cut == (0, 0) {
        let (input, encoder) = frames_input(recipe, 0..recipe.frames, folder);
        ffmpeg(
            folder,
            &format!("{input} {audio_input} {encoder} {output} {name}"),
        )?;
    } else {
        let (input, encoder) = frames_input(recipe, 0..recipe.frames, folder);
        ffmpeg(folder, &format!("{input} {encoder} whole.{extension}"))?;
        let kept = recipe.cut.0..recipe.frames - recipe.cut.1;
        let cut = format!(
            "-bsf:v noise=drop=lt(n\\,{})+gte(n\\,{})",
            kept.start, kept.end
        );
        let list = "-map 0:v -c:v copy -f framecrc packets";
        let input = format!("-i whole.{extension} {audio_input}");
        ffmpeg(
            folder,
            &format!("{input} -c:v copy {cut} {output} {name} {list}"),
        )?;
        let packets = fs::read_to_string(folder.join("packets")).expect("written by ffmpeg");
        decodable = decodable_of(&packets, kept);
    }
    let path = folder.join(name);
    let bytes = fs::read(&path).expect("written by ffmpeg");
    let mut bytes = patch::geometry(recipe, bytes);
    if let Some(defect) = recipe.defect {
        bytes = defect.apply(bytes);
    }
    fs::write(&path, bytes).expect("writable");
    Ok((path, decodable))
}

/// Writes the audio samples. Returns the input and output arguments for them.
fn audio(recipe: &Recipe, folder: &Path) -> (String, String) {
    let Some(codec) = recipe.audio else {
        return Default::default();
    };
    let raw_input = |name: &str, samples: Vec<f32>| {
        let bytes: Vec<u8> = samples.into_iter().flat_map(f32::to_le_bytes).collect();
        fs::write(folder.join(name), bytes).expect("writable");
        format!("-f f32le -ar {SAMPLE_RATE} -ac 2 -i {name}")
    };
    let samples = recipe.audio_ms * SAMPLE_RATE / 1000;
    let input = raw_input("audio.raw", content::audio(0..samples));
    if let Some(roles) = recipe.roles {
        let other = raw_input("other.raw", roles.other_audio(samples));
        let output = format!("-map 0:v {}", roles.arguments(codec));
        return (format!("{input} {other}"), output);
    }
    let mut output = format!("-c:a {codec}");
    if recipe.extension == "avi" && codec == "libmp3lame" && !recipe.dropped.is_empty() {
        // ffmpeg writes empty chunks for the encoder's delay. Next to dropped frames they are
        // another gap, so let the delay replace the first samples.
        output += " -af atrim=start_sample=1105";
    }
    (input, output)
}

/// Writes the stored `frames`. Returns the input and output arguments that encode them.
fn frames_input(recipe: &Recipe, frames: Range<usize>, folder: &Path) -> (String, String) {
    let (width, height) = content::stored_size(recipe, frames.start);
    let pixels: Vec<_> = frames
        .map(|number| content::stored(recipe, number))
        .collect();
    fs::write(folder.join("frames.raw"), pixels.concat()).expect("writable");
    let (num, den) = recipe.rate;
    let input =
        format!("-f rawvideo -pix_fmt rgba -s {width}x{height} -r {num}/{den} -i frames.raw");

    // Use the matrix that players assume, because not every format stores one.
    let is_hd = width >= 1280 || height > 576;
    let is_709 = recipe.is(&["dnxhd"]) || is_hd && !recipe.is(&["mjpeg", "libvpx "]);
    let matrix = if is_709 { "bt709" } else { "smpte170m" };
    let mut filter = format!("scale=out_color_matrix={matrix}:flags=accurate_rnd,setsar=1");
    if let (Some(first), Some(last)) = (recipe.dropped.first(), recipe.dropped.last()) {
        let _ = write!(filter, ",select=not(between(n\\,{first}\\,{last}))");
    }
    let mut output = format!("-vf {filter} -vsync passthrough {}", recipe.encoder);
    if !recipe.is(&["rgba", "argb", "bgra"]) {
        let _ = write!(output, " -colorspace {matrix}");
    }
    // Like a broadcast, repeat the parameter sets at every keyframe.
    if recipe.is(&["x264"]) {
        let is_open = u8::from(recipe.is(&["open-gop"]));
        let refreshes = u8::from(recipe.has_intra_refresh);
        let _ = write!(
            output,
            " -x264-params repeat-headers=1:scenecut=0:open-gop={is_open}:intra-refresh={refreshes}"
        );
    } else if recipe.is(&["x265"]) {
        output += " -x265-params frame-threads=1:repeat-headers=1:scenecut=0:log-level=none";
    } else if recipe.is(&["libvpx-vp9"]) && !recipe.has_alpha {
        output += " -pix_fmt yuv420p";
    } else if recipe.is(&["mpeg4"]) && recipe.extension == "avi" {
        // AVI has no presentation times, so B-frames would delay the video in the file itself.
        output += " -bf 0";
    }
    // At the default quality, the encoding error of a tiny frame alone is near the tolerance.
    if recipe.is(&["x264", "x265"]) && recipe.size.0.min(recipe.size.1) <= 96 {
        output += " -crf 14";
    }
    let _ = write!(output, " -g {GOP}");
    (input, output)
}

/// The frames that can be decoded from the `kept` packets of a `framecrc` list: those that follow
/// the first keyframe in both decoding and display order.
fn decodable_of(list: &str, kept: Range<usize>) -> Vec<usize> {
    let packet = |line: &str| {
        let time = line.split(',').nth(2).expect("a presentation time");
        // ffmpeg omits the flags if they are exactly those of a keyframe.
        (
            time.trim().parse::<i64>().expect("a number"),
            !line.contains("F=0x"),
        )
    };
    let packets: Vec<_> = list
        .lines()
        .filter(|line| !line.starts_with('#'))
        .map(packet)
        .collect();
    let number = |time: i64| packets.iter().filter(|packet| packet.0 < time).count();
    let from_keyframe = packets[kept].iter().skip_while(|packet| !packet.1);
    let mut numbers: Vec<usize> = from_keyframe.map(|packet| number(packet.0)).collect();
    let keyframe = numbers[0];
    numbers.retain(|number| *number >= keyframe);
    numbers.sort_unstable();
    numbers
}

fn ffmpeg(folder: &Path, arguments: &str) -> Result<(), String> {
    let output = Command::new("ffmpeg")
        .args(["-v", "error", "-nostdin", "-y"])
        .args(arguments.split_whitespace())
        .current_dir(folder)
        .output()
        .map_err(|error| format!("ffmpeg cannot be started: {error}"))?;
    let errors = String::from_utf8_lossy(&output.stderr).replace('\n', " ");
    let failure = || format!("ffmpeg {arguments} failed: {errors}");
    output.status.success().then_some(()).ok_or_else(failure)
}
