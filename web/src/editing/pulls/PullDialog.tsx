// The dialog of a pull: first its options and plan, then its progress and download.

import "./pulls.css";
import { useState } from "react";
import type { NewPull } from "../../api/types";
import { Dialog } from "../../ui/dialogs/Dialog";
import type { PullSource } from "./api";
import type { PullOptions } from "./options";
import type { Origin } from "./origin";
import { PullForm } from "./PullForm";
import { PullProgress } from "./PullProgress";
import { PULL } from "./strings";
import { usePlan } from "./usePlan";

export interface PullDialogProps extends Origin {
  /** Names the dialog and the ZIP. */
  name: string;
  /** One of the videos, for which the node lists the presets that a pull can use. */
  video: string;
  /** The initial handles, in frames; `null` for whole videos, which can't have any. */
  handles: number | null;
  loadSource: () => Promise<PullSource>;
  onClose: () => void;
}

export default function PullDialog({
  name,
  video,
  handles,
  loadSource,
  onClose,
  ...origin
}: PullDialogProps) {
  const [options, setOptions] = useState<PullOptions>({
    handles: String(handles ?? 0),
    format: "original",
    template: "",
  });
  const [started, setStarted] = useState<NewPull | null>(null);
  const plan = usePlan(loadSource, options);
  return (
    <Dialog title={PULL.title(name)} onClose={onClose} wide>
      {started ? (
        <PullProgress
          request={started}
          name={name}
          origin={origin}
          onBack={() => setStarted(null)}
          onClose={onClose}
        />
      ) : (
        <PullForm
          video={video}
          origin={origin}
          hasHandles={handles !== null}
          options={options}
          plan={plan}
          onOptions={setOptions}
          onStart={setStarted}
          onClose={onClose}
        />
      )}
    </Dialog>
  );
}
