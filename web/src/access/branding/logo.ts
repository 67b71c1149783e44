// Converts any image that the browser can show into a logo that is small enough for the catalogue.

/** `LOGO_MAX_BYTES` of the catalogue, in base64. */
const BASE64_MAX = ((48 << 10) / 3) * 4;
/** Four times the size at which guests see the logo. */
const [WIDTH_MAX, HEIGHT_MAX] = [640, 144];

/** Returns the logo as a PNG in base64. Rejects if the file is not an image. */
export async function encodeLogo(file: File): Promise<string> {
  const image = new Image();
  image.src = URL.createObjectURL(file);
  await image.decode().finally(() => URL.revokeObjectURL(image.src));
  const { width, height } = image;
  const canvas = document.createElement("canvas");
  const context = canvas.getContext("2d");
  if (!context || !width || !height) throw new Error("The image can't be drawn.");
  const largest = file.type === "image/svg+xml" ? Number.POSITIVE_INFINITY : 1;
  for (let scale = Math.min(largest, WIDTH_MAX / width, HEIGHT_MAX / height); ; scale *= 0.85) {
    canvas.width = Math.max(1, Math.round(width * scale));
    canvas.height = Math.max(1, Math.round(height * scale));
    context.imageSmoothingQuality = "high";
    context.drawImage(image, 0, 0, canvas.width, canvas.height);
    const [, base64 = ""] = canvas.toDataURL("image/png").split(",");
    if (base64.length <= BASE64_MAX) return base64;
  }
}
