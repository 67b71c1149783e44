// The page of an open link: one film with its notes, and a box to write in.

import { useCallback, useEffect, useRef, useState } from "react";
import { whyUnavailable } from "../lib/download";
import { bytes, percent } from "../lib/format";
import { Brand } from "../ui/Brand";
import { Icon } from "../ui/Icon";
import type { Action } from "../playback/shortcuts/keys";
import { inOrder } from "../review/comments/order";
import { useDrawingBoard } from "./comments/useDrawingBoard";
import { Cell } from "./cell";
import { Composer } from "./comments/Composer";
import { EMPTY, isEmpty, useDraft } from "./comments/draft";
import { durationOf, filmOf, permille, type Film } from "./video";
import { Films } from "./VideoList";
import { withName } from "./name";
import { Notes } from "./comments/Comments";
import { Player, Poster } from "./player/Player";
import type { Session, State } from "./session";
import { load, store } from "./storage";
import { tell } from "./toast";
import { Present, Together } from "./live-review/LiveReview";
import type { Review, ReviewNote, ReviewVideo } from "./types";
import type { PlayerHandle } from "./player/usePlayer";
import { useTogether } from "./live-review/useTogether";
import { isNewFilm, nextVisit, type Visit } from "./visit";
import { Verdict } from "./Approval";
import { W } from "./i18n";
import { Refused } from "./comments/Refused";
import { Still } from "./player/Still";

interface ReviewPageProps {
  session: Session;
  state: State;
  review: Review;
}

async function checkDownload(url: string) {
  if (await whyUnavailable(url)) tell(W.originalUnavailable, null, true);
}

export function ReviewPage({ session, state, review, watermark }: ReviewPageProps & Pick<Film, "watermark">) {
  const { title, welcome, videos } = review;
  const [chosen, setChosen] = useState(() => location.hash.slice(1));
  const choose = useCallback((id: string) => {
    // No entry in the history: "back" leaves the review.
    history.replaceState(null, "", `#${id}`);
    setChosen(id);
  }, []);
  useEffect(() => {
    const read = () => setChosen(location.hash.slice(1));
    addEventListener("hashchange", read);
    return () => removeEventListener("hashchange", read);
  }, []);
  const video = videos.find(({ id }) => id === chosen) ?? videos[0];
  const film = video ? filmOf(video, watermark) : null;
  const download = film?.isAudio ? W.downloadAudio : W.downloadMp4;
  const [player] = useState(() => new Cell<PlayerHandle | null>(null));
  const together = useTogether({ session, film, player, leading: review.leading, choose });
  const [visit] = useState(() => {
    const ids = videos.map(({ id }) => id);
    const begun = nextVisit(load<Visit>(session.link, "visit"), Date.now(), ids);
    store(session.link, "visit", begun);
    return begun;
  });

  return (
    <div className="review">
      <header className="head">
        <Brand {...review} />
        <div className="titles">
          <h1>{title}</h1>
          {video && film && (
            <p className="hint">
              {film.title !== title && <span className="break">{film.title}</span>}
              {video.versions > 1 && (
                <span>
                  {W.version(video.version)}
                  {video.version === video.versions && ` (${W.newest})`}
                </span>
              )}
              {durationOf(film) && <span className="numeric">{durationOf(film)}</span>}
              {review.sender && <span>{W.sharedBy(review.sender)}</span>}
              {isNewFilm(visit, video.id) && <span className="new">{W.newSince}</span>}
            </p>
          )}
        </div>
        {film?.url && <Present leading={review.leading} together={together} />}
        {video?.is_mp4_pending && <span className="hint">{W.mp4Pending}</span>}
        {video?.mp4_url && (
          <a className="button" href={video.mp4_url} download aria-label={download}>
            <Icon name="download" />
            <span>{download}</span>
          </a>
        )}
      </header>
      {video && film ? (
        <FilmView
          key={`${video.id} ${video.timeline?.revision}`}
          {...{ session, state, review, video, film, player, together, visit }}
          films={
            videos.length > 1 ? (
              <Films link={session.link} videos={videos} chosen={video.id} onChoose={choose} />
            ) : null
          }
          welcome={welcome}
        />
      ) : (
        <p className="notice">{W.empty}</p>
      )}
    </div>
  );
}

