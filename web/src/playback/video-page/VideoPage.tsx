// The page of a video: the top bar, the player, and the tabs beside it.

import "../player/player.css";
import "./video.css";
import { lazy, Suspense, useEffect, useRef, type RefObject } from "react";
import { ApiError } from "../../api/client";
import type { Video } from "../../api/types";
import { useVideo } from "../../library/useVideo";
import { cleanDrafts } from "../../lib/drafts";
import { useDelay, usePageTitle } from "../../lib/hooks";
import { AfterPoster } from "../../lib/posterPainted";
import { useShown } from "../../app/shown";
import type { PlayerHandle } from "../player/Player";
import { useEditor } from "./useEditor";
import { VIDEO } from "./strings";
import { Failed } from "../../ui/states";
import { Bar } from "./Bar";
import { openPlace } from "./openPlace";
import { Panel } from "./Panel";
import { Stage } from "./Stage";
import { useEarlyRender } from "./useEarlyRender";
import { navigate } from "../../lib/router";

const Missing = lazy(() => import("./Missing"));
const DocumentPage = lazy(() => import("../../library/documents/DocumentPage"));

export default function VideoPage({ id }: { id: string }) {
  const query = useVideo(id);
  const video = query.data;
  const heading = usePageTitle(video?.filename ?? VIDEO.title);
  useEffect(() => cleanDrafts(Date.now()), []);
  const whole = video?.part_of;
  useEffect(() => {
    if (whole) navigate(`/videos/${whole}`, { replace: true });
  }, [whole]);
  // 400 is a malformed id. Retrying helps in neither case.
  if (query.error instanceof ApiError && [400, 404].includes(query.error.status))
    return (
      <Suspense fallback={null}>
        <Missing id={id} name={video?.filename ?? null} heading={heading} />
      </Suspense>
    );
  if (query.isError && !video) {
    return <Failed what={VIDEO.loadFailed} error={query.error} onRetry={() => void query.refetch()} />;
  }
  if (!video || whole) return <VideoSkeleton />;
  if (video.kind === "document")
    return (
      <Suspense fallback={null}>
        <DocumentPage video={video} heading={heading} />
      </Suspense>
    );
  return <VideoArticle video={video} heading={heading} />;
}

function VideoArticle(props: { video: Video; heading: RefObject<HTMLHeadingElement | null> }) {
  const { heading } = props;
  const video = useEarlyRender(props.video);
  const editor = useEditor(video);
  const player = useRef<PlayerHandle>(null);
  useShown("video");
  return (
    <article className="video">
      <AfterPoster>
        <Bar video={video} editor={editor} heading={heading} player={player} />
      </AfterPoster>
      <Stage
        video={video}
        editor={editor}
        player={player}
        onOpen={(place) => openPlace(place, editor, player.current)}
      />
      <AfterPoster fallback={<aside className="panel surround" />}>
        <Panel video={video} editor={editor} player={player} />
      </AfterPoster>
    </article>
  );
}

function VideoSkeleton() {
  const shown = useDelay(150);
  useShown("video");
  return (
    <div className={shown ? "video video-skeleton" : "video video-skeleton grid-hidden"}>
      <p className="sr-only" role="status">
        {VIDEO.loading}
      </p>
      <span className="surround" />
      <span className="panel surround" />
    </div>
  );
}
