// Adds a command to the palette for each proxy preset. Its queries also preload the list of proxies.

import type { Video } from "../../api/types";
import { useCommands } from "../../app/command-palette/commands";
import { displayName, isMaster } from "./presets";
import { PROXIES } from "./strings";
import { useEditProxies } from "./useEditProxies";

export default function ProxyCommands({ video }: { video: Video }) {
  const { presets, create } = useEditProxies(video);
  useCommands(
    presets.map((preset) => ({
      name: (isMaster(preset) ? PROXIES.createMasterAs : PROXIES.createAs)(displayName(preset.name, preset)),
      run: () => void create(preset.name),
    })),
  );
  return null;
}
