//! Converts a Whisper checkpoint from Hugging Face's format to whisper.cpp's.

use std::collections::BTreeMap;
use std::io::{self, Read, Write};

use half::{bf16, f16};
use serde::Deserialize;
use serde_json::Value;

use super::{Error, Header, MAGIC, mel};

const CONFIG: &str = "config.json";
const TOKENISER: &str = "tokeniser";
const WEIGHTS: &str = "model.safetensors";

/// The largest Whisper model has an index of 150 kB.
const INDEX_MAX_BYTES: u64 = 16 << 20;
const CHUNK_VALUES: u64 = 1 << 16;

/// Hugging Face's names for the parts of the model, and whisper.cpp's. The first match applies.
const NAMES: [(&str, &str); 18] = [
    ("self_attn.q_proj", "attn.query"),
    ("self_attn.k_proj", "attn.key"),
    ("self_attn.v_proj", "attn.value"),
    ("self_attn.out_proj", "attn.out"),
    ("self_attn_layer_norm", "attn_ln"),
    ("encoder_attn.q_proj", "cross_attn.query"),
    ("encoder_attn.k_proj", "cross_attn.key"),
    ("encoder_attn.v_proj", "cross_attn.value"),
    ("encoder_attn.out_proj", "cross_attn.out"),
    ("encoder_attn_layer_norm", "cross_attn_ln"),
    ("fc1", "mlp.0"),
    ("fc2", "mlp.2"),
    ("final_layer_norm", "mlp_ln"),
    ("encoder.layer_norm", "encoder.ln_post"),
    ("decoder.layer_norm", "decoder.ln"),
    ("embed_positions.weight", "positional_embedding"),
    ("embed_tokens", "token_embedding"),
    ("encoder.conv", "encoder.conv"),
];

#[derive(Deserialize)]
struct Config {
    vocab_size: u32,
    d_model: u32,
    num_mel_bins: u32,
    max_source_positions: u32,
    max_target_positions: u32,
    encoder_attention_heads: u32,
    encoder_layers: u32,
    decoder_attention_heads: u32,
    decoder_layers: u32,
}

#[derive(Deserialize)]
struct Tensor {
    dtype: Float,
    shape: Vec<u32>,
    data_offsets: (u64, u64),
}

#[derive(Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
enum Float {
    F32,
    F16,
    Bf16,
}

impl Float {
    fn size_bytes(self) -> u64 {
        if self == Self::F32 { 4 } else { 2 }
    }
}

/// Writes a model with 16-bit weights. It reads `weights` once, in small chunks.
///
/// `config` is `config.json`, `tokeniser` is `tokenizer.json` or `vocab.json`, and `weights` is
/// `model.safetensors`.
pub fn convert(
    config: &[u8],
    tokeniser: &[u8],
    weights: &mut dyn Read,
    output: &mut dyn Write,
) -> Result<(), Error> {
    let config: Config = serde_json::from_slice(config).map_err(|error| invalid(CONFIG, &error))?;
    let mut start = encode(&[
        MAGIC,
        config.vocab_size,
        config.max_source_positions,
        config.d_model,
        config.encoder_attention_heads,
        config.encoder_layers,
        config.max_target_positions,
        config.d_model,
        config.decoder_attention_heads,
        config.decoder_layers,
        config.num_mel_bins,
        1, // 16-bit weights
    ]);
    Header::parse(&start).map_err(|_| invalid(CONFIG, &"it doesn't describe a Whisper model"))?;
    start.extend(encode(&[config.num_mel_bins, mel::FREQUENCY_BINS]));
    start.extend(mel::filters(config.num_mel_bins).flat_map(f32::to_le_bytes));
    start.extend(vocabulary(tokeniser)?);

    let tensors = read_index(weights)?;
    let layers = 15 * u64::from(config.encoder_layers) + 24 * u64::from(config.decoder_layers);
    let (found, expected) = (tensors.len() as u64, 11 + layers);
    if found != expected {
        let reason = format!("it has {found} of Whisper's tensors instead of {expected}");
        return Err(invalid(WEIGHTS, &reason));
    }
    output.write_all(&start).map_err(Error::Write)?;
    let mut position = 0;
    for (name, tensor) in tensors {
        let (first, end) = tensor.data_offsets;
        let size_bytes = tensor
            .shape
            .iter()
            .try_fold(tensor.dtype.size_bytes(), |size, side| {
                size.checked_mul(u64::from(*side))
            });
        if first < position || end < first || Some(end - first) != size_bytes {
            return Err(invalid(WEIGHTS, &format!("{name} has wrong offsets")));
        }
        io::copy(&mut weights.take(first - position), &mut io::sink()).map_err(read_error)?;
        write_tensor(&name, tensor, weights, output)?;
        position = end;
    }
    output.flush().map_err(Error::Write)
}

