// Shows the place in a video that its address names.

import { notify } from "../../ui/notify";
import type { Place } from "./deepLink";
import type { PlayerHandle } from "../player/Player";
import type { Editor } from "./useEditor";
import { LINKS } from "./strings";

/** Returns the frame of the place; `null` if it was deleted. */
export function openPlace(place: Place, editor: Editor, player: PlayerHandle | null): number | null {
  const show = (frame: number) => {
    player?.show(frame);
    return frame;
  };
  switch (place.kind) {
    case "frame":
      return show(place.frame);
    case "range":
      editor.setMarks({ in: place.in, out: place.out });
      return show(place.in);
    case "clip": {
      const clip = editor.clips.find(({ id }) => id === place.id);
      if (!clip) notify(LINKS.noClip);
      else {
        editor.choose(clip);
        editor.showTab("subclips");
      }
      return clip ? show(clip.in_frame) : null;
    }
    case "comment": {
      const marker = editor.markers.find(({ id }) => id === place.id);
      if (marker) editor.showComment(marker.id);
      else notify(LINKS.noComment);
      return marker ? show(marker.in_frame) : null;
    }
  }
}
