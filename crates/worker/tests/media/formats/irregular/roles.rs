//! Arranges the generated audio in tracks with roles, next to audio that must not play by default.

use std::f32::consts::TAU;

/// How the audio tracks of a generated video relate to each other.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Roles {
    /// Two languages, of which the second is flagged as the default.
    DefaultFlag,
    /// Two languages without a default flag.
    Languages,
    /// A stereo and a 5.1 version in one language.
    StereoAndSurround,
    /// Two mono tracks labelled as left and right, of which the right one is silent.
    LabelledMono,
    /// SMPTE 337 data in the first PCM track.
    Data,
}

impl Roles {
    /// The roles that ffmpeg can write into this container.
    pub(super) fn of_container(extension: &str) -> &'static [Self] {
        use Roles::{Data, DefaultFlag, LabelledMono, Languages, StereoAndSurround};
        match extension {
            "mov" => &[DefaultFlag, StereoAndSurround, LabelledMono, Data],
            "mkv" => &[DefaultFlag, Languages, StereoAndSurround, Data],
            "mp4" => &[DefaultFlag, StereoAndSurround],
            "ts" => &[Languages, StereoAndSurround],
            _ => &[Data],
        }
    }

    /// ffmpeg's output arguments. Input 1 is the generated audio, and input 2 [`Self::other_audio`].
    pub(super) fn arguments(self, codec: &str) -> String {
        let languages = "-metadata:s:a:0 language=eng -metadata:s:a:1 language=jpn";
        let second_is_default = "-disposition:a:0 0 -disposition:a:1 default";
        let no_default = "-disposition:a 0";
        let surround = "-c:a:1 ac3 -ac:a:1 6 -metadata:s:a language=eng";
        let split = "-filter_complex [1:a]pan=stereo|c0=c0,channelsplit[l][r]";
        match self {
            Self::DefaultFlag => {
                format!("-map 2:a -map 1:a -c:a {codec} {languages} {second_is_default}")
            }
            Self::Languages => format!("-map 1:a -map 2:a -c:a {codec} {languages} {no_default}"),
            Self::StereoAndSurround => format!("-map 1:a -map 2:a -c:a {codec} {surround}"),
            Self::LabelledMono => format!("{split} -map [l] -map [r] -c:a pcm_s16le"),
            Self::Data => "-map 2:a -map 1:a -c:a pcm_s24le".to_owned(),
        }
    }

    /// The track that has the generated audio; `None` if its channels are separate tracks.
    pub(super) fn track(self) -> Option<usize> {
        match self {
            Self::Languages | Self::StereoAndSurround => Some(0),
            Self::DefaultFlag | Self::Data => Some(1),
            Self::LabelledMono => None,
        }
    }

    /// Interleaved stereo samples of the other track: a loud tone, or data bursts.
    pub(super) fn other_audio(self, samples: usize) -> Vec<f32> {
        let period: Vec<f32> = if self == Self::Data {
            // The preamble announces 2,048 words of AC-3, and the burst repeats every 1,536 samples.
            let preamble = [0xf872, 0x4e1f, 1, 2048 * 16, 0x0b77];
            let payload = (1..2048_u16).map(|it| it.wrapping_mul(it).wrapping_mul(40_503));
            let words = preamble.into_iter().chain(payload);
            let words = words.chain(std::iter::repeat(0)).take(2 * 1536);
            let sample = |word: u16| f32::from(word.cast_signed()) / 32_768.0;
            words.map(sample).collect()
        } else {
            let sample = |phase: u8| 0.4 * (f32::from(phase) / 40.0 * TAU).sin();
            (0..40).flat_map(|phase| [sample(phase); 2]).collect()
        };
        period.into_iter().cycle().take(2 * samples).collect()
    }
}
