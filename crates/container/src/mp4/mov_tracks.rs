//! Pure: builds track descriptions for the MOV files that we write for NLEs.
//!
//! The result is a `moov` box without samples. It is parsed like any other index, and a cut then
//! supplies the samples of its tracks.

use protocol::media::Resolution;
use protocol::media::colour::ColourSource;
use protocol::media::probe::{Alpha, AudioTrack, Colour, Probe};
use protocol::preset::EditCodec;

use super::display_boxes::{clean_aperture, header_tail};
use super::write::{Body, UNDETERMINED, UPRIGHT, boxed, count, handler};
use super::{channels, fourcc};
use crate::image_metadata::StaticHdr;

/// The codec of a video track.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Coding {
    /// An edit proxy.
    Edit(EditCodec),
    /// Frames that are copied from the source, with their [four-character code](fourcc::of).
    Copied([u8; 4], StaticHdr),
}

/// The properties of a video track to describe.
#[derive(Debug, Clone, Copy)]
pub struct VideoDescription<'a> {
    pub coding: Coding,
    /// Coded frame size.
    pub size: Resolution,
    /// Ticks per second.
    pub timescale: u32,
    /// The source's probe result, which provides the rotation, pixel aspect ratio and field order.
    pub source: &'a Probe,
    pub colour: Colour,
    /// The `avcC` record of H.264, the `hvcC` record of H.265, or the first frame's header of `DNx`.
    pub record: Option<&'a [u8]>,
}

/// The sample format of an audio track to describe.
#[derive(Debug, Clone, Copy)]
pub struct PcmFormat {
    pub sample_rate: u32,
    pub channels: u16,
    /// Bit depth of the samples: 16 or 24 for integers, or 32 for floating point.
    pub sample_bits: u16,
}

/// Timescale of an index without a video track.
const PLAIN_TIMESCALE: u32 = 1000;

/// Builds the content of a `moov` box with an optional video track followed by the audio tracks,
/// all without samples.
pub fn index(
    description: Option<&VideoDescription<'_>>,
    audio: &[(PcmFormat, &AudioTrack)],
) -> Vec<u8> {
    let mut header = Body::full(0, 0);
    let timescale = description.map_or(PLAIN_TIMESCALE, |description| description.timescale);
    header.u32(0).u32(0).u32(timescale).u32(0);
    header.u32(0x1_0000).u16(0x0100).zeros(10);
    header.bytes(&UPRIGHT).zeros(24).u32(count(audio.len() + 2));
    let mut moov = header.boxed(*b"mvhd");
    if let Some(description) = description {
        moov.extend(video_track(description));
    }
    for (number, (pcm, track)) in audio.iter().enumerate() {
        moov.extend(audio_track(*pcm, track, number));
    }
    moov
}

fn video_track(description: &VideoDescription<'_>) -> Vec<u8> {
    let mut header = Body::full(0, 3);
    header.u32(0).u32(0).u32(1).u32(0).u32(0);
    header.zeros(8).u16(0).u16(0).u16(0).u16(0);
    header.bytes(&header_tail(&description.source.video, description.size));
    let mut track = header.boxed(*b"tkhd");

    let mut minf = Body::full(0, 1);
    minf.u16(0x40).u16(0x8000).u16(0x8000).u16(0x8000);
    let minf = minf.boxed(*b"vmhd");
    let media = Media {
        timescale: description.timescale,
        language: UNDETERMINED,
        handler: *b"vide",
        name: "Video",
    };
    track.extend(media.boxed(minf, &visual_entry(description)));
    boxed(*b"trak", &track)
}

