// Timecodes at the frame rate of the pull test and the features benchmark.

export const FPS = 25;

/** The frames since midnight. */
export function parseTimecode(text) {
  const [hours, minutes, seconds, frames] = text.split(":").map(Number);
  return ((hours * 60 + minutes) * 60 + seconds) * FPS + frames;
}

export function formatTimecode(frame) {
  const seconds = Math.floor(frame / FPS);
  const fields = [Math.floor(seconds / 3600), Math.floor(seconds / 60) % 60, seconds % 60, frame % FPS];
  return fields.map((field) => String(field).padStart(2, "0")).join(":");
}
