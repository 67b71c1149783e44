// Lets administrators choose the speech model, and the projects whose new videos are transcribed.

import { useEffect, useRef, useState } from "react";
import { useQuery, useQueryClient } from "@tanstack/react-query";
import { useProjects } from "../../access/api";
import { request } from "../../api/client";
import type { Body } from "../../api/types";
import { useChange } from "../../api/useChange";
import { bytes, quoteCommands } from "../../lib/format";
import { setSpeechRule, useSpeechSetup } from "../../transcript/api";
import { Choice, Choices, Field } from "../../ui/Field";
import { Section } from "../../ui/PageHeader";
import { ProgressBar } from "../../ui/ProgressBar";
import { Select } from "../../ui/Select";
import { Snippet } from "../../ui/Snippet";
import { SPEECH as S } from "./strings";

const DOWNLOAD = "/speech/download";
const PROGRESS_POLL_MS = 1000;
const SETUP_POLL_MS = 5000;
/** The default project, which isn't listed until the first user exists. */
const LIBRARY = "00000000-0000-0000-0000-000000000000";

const isRunning = (state?: string) =>
  state === "downloading" || state === "converting" || state === "storing";

export function SpeechSettings() {
  const setup = useSpeechSetup(SETUP_POLL_MS).data;
  const card = useRef<HTMLDivElement>(null);
  const isLoaded = setup !== undefined;
  useEffect(() => {
    if (isLoaded && location.hash === "#speech") card.current?.scrollIntoView({ block: "center" });
  }, [isLoaded]);
  if (!setup) return null;

  const { nodes, model, rules } = setup;
  return (
    <Section title={S.title}>
      <div className="settings-card" ref={card}>
        <div className="form-stack">
          <p>{nodes.length > 0 ? S.engines(nodes.length) : S.noEngine}</p>
          {nodes.length === 0 && <Snippet text="sudo reelmesh transcripts setup --engine-only" />}
          <p className="break">{model ? S.current(model.name, bytes(model.size_bytes)) : S.noModel}</p>
          <ModelDownload current={model?.name} />
          {model && <Rules enabled={rules.map(({ project }) => project)} />}
        </div>
      </div>
    </Section>
  );
}

function ModelDownload({ current }: { current: string | undefined }) {
  const client = useQueryClient();
  const { busy, run } = useChange();
  const [model, setModel] = useState("auto");
  /** The model that this page has requested, to notice if the node forgets the download. */
  const [requested, setRequested] = useState<string | null>(null);
  const { data, refetch } = useQuery({
    queryKey: ["speech-download"],
    queryFn: ({ signal }) => request<Body<"SpeechDownloads">>("GET", DOWNLOAD, { signal }),
    staleTime: 0,
    refetchInterval: ({ state }) => (isRunning(state.data?.latest?.state) ? PROGRESS_POLL_MS : SETUP_POLL_MS),
  });
  const state = data?.latest?.state;
  useEffect(() => {
    if (state === "done") void client.invalidateQueries({ queryKey: ["speech"] });
  }, [client, state]);
  if (!data) return null;

  const { choices, latest } = data;
  const isActive = isRunning(state);
  const isLost = requested !== null && !latest && current !== `whisper-${requested}`;
  const problem = isLost ? S.interrupted : latest?.error;
  const start = async () => {
    const started = await request<Body<"SpeechDownload">>("POST", DOWNLOAD, { body: { model } });
    await refetch();
    setRequested(started.model);
  };
  const cancel = async () => {
    setRequested(null);
    await request("DELETE", DOWNLOAD);
    await refetch();
  };
  return (
    <>
      <Field label={S.model} hint={S.modelHint}>
        <Select value={model} disabled={isActive} onChange={(event) => setModel(event.currentTarget.value)}>
          {choices.map((choice) => (
            <option key={choice.name} value={choice.name}>
              {choice.name === "auto" ? S.auto(choice.model) : choice.name} · {bytes(choice.size_bytes)}
            </option>
          ))}
        </Select>
      </Field>
      {latest && isActive && (
        <>
          <p role="status">{S[state](latest.model)}</p>
          <ProgressBar
            label={S.downloading(latest.model)}
            permille={latest.size_bytes > 0 ? (1000 * latest.done_bytes) / latest.size_bytes : 0}
          />
        </>
      )}
      {problem && (
        <p className="bad break" role="alert">
          {quoteCommands(problem)}
        </p>
      )}
      <div>
        <button
          className="button"
          type="button"
          disabled={busy || state === "storing"}
          onClick={() => void run(isActive ? cancel : start)}
        >
          {isActive ? S.cancel : current ? S.replace : S.enable}
        </button>
      </div>
    </>
  );
}

function Rules({ enabled }: { enabled: readonly string[] }) {
  const client = useQueryClient();
  const { busy, run } = useChange();
  const listed = useProjects().data?.items;
  if (!listed) return null;

  const projects =
    listed.length > 0 ? listed.filter(({ is_closed }) => !is_closed) : [{ id: LIBRARY, name: S.library }];
  const toggle = (project: string) =>
    setSpeechRule(project, enabled.includes(project) ? null : { language: null }).finally(() =>
      client.invalidateQueries({ queryKey: ["speech"] }),
    );
  return (
    <Choices label={S.rules}>
      {projects.map(({ id, name }) => (
        <Choice
          key={id}
          label={name}
          checked={enabled.includes(id)}
          disabled={busy}
          onChange={() => void run(() => toggle(id))}
        />
      ))}
    </Choices>
  );
}