/// Builds the sample entry of a video track (`QuickTime` File Format, "Video sample description").
fn visual_entry(description: &VideoDescription<'_>) -> Vec<u8> {
    let (kind, name): (_, &[u8]) = match description.coding {
        Coding::Edit(EditCodec::ProresProxy) => (*b"apco", b"Apple ProRes 422 Proxy"),
        Coding::Edit(EditCodec::ProresLt) => (*b"apcs", b"Apple ProRes 422 LT"),
        Coding::Edit(EditCodec::Prores422) => (*b"apcn", b"Apple ProRes 422"),
        Coding::Edit(EditCodec::ProresHq) => (*b"apch", b"Apple ProRes 422 HQ"),
        Coding::Edit(EditCodec::Prores4444) => (*b"ap4h", b"Apple ProRes 4444"),
        Coding::Edit(EditCodec::DnxhrLb) => (*b"AVdh", b"Avid DNxHR LB"),
        Coding::Edit(EditCodec::DnxhrSq) => (*b"AVdh", b"Avid DNxHR SQ"),
        Coding::Edit(EditCodec::DnxhrHq) => (*b"AVdh", b"Avid DNxHR HQ"),
        Coding::Edit(EditCodec::DnxhrHqx) => (*b"AVdh", b"Avid DNxHR HQX"),
        Coding::Edit(EditCodec::H264Intra | EditCodec::H264) => (*b"avc1", b"H.264"),
        Coding::Copied(code, _) => (code, fourcc::name(code).as_bytes()),
    };
    let mut entry = Body::default();
    entry.zeros(6).u16(1).u16(0).u16(0).bytes(b"appl");
    // Temporal and spatial quality. NLEs that read the spatial quality treat 0x400 as lossless.
    entry.u32(0).u32(0x0000_0400);
    let side = |side: u32| u16::try_from(side).unwrap_or(u16::MAX);
    entry
        .u16(side(description.size.width))
        .u16(side(description.size.height));
    entry.u32(0x0048_0000).u32(0x0048_0000).u32(0).u16(1);
    let length = name.len().min(31);
    entry
        .u8(u8::try_from(length).unwrap_or(0))
        .bytes(&name[..length])
        .zeros(31 - length);
    // NLEs ignore the alpha channel unless the depth is 32.
    let has_alpha =
        matches!(&kind, b"ap4h" | b"ap4x") && description.source.video.alpha != Alpha::None;
    entry.u16(if has_alpha { 32 } else { 24 }).u16(u16::MAX);
    let is_dnx = matches!(&kind, b"AVdh" | b"AVdn");
    if let Some(record) = description.record.filter(|_| !is_dnx) {
        let kind = if matches!(&kind, b"hvc1" | b"hev1") {
            *b"hvcC"
        } else {
            *b"avcC"
        };
        entry.bytes(&boxed(kind, record));
    }
    let mut fields = Body::default();
    match description.source.video.field_order.as_str() {
        // The lines of the two fields are interleaved.
        "tff" => fields.u8(2).u8(9),
        "bff" => fields.u8(2).u8(14),
        _ => fields.u8(1).u8(0),
    };
    entry.bytes(&fields.boxed(*b"fiel"));
    let Colour {
        primaries,
        transfer,
        matrix,
        full_range,
    } = description.colour;
    if description.colour != Colour::default() {
        let mut colour = Body::default();
        // QuickTime defines only `nclc` (TN2162). The ISO form has a range flag, so it is still
        // needed where nothing else states a full range.
        let has_flag = full_range && !states_range(kind, description);
        colour.bytes(if has_flag { b"nclx" } else { b"nclc" });
        for code in [primaries, transfer, matrix] {
            // 2 means unspecified. A matrix of 0 would mean RGB.
            colour.u16(if code == 0 { 2 } else { code });
        }
        if has_flag {
            colour.u8(0x80);
        }
        entry.bytes(&colour.boxed(*b"colr"));
    }
    if let Some(gamma) = description.source.found.gamma {
        entry.bytes(&boxed(*b"gama", &gamma.to_be_bytes()));
    }
    let (num, den) = description.source.video.pixel_aspect;
    let mut aspect = Body::default();
    aspect.u32(num).u32(den);
    entry.bytes(&aspect.boxed(*b"pasp"));
    entry.bytes(&clean_aperture(&description.source.video, description.size));
    if let Coding::Copied(_, hdr) = description.coding {
        entry.bytes(&hdr_boxes(hdr));
    }
    if is_dnx {
        entry.bytes(&avid_boxes(kind, description));
    }
    entry.boxed(kind)
}

/// Whether the frames or Avid's boxes say which range the video has.
fn states_range(kind: [u8; 4], description: &VideoDescription<'_>) -> bool {
    let colour = description.source.video.resolved_colour;
    let is_in_frames = colour.is_some_and(|it| it.range_source == ColourSource::Bitstream);
    matches!(&kind, b"AVdh" | b"AVdn")
        || (is_in_frames && matches!(description.coding, Coding::Copied(..)))
}

/// The `mdcv` and `clli` boxes (ISO/IEC 14496-12, 12.1.6 and 12.1.7).
fn hdr_boxes(hdr: StaticHdr) -> Vec<u8> {
    let mut boxes = Vec::new();
    if let Some(display) = hdr.mastering {
        let mut body = Body::default();
        for [x, y] in display.chromaticities {
            body.u16(x).u16(y);
        }
        body.u32(display.luminance[0]).u32(display.luminance[1]);
        boxes.extend(body.boxed(*b"mdcv"));
    }
    if let Some(levels) = hdr.light_levels {
        boxes.extend(boxed(*b"clli", levels.map(u16::to_be_bytes).as_flattened()));
    }
    boxes
}

