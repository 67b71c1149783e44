// Shows a still on the guest page, instead of the player.

import { useLayoutEffect, useRef, useState, type ReactNode } from "react";
import type { Thumbnail } from "../../api/types";
import { useFullscreen, useKeys } from "../../playback/player/hooks";
import { StillControls } from "../../playback/still/StillControls";
import { StillImage } from "../../playback/still/StillImage";
import { StillView } from "../../playback/still/StillView";
import { useZoom } from "../../playback/still/useZoom";
import { Drawings } from "../../review/drawings/Drawings";
import { W } from "../i18n";
import type { ReviewNote } from "../types";
import type { PlayerOptions } from "./usePlayer";
import { Watermark } from "./Watermark";

interface StillProps extends Pick<PlayerOptions, "film" | "handle"> {
  /** The path of the review link. */
  link: string;
  image: Thumbnail;
  notes: readonly ReviewNote[];
  /** The drawing area and its tools, while the guest draws. */
  board: { layer: ReactNode; tools: ReactNode } | null;
  onComment: () => void;
  onViewed: () => void;
}

const nothing = () => undefined;

export function Still({ link, film, image, handle, notes, board, onComment, onViewed }: StillProps) {
  const { id, title, aspect, look } = film;
  const root = useRef<HTMLDivElement>(null);
  const zoom = useZoom(image);
  const fullscreen = useFullscreen(root);
  const [showsDrawings, setShowsDrawings] = useState(true);
  const [appliesLut, setAppliesLut] = useState(true);
  const drawn = notes.filter(({ strokes }) => strokes.length > 0);
  const load = () => import("../stills").then(({ showStillOf }) => showStillOf(link, id));

  // A live review needs the handle to announce what the presenter is showing.
  useLayoutEffect(() => {
    const show = () => setShowsDrawings(true);
    handle.set({
      film: id,
      element: null,
      frame: () => 0,
      seek: nothing,
      play: nothing,
      pause: nothing,
      show,
    });
  }, [handle, id]);
  useKeys((action) => {
    if (action.kind === "zoom") zoom.set(action.by > 0);
    else if (action.kind === "fullscreen") fullscreen.toggle();
    else if (action.kind === "look") setAppliesLut(!appliesLut);
    else if (action.kind === "marker") onComment();
  }, nothing);

  return (
    <section
      ref={root}
      className={`player surround${fullscreen.on ? " player-full" : ""}`}
      aria-label={title}
      tabIndex={-1}
    >
      <div className="picture" style={{ "--aspect": `${aspect.width / aspect.height}` } as object}>
        <StillView zoom={zoom} label={W.still.image}>
          <StillImage
            name={title}
            thumbnails={film.thumbnails}
            lut={look && appliesLut ? { look: look.look, load } : null}
            onLoad={onViewed}
          />
          {board
            ? board.layer
            : showsDrawings &&
              drawn.map((note) => (
                <Drawings
                  key={note.id}
                  strokes={note.strokes}
                  aspect={aspect}
                  label={note.is_mine ? W.ownDrawing : W.drawingBy(note.author)}
                />
              ))}
        </StillView>
        <Watermark {...film} />
      </div>
      {board ? (
        board.tools
      ) : (
        <StillControls
          words={{ ...W.still, lut: W.lut, fullscreen: W.fullscreen }}
          zoom={zoom}
          image={image}
          original={aspect}
          drawings={
            drawn.length > 0 ? { on: showsDrawings, toggle: () => setShowsDrawings(!showsDrawings) } : null
          }
          lut={look && { on: appliesLut, toggle: () => setAppliesLut(!appliesLut) }}
          fullscreen={fullscreen}
        />
      )}
    </section>
  );
}
