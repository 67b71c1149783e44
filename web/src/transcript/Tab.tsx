// The Transcript tab of the video page: the choice of transcript, its status and its menu.

import "./transcript.css";
import { useState, type ReactNode } from "react";
import { useQueryClient } from "@tanstack/react-query";
import { ACCESS } from "../access/strings";
import type { Transcript } from "../api/types";
import { useChange } from "../api/useChange";
import { percent, quoteCommands } from "../lib/format";
import type { PanelProps } from "../playback/video-page/Panel";
import { waitingText } from "../render/waiting";
import { ActionMenu } from "../ui/menus/ActionMenu";
import { FormDialog } from "../ui/dialogs/FormDialog";
import { ProgressBar } from "../ui/ProgressBar";
import { Select } from "../ui/Select";
import { Failed } from "../ui/states";
import {
  cancelTranscription,
  downloadTranscript,
  removeTranscript,
  TRANSCRIPT_FORMATS,
  useTranscripts,
  useTranscriptText,
  videoPath,
} from "./api";
import { chooseFiles, importFiles } from "./importFiles";
import { LanguageDialog } from "./LanguageDialog";
import { ReplaceDialog } from "./ReplaceDialog";
import { SetupNote, TranscribeDialog } from "./Speech";
import { TRANSCRIPT as T } from "./strings";
import { languageName } from "./subtitles/languageName";
import { Text } from "./Text";

export interface TabProps extends PanelProps {
  label: (frame: number) => string;
}

export default function Tab(props: TabProps) {
  const { video, editor } = props;
  const client = useQueryClient();
  const query = useTranscripts(video.id);
  const { run } = useChange();
  const [dialog, setDialog] = useState<"transcribe" | "replace" | "language" | "remove" | null>(null);
  if (!query.data)
    return (
      query.error && <Failed what={T.loadFailed} error={query.error} onRetry={() => void query.refetch()} />
    );

  const all = query.data.items;
  // Without a choice, this is the transcript that exports and string-outs use.
  const shown =
    all.find(({ id }) => id === editor.transcript) ?? all.find((each) => each.is_default) ?? all[0];
  const speech = all.find((each) => each.is_automatic);
  const close = () => setDialog(null);
  const canTranscribe = video.audio_tracks.length > 0 || video.peaks_url !== null;
  const actions = [
    ...(canTranscribe
      ? [
          {
            key: "transcribe",
            name: speech ? T.transcribeAgain : T.transcribe,
            run: () => setDialog("transcribe"),
          },
        ]
      : []),
    {
      key: "import",
      name: T.import,
      run: () => chooseFiles((files) => void importFiles(client, video.id, files, editor.showTranscript)),
    },
    // An embedded track is part of the original.
    ...(shown && !shown.id.startsWith("track-")
      ? [{ key: "remove", name: T.remove, run: () => setDialog("remove") }]
      : []),
  ].filter(() => editor.can.edit);
  const edits = [
    { key: "replace", name: T.findAndReplace, run: () => setDialog("replace") },
    { key: "language", name: T.setLanguage, run: () => setDialog("language") },
  ].filter(() => editor.can.edit);
  const exports = (shown?.is_ready ? TRANSCRIPT_FORMATS : []).map((format) => ({
    key: format,
    name: T.exportAs(T.formats[format]),
    run: () =>
      void run(() => downloadTranscript(videoPath(video.id), format, { transcript: shown?.id ?? null })),
  }));
  const menu = (
    <ActionMenu label={T.more} text="" icon="dots" down items={[...edits, ...exports, ...actions]} />
  );
  const buttons = (
    <div className="transcript-actions">
      {actions.map(({ key, name, run }) => (
        <button key={key} className="button button-small" type="button" onClick={run}>
          {name}
        </button>
      ))}
    </div>
  );
  return (
    <section className="transcript" aria-label={T.title}>
      {shown && all.length > 1 && (
        <div className="transcript-row">
          <Select
            aria-label={T.title}
            value={shown.id}
            onChange={(event) => editor.showTranscript(event.currentTarget.value)}
          >
            {all.map(({ id, label, filename }) => (
              <option key={id} value={id}>
                {filename && filename !== label ? `${label} · ${filename}` : label}
              </option>
            ))}
          </Select>
        </div>
      )}
      {shown && <Status video={video.id} transcript={shown} canEdit={editor.can.edit} />}
      {shown?.is_ready ? (
        <Loaded key={shown.id} {...props} transcript={shown} menu={menu} buttons={buttons} />
      ) : (
        <div className="panel-scroll transcript-empty">
          {!shown && <p>{T.none}</p>}
          {!shown && editor.can.edit && canTranscribe && <p className="hint">{T.noneHint}</p>}
          {buttons}
          {!shown && editor.can.edit && canTranscribe && <SetupNote />}
        </div>
      )}
      {dialog === "transcribe" && (
        <TranscribeDialog
          video={video.id}
          isRepeat={Boolean(speech)}
          onStart={editor.showTranscript}
          onClose={close}
        />
      )}
      {dialog === "replace" && shown && <ReplaceDialog video={video.id} transcript={shown} onClose={close} />}
      {dialog === "language" && shown && (
        <LanguageDialog video={video.id} transcript={shown} onClose={close} />
      )}
      {dialog === "remove" && shown && (
        <FormDialog
          title={T.removeTitle(shown.filename ?? shown.label)}
          action={T.remove}
          refetch={["transcripts", "video"]}
          onSubmit={() => removeTranscript(video.id, shown.id)}
          onClose={close}
        >
          <p>{shown.replaced_files?.length ? T.removeNewestHint : T.removeHint}</p>
        </FormDialog>
      )}
    </section>
  );
}

