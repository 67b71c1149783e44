// The canvas that shows verified frames, each with its source's LUT.

import { Painter } from "../../luts/Painter";
import type { Table } from "../../luts/table";
import type { Capture } from "./capture";

export class Screen {
  readonly canvas = document.createElement("canvas");
  /** Whether the frame is shown without its LUT, because WebGL failed. */
  hasLutFailed = false;
  private readonly context = this.canvas.getContext("2d", { alpha: false });
  /** `undefined` until it is needed. */
  private painter: Painter | null | undefined;
  private image: Capture["image"] | null = null;
  private lut: Table | null = null;

  show(image: Capture["image"], lut: Table | null): void {
    if (image === this.image && lut === this.lut) return;
    [this.image, this.lut] = [image, lut];
    const { canvas } = this;
    const [width, height] =
      "displayWidth" in image ? [image.displayWidth, image.displayHeight] : [image.width, image.height];
    if (canvas.width !== width || canvas.height !== height) [canvas.width, canvas.height] = [width, height];
    const graded = lut && this.grade(image, lut);
    this.hasLutFailed = lut !== null && !graded;
    this.context?.drawImage(graded ?? image, 0, 0, width, height);
  }

  clear(): void {
    if (this.image) this.context?.clearRect(0, 0, this.canvas.width, this.canvas.height);
    this.image = null;
  }

  close(): void {
    this.painter?.close();
  }

  private grade(image: Capture["image"], lut: Table): HTMLCanvasElement | null {
    if (this.painter === undefined || this.painter?.canvas.getContext("webgl2")?.isContextLost())
      this.painter = Painter.on(document.createElement("canvas"));
    try {
      this.painter?.use(lut);
      this.painter?.draw(image);
      return this.painter?.canvas ?? null;
    } catch {
      // WebGL can't read another origin's stream that the browser plays natively.
      return null;
    }
  }
}
