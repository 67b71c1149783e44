// Texts about the studio's name and logo.

import { texts } from "../../i18n/language";

export const BRANDING = texts("BRANDING", {
  hint: "Guests see your studio’s name and logo on review links and upload links.",
  studio: "Your studio",
  name: "Studio name",
  nameHint: "Shown next to the logo.",
  logo: "Logo",
  logoHint: "PNG, JPEG, WebP or SVG. Large images are scaled down.",
  upload: "Upload logo",
  replace: "Replace logo",
  remove: "Remove logo",
  notImage: "This file can’t be read as an image. Choose a PNG, JPEG, WebP or SVG file.",
  preview: "Preview",
  previewHint: "Links use the guest’s dark or light theme, so the logo should work on both.",
} as const);
