// The toolbar for the selected videos.

import type { Video } from "../../api/types";
import { useActions } from "../actions/useActions";
import { SELECTION } from "./strings";
import { Toolbar } from "./Toolbar";

interface SelectionBarProps {
  videos: readonly Video[];
  total: number;
  /** The rest of the list is being loaded, to be selected too. */
  isLoadingAll: boolean;
  onAll: () => void;
  onClear: () => void;
  onDelete: (ids: readonly string[]) => void;
}

export default function SelectionBar(props: SelectionBarProps) {
  const { videos, total, isLoadingAll, onAll, onClear, onDelete } = props;
  const { actions, dialogs, isBusy } = useActions(videos, onDelete);
  return (
    <Toolbar
      count={videos.length}
      total={total}
      actions={actions}
      isBusy={isBusy}
      isLoadingAll={isLoadingAll}
      loadingText={SELECTION.loading}
      onAll={onAll}
      onClear={onClear}
    >
      {dialogs}
    </Toolbar>
  );
}
