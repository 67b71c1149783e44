// Adds a command to the palette for each proxy preset. Its queries also preload the download menu's list.

import type { Video } from "../../api/types";
import { useCommands } from "../../app/command-palette/commands";
import { presetName, PROXIES } from "./strings";
import { useEditProxies } from "./useEditProxies";

export default function ProxyCommands({ video }: { video: Video }) {
  const { presets, create } = useEditProxies(video, true);
  useCommands(
    presets.map(({ name }) => ({ name: PROXIES.createAs(presetName(name)), run: () => void create(name) })),
  );
  return null;
}
