// The subtitles of the team's players, and their menu.

import type { ComponentProps } from "react";
import { PLAYER } from "../../playback/strings";
import { Menu } from "../../ui/menus/Menu";
import { useSubtitles, type SubtitleSource } from "../api";
import { Overlay, useSubtitleChoice } from "./Overlay";

type LayerProps = SubtitleSource & Omit<ComponentProps<typeof Overlay>, "subtitles">;

export function SubtitleLayer(props: LayerProps) {
  const all = useSubtitles(props);
  const subtitles = all[useSubtitleChoice(all)[0]];
  return subtitles && <Overlay {...props} subtitles={subtitles} />;
}

export function SubtitleMenu(source: SubtitleSource) {
  const all = useSubtitles(source);
  const [index, choose] = useSubtitleChoice(all);
  if (all.length === 0) return null;
  return (
    <div className="player-subtitles" data-on={index >= 0 ? "" : undefined}>
      <Menu
        icon="captions"
        label={PLAYER.subtitles}
        value={all[index]?.label ?? PLAYER.off}
        chosen={index}
        options={[
          { value: -1, name: PLAYER.off },
          ...all.map(({ label }, value) => ({ value, name: label })),
        ]}
        onChoose={choose}
      />
    </div>
  );
}