interface FilmViewProps extends ReviewPageProps {
  video: ReviewVideo;
  film: Film;
  films: React.ReactNode;
  welcome: string;
  player: Cell<PlayerHandle | null>;
  together: ReturnType<typeof useTogether>;
  visit: Visit;
}

function FilmView({ session, state, review, video, film, player, together, visit, ...parts }: FilmViewProps) {
  // Those on other parts of the film have no picture here.
  const notes = video.notes.filter(
    ({ in_frame, out_frame }) => in_frame < film.end && out_frame > film.first,
  );
  const [rest] = useState(() => new Cell(film.first));
  const { timeline } = video;
  const revision = timeline?.revision;
  const [draft, change] = useDraft(session.link, film.id, film.numbering?.first ?? 0, revision);
  const [isDrawing, setDrawing] = useState(false);
  const drawing = useDrawingBoard(isDrawing);
  const field = useRef<HTMLTextAreaElement>(null);
  const report = useProgress(session, film.id);
  const show = (frame: number) => {
    together.follow(false);
    player.get()?.show(frame);
  };
  const pause = () => {
    const handle = player.get();
    if (handle && !handle.element?.paused) {
      handle.pause();
      // Text can arrive before the pause event.
      rest.set(handle.frame());
    }
    // The poster is a later frame. A seek replaces it with the frame that the comment is on.
    if (handle?.element?.currentTime === 0) handle.seek(handle.frame());
  };

  const setStrokes = (strokes: typeof draft.strokes) => {
    const at = player.get()?.frame() ?? rest.get();
    change({ strokes, pin: draft.pin ?? { in: at, out: at + 1 } });
  };
  const draw = () => {
    pause();
    if (!isDrawing && draft.pin) show(draft.pin.in);
    setDrawing(!isDrawing);
  };
  const send = () =>
    withName((name) => {
      const at = rest.get();
      const { in: in_frame, out: out_frame } = draft.pin ?? { in: at, out: at + 1 };
      const note = {
        in_frame,
        out_frame,
        text: draft.text.trim(),
        strokes: [...draft.strokes],
        name,
        revision,
      };
      session.change({ kind: "note", video: film.id, note });
      change(EMPTY);
      setDrawing(false);
      field.current?.blur();
    });
  const act = (action: Action, frame: number) => {
    if (action.kind === "marker") field.current?.focus();
    else if (action.kind === "mark" && action.what !== "clip") {
      const { in: from, out: to } = draft.pin ?? { in: frame, out: frame + 1 };
      change({
        pin:
          action.what === "in"
            ? { in: frame, out: Math.max(to, frame + 1) }
            : { in: Math.min(from, frame), out: frame + 1 },
      });
    } else if (action.kind === "unmark") change({ pin: null });
    else if (action.kind === "to-marker") {
      const all = inOrder(notes);
      const next =
        action.by > 0
          ? all.find(({ in_frame }) => in_frame > frame)
          : all.findLast(({ in_frame }) => in_frame < frame);
      if (next) show(next.in_frame);
    }
  };

  const unsent: ReviewNote[] =
    draft.strokes.length > 0 && draft.pin
      ? [
          {
            id: "draft",
            in_frame: draft.pin.in,
            out_frame: draft.pin.out,
            strokes: draft.strokes.map((stroke, index) => ({ ...stroke, id: String(index) })),
            is_mine: true,
            colour: "red",
          } as unknown as ReviewNote,
        ]
      : [];
  const board = drawing
    ? {
        layer: (
          <drawing.Layer
            pen={drawing.pen}
            aspect={film.aspect}
            strokes={draft.strokes}
            onChange={setStrokes}
          />
        ),
        tools: (
          <drawing.Tools
            pen={drawing.pen}
            strokes={draft.strokes}
            onPen={drawing.setPen}
            onChange={setStrokes}
            onClose={() => setDrawing(false)}
          />
        ),
      }
    : null;
  const status = film.url ? null : statusOf(video);
  return (
    <>
      <div className="stage">
        {film.still ? (
          <Still
            link={session.link}
            film={film}
            image={film.still}
            handle={player}
            notes={[...notes, ...unsent]}
            board={board}
            onComment={() => field.current?.focus()}
            onViewed={() => report(1000, true)}
          />
        ) : status === null ? (
          <Player
            link={session.link}
            film={film}
            handle={player}
            rest={rest}
            notes={[...notes, ...unsent]}
            onMoved={() => {
              together.follow(false);
              // A drawing belongs to its frame.
              if (draft.strokes.length > 0) setDrawing(false);
            }}
            onAction={act}
            onPlayed={(element) => report(playedPermille(element), element.ended)}
            board={board}
          />
        ) : (
          <section className="picture surround" data-status="" aria-label={film.title}>
            <Poster film={film} />
            <div className="notice">
              <p role="status">{status}</p>
              {timeline && video.status !== "failed" && (
                <>
                  <progress aria-label={status} value={timeline.progress_permille} max={1000} />
                  <p className="hint numeric">{percent(timeline.progress_permille)}</p>
                </>
              )}
            </div>
          </section>
        )}
      </div>
      <main className="side">
        {parts.films}
        {(state.isOffline || (state.isDisconnected && state.pending.length > 0)) && (
          <p className="offline" role="status">
            {state.isOffline ? W.offline : W.disconnected}
          </p>
        )}
        <Refused
          link={session.link}
          onEdit={
            review.comments && film.url && isEmpty(draft)
              ? (text) => {
                  change({ text, pin: null });
                  field.current?.focus();
                }
              : null
          }
        />
        {parts.welcome && <p className="welcome">{parts.welcome}</p>}
        {!film.hasSound && !film.still && film.url && <p className="hint">{W.noAudio}</p>}
        {review.verdicts && film.url && (timeline?.can_approve ?? !video.clip) && (
          <Verdict session={session} video={video} />
        )}
        <Notes
          session={session}
          visit={visit}
          film={film}
          notes={notes}
          pending={state.pending}
          rest={rest}
          mayWrite={review.comments && film.url !== null}
          onShow={show}
        />
        {video.files.length > 0 && (
          <section className="files" aria-label={W.downloads}>
            <h2>{W.downloads}</h2>
            {video.files.map(({ url, name, size_bytes, outdated }) => (
              <a key={url} href={url} download={name} onClick={() => void checkDownload(url)}>
                {name}{" "}
                <span className="hint">
                  {bytes(size_bytes)}
                  {outdated && ` · ${W.outdatedFile}`}
                </span>
              </a>
            ))}
          </section>
        )}
        {film.url && <Together leading={review.leading} together={together} />}
        {film.url && <Present leading={review.leading} together={together} />}
      </main>
      {review.comments && film.url && (
        <Composer
          film={film}
          draft={draft}
          isOutdated={draft.revision !== revision && !isEmpty(draft)}
          rest={rest}
          field={field}
          isDrawing={isDrawing}
          onChange={change}
          onPause={pause}
          onShow={show}
          onDraw={draw}
          onSend={send}
        />
      )}
    </>
  );
}