function Status({ video, transcript, canEdit }: { video: string; transcript: Transcript; canEdit: boolean }) {
  const { progress_permille: progress, error, is_ready, is_automatic } = transcript;
  const { busy, run } = useChange("transcripts");
  const waiting = waitingText(transcript, Date.now());
  const note = is_ready ? is_automatic && T.automatic : T.notReady;
  // The engine reports no progress until it has loaded its model and transcribed the first 30 seconds.
  const hasProgress = progress !== null && progress >= 10;
  return (
    <div className="transcript-status">
      {progress !== null && (
        <div className="transcript-progress">
          <p className="numeric">
            {T.transcribing} {hasProgress && percent(progress)}
          </p>
          {canEdit && (
            <button
              className="button button-small"
              type="button"
              disabled={busy}
              onClick={() => void run(() => cancelTranscription(video, transcript))}
            >
              {ACCESS.cancel}
            </button>
          )}
        </div>
      )}
      {hasProgress && <ProgressBar permille={progress} label={T.transcribing} />}
      {waiting && <p className="hint">{waiting}</p>}
      {error && (
        <p className="bad" role="alert">
          {quoteCommands(error)}
        </p>
      )}
      {progress === null && !error && note && <p className="hint">{note}</p>}
    </div>
  );
}

interface LoadedProps extends TabProps {
  transcript: Transcript;
  menu: ReactNode;
  /** The editor's actions, for a transcript without text. */
  buttons: ReactNode;
}

function Loaded({ transcript, buttons, ...props }: LoadedProps) {
  const { video } = props;
  const query = useTranscriptText(video.id, transcript);
  const { data, error } = query;
  if (data?.cues.length && video.frame_rate) {
    const { language } = data.transcript;
    // The status already shows the error.
    const warnings = data.warnings.filter((warning) => warning !== transcript.error);
    return (
      <>
        {language && <p className="transcript-status hint">{T.languageIs(languageName(language))}</p>}
        {warnings.length > 0 && (
          <p className="transcript-status transcript-warning">{quoteCommands(warnings.join(" "))}</p>
        )}
        <Text {...props} id={transcript.id} language={language} cues={data.cues} rate={video.frame_rate} />
      </>
    );
  }
  return (
    (data || error) && (
      <div className="panel-scroll transcript-empty">
        {error ? (
          <Failed what={T.loadFailed} error={error} onRetry={() => void query.refetch()} />
        ) : (
          <p>{T.noSpeech}</p>
        )}
        {buttons}
      </div>
    )
  );
}