fn invalid(file: &'static str, reason: &dyn std::fmt::Display) -> Error {
    let reason = reason.to_string();
    Error::Invalid { file, reason }
}

fn read_error(error: io::Error) -> Error {
    match error.kind() {
        io::ErrorKind::UnexpectedEof => invalid(WEIGHTS, &"it is truncated"),
        _ => Error::Read(error),
    }
}

fn encode(fields: &[u32]) -> Vec<u8> {
    fields.iter().flat_map(|it| it.to_le_bytes()).collect()
}

fn length<T>(items: &[T]) -> u32 {
    u32::try_from(items.len()).unwrap_or(u32::MAX)
}

/// Encodes the tokens in the order of their IDs.
fn vocabulary(json: &[u8]) -> Result<Vec<u8>, Error> {
    let json: Value = serde_json::from_slice(json).map_err(|error| invalid(TOKENISER, &error))?;
    let ids = BTreeMap::<&str, u32>::deserialize(json.pointer("/model/vocab").unwrap_or(&json));
    let mut tokens = Vec::from_iter(ids.map_err(|error| invalid(TOKENISER, &error))?);
    tokens.sort_by_key(|(_, id)| *id);

    // GPT-2's byte-level BPE writes the unprintable bytes as the characters from U+0100.
    let is_printable = |byte: &u8| matches!(byte, b'!'..=b'~' | 0xa1..=0xac | 0xae..);
    let unprintable: Vec<u8> = (0..=u8::MAX).filter(|it| !is_printable(it)).collect();
    let byte = |character: char| match u8::try_from(character) {
        Ok(byte) => Some(byte),
        Err(_) => unprintable.get(character as usize - 0x100).copied(),
    };
    let mut encoded = encode(&[length(&tokens)]);
    for (expected, (token, id)) in (0..).zip(tokens) {
        let bytes: Option<Vec<u8>> = token.chars().map(byte).collect();
        let bytes = bytes.filter(|_| id == expected);
        let bytes =
            bytes.ok_or_else(|| invalid(TOKENISER, &format!("token {expected} is wrong")))?;
        encoded.extend(length(&bytes).to_le_bytes());
        encoded.extend(bytes);
    }
    Ok(encoded)
}

/// Returns the tensors that whisper.cpp needs, with its names, in the order of their data.
fn read_index(weights: &mut dyn Read) -> Result<Vec<(String, Tensor)>, Error> {
    let mut size = [0; 8];
    weights.read_exact(&mut size).map_err(read_error)?;
    let size_bytes = u64::from_le_bytes(size);
    if size_bytes > INDEX_MAX_BYTES {
        return Err(invalid(WEIGHTS, &"it isn't in the safetensors format"));
    }
    let index: BTreeMap<String, Value> = serde_json::from_reader(weights.take(size_bytes))
        .map_err(|error| invalid(WEIGHTS, &error))?;
    let mut tensors = Vec::new();
    for (name, entry) in index {
        let name = name.trim_start_matches("model.");
        if let Some((from, to)) = NAMES.iter().find(|(from, _)| name.contains(from)) {
            let tensor = Tensor::deserialize(entry).map_err(|error| invalid(WEIGHTS, &error))?;
            tensors.push((name.replace(from, to).replace("layers", "blocks"), tensor));
        }
    }
    tensors.sort_by_key(|(_, tensor)| tensor.data_offsets);
    Ok(tensors)
}

