"""The peer of the audio sync row: finds each video's recording by its envelope, and then the offset by its samples."""

import sys

import numpy as np
from numpy.typing import NDArray

Signal = NDArray[np.float32]
RATE = 8000


def correlate(recording: Signal, video: Signal) -> Signal:
    size = 1 << (len(recording) + len(video)).bit_length()
    return np.fft.irfft(np.fft.rfft(recording, size) * np.fft.rfft(video, size).conj())


def envelope(samples: Signal) -> Signal:
    levels = np.abs(samples[: len(samples) // 80 * 80]).reshape(-1, 80).mean(axis=1)
    return (levels - levels.mean()) / levels.std()


numbers = range(1, int(sys.argv[1]) + 1)
recordings = {number: np.fromfile(f"audio{number}.raw", np.float32) for number in numbers}
envelopes = {number: envelope(samples) for number, samples in recordings.items()}
for number in numbers:
    video = np.fromfile(f"video{number}.raw", np.float32)
    levels = envelope(video)
    _, best = max((correlate(other, levels).max(), key) for key, other in envelopes.items())
    offset = correlate(recordings[best], video).argmax() / RATE
    assert (best, round(offset, 2)) == (number, 2.5)
