"""Compares crates/colour with OpenColorIO.

colour_reference.py compare PROGRAM [PIXELS]   checks every colour space and view; PROGRAM is the example `convert`
colour_reference.py bake PROGRAM READER        checks the guide's `ociobakelut`; READER is the example `references`
colour_reference.py lut CUBE                   applies a LUT to the planar float GBR pixels on standard input
colour_reference.py table                      prints crates/colour/src/reference.txt
colour_reference.py graded                     prints crates/colour/src/graded.txt
"""

import functools
import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path

import numpy as np
import PyOpenColorIO as ocio

TOLERANCE = 2
ACES2 = "studio-config-v4.0.0_aces-v2.0_ocio-v2.5"
ACES1 = "studio-config-v2.2.0_aces-v1.3_ocio-v2.4"
DISPLAY = "sRGB - Display"
VIEWS = {
    "srgb": (ACES2, "Un-tone-mapped"),
    "aces2": (ACES2, "ACES 2.0 - SDR 100 nits (Rec.709)"),
    "aces1": (ACES1, "ACES 1.0 - SDR Video"),
}
LINEAR = {
    "linear_rec709": "Linear Rec.709 (sRGB)",
    "linear_p3": "Linear P3-D65",
    "linear_rec2020": "Linear Rec.2020",
    "acescg": "ACEScg",
    "aces2065_1": "ACES2065-1",
}
DISPLAY_REFERRED = {
    "srgb": "sRGB Encoded Rec.709 (sRGB)",
    "rec709": "Gamma 2.4 Encoded Rec.709",
}
LOG = {
    "acescct": "ACEScct",
    "acescc": "ACEScc",
    "cineon": "Cineon",
    "logc3": "ARRI LogC3 (EI800)",
    "logc4": "ARRI LogC4",
    "slog3": "S-Log3 S-Gamut3",
    "slog3_cine": "S-Log3 S-Gamut3.Cine",
    "vlog": "V-Log V-Gamut",
    "log3g10": "Log3G10 REDWideGamutRGB",
}
SPACES = LINEAR | DISPLAY_REFERRED | LOG
SLOPE, OFFSET, POWER, SATURATION = [1.15, 0.95, 0.85], [-0.04, 0.01, 0.05], [1.1, 0.95, 1.2], 1.25
GRADE = {"ASC_SOP": " ".join(map(str, SLOPE + OFFSET + POWER)), "ASC_SAT": str(SATURATION)}


@functools.cache
def load_config(name):
    """A built-in config, plus Cineon, which those configs lack."""
    config = ocio.Config.CreateFromBuiltinConfig(name)
    black = 10 ** ((95 - 685) / 300)
    curve = ocio.LogAffineTransform(
        logSideSlope=[300 / 1023] * 3,
        logSideOffset=[685 / 1023] * 3,
        linSideSlope=[1 - black] * 3,
        linSideOffset=[black] * 3,
        direction=ocio.TRANSFORM_DIR_INVERSE,
    )
    curve.setBase(10)
    gamut = ocio.ColorSpaceTransform(LINEAR["linear_rec709"], "ACES2065-1")
    config.addColorSpace(ocio.ColorSpace(name="Cineon", toReference=ocio.GroupTransform([curve, gamut])))
    return config


def apply(processor, pixels):
    pixels = np.array(pixels, np.float32, order="C")
    # The default optimisation approximates logarithms and powers.
    processor.getOptimizedCPUProcessor(ocio.OPTIMIZATION_NONE).applyRGB(pixels)
    return pixels


def to_codes(pixels):
    return np.rint(np.clip(pixels, 0, 1) * 255).astype(int)


def reference(space, view, pixels):
    config, name = VIEWS["srgb" if space in DISPLAY_REFERRED else view]
    processor = load_config(config).getProcessor(SPACES[space], DISPLAY, name, ocio.TRANSFORM_DIR_FORWARD)
    codes = to_codes(apply(processor, pixels))
    # OCIO's ACES 2.0 turns rare, isolated values at the edge of white into black. Use a neighbour.
    black = np.flatnonzero(codes.max(1) == 0)
    if len(black):
        neighbours = to_codes(apply(processor, pixels[black].astype(np.float32) * 1.001))
        is_white = neighbours.min(1) >= 250
        codes[black[is_white]] = neighbours[is_white]
        for pixel in pixels[black[is_white]]:
            print(
                f"{space} {view}: OCIO gives black for {pixel}; using its white neighbour.",
                file=sys.stderr,
            )
    return codes


def grade_space(space):
    return "acescct" if space in LINEAR else space


