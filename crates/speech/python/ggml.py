"""Converts a model from whisper.cpp's format to CTranslate2's.

Both have the same 16-bit weights, so this is little more than a copy, and a cluster needs one model for both engines.
"""

from __future__ import annotations

import json
import math
import mmap
import struct
from pathlib import Path
from typing import NamedTuple

import numpy
from ctranslate2.specs import LayerSpec, WhisperSpec

ENGLISH_VOCABULARY = 51_864
TIMESTAMPS = 1501
TASKS = ["translate", "transcribe", "startoflm", "startofprev", "nospeech", "notimestamps"]
FLOATS = {0: "<f4", 1: "<f2"}

# Whisper's languages, in the order of their tokens. Models before large-v3 lack the last one.
LANGUAGES = """
    en zh de es ru ko fr ja pt tr pl ca nl ar sv it id hi fi vi he uk el ms cs ro da hu ta no th ur hr bg lt la mi ml
    cy sk te fa lv bn sr az sl kn et mk br eu is hy ne mn bs kk sq sw gl mr pa si km sn yo so af oc ka be tg sd gu am
    yi lo uz fo ht ps tk nn mt sa lb my bo tl mg as tt haw ln ha ba jw su yue
""".split()

# The attention heads that follow the audio, as LAYER:HEAD. OpenAI publishes them with each model.
ALIGNMENT_HEADS = {
    "tiny": "2:2 3:0 3:2 3:3 3:4 3:5",
    "tiny.en": "1:0 2:0 2:5 3:0 3:1 3:2 3:3 3:4",
    "base": "3:1 4:2 4:3 4:7 5:1 5:2 5:4 5:6",
    "base.en": "3:3 4:7 5:1 5:5 5:7",
    "small": "5:3 5:9 8:0 8:4 8:7 8:8 9:0 9:7 9:9 10:5",
    "small.en": "6:6 7:0 7:3 7:8 8:2 8:5 8:7 9:0 9:4 9:8 9:10 10:0 10:1 10:2 10:3 10:6 10:11 11:2 11:4",
    "medium": "13:15 15:4 15:15 16:1 20:0 23:4",
    "medium.en": "11:4 14:1 14:12 14:14 15:4 16:0 16:4 16:9 17:12 17:14 18:7 18:10 18:15 20:0 20:3 20:9 20:14 21:12",
    "large.v2": "10:12 13:17 16:11 16:12 16:13 17:15 17:16 18:4 18:11 18:19 19:11 21:2 21:3 22:3 22:9 22:12 23:5 "
    "23:7 23:13 25:5 26:1 26:12 27:15",
    "large.v3": "7:0 10:17 12:18 13:12 16:1 17:14 19:11 21:4 24:1 25:6",
    "large.v3.turbo": "2:4 2:11 3:3 3:6 3:11 3:14",
}


class Header(NamedTuple):
    magic: int
    vocabulary: int
    encoder_positions: int
    encoder_width: int
    encoder_heads: int
    encoder_layers: int
    decoder_positions: int
    decoder_width: int
    decoder_heads: int
    decoder_layers: int
    mel_bins: int
    weight_type: int


class Model:
    """A file in whisper.cpp's format. Its 16-bit tensors are mapped, not copied."""

    def __init__(self, path: Path) -> None:
        with path.open("rb") as file:
            self.data = mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ)

        self.header = Header(*self.integers(len(Header._fields)))
        # faster-whisper computes the mel filters itself.
        self.array("<f4", self.integers(2))
        self.tokens = [self.data.read(self.integers(1)[0]) for _ in range(self.integers(1)[0])]

        self.tensors: dict[str, numpy.ndarray] = {}
        while self.data.tell() < len(self.data):
            rank, name_bytes, kind = self.integers(3)
            shape = self.integers(rank)[::-1]
            name = self.data.read(name_bytes).decode()
            values = self.array(FLOATS[kind], shape) if kind in FLOATS else self.dequantised(kind, shape)
            self.tensors[name] = values.astype("f2", copy=False)

    def integers(self, count: int) -> tuple[int, ...]:
        return struct.unpack(f"<{count}I", self.data.read(4 * count))

    def array(self, dtype: str, shape: tuple[int, ...]) -> numpy.ndarray:
        values = numpy.frombuffer(self.data, dtype, math.prod(shape), self.data.tell())
        self.data.seek(self.data.tell() + values.nbytes)
        return values.reshape(shape)

    def dequantised(self, kind: int, shape: tuple[int, ...]) -> numpy.ndarray:
        # Few models are quantised, and the import takes time.
        from gguf import GGMLQuantizationType, quants

        quantisation = GGMLQuantizationType(kind)
        blocks = self.array("u1", quants.quant_shape_to_byte_shape(shape, quantisation))
        return quants.dequantize(blocks, quantisation)


