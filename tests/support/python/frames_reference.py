"""Compares the EXR and DPX decoders of crates/frames with OpenImageIO.

frames_reference.py PROGRAM [FOLDER...]

PROGRAM is the example `decode`. It is run on files that OpenImageIO writes in every variant, and on
the EXR and DPX files in each FOLDER. A file must match, or be refused for a feature that it has.
"""

import collections
import itertools
import pathlib
import subprocess
import sys
import tempfile

import numpy as np
import OpenImageIO as oiio

TOLERANCE = 1
COMPRESSIONS = "none rle zip zips piz pxr24 b44 b44a dwaa dwab htj2k32 htj2k256".split()


def write(path, width, channels, kind, attributes, tile=0):
    """Writes a noisy gradient. In an EXR file, the data window overlaps two edges of the frame."""
    height = 300
    spec = oiio.ImageSpec(width, height, len(channels), kind)
    spec.channelnames = channels
    spec.alpha_channel = channels.index("A") if "A" in channels else -1
    spec.tile_width = spec.tile_height = tile
    if path.suffix == ".exr":
        spec.x, spec.y = -5, 9
    for name, value in attributes.items():
        spec.attribute(name, value)
    noise = np.random.default_rng(1).random((height, width, len(channels)), np.float32)
    pixels = noise * 0.2 + np.linspace(0, 0.8, width, dtype=np.float32)[None, :, None]
    output = oiio.ImageOutput.create(str(path))
    if not (output.open(str(path), spec) and output.write_image(pixels) and output.close()):
        raise RuntimeError(output.geterror())


def generate(folder):
    layers = ["R", "G", "B", "A", "Z", "diffuse.R", "diffuse.G", "diffuse.B"]
    for compression, kind, tile in itertools.product(COMPRESSIONS, ["half", "float"], [0, 64]):
        path = folder / f"{compression}-{kind}-{tile}.exr"
        write(path, 101, layers, kind, {"compression": compression}, tile)
    for bits, channels, packing, endian, width in itertools.product(
        [8, 10, 12, 16],
        ["Y", "RGB", "RGBA"],
        ["Packed", "Filled, method A", "Filled, method B"],
        ["big", "little"],
        [96, 101],
    ):
        path = folder / f"{bits}-{channels}-{packing[-1]}-{endian}-{width}.dpx"
        attributes = {"oiio:BitsPerSample": bits, "dpx:Packing": packing, "oiio:Endian": endian}
        write(path, width, list(channels), "uint8" if bits == 8 else "uint16", attributes)


def unsupported_feature(image):
    spec = image.spec()
    if "Subsampled channels" in image.geterror():
        return "subsampled chroma"
    if spec.deep:
        return "deep data"
    if spec.get_string_attribute("compression").startswith("htj2k"):
        return "HTJ2K"
    return None


def expected(image, is_linear):
    """The display window in 8-bit sRGB."""
    names = image.spec().channelnames
    shown = ["R", "G", "B"] if {"R", "G", "B"} <= set(names) else [names[0]] * 3
    # OpenImageIO replaces the display window of a cube map with the size of one face.
    is_cube = image.spec().get_string_attribute("textureformat") == "CubeFace Environment"
    window = image.roi if is_cube else image.roi_full
    pixels = image.get_pixels("float", window)[:, :, [names.index(it) for it in shown]]
    pixels = np.clip(np.nan_to_num(pixels), 0, 1)
    if is_linear:
        pixels = np.where(pixels <= 0.0031308, pixels * 12.92, 1.055 * pixels ** (1 / 2.4) - 0.055)
    return np.rint(pixels * 255)


def compare(program, path):
    """Returns the outcome, which starts with "wrong" if the test fails."""
    is_linear = path.suffix == ".exr"
    space = "linear_rec709" if is_linear else "srgb"
    result = subprocess.run([program, space, "srgb", "", path], capture_output=True)
    image = oiio.ImageBuf(str(path))
    reason, feature = result.stderr.decode().strip(), unsupported_feature(image)
    if result.returncode != 0:
        return f"refused: {feature}" if feature and feature in reason else f"wrong: {reason}"
    _, size, _, samples = result.stdout.split(b"\n", 3)
    width, height = map(int, size.split())
    found = np.frombuffer(samples, np.uint8).reshape(height, width, 3)
    wanted = expected(image, is_linear)
    if found.shape != wanted.shape:
        return f"wrong: the size is {found.shape} instead of {wanted.shape}"
    error = np.abs(found - wanted).max()
    return "match" if error <= TOLERANCE else f"wrong: off by {error:.0f}"


def check(program, title, folder):
    counts = collections.Counter()
    for path in sorted(it for it in folder.rglob("*") if it.suffix in (".exr", ".dpx")):
        outcome = compare(program, path)
        if outcome.startswith("wrong"):
            print(f"{path.relative_to(folder)}: {outcome}")
            outcome = "wrong"
        counts[outcome] += 1
    print(f"{title}: {dict(counts)}")
    return counts["match"] > 0 and counts["wrong"] == 0


def main(program, *folders):
    with tempfile.TemporaryDirectory() as temporary:
        generate(pathlib.Path(temporary))
        results = [check(program, "generated files", pathlib.Path(temporary))]
    results += [check(program, folder, pathlib.Path(folder)) for folder in folders]
    sys.exit(0 if all(results) else 1)


if __name__ == "__main__":
    main(*sys.argv[1:])
