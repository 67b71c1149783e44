// Pure: the images of a still, and the geometry of zooming into it.

import type { Thumbnail } from "../../api/types";

const isLarge = ({ size }: Thumbnail) => size === "4096w";

/** The image that the viewer shows. Only stills have one, once their thumbnails are rendered. */
export const largeImage = (thumbnails: readonly Thumbnail[]) => thumbnails.find(isLarge) ?? null;

/** The thumbnails for lists and posters. */
export const posters = (thumbnails: readonly Thumbnail[]) => thumbnails.filter((each) => !isLarge(each));

export interface Size {
  width: number;
  height: number;
}

export interface Point {
  x: number;
  y: number;
}

/** The size in CSS pixels at which each pixel of the image covers one pixel of the screen. */
export function actualSize({ width, height }: Size, pixelRatio: number): Size {
  return { width: width / pixelRatio, height: height / pixelRatio };
}

/**
 * The scroll position that keeps the detail at `point` in place when an image that is fitted into `view` grows to
 * `zoomed`. `point` is relative to the view.
 */
export function scrollToKeep(point: Point, view: Size, zoomed: Size): Point {
  const scale = Math.min(view.width / zoomed.width, view.height / zoomed.height);
  const along = (position: number, visible: number, length: number) => {
    const margin = (visible - length * scale) / 2;
    return Math.round(Math.max(0, Math.min(length - visible, (position - margin) / scale - position)));
  };
  return { x: along(point.x, view.width, zoomed.width), y: along(point.y, view.height, zoomed.height) };
}
