// The films behind one link, to choose from.

import { StillLook } from "../editing/luts/StillLut";
import { Icon } from "../ui/Icon";
import { durationOf, filmOf } from "./video";
import type { ReviewVideo } from "./types";
import { W } from "./i18n";

interface FilmsProps {
  /** The path of the link. */
  link: string;
  videos: readonly ReviewVideo[];
  chosen: string;
  onChoose: (id: string) => void;
}

export function Films({ link, videos, chosen, onChoose }: FilmsProps) {
  return (
    <nav className="films" aria-label={W.videos}>
      {videos.map((video) => {
        const { id, thumbnails } = video;
        const { title, look, isAudio, ...timing } = filmOf(video);
        return (
          <a
            key={id}
            href={`#${id}`}
            aria-current={id === chosen || undefined}
            onClick={(event) => {
              event.preventDefault();
              onChoose(id);
            }}
          >
            {thumbnails[0] ? (
              <img src={thumbnails[0].webp_url} width="112" height="63" alt="" loading="lazy" />
            ) : (
              <span className="no-picture">{isAudio && <Icon name="waveform" className="audio" />}</span>
            )}
            {thumbnails[0] && look && (
              <StillLook
                look={look.look}
                load={() => import("./stills").then(({ showStillOf }) => showStillOf(link, id))}
              />
            )}
            <span className="film-name">{title}</span>
            <span className="duration numeric">{durationOf(timing)}</span>
          </a>
        );
      })}
    </nav>
  );
}