function statusOf({ status, sequence, timeline }: ReviewVideo): string {
  if (timeline) return status === "failed" ? W.notPrepared : W.preparing;
  if (sequence?.files === 0) return W.noFrames;
  switch (status) {
    case "uploading":
      return W.uploading;
    case "failed":
      return W.failed;
    case "kept":
      return W.kept;
    default:
      return W.rendering;
  }
}

const REPORT_EVERY_MS = 10_000;

/** Reports how much was played: at most every ten seconds, and when the page or the film is left. */
function useProgress(session: Session, video: string) {
  const [known] = useState(() => ({ permille: 0, sent: 0, atMs: 0 }));
  const send = useCallback(() => {
    if (known.permille <= known.sent) return;
    known.sent = known.permille;
    known.atMs = Date.now();
    const { permille } = known;
    session.request("PUT", `videos/${video}/progress`, { permille }).catch(() => undefined);
  }, [session, video, known]);
  useEffect(() => {
    addEventListener("pagehide", send);
    return () => {
      removeEventListener("pagehide", send);
      send();
    };
  }, [send]);
  return (seen: number, hasEnded: boolean) => {
    known.permille = Math.max(known.permille, seen);
    if (hasEnded || Date.now() - known.atMs >= REPORT_EVERY_MS) send();
  };
}

function playedPermille({ played, duration }: HTMLVideoElement): number {
  const ranges = Array.from(
    { length: played.length },
    (_, at) => [played.start(at), played.end(at)] as const,
  );
  return permille(ranges, duration || 0);
}
