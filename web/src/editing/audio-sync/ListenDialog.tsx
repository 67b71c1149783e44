// A dialog that plays a video with a recording that was found for it.

import type { SyncedSound } from "../../api/types";
import { AUDIO_SYNC as S } from "./strings";
import { Dialog } from "../../ui/dialogs/Dialog";
import { Doubt } from "./UncertainMatch";

interface ListenDialogProps {
  item: SyncedSound;
  onAnswer: (isRight: boolean) => void;
  onClose: () => void;
}

export default function ListenDialog({ item, onAnswer, onClose }: ListenDialogProps) {
  return (
    <Dialog title={S.listen} wide onClose={onClose}>
      <Doubt item={item} isListening isFocused onListen={() => undefined} onAnswer={onAnswer} />
    </Dialog>
  );
}
