// Shows a still on the video page, instead of the player.

import { useImperativeHandle, useRef, useState, type Ref } from "react";
import { at, useEndpoint } from "../../api/endpoint";
import type { Thumbnail, Video } from "../../api/types";
import { sharedLook } from "../../editing/luts/graded";
import { useVideo } from "../../library/useVideo";
import { loadStills } from "../../library/video-list/Poster";
import { NoteDrawings } from "../../review/drawings/CommentDrawings";
import { CompareBar, useCompareView } from "../../review/versions/CompareBar";
import { COMPARE, VERSIONS } from "../../review/versions/strings";
import { Icon } from "../../ui/Icon";
import { useFullscreen, useKeys } from "../player/hooks";
import type { PlayerHandle } from "../player/Player";
import { MARKS } from "../strings";
import { copyLink } from "../video-page/copyLink";
import type { Place } from "../video-page/deepLink";
import { useAddress } from "../video-page/useAddress";
import type { Editor } from "../video-page/useEditor";
import { StillControls } from "./StillControls";
import { StillImage } from "./StillImage";
import { FollowerView, StillView } from "./StillView";
import { STILL } from "./strings";
import { useZoom, type Zoom } from "./useZoom";

interface StillProps {
  handle: Ref<PlayerHandle>;
  video: Video;
  image: Thumbnail;
  editor: Editor;
  onOpen: (place: Place) => number | null;
}

const lookOf = ({ look }: Video) => (sharedLook(look) === "off" ? null : sharedLook(look));
const nothing = () => undefined;

export default function Still({ handle, video, image, editor, onOpen }: StillProps) {
  const { compared, drawing, markers, isLoaded: hasComments } = editor;
  const root = useRef<HTMLDivElement>(null);
  const zoom = useZoom(image);
  const fullscreen = useFullscreen(root);
  const [showsDrawings, setShowsDrawings] = useState(true);
  const [appliesLut, setAppliesLut] = useState(true);
  const original = { width: video.width ?? image.width, height: video.height ?? image.height };

  useImperativeHandle(handle, () => ({
    play: nothing,
    pause: nothing,
    show: () => {
      setShowsDrawings(true);
      root.current?.scrollIntoView({ block: "nearest" });
    },
    focus: () => root.current?.focus({ preventScroll: true }),
  }));
  useAddress({ video: video.id, frames: 1, frame: 0, paused: true, open: onOpen, compared, hasComments });
  useKeys((action) => {
    if (action.kind === "zoom") zoom.set(action.by > 0);
    else if (action.kind === "fullscreen") fullscreen.toggle();
    else if (action.kind === "look") setAppliesLut(!appliesLut);
    else if (action.kind === "link") void copyLink(video.id, null);
    else if (action.kind === "stringout") editor.addToStringout?.(null, action.choose);
    else if (action.kind === "marker") {
      if (fullscreen.on) fullscreen.toggle();
      editor.write("comments");
    }
  }, nothing);

  return (
    <section
      ref={root}
      className={`player surround${fullscreen.on ? " player-full" : ""}`}
      aria-label={video.filename}
      tabIndex={-1}
    >
      <div className="player-stage">
        <StillView zoom={zoom} label={STILL.image}>
          <ImageOf video={video} appliesLut={appliesLut} />
          {(showsDrawings || drawing.range) && (
            <NoteDrawings editor={editor} frame={0} paused aspect={original} />
          )}
        </StillView>
        {compared && (
          <OtherVersion
            here={video}
            id={compared}
            zoom={zoom}
            appliesLut={appliesLut}
            onChoose={editor.compare}
          />
        )}
      </div>
      <StillControls
        words={STILL}
        zoom={zoom}
        image={image}
        original={original}
        drawings={
          markers.some(({ strokes }) => strokes.length > 0)
            ? { on: showsDrawings, toggle: () => setShowsDrawings(!showsDrawings) }
            : null
        }
        lut={lookOf(video) ? { on: appliesLut, toggle: () => setAppliesLut(!appliesLut) } : null}
        fullscreen={fullscreen}
      >
        {editor.addToStringout && (
          <button
            className="control"
            type="button"
            aria-label={MARKS.stringout}
            title={`${MARKS.stringout} (R)`}
            onClick={() => editor.addToStringout?.(null, true)}
          >
            <Icon name="stringout" />
          </button>
        )}
      </StillControls>
    </section>
  );
}

function ImageOf({ video, appliesLut }: { video: Video; appliesLut: boolean }) {
  const { node } = useEndpoint();
  const look = appliesLut ? lookOf(video) : null;
  return (
    <StillImage
      name={video.filename}
      thumbnails={video.thumbnails.map((each) => ({ ...each, webp_url: at(each.webp_url) }))}
      isRemote={node !== null}
      lut={look ? { look, load: loadStills } : null}
    />
  );
}

interface OtherVersionProps {
  here: Video;
  id: string;
  zoom: Zoom;
  appliesLut: boolean;
  onChoose: (id: string | null) => void;
}

/** A version that is a video is represented by its poster. */
function OtherVersion({ here, id, zoom, appliesLut, onChoose }: OtherVersionProps) {
  const other = useVideo(id).data;
  const layout = useCompareView();
  if (!other) return null;
  const name = other.version > 0 ? `${VERSIONS.short(other.version)}: ${other.filename}` : other.filename;
  return (
    <>
      <FollowerView zoom={zoom} view={layout.view} style={layout.style}>
        <ImageOf key={id} video={other} appliesLut={appliesLut} />
      </FollowerView>
      <CompareBar
        here={here}
        other={other}
        layout={layout}
        status={other.thumbnails.length > 0 ? name : COMPARE.missing}
        onChoose={onChoose}
      />
    </>
  );
}