fn write_tensor(
    name: &str,
    mut tensor: Tensor,
    weights: &mut dyn Read,
    output: &mut dyn Write,
) -> Result<(), Error> {
    let is_half = tensor.shape.len() > 1 && !name.ends_with("positional_embedding");
    if name.starts_with("encoder.conv") && tensor.shape.len() == 1 {
        tensor.shape.push(1);
    }
    tensor.shape.reverse();
    let mut converted = encode(&[
        length(&tensor.shape),
        length(name.as_bytes()),
        is_half.into(),
    ]);
    converted.extend(encode(&tensor.shape));
    converted.extend(name.as_bytes());
    output.write_all(&converted).map_err(Error::Write)?;

    let mut left_bytes = tensor.data_offsets.1 - tensor.data_offsets.0;
    let mut chunk = Vec::new();
    while left_bytes > 0 {
        let size_bytes = left_bytes.min(CHUNK_VALUES * tensor.dtype.size_bytes());
        left_bytes -= size_bytes;
        chunk.resize(usize::try_from(size_bytes).expect("a chunk is small"), 0);
        weights.read_exact(&mut chunk).map_err(read_error)?;
        converted.clear();
        let mut push = |value: f32| {
            if is_half {
                converted.extend_from_slice(&f16::from_f32(value).to_le_bytes());
            } else {
                converted.extend_from_slice(&value.to_le_bytes());
            }
        };
        let (words, pairs) = (chunk.as_chunks::<4>().0, chunk.as_chunks::<2>().0);
        match tensor.dtype {
            Float::F16 if is_half => converted.extend_from_slice(&chunk),
            Float::F16 => pairs
                .iter()
                .for_each(|it| push(f16::from_le_bytes(*it).to_f32())),
            Float::Bf16 => pairs
                .iter()
                .for_each(|it| push(bf16::from_le_bytes(*it).to_f32())),
            Float::F32 => words.iter().for_each(|it| push(f32::from_le_bytes(*it))),
        }
        output.write_all(&converted).map_err(Error::Write)?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// Converts a model without layers, whose tensors each hold `value`.
    fn converted(dtype: &str, value: &[u8], missing_bytes: usize) -> Result<Vec<u8>, Error> {
        let config = json!({
            "vocab_size": 51_865, "d_model": 1, "num_mel_bins": 80,
            "max_source_positions": 1500, "max_target_positions": 448,
            "encoder_attention_heads": 1, "encoder_layers": 0,
            "decoder_attention_heads": 1, "decoder_layers": 0,
        });
        let names = "proj_out.weight encoder.conv1.weight encoder.conv1.bias encoder.conv2.weight \
            encoder.conv2.bias encoder.embed_positions.weight encoder.layer_norm.weight \
            encoder.layer_norm.bias decoder.embed_positions.weight decoder.layer_norm.weight \
            decoder.layer_norm.bias decoder.embed_tokens.weight";
        let (mut index, mut data) = (json!({ "__metadata__": { "format": "pt" } }), Vec::new());
        for name in names.split(' ') {
            let shape = vec![1; if name.contains("bias") { 1 } else { 2 }];
            let offsets = [data.len(), data.len() + value.len()];
            index[format!("model.{name}")] =
                json!({ "dtype": dtype, "shape": shape, "data_offsets": offsets });
            data.extend(value);
        }
        let index = index.to_string().into_bytes();
        let weights = [&(index.len() as u64).to_le_bytes()[..], &index, &data].concat();
        let mut weights = &weights[..weights.len() - missing_bytes];
        let (config, mut output) = (config.to_string(), Vec::new());
        convert(config.as_bytes(), br#"{"a":0}"#, &mut weights, &mut output)?;
        Ok(output)
    }

    #[test]
    fn all_float_types_give_the_same_model() {
        let model = converted("F32", &1.5_f32.to_le_bytes(), 0).unwrap();
        assert!(Header::parse(&model).is_ok());
        assert!(model.ends_with(b"decoder.token_embedding.weight\x00\x3e"));
        assert_eq!(converted("F16", &[0, 0x3e], 0).unwrap(), model);
        assert_eq!(converted("BF16", &[0xc0, 0x3f], 0).unwrap(), model);
    }

    #[test]
    fn damaged_weights_are_rejected() {
        let message = |result: Result<_, Error>| result.unwrap_err().to_string();
        assert!(message(converted("F16", &[0; 2], 1)).ends_with("it is truncated"));
        assert!(message(converted("F32", &[0; 2], 0)).ends_with("has wrong offsets"));
        assert!(message(converted("I8", &[0], 0)).contains("I8"));
    }

    #[test]
    fn both_tokeniser_files_are_decoded_to_bytes() {
        let expected = b"\x02\0\0\0\x02\0\0\0 b\x02\0\0\0\xc3\xa9";
        let vocab = r#"{"Ã©":1,"Ġb":0}"#;
        assert_eq!(vocabulary(vocab.as_bytes()).unwrap(), expected);
        let tokeniser = format!(r#"{{"model":{{"vocab":{vocab}}}}}"#);
        assert_eq!(vocabulary(tokeniser.as_bytes()).unwrap(), expected);
        assert!(vocabulary(br#"{"a":1}"#).is_err());
    }
}
