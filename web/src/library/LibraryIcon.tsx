// The shared icons, and those that only the library uses.

import { Icon, type IconName } from "../ui/Icon";

const PATHS = {
  folder: "M2.5 4.5h5l2 2h8v9h-15z",
  subclip: "M7 4.5H3.5v11H7M13 4.5h3.5v11H13M8.5 7.5l4 2.5-4 2.5z",
  waveform: "M2.5 9v2M5.5 6.5v7M8.5 3.5v13M11.5 7v6M14.5 5v10M17.5 9v2",
} as const;

export type LibraryIconName = IconName | keyof typeof PATHS;

export function LibraryIcon({ name }: { name: LibraryIconName }) {
  if (!(name in PATHS)) return <Icon name={name as IconName} />;
  return (
    <svg className="icon" viewBox="0 0 20 20" aria-hidden="true">
      <path d={PATHS[name as keyof typeof PATHS]} />
    </svg>
  );
}
