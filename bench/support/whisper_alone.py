"""Runs faster-whisper on a whole file, with its own windows.

whisper_alone.py ENGINE FOLDER convert MODEL.ggml NAME   converts a model such as `tiny` into FOLDER
whisper_alone.py ENGINE FOLDER transcribe WAV THREADS    prints the text and this process's CPU time as JSON
"""

import json
import sys
import time
from pathlib import Path


def main(engine: str, folder: str, action: str, file: str, option: str) -> None:
    sys.path.append(str(Path(__file__).parents[2] / "crates/speech/python"))
    import packages

    packages.activate(Path(engine) / "packages", uses_gpu=False)
    import ggml
    import recognise
    from faster_whisper import WhisperModel

    if action == "convert":
        ggml.convert(Path(file), option.replace("-", "."), Path(folder))
        return

    model = WhisperModel(folder, "cpu", compute_type="int8", cpu_threads=int(option))
    segments, _ = model.transcribe(
        recognise.read_wav(Path(file)),
        "en",
        word_timestamps=True,
        condition_on_previous_text=False,
        suppress_tokens=recognise.suppressed_tokens(model),
    )
    text = "".join(segment.text for segment in segments)
    print(json.dumps({"text": text, "cpu": time.process_time()}))


main(*sys.argv[1:])
