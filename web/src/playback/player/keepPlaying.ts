// Whether the next video that opens plays at once, because this one was playing.

let isPlaying = false;

/** Called when one video is replaced by another. */
export function keepPlaying() {
  const video = document.querySelector("video");
  isPlaying = video !== null && !video.paused;
}

/** True once after `keepPlaying`, if it found a playing video. */
export function takeKeepPlaying(): boolean {
  const was = isPlaying;
  isPlaying = false;
  return was;
}
