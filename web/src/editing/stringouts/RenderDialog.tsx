// Renders a string-out if necessary, and then downloads it or saves it as a video.

import { useLayoutEffect } from "react";
import { useMutation, useQueryClient } from "@tanstack/react-query";
import { at } from "../../api/endpoint";
import type { Stringout } from "../../api/types";
import { PLAYER } from "../../playback/strings";
import { VIDEO } from "../../playback/video-page/strings";
import { percent } from "../../lib/format";
import { Dialog } from "../../ui/Dialog";
import { DialogActions } from "../../ui/FormDialog";
import { notify } from "../../ui/notify";
import { ProgressBar } from "../../ui/ProgressBar";
import { Chip, JobChip } from "../../ui/StateChip";
import { STATUS_WORDS } from "../../ui/statusStrings";
import { cacheStringout, downloadUrl, renderStringout, saveAsVideo } from "./api";
import { STRINGOUTS as S } from "./strings";

interface RenderDialogProps {
  stringout: Stringout;
  purpose: "download" | "saveAsVideo";
  onClose: () => void;
}

export function RenderDialog({ stringout, purpose, onClose }: RenderDialogProps) {
  const { id, status } = stringout;
  const client = useQueryClient();
  const isReady = status === "ready";
  const step = useMutation({
    mutationFn: async (isRendered: boolean) => {
      if (!isRendered) return cacheStringout(client, await renderStringout(id));
      if (purpose === "download") {
        Object.assign(document.createElement("a"), { href: at(downloadUrl(id)), download: "" }).click();
      } else {
        const video = await saveAsVideo(id);
        notify(S.saved(video.filename), { link: { name: S.open, to: `/videos/${video.id}` } });
      }
    },
  });
  const next = () => step.mutate(isReady, { onSuccess: () => isReady && onClose() });
  // biome-ignore lint/correctness/useExhaustiveDependencies: runs when the dialog opens and when the file is ready.
  useLayoutEffect(next, [isReady]);
  const stopped =
    status === "failed"
      ? (stringout.error?.message ?? VIDEO.renderFailed)
      : status === "virtual" && S.changed;
  const problem = step.error?.message ?? (step.isSuccess && stopped);
  if (isReady && purpose === "download") return null;
  return (
    <Dialog title={S[purpose]} onClose={onClose}>
      {problem ? (
        <p className="bad" role="alert">
          {problem}
        </p>
      ) : (
        <>
          <p>{purpose === "download" ? S.downloadHint : S.saveHint}</p>
          <RenderChip stringout={stringout} />
          <ProgressBar permille={stringout.progress_permille} label={VIDEO.progress} />
          <p className="hint">{S.closeHint}</p>
        </>
      )}
      <DialogActions close={PLAYER.close} onClose={onClose}>
        {problem && (
          <button className="button button-primary" type="button" onClick={next}>
            {PLAYER.tryAgain}
          </button>
        )}
      </DialogActions>
    </Dialog>
  );
}

/** Shows nothing unless a render is in progress or has failed. */
export function RenderChip({ stringout: { status, progress_permille } }: { stringout: Stringout }) {
  if (status === "queued" || status === "failed")
    return <JobChip state={status === "queued" ? "waiting" : status} permille={0} />;
  if (status !== "rendering") return null;
  return (
    <Chip tone="busy" icon="progress">
      {STATUS_WORDS.rendering} <span className="numeric">{percent(progress_permille)}</span>
    </Chip>
  );
}
