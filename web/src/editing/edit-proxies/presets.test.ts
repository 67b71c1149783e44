import { expect, test } from "vitest";
import type { EditCodec } from "../../api/types";
import { codecNote, displayName, mastersOf, presetLabel } from "./presets";

function check(name: string, codec: EditCodec) {
  return [displayName, codecNote, presetLabel].map((text) => text(name, { codec }));
}

test("a built-in preset is shown as its codec", () => {
  expect(check("dnxhr-lb", "dnxhr_lb")).toEqual(["DNxHR LB", "", "DNxHR LB"]);
  expect(check("prores-hq", "prores_hq")).toEqual(["ProRes 422 HQ", "", "ProRes 422 HQ"]);
});

test("a saved preset keeps its name, beside its real codec", () => {
  expect(check("vfx", "dnxhr_hqx")).toEqual(["vfx", "DNxHR HQX", "vfx (DNxHR HQX)"]);
  expect(check("prores-hq", "prores_lt")).toEqual(["prores-hq", "ProRes 422 LT", "prores-hq"]);
});

test("the codec of a newer node is shown as it is", () => {
  expect(check("xq", "prores_xq" as EditCodec)[1]).toBe("prores_xq");
});

test("masters are ordered by codec and quality", () => {
  const codecs: EditCodec[] = ["dnxhr_hq", "prores_lt", "dnxhr_sq", "prores_4444", "prores_hq"];
  const masters = mastersOf(codecs.map((codec) => ({ codec })));
  expect(masters.map(({ codec }) => codec)).toEqual(["prores_hq", "prores_4444", "dnxhr_sq", "dnxhr_hq"]);
});
