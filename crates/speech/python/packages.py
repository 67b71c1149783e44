"""Makes the installed packages importable."""

import ctypes
import os
import sys
from pathlib import Path
from types import ModuleType

# faster-whisper imports these to decode media and to download models. The node does both, so they aren't installed.
UNUSED = ("av", "huggingface_hub")


def activate(folder: Path, uses_gpu: bool) -> None:
    # NumPy would start a thread for each core, which then spins.
    os.environ["OPENBLAS_NUM_THREADS"] = "1"
    os.environ["TOKENIZERS_PARALLELISM"] = "false"
    sys.path.append(str(folder))
    sys.modules.update({name: ModuleType(name) for name in UNUSED})

    # CTranslate2 opens cuBLAS by its name, which finds a library that is already loaded.
    if uses_gpu:
        for name in ("libcublasLt.so.12", "libcublas.so.12"):
            ctypes.CDLL(str(folder / "nvidia/cublas/lib" / name))