/// The same boxes as Avid's software writes: the video range, and values from the header of the
/// first frame (SMPTE ST 2019-1, 7.2).
fn avid_boxes(kind: [u8; 4], description: &VideoDescription<'_>) -> Vec<u8> {
    let mut levels = Body::default();
    let range = 1 + u32::from(description.colour.full_range);
    levels.bytes(b"ACLR0001").u32(range).u32(0);
    let levels = levels.boxed(*b"ACLR");

    let Some(header) = description.record.and_then(fourcc::dnx_header) else {
        return levels;
    };
    let bits = |at: usize, shift: u8, mask: u8| u16::from(header[at] >> shift & mask);
    let compression_id = &header[0x28..0x2c];

    let mut coding = Body::default();
    if kind == *b"AVdh" {
        let (subsampling, depth) = (bits(0x2c, 5, 3), bits(0x21, 5, 3));
        let (is_rgb, colour_volume) = (bits(0x2c, 0, 1), bits(0x2c, 1, 3));
        let (has_alpha, is_premultiplied) = (bits(7, 0, 1), bits(7, 2, 1));
        coding.bytes(b"0001").bytes(compression_id);
        coding.u32(subsampling.into()).u32(depth.into());
        coding.u16(is_rgb).u16(colour_volume);
        coding.u16(has_alpha).u16(is_premultiplied);
        return [levels, coding.boxed(*b"ADHR")].concat();
    }

    let Resolution { width, height } = description.size;
    let (fields, raster) = match (bits(5, 1, 1), height) {
        (0, 1080) => (1, 5),
        (0, _) => (1, 6),
        _ => (2, 4),
    };
    let mut scan = Body::default();
    scan.bytes(b"APRG0001").u32(fields).u32(0);

    // The thin rasters, such as 1440x1080, state the width at which they are displayed.
    let (num, den) = description.source.video.pixel_aspect;
    let width = width.saturating_mul(num) / den.max(1);
    coding.bytes(b"ARES0001").bytes(compression_id);
    coding.u32(width).u32(height / fields).u32(fields);
    coding.u32(0).u32(raster).zeros(80);
    [levels, scan.boxed(*b"APRG"), coding.boxed(*b"ARES")].concat()
}

fn audio_track(pcm: PcmFormat, track: &AudioTrack, number: usize) -> Vec<u8> {
    let mut header = Body::full(0, 7);
    header.u32(0).u32(0).u32(count(number + 2)).u32(0).u32(0);
    // No alternate group: it would make the tracks mutually exclusive, and all of them must play.
    header.zeros(8).u16(0).u16(0).u16(0x0100).u16(0);
    header.bytes(&UPRIGHT).u32(0).u32(0);
    let mut boxes = header.boxed(*b"tkhd");
    if let Some(label) = &track.label {
        boxes.extend(boxed(*b"udta", &boxed(*b"name", label.as_bytes())));
    }
    let mut minf = Body::full(0, 0);
    minf.u16(0).u16(0);
    let minf = minf.boxed(*b"smhd");
    let media = Media {
        timescale: pcm.sample_rate,
        language: track
            .language
            .as_deref()
            .and_then(packed)
            .unwrap_or(UNDETERMINED),
        handler: *b"soun",
        name: track.label.as_deref().unwrap_or("Audio"),
    };
    boxes.extend(media.boxed(minf, &audio_entry(pcm, track)));
    boxed(*b"trak", &boxes)
}

/// Maps the ISO 639-1 codes of other containers to the ISO 639-2/T codes of MP4 and MOV.
const LANGUAGES: [(&str, &str); 60] = [
    ("af", "afr"),
    ("ar", "ara"),
    ("az", "aze"),
    ("be", "bel"),
    ("bg", "bul"),
    ("bn", "ben"),
    ("bs", "bos"),
    ("ca", "cat"),
    ("cs", "ces"),
    ("cy", "cym"),
    ("da", "dan"),
    ("de", "deu"),
    ("el", "ell"),
    ("en", "eng"),
    ("es", "spa"),
    ("et", "est"),
    ("eu", "eus"),
    ("fa", "fas"),
    ("fi", "fin"),
    ("fr", "fra"),
    ("ga", "gle"),
    ("gl", "glg"),
    ("he", "heb"),
    ("hi", "hin"),
    ("hr", "hrv"),
    ("hu", "hun"),
    ("hy", "hye"),
    ("id", "ind"),
    ("is", "isl"),
    ("it", "ita"),
    ("ja", "jpn"),
    ("ka", "kat"),
    ("kk", "kaz"),
    ("ko", "kor"),
    ("lt", "lit"),
    ("lv", "lav"),
    ("mk", "mkd"),
    ("ms", "msa"),
    ("mt", "mlt"),
    ("nl", "nld"),
    ("no", "nor"),
    ("pl", "pol"),
    ("pt", "por"),
    ("ro", "ron"),
    ("ru", "rus"),
    ("sk", "slk"),
    ("sl", "slv"),
    ("sq", "sqi"),
    ("sr", "srp"),
    ("sv", "swe"),
    ("sw", "swa"),
    ("ta", "tam"),
    ("te", "tel"),
    ("th", "tha"),
    ("tr", "tur"),
    ("uk", "ukr"),
    ("ur", "urd"),
    ("uz", "uzb"),
    ("vi", "vie"),
    ("zh", "zho"),
];

