// Pure: the codecs and names of presets, and which of them make masters instead of proxies.

import type { EditCodec, Preset } from "../../api/types";

type Encoded = Pick<Preset, "codec">;

const PROXY_CODECS = new Map<EditCodec, string>([
  ["prores_proxy", "ProRes 422 Proxy"],
  ["prores_lt", "ProRes 422 LT"],
  ["dnxhr_lb", "DNxHR LB"],
  ["h264_intra", "H.264 All-Intra"],
  ["h264", "H.264 MP4"],
]);

const MASTER_CODECS = new Map<EditCodec, string>([
  ["prores_422", "ProRes 422"],
  ["prores_hq", "ProRes 422 HQ"],
  ["prores_4444", "ProRes 4444"],
  ["dnxhr_sq", "DNxHR SQ"],
  ["dnxhr_hq", "DNxHR HQ"],
  ["dnxhr_hqx", "DNxHR HQX"],
]);

/** Whether a preset or a proxy has a master codec. */
export const isMaster = ({ codec }: Encoded): boolean => MASTER_CODECS.has(codec);

/** The master presets, ProRes before DNxHR and each by rising quality. */
export function mastersOf<Each extends Encoded>(presets: readonly Each[]): Each[] {
  const codecs = [...MASTER_CODECS.keys()];
  const rank = ({ codec }: Encoded) => codecs.indexOf(codec);
  return presets.filter(isMaster).sort((a, b) => rank(a) - rank(b));
}

export function codecName({ codec }: Encoded): string {
  return PROXY_CODECS.get(codec) ?? MASTER_CODECS.get(codec) ?? codec;
}

/** A preset that is named after its codec is shown as that codec. A saved preset can have the name of another. */
export function displayName(name: string, encoded: Encoded | undefined): string {
  if (!encoded) return name;
  return name === encoded.codec.replace("_", "-") ? codecName(encoded) : name;
}

/** The codec, or an empty string if `displayName` already gives it. */
export function codecNote(name: string, encoded: Encoded): string {
  return displayName(name, encoded) === name ? codecName(encoded) : "";
}

/** For lists without a second line: a saved master preset is followed by its codec. */
export function presetLabel(name: string, encoded: Encoded | undefined): string {
  const codec = encoded && isMaster(encoded) && codecNote(name, encoded);
  return codec ? `${name} (${codec})` : displayName(name, encoded);
}