def convert(path: Path, alignment: str | None, folder: Path) -> None:
    """Writes the files that faster-whisper loads into `folder`."""
    model = Model(path)
    tokens = vocabulary(model)
    ids = {token: number for number, token in enumerate(tokens)}

    spec = weights(model)
    spec.register_vocabulary(tokens)
    spec.config.lang_ids = list(range(ids["<|en|>"], ids["<|translate|>"]))
    spec.config.suppress_ids = []
    spec.config.suppress_ids_begin = [model.tokens.index(b" "), ids["<|endoftext|>"]]
    spec.config.alignment_heads = alignment_heads(model.header, alignment)
    spec.validate()
    # A name in place of a tensor shares that tensor.
    spec.decoder.projection.weight = "decoder/embeddings/weight"
    spec.save(str(folder))

    # The file has no merge rules. They are needed only to encode text, such as a prompt.
    tokeniser = {
        "model": {"type": "BPE", "vocab": ids, "merges": []},
        "decoder": {"type": "ByteLevel", "add_prefix_space": False, "trim_offsets": False},
    }
    (folder / "tokenizer.json").write_text(json.dumps(tokeniser))
    (folder / "preprocessor_config.json").write_text(json.dumps({"feature_size": model.header.mel_bins}))


def vocabulary(model: Model) -> list[str]:
    """Returns all tokens. The file has only the text tokens; the others follow from the size of the vocabulary."""
    # GPT-2's byte-level BPE writes the unprintable bytes as the characters from U+0100.
    unprintable = [*range(0x21), *range(0x7F, 0xA1), 0xAD]
    characters = {byte: 0x100 + number for number, byte in enumerate(unprintable)}

    size = model.header.vocabulary
    languages = LANGUAGES if size > ENGLISH_VOCABULARY + 1 else LANGUAGES[:-1]
    timestamps = [f"{step // 50}.{step % 50 * 2:02}" for step in range(TIMESTAMPS)]
    special = [f"<|{name}|>" for name in ["endoftext", "startoftranscript", *languages, *TASKS, *timestamps]]

    text = model.tokens[: size - len(special)]
    return [token.decode("latin-1").translate(characters) for token in text] + special


def weights(model: Model) -> WhisperSpec:
    header, tensors = model.header, model.tensors

    def norm(target: LayerSpec, name: str) -> None:
        target.gamma = tensors[f"{name}.weight"]
        target.beta = tensors[f"{name}.bias"]

    def linear(target: LayerSpec, *names: str) -> None:
        parts = [tensors[f"{name}.weight"] for name in names]
        target.weight = numpy.concatenate(parts) if len(parts) > 1 else parts[0]
        # Whisper's keys have no bias.
        zeros = numpy.zeros(len(parts[0]), "f2")
        target.bias = numpy.concatenate([tensors.get(f"{name}.bias", zeros).ravel() for name in names])

    def attention(target: LayerSpec, name: str, *groups: list[str]) -> None:
        norm(target.layer_norm, f"{name}_ln")
        for layer, group in zip(target.linear, groups):
            linear(layer, *(f"{name}.{part}" for part in group))

    spec = WhisperSpec(header.encoder_layers, header.encoder_heads, header.decoder_layers, header.decoder_heads)
    linear(spec.encoder.conv1, "encoder.conv1")
    linear(spec.encoder.conv2, "encoder.conv2")
    norm(spec.encoder.layer_norm, "encoder.ln_post")
    norm(spec.decoder.layer_norm, "decoder.ln")
    spec.decoder.embeddings.weight = spec.decoder.projection.weight = tensors["decoder.token_embedding.weight"]

    for side, stack in (("encoder", spec.encoder), ("decoder", spec.decoder)):
        stack.position_encodings.encodings = tensors[f"{side}.positional_embedding"]
        for number, layer in enumerate(stack.layer):
            block = f"{side}.blocks.{number}"
            attention(layer.self_attention, f"{block}.attn", ["query", "key", "value"], ["out"])
            if side == "decoder":
                attention(layer.attention, f"{block}.cross_attn", ["query"], ["key", "value"], ["out"])
            norm(layer.ffn.layer_norm, f"{block}.mlp_ln")
            linear(layer.ffn.linear_0, f"{block}.mlp.0")
            linear(layer.ffn.linear_1, f"{block}.mlp.2")
    return spec


def alignment_heads(header: Header, name: str | None) -> list[list[int]]:
    if name:
        return [[int(number) for number in head.split(":")] for head in ALIGNMENT_HEADS[name].split()]

    # Whisper's own default: every head in the second half of the decoder.
    layers = range(header.decoder_layers // 2, header.decoder_layers)
    return [[layer, head] for layer in layers for head in range(header.decoder_heads)]
