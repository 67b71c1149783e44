// The string-out's player: the image, the timeline with its items, and the controls.

import {
  lazy,
  Suspense,
  useCallback,
  useLayoutEffect,
  useMemo,
  useRef,
  useState,
  type CSSProperties,
} from "react";
import { useIdle } from "../../../playback/player/hooks";
import { PLAYER } from "../../../playback/strings";
import { UNMARKED } from "../../../playback/timeline/marks";
import { Timeline } from "../../../playback/timeline/Timeline";
import type { View } from "../../../playback/timeline/zoom";
import { NoteDrawings } from "../../../review/drawings/CommentDrawings";
import { SubtitleLayer } from "../../../transcript/subtitles/Subtitles";
import { Icon } from "../../../ui/Icon";
import { Track } from "../items/Track";
import { STRINGOUT_KEYS } from "../keys";
import { STRINGOUTS as S } from "../strings";
import type { Workspace } from "../useWorkspace";
import { Controls } from "./Controls";
import type { Engine } from "./Engine";
import { useEngineValue } from "./useEngine";
import { useTransport } from "./useTransport";

const KeySheet = lazy(() => import("../../../playback/shortcuts/KeySheet"));

/** Comments that are closer share a pin, because the timeline is rendered for every frame. */
const PIN_PX = 8;

export function Player({ workspace }: { workspace: Workspace }) {
  const { engine, stringout, comments, video, drawing, shownComment } = workspace;
  const { size, duration_frames: frames } = stringout;
  useEngineValue(engine, ({ state, sourceFrame }) => [sourceFrame, ...Object.values(state)].join());
  const { frame, speed, status } = engine.state;
  const transport = useTransport(workspace);
  const { act, fullscreen } = transport;
  const isIdle = useIdle(workspace.player, fullscreen.on && speed !== 0);
  const screen = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => (screen.current ? engine.mount(screen.current) : undefined), [engine]);
  const [{ width, scale }, setZoom] = useState({ width: 0, scale: 0 });
  const onView = useCallback(
    ({ from, to }: View, width: number) => setZoom({ width, scale: width / (to - from) }),
    [],
  );
  const pins = useMemo(
    () => [...new Map(comments.map((each) => [Math.floor((each.in_frame * scale) / PIN_PX), each])).values()],
    [comments, scale],
  );
  const speedBeforeDrag = useRef(0);
  // The drawing in progress is on a source frame, and the comments are on timeline frames.
  const range = drawing.range?.in === engine.sourceFrame ? { in: frame, out: frame + 1 } : null;
  return (
    <section
      ref={workspace.player}
      className={`player surround ${fullscreen.on ? "player-full" : ""} ${isIdle ? "player-idle" : ""}`}
      data-status={status}
      aria-label={PLAYER.label(stringout.name)}
      tabIndex={-1}
    >
      <div className="player-stage">
        <div
          className="stringout-frame"
          style={{ "--ratio": `${size.width} / ${size.height}` } as CSSProperties}
        >
          <div
            ref={screen}
            className="stringout-screen"
            aria-hidden="true"
            onClick={() => act({ kind: "toggle" })}
            onDoubleClick={() => document.fullscreenEnabled && fullscreen.toggle()}
          />
          <NoteDrawings
            editor={{ drawing: { ...drawing, range }, markers: comments, unsent: [], shownComment }}
            frame={frame}
            paused={speed === 0}
            aspect={{ width: video?.width ?? size.width, height: video?.height ?? size.height }}
          />
          <SubtitleLayer
            of="stringouts"
            id={stringout.id}
            revision={stringout.revision}
            frame={frame}
            rate={stringout.frame_rate}
          />
        </div>
        <Status engine={engine} />
        {speed !== 0 && speed !== transport.speed && (
          <span className="player-shuttle numeric" role="status">
            {`${speed}×`.replace("-", "−")}
          </span>
        )}
      </div>
      <div className="player-controls">
        <div className="timeline-place">
          <Timeline
            ref={transport.timeline}
            frame={frame}
            frames={frames}
            playable={frames}
            buffered={[]}
            rate={stringout.frame_rate}
            startTimecode={stringout.start_timecode}
            first={undefined}
            spritesUrl={null}
            peaksUrl={null}
            privateId={null}
            clips={[]}
            chosen={null}
            markers={pins}
            marks={UNMARKED}
            range={null}
            playing={speed !== 0}
            label={workspace.label}
            overlay={(view) => <Track workspace={workspace} view={view} width={width} />}
            onView={onView}
            onSeek={(to) => engine.seek(to)}
            onHold={(isHeld) => {
              if (isHeld) speedBeforeDrag.current = speed;
              engine.play(isHeld ? 0 : speedBeforeDrag.current);
            }}
            onMarks={() => undefined}
            onComment={({ id, in_frame }) => {
              workspace.setTab("comments");
              workspace.setShownComment(id);
              engine.show(in_frame);
            }}
          />
        </div>
        <div className="player-rows">
          <Controls workspace={workspace} transport={transport} />
        </div>
      </div>
      {transport.isHelpOpen && (
        <Suspense fallback={null}>
          <KeySheet groups={STRINGOUT_KEYS} onClose={() => act({ kind: "help" })} />
        </Suspense>
      )}
    </section>
  );
}

function Status({ engine }: { engine: Engine }) {
  const { status, problem, lut, speed } = engine.state;
  if (problem)
    return (
      <div className="player-problem" role="alert">
        <Icon name="alert" />
        <p>{problem}</p>
        <button className="button" type="button" onClick={() => engine.retry()}>
          <Icon name="retry" />
          {PLAYER.tryAgain}
        </button>
      </div>
    );
  if (status === "gap" || status === "unplayable")
    return (
      <p className="stringout-slate">
        <Icon name={status === "gap" ? "eyeOff" : "clock"} />
        {status === "gap" ? S.gap : S.notPlayable}
      </p>
    );
  return (
    <>
      {status !== "ready" && speed >= 0 && (
        <span className="player-waiting" role="status" aria-label={PLAYER.buffering} />
      )}
      {(status === "rendering" || lut === "failed") && (
        <span className="player-rendering" role="status">
          {status === "rendering" ? PLAYER.rendering : S.lutFailed}
        </span>
      )}
    </>
  );
}
