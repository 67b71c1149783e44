// Texts of the list layout.

import { texts } from "../../i18n/language";

export const LIST = texts("LIST", {
  columns: {
    name: "Name",
    state: "Status",
    timecode: "Timecode",
    duration: "Duration",
    format: "Format",
    size: "Size",
    camera: "Camera",
    reel: "Reel",
    shot: "Recorded",
    hdr: "HDR/SDR",
    added: "Added",
  },
  chooseColumns: "Choose columns",
  noRoom: "window too narrow",
} as const);
