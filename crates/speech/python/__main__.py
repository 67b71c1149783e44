"""Recognises a WAV file with faster-whisper, and writes the same JSON as whisper-cli.

The node writes this folder for each run, and starts it in the sandbox. Without a model, it only loads the libraries.
"""

import argparse
import sys
from pathlib import Path

import packages


def main() -> None:
    parser = argparse.ArgumentParser(allow_abbrev=False)
    parser.add_argument("--packages", type=Path, required=True)
    parser.add_argument("--model", type=Path)
    parser.add_argument("--alignment", help="whisper.cpp's name for the model's alignment heads")
    parser.add_argument("--file", type=Path)
    parser.add_argument("--layout", type=Path)
    parser.add_argument("--output", type=Path)
    parser.add_argument("--threads", type=int, default=1)
    parser.add_argument("--language")
    parser.add_argument("--gpu", action="store_true")
    args = parser.parse_args()

    packages.activate(args.packages, args.gpu)
    import recognise

    if args.model:
        model = recognise.load(args.model, args.alignment, args.output.parent, args.threads, args.gpu)
        print(f"faster-whisper: using {model.model.device.upper()} backend", file=sys.stderr)
        recognise.transcribe(model, args.file, args.layout, args.language, args.output)


main()