def graded(space, working, pixels):
    """Converts pixels to the colour space `working`, and applies the grade there."""
    cdl = ocio.CDLTransform(slope=SLOPE, offset=OFFSET, power=POWER, sat=SATURATION)
    group = ocio.GroupTransform([ocio.ColorSpaceTransform(SPACES[space], SPACES[working]), cdl])
    return apply(load_config(ACES2).getProcessor(group), pixels)


def graded_reference(space, view, pixels):
    working = grade_space(space)
    return reference(working, view, graded(space, working, pixels))


def real_colours(kinds):
    return np.concatenate([kinds[kind] for kind in ("grey", "natural", "saturated")])


def samples(space, count):
    """Returns `count` pixels of each kind."""
    random = np.random.default_rng(1)

    def stops(low, high, channels=1):
        return 0.18 * 2 ** random.uniform(low, high, (count, channels))

    def from_rec709(pixels):
        return apply(
            load_config(ACES2).getProcessor(LINEAR["linear_rec709"], SPACES[space]),
            pixels,
        )

    kinds = {
        "grey": from_rec709(stops(-10, 10) * np.ones(3)),
        "natural": from_rec709(stops(-6, 4) * random.uniform(0.05, 1, (count, 3))),
        "saturated": from_rec709(stops(-4, 8) * random.random((count, 3)) * (random.random((count, 3)) < 0.6)),
    }
    if space in LINEAR:
        kinds["bright"] = stops(0, 14, 3)
        kinds["outside"] = stops(-6, 8) * random.uniform(-0.3, 1, (count, 3))
    else:
        kinds["bright"] = random.uniform(0.5, 1, (count, 3))
        kinds["outside"] = random.uniform(0 if space in DISPLAY_REFERRED else -0.05, 1.05, (count, 3))
    return kinds


def formats(space, pixels):
    """Yields each sample format's name, its samples, and their values."""
    yield "f32", pixels.astype("<f4"), pixels
    yield "f16", pixels.astype("<f2"), pixels.astype("<f2")
    if space not in LINEAR:
        codes = np.rint(np.clip(pixels, 0, 1) * 1023)
        yield "10", codes.astype("<u2"), codes / 1023


def convert(program, space, view, sample_format, data, lut=b"", variables=None):
    command = [program, space, view, sample_format]
    env = os.environ | (variables or {})
    output = subprocess.run(command, input=lut + data.T.tobytes(), stdout=subprocess.PIPE, check=True, env=env).stdout
    return np.frombuffer(output, np.uint8).reshape(-1, 3).astype(int)


def view_errors(program, space, view, kinds):
    pixels = np.concatenate(list(kinds.values()))
    for name, data, values in formats(space, pixels):
        yield convert(program, space, view, name, data) - reference(space, view, values)


def largest_graded_error(program, space, kinds):
    pixels = real_colours(kinds).astype("<f4")
    found = [convert(program, space, view, "f32", pixels, variables=GRADE) for view in VIEWS]
    return np.abs(np.stack(found) - [graded_reference(space, view, pixels) for view in VIEWS]).max()


def lut_errors(program, space, kinds):
    """Applies a LUT with crosstalk that expects this colour space, to such pixels and to ACEScg."""
    grid = np.stack(np.meshgrid(*[np.linspace(0, 1, 33)] * 3, indexing="ij")[::-1], -1).reshape(-1, 3)
    table = np.rint(65535 * (0.5 - 0.5 * np.cos(np.pi * grid * (0.7 + 0.3 * np.roll(grid, 1, 1))))).astype("<u2")
    with tempfile.NamedTemporaryFile("w", suffix=".cube") as file:
        np.savetxt(file, table / 65535, "%.6f", header="LUT_3D_SIZE 33", comments="")
        file.flush()
        lut = ocio.FileTransform(file.name, interpolation=ocio.INTERP_TETRAHEDRAL)
        count = len(kinds["grey"])
        for source, pixels in ((space, kinds), ("acescg", samples("acescg", count))):
            pixels = np.concatenate(list(pixels.values())).astype("<f4")
            group = ocio.GroupTransform([ocio.ColorSpaceTransform(SPACES[source], SPACES[space]), lut])
            expected = to_codes(apply(load_config(ACES2).getProcessor(group), pixels))
            yield (
                convert(
                    program,
                    source,
                    f"lut:{'0' * 64}:{space}",
                    "f32",
                    pixels,
                    table.tobytes(),
                )
                - expected
            )