/// Packs a three-letter language code into five bits per letter.
fn packed(language: &str) -> Option<u16> {
    let known = LANGUAGES.iter().find(|(short, _)| *short == language);
    let language = known.map_or(language, |(_, long)| long);
    let letters: [u8; 3] = language.as_bytes().try_into().ok()?;
    letters.into_iter().try_fold(0, |code, letter| {
        letter
            .is_ascii_lowercase()
            .then(|| code << 5 | u16::from(letter - 0x60))
    })
}

/// Builds the sample entry of an audio track (`QuickTime` File Format, "Sound sample description").
fn audio_entry(pcm: PcmFormat, track: &AudioTrack) -> Vec<u8> {
    let bytes = u8::try_from(pcm.sample_bits / 8).unwrap_or(0);
    let mut entry = Body::default();
    entry.zeros(6).u16(1);
    // Version 1 is only for mono and stereo, at up to 65535 Hz.
    let kind = if let (Ok(rate), ..=2) = (u16::try_from(pcm.sample_rate), pcm.channels) {
        entry.u16(1).u16(0).u32(0);
        entry.u16(pcm.channels).u16(16).u16(0).u16(0);
        entry.u16(rate).u16(0);
        let bytes = u32::from(bytes);
        let all_channels = bytes * u32::from(pcm.channels);
        entry.u32(1).u32(bytes).u32(all_channels).u32(2);
        match bytes {
            4 => *b"fl32",
            3 => *b"in24",
            _ => *b"sowt",
        }
    } else {
        linear_pcm(&mut entry, pcm, bytes);
        *b"lpcm"
    };
    let speaker = track.role.speaker.as_deref();
    let mut layout = Body::default();
    layout.bytes(&channels::content(&track.layout, speaker, pcm.channels));
    entry.bytes(&layout.boxed(*b"chan"));
    entry.boxed(kind)
}

/// Writes the fields of a version 2 sample description, which supports any linear PCM.
fn linear_pcm(entry: &mut Body, pcm: PcmFormat, bytes: u8) {
    const FLOAT: u32 = 1;
    const BIG_ENDIAN: u32 = 2;
    const SIGNED: u32 = 4;
    const PACKED: u32 = 8;
    entry.u16(2).u16(0).u32(0);
    entry.u16(3).u16(16).u16(0xfffe).u16(0).u32(0x1_0000);
    entry
        .u32(72)
        .bytes(&f64::from(pcm.sample_rate).to_be_bytes());
    entry.u32(pcm.channels.into()).u32(0x7f00_0000);
    let format = match bytes {
        4 => FLOAT | BIG_ENDIAN,
        3 => SIGNED | BIG_ENDIAN,
        _ => SIGNED,
    };
    entry.u32(u32::from(bytes) * 8).u32(format | PACKED);
    entry.u32(u32::from(bytes) * u32::from(pcm.channels)).u32(1);
}

struct Media<'a> {
    timescale: u32,
    language: u16,
    handler: [u8; 4],
    name: &'a str,
}

impl Media<'_> {
    fn boxed(&self, mut minf: Vec<u8>, entry: &[u8]) -> Vec<u8> {
        let mut times = Body::full(0, 0);
        times.u32(0).u32(0).u32(self.timescale).u32(0);
        times.u16(self.language).u16(0);
        let mut mdia = times.boxed(*b"mdhd");
        mdia.extend(handler(*b"mhlr", self.handler, self.name));
        minf.extend(handler(*b"dhlr", *b"url ", "Data"));
        let mut stsd = Body::full(0, 0);
        stsd.u32(1).bytes(entry);
        minf.extend(boxed(*b"stbl", &stsd.boxed(*b"stsd")));
        mdia.extend(boxed(*b"minf", &minf));
        boxed(*b"mdia", &mdia)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn languages_are_packed_or_left_out() {
        assert_eq!(packed("eng"), Some(0x15c7));
        assert_eq!(packed("und"), Some(UNDETERMINED));
        assert_eq!(packed("ja"), packed("jpn"));
        assert!(LANGUAGES.is_sorted());
        for bad in ["", "xx", "EN1", "engl", "ü"] {
            assert_eq!(packed(bad), None, "{bad}");
        }
    }
}
