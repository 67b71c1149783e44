// Imports chosen or dropped subtitle files into a video.

import type { QueryClient } from "@tanstack/react-query";
import { messageOf } from "../lib/errors";
import { notify } from "../ui/notify";
import { importTranscript, refreshTranscripts } from "./api";
import { TRANSCRIPT as T } from "./strings";

export async function importFiles(
  client: QueryClient,
  video: string,
  files: readonly File[],
  onImported: (transcript: string) => void,
) {
  for (const file of files) {
    try {
      const { id } = await importTranscript(video, file);
      await refreshTranscripts(client, video);
      onImported(id);
      notify(T.imported(file.name));
    } catch (error) {
      notify(messageOf(error), { tone: "bad" });
    }
  }
}

export function chooseFiles(onChoose: (files: File[]) => void) {
  const picker = document.createElement("input");
  picker.type = "file";
  picker.accept = ".srt,.vtt";
  picker.multiple = true;
  picker.onchange = () => onChoose([...(picker.files ?? [])]);
  picker.click();
}