def compare(program, count):
    """Prints the differences in 8-bit code values. A pixel counts with its worst channel."""
    worst = 0
    for space in SPACES:
        kinds = samples(space, count)
        results = {view: view_errors(program, space, view, kinds) for view in VIEWS}
        results["lut"] = lut_errors(program, space, kinds)
        for view, errors in results.items():
            errors = np.abs(np.stack(list(errors))).max(2).reshape(-1, len(kinds), count)
            maxima = "  ".join(f"{kind} {error}" for kind, error in zip(kinds, errors.max((0, 2)), strict=False))
            print(
                f"{space:15}{view:6} {maxima}  max {errors.max()}  mean {errors.mean():.3f}",
                f" above 1: {(errors > 1).sum()} of {errors.size}",
                flush=True,
            )
            worst = max(worst, errors.max())
        error = largest_graded_error(program, space, kinds)
        print(f"{space:15}graded max {error}", flush=True)
        worst = max(worst, error)
    if worst > TOLERANCE:
        sys.exit(f"The largest difference is {worst} of 255; at most {TOLERANCE} is allowed.")


def bake(program, reader):
    """Bakes a view as the guide does, reads the file as an upload does, and applies it with and without a grade."""
    config, view = VIEWS["aces2"]
    kinds = samples("acescg", 1000)
    pixels = real_colours(kinds).astype("<f4")
    with tempfile.NamedTemporaryFile(suffix=".cube") as file:
        options = ["--iconfig", f"ocio://{config}", "--inputspace", "ACEScct", "--displayview", DISPLAY, view]
        options += ["--format", "resolve_cube", "--cubesize", "65", file.name]
        subprocess.run([Path(sys.executable).with_name("ociobakelut"), *options], check=True)
        lut = json.loads(subprocess.run([reader, "look", file.name], stdout=subprocess.PIPE, check=True).stdout)
        baked = load_config(config).getProcessor(ocio.FileTransform(file.name, interpolation=ocio.INTERP_TETRAHEDRAL))
    table, size = np.array(lut["table"], "<u2").tobytes(), {"LUT_SIZE": str(lut["size"])}
    plain, with_grade = (
        convert(program, "acescg", f"lut:{'0' * 64}", "f32", pixels, table, size | grade) for grade in ({}, GRADE)
    )
    # Any LUT is less exact for saturated colours, so only the others are compared with the view itself.
    unsaturated = len(kinds["grey"]) + len(kinds["natural"])
    errors = {
        "the view": (plain - reference("acescg", "aces2", pixels))[:unsaturated],
        "the graded LUT": with_grade - to_codes(apply(baked, graded("acescg", "acescct", pixels))),
    }
    for name, error in errors.items():
        print(f"The baked LUT differs from {name} in OpenColorIO by at most {np.abs(error).max()} of 255.")
        if np.abs(error).max() > TOLERANCE:
            sys.exit(f"At most {TOLERANCE} is allowed.")


def filter_with_lut(cube: str) -> None:
    lut = ocio.FileTransform(cube, interpolation=ocio.INTERP_TETRAHEDRAL)
    rgb = np.frombuffer(sys.stdin.buffer.read(), "<f4").reshape(3, -1)[[2, 0, 1]]
    result = apply(load_config(ACES2).getProcessor(lut), rgb.T)
    sys.stdout.buffer.write(result.T[[1, 2, 0]].tobytes())


def print_table():
    print(f"# Generated by `tests/support/python/colour_reference.py table` with OpenColorIO {ocio.__version__}.")
    print(f"# Colour space, red, green and blue as half floats, then the results of the views {', '.join(VIEWS)}.")
    for space in SPACES:
        pixels = np.concatenate(list(samples(space, 3).values())).astype(np.float16)
        results = [reference(space, view, pixels) for view in VIEWS]
        print_rows(space, pixels, results)


def print_graded_table():
    print(f"# Generated by `tests/support/python/colour_reference.py graded` with OpenColorIO {ocio.__version__}.")
    print("# Like reference.txt, with a grade, and with a LUT for the default input and for LogC3 as further views.")
    for space in SPACES:
        pixels = real_colours(samples(space, 1)).astype(np.float16)
        results = [graded_reference(space, view, pixels) for view in VIEWS]
        # The test's LUT returns the smallest channel.
        for working in (grade_space(space), "logc3"):
            results.append(to_codes(graded(space, working, pixels).min(1, keepdims=True).repeat(3, 1)))
        print_rows(space, pixels, results)


def print_rows(space, pixels, results):
    for pixel, *codes in zip(pixels.view(np.uint16), *results, strict=False):
        print(space, *(f"{bits:04x}" for bits in pixel), *(bytes(list(rgb)).hex() for rgb in codes))


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["table"]:
            print_table()
        case ["graded"]:
            print_graded_table()
        case ["lut", cube]:
            filter_with_lut(cube)
        case ["bake", program, reader]:
            bake(program, reader)
        case ["compare", program, *count]:
            compare(program, int(count[0]) if count else 5000)
        case _:
            sys.exit(__doc__)
