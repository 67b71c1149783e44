// Below the search field: what it finds, then tags, bins, cards, cameras and reels whose names match the typed text, to
// filter by them instead.

import type { View } from "./viewUrl";
import { useFacets } from "../tags/queries";
import { FILTERS as F } from "./strings";
import { Icon, type IconName } from "../../ui/Icon";
import { matching } from "../../app/command-palette/match";
import { useBins } from "../bins/useBins";

/** More would cover the videos. */
const SUGGESTIONS_MAX = 6;

interface SuggestionsProps {
  text: string;
  view: View;
  onChoose: (part: Partial<View>) => void;
}

export default function Suggestions({ text, view, onChoose }: SuggestionsProps) {
  const facets = useFacets().data;
  const bins = useBins().all;
  const all: { name: string; kind: string; icon: IconName; part: Partial<View> }[] = [
    ...(facets?.tags ?? [])
      .filter(({ name }) => !view.tags.includes(name))
      .map(({ name }) => ({ name, kind: F.tag, icon: "tag" as const, part: { tags: [...view.tags, name] } })),
    ...bins.map(({ id, path }) => ({
      name: path,
      kind: F.bin,
      icon: "folder" as const,
      part: { bin: id },
    })),
    ...(facets?.cards ?? []).map(({ id, name }) => ({
      name,
      kind: F.card,
      icon: "card" as const,
      part: { card: id, folder: null },
    })),
    ...(facets?.cameras ?? []).map(({ name }) => ({
      name,
      kind: F.camera,
      icon: "camera" as const,
      part: { camera: name },
    })),
    ...(facets?.reels ?? []).map(({ name }) => ({
      name,
      kind: F.reel,
      icon: "reel" as const,
      part: { reel: name },
    })),
  ];
  if (text === "") {
    return (
      <p className="suggestions search-help" id="search-help">
        {F.searchHelp}
      </p>
    );
  }
  const found = matching(all, text).slice(0, SUGGESTIONS_MAX);
  if (found.length === 0) return null;
  return (
    <ul className="suggestions" aria-label={F.suggestions}>
      {found.map(({ name, kind, icon, part }) => (
        <li key={`${kind} ${name}`}>
          <button type="button" onClick={() => onChoose({ ...part, q: "" })}>
            <Icon name={icon} />
            {name}
            <span className="hint">{kind}</span>
          </button>
        </li>
      ))}
    </ul>
  );
}
