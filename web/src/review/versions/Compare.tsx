// Another version beside the one in the player, or below it up to a border that is dragged.

import { useEffect, useState } from "react";
import { fetchLut } from "../../editing/luts/api";
import type { FrameRate, Video } from "../../api/types";
import { useVideo } from "../../library/useVideo";
import { grouped } from "../../lib/format";
import { footageOf } from "../../editing/luts/selection";
import { LookLayer } from "../../editing/luts/LutLayer";
import { useLook } from "../../editing/luts/useLook";
import { hasPointerFocus } from "../../lib/input/pointerFocus";
import { useMarkers } from "../comments/queries";
import { carriedOffset, isSameRate } from "./alignment";
import { PLAYER } from "../../playback/strings";
import { COMPARE as C, VERSIONS as V } from "./strings";
import { Icon } from "../../ui/Icon";
import { useFollower, type Main } from "./useFollower";
import { firstNumberOf } from "../../playback/sequence/numbers";
import { Close, CompareBar, useCompareView } from "./CompareBar";

interface OtherVersionProps {
  /** The video in the player. */
  of: string;
  id: string;
  main: Main;
  /** Whether the look of the player is switched off, and that of this version with it. */
  isPlain: boolean;
  onChoose: (id: string | null) => void;
}

export default function OtherVersion({ of, id, main, isPlain, onChoose }: OtherVersionProps) {
  const here = useVideo(of).data;
  const other = useVideo(id).data;
  if (!here || !other) return null;
  const { hls_url, duration_frames, frame_rate } = other;
  const close = () => onChoose(null);
  if (hls_url === null || duration_frames === null || frame_rate === null)
    return (
      <div className="compare-bar surround">
        <p role="alert">{C.missing}</p>
        <Close onClose={close} />
      </div>
    );
  return (
    <Comparison
      key={id}
      here={here}
      other={other}
      frames={duration_frames}
      rate={frame_rate}
      main={main}
      isPlain={isPlain}
      onChoose={onChoose}
    />
  );
}

interface ComparisonProps {
  here: Video;
  other: Video;
  frames: number;
  rate: FrameRate;
  main: Main;
  /** Whether the look of the player is switched off, and that of this version with it. */
  isPlain: boolean;
  onChoose: (id: string | null) => void;
}

function Comparison({ here, other, frames, rate, main, isPlain, onChoose }: ComparisonProps) {
  const layout = useCompareView();
  const { view, style } = layout;
  const [typedOffset, setOffset] = useState<number | null>(null);
  const [ownComments, otherComments] = [useMarkers(here.id).data?.items, useMarkers(other.id).data?.items];
  const [ownFirst, first] = [firstNumberOf(here), firstNumberOf(other)];
  // Videos that both have frame numbers are aligned by them.
  const isNumbered = ownFirst !== undefined && first !== undefined;
  const isAlignable = !isNumbered && !here.sequence && !other.sequence && isSameRate(main.rate, rate);
  const offset = typedOffset ?? (isAlignable ? carriedOffset(ownComments ?? [], otherComments ?? []) : 0);
  const shift = isNumbered ? ownFirst - first : 0;
  const { element, frame, problem, isRenderingSegment } = useFollower(
    main,
    other,
    { rate, frames },
    shift + offset,
  );
  const look = useLook(footageOf(other));
  const { isOther, listen } = useSound(main, element);
  const position =
    first === undefined ? PLAYER.frame(grouped(frame), grouped(frames)) : String(first + frame);
  const status = isRenderingSegment ? PLAYER.rendering : position;
  const nameOf = (video: Video) => (video.version > 0 ? V.short(video.version) : video.filename);
  return (
    <>
      {/* biome-ignore lint/a11y/useMediaCaption: subtitles are those of the player. */}
      <video
        ref={element}
        className="compare-video"
        data-view={view}
        style={style}
        playsInline
        preload="auto"
        aria-label={other.filename}
      />
      {look.look && (
        <LookLayer
          video={element}
          look={look.isOn && !isPlain ? look.look : null}
          fetchLut={fetchLut}
          covered={false}
          onProblem={look.report}
          view={view}
          style={style}
        />
      )}
      <CompareBar
        here={here}
        other={other}
        layout={layout}
        status={problem ?? `${nameOf(other)}: ${status}`}
        onChoose={onChoose}
      >
        <label className="compare-group">
          <span className="hint">{C.audio}</span>
          <select
            className="compare-choice"
            value={isOther ? other.id : here.id}
            onChange={({ currentTarget }) => {
              listen(currentTarget.value === other.id);
              // A focused list would keep the player's keys.
              if (hasPointerFocus()) currentTarget.blur();
            }}
          >
            {[here, other].map((video) => (
              <option key={video.id} value={video.id}>
                {nameOf(video)}
              </option>
            ))}
          </select>
        </label>
        <span className="compare-group">
          <label className="hint" htmlFor="compare-offset">
            {C.offset}
          </label>
          <Step label={C.earlier} icon="minus" onPress={() => setOffset(offset - 1)} />
          <input
            className="compare-offset numeric"
            type="number"
            id="compare-offset"
            value={offset}
            onChange={(event) => setOffset(Math.trunc(Number(event.currentTarget.value)) || 0)}
          />
          <Step label={C.later} icon="plus" onPress={() => setOffset(offset + 1)} />
        </span>
      </CompareBar>
    </>
  );
}

function Step({ label, icon, onPress }: { label: string; icon: "minus" | "plus"; onPress: () => void }) {
  return (
    <button className="icon-button" type="button" aria-label={label} title={label} onClick={onPress}>
      <Icon name={icon} />
    </button>
  );
}

/** One of the two versions is heard. The volume is that of the player; to change it is to listen to the player. */
function useSound(main: Main, other: Main["element"]) {
  const [isOther, setOther] = useState(false);
  const { element } = main;
  useEffect(() => {
    const [leader, follower] = [element.current, other.current];
    if (!leader || !follower) return;
    follower.muted = !isOther;
    if (!isOther) return;
    const wasMuted = leader.muted;
    leader.muted = true;
    const onVolume = () => {
      follower.volume = leader.volume;
      if (!leader.muted) setOther(false);
    };
    onVolume();
    leader.addEventListener("volumechange", onVolume);
    return () => {
      leader.removeEventListener("volumechange", onVolume);
      if (leader.muted) leader.muted = wasMuted;
    };
  }, [isOther, element, other]);
  return { isOther, listen: setOther };
}
