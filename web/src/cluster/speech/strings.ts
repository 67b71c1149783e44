// Texts about setting up speech recognition.

import { texts } from "../../i18n/language";

export const SPEECH = texts("SPEECH", {
  title: "Speech recognition",
  engines: (total: number) => `Running nodes and workers with the speech engine: ${total}`,
  noEngine:
    "No running node has the speech engine, so transcriptions stay queued. To install it, run this on a node:",
  current: (name: string, size: string) => `Current model: ${name} (${size})`,
  noModel: "Choose a model to enable transcription.",
  model: "Speech model",
  modelHint:
    "The node downloads it from Hugging Face. Larger models are more accurate, but slower. Existing transcripts don’t change.",
  auto: (model: string) => `Automatic (${model})`,
  enable: "Enable transcription",
  replace: "Replace model",
  cancel: "Cancel download",
  downloading: (model: string) => `Downloading ${model}…`,
  converting: (model: string) => `Converting ${model}…`,
  storing: (model: string) => `Storing ${model}…`,
  interrupted: "The node no longer reports the download. If it has restarted, start the download again.",
  rules: "Transcribe new videos in",
  library: "Library",
} as const);
