// The rows of the export dialogs for the transcript of a video, a subclip or a string-out.

import { useState, type ReactNode } from "react";
import { encode } from "../api/client";
import type { Stringout } from "../api/types";
import { useWords } from "../editing/stringouts/transcript/useWords";
import { ExportRow } from "../editing/timeline-export/ExportRow";
import type { Editor } from "../playback/video-page/useEditor";
import { Select } from "../ui/Select";
import { downloadTranscript, TRANSCRIPT_FORMATS, useSubtitles, useTranscripts, videoPath } from "./api";
import { exportLanguages } from "./subtitles/exportLanguages";
import { languageName } from "./subtitles/languageName";
import { omissionWarning } from "./subtitles/omissionWarning";
import { TRANSCRIPT as T } from "./strings";

interface Callbacks {
  onDone: () => void;
  onError: (message: string) => void;
}

interface Source {
  name: string;
  path: string;
  query: Parameters<typeof downloadTranscript>[2];
  warning?: ReactNode;
}

export function VideoTranscriptRows({
  video,
  editor,
  ...rest
}: Callbacks & { video: string; editor: Editor }) {
  const ready = useTranscripts(video).data?.items.filter((each) => each.is_ready) ?? [];
  if (ready.length === 0) return null;
  const query = { transcript: ready.find(({ id }) => id === editor.transcript)?.id ?? null };
  const sources = [
    { name: T.wholeVideo, path: videoPath(video), query },
    ...editor.clips.map(({ id, name }) => ({ name, path: `/clips/${encode(id)}`, query })),
  ];
  return <Rows label={T.exportScope} sources={sources} {...rest} />;
}

export function StringoutTranscriptRows({ stringout, ...rest }: Callbacks & { stringout: Stringout }) {
  const { id, revision } = stringout;
  const tracks = useSubtitles({ of: "stringouts", id, revision });
  const sources = exportLanguages(tracks).map(({ label, language }) => ({
    name: label,
    path: `/stringouts/${encode(id)}`,
    query: { language },
    warning: <OmittedItems stringout={stringout} language={language ?? null} />,
  }));
  return <Rows label={T.language} sources={sources} {...rest} />;
}

function OmittedItems({ stringout, language }: { stringout: Stringout; language: string | null }) {
  const { data, isPlaceholderData } = useWords(stringout, language);
  const name = language && language !== "mul" ? languageName(language) : null;
  return (
    <p className="warn export-warning" aria-live="polite">
      {data && !isPlaceholderData && omissionWarning(stringout.items, data, name)}
    </p>
  );
}

function Rows({
  label,
  sources,
  onDone,
  onError,
}: Callbacks & { label: string; sources: readonly Source[] }) {
  const [index, setIndex] = useState(0);
  const source = sources[index] ?? sources[0];
  if (!source) return null;
  return (
    <>
      <ExportRow name={T.title}>
        {TRANSCRIPT_FORMATS.map((format) => (
          <button
            key={format}
            className="button button-small"
            type="button"
            onClick={() =>
              downloadTranscript(source.path, format, source.query).then(onDone, (error: Error) =>
                onError(error.message),
              )
            }
          >
            {T.formats[format]}
          </button>
        ))}
      </ExportRow>
      {sources.length > 1 && (
        <ExportRow name={label}>
          <Select
            aria-label={label}
            value={index}
            onChange={(event) => setIndex(event.currentTarget.selectedIndex)}
          >
            {sources.map(({ name, path, query }, value) => (
              <option key={`${path} ${query.language}`} value={value}>
                {name}
              </option>
            ))}
          </Select>
        </ExportRow>
      )}
      {source.warning}
    </>
  );
}
