// Draws pictures through the table of a look, with WebGL 2.

import { GAMMA, type Table } from "./table";

/** A triangle that covers the canvas; textures begin at the top. */
const VERTICES = `#version 300 es
out vec2 place;
void main() {
  vec2 corner = vec2(gl_VertexID & 1, gl_VertexID >> 1) * 2.0;
  place = vec2(corner.x, 1.0 - corner.y);
  gl_Position = vec4(corner * 2.0 - 1.0, 0.0, 1.0);
}`;

/** Applies the grade as `crates/colour` does, and then does the same as `lookedUp`, which is tested. */
const COLOURS = `#version 300 es
precision highp float;
precision highp sampler3D;
uniform sampler2D picture;
uniform sampler3D table;
uniform vec2 domain, encoding;
uniform bool hasGamut;
uniform mat3 gamut;
in vec2 place;
out vec4 colour;
uniform bool isGraded;
uniform vec3 slope, offset, power;
uniform float saturation;
void main() {
  vec3 rgb = texture(picture, place).rgb;
  if (hasGamut) rgb = pow(max(gamut * pow(rgb, vec3(${GAMMA})), 0.0), vec3(1.0 / ${GAMMA}));
  rgb = (rgb - encoding.x) / (encoding.y - encoding.x);
  if (isGraded) {
    rgb = rgb * slope + offset;
    rgb = min(rgb, 0.0) + min(pow(max(rgb, 0.0), power), 65504.0);
    rgb = mix(vec3(dot(rgb, vec3(0.2126, 0.7152, 0.0722))), rgb, saturation);
  }
  float last = float(textureSize(table, 0).x - 1);
  vec3 at = clamp((rgb - domain.x) / (domain.y - domain.x), 0.0, 1.0) * last;
  ivec3 corner = ivec3(min(floor(at), last - 1.0));
  vec3 rest = at - vec3(corner);
  bool redGreen = rest.r >= rest.g, greenBlue = rest.g >= rest.b, redBlue = rest.r >= rest.b;
  // The channels with the largest and with the smallest rest.
  ivec3 first = redGreen && redBlue ? ivec3(1, 0, 0) : !redGreen && greenBlue ? ivec3(0, 1, 0) : ivec3(0, 0, 1);
  ivec3 third = greenBlue && redBlue ? ivec3(0, 0, 1) : redGreen && !greenBlue ? ivec3(0, 1, 0) : ivec3(1, 0, 0);
  float most = max(rest.r, max(rest.g, rest.b));
  float least = min(rest.r, min(rest.g, rest.b));
  float middle = rest.r + rest.g + rest.b - most - least;
  colour = vec4(
    (1.0 - most) * texelFetch(table, corner, 0).rgb +
    (most - middle) * texelFetch(table, corner + first, 0).rgb +
    (middle - least) * texelFetch(table, corner + 1 - third, 0).rgb +
    least * texelFetch(table, corner + 1, 0).rgb, 1.0);
}`;

export type Picture = HTMLVideoElement | HTMLImageElement | HTMLCanvasElement | VideoFrame;

export class Painter {
  private readonly uniform: (name: string) => WebGLUniformLocation | null;
  private colours: Float32Array | null = null;

  /** `null` if the browser has no WebGL 2, or none left. */
  static on(canvas: HTMLCanvasElement): Painter | null {
    const gl = canvas.getContext("webgl2", { alpha: false, antialias: false, depth: false });
    return gl && !gl.isContextLost() ? new Painter(canvas, gl) : null;
  }

  private constructor(
    readonly canvas: HTMLCanvasElement,
    private readonly gl: WebGL2RenderingContext,
  ) {
    const program = gl.createProgram();
    for (const [kind, source] of [
      [gl.VERTEX_SHADER, VERTICES],
      [gl.FRAGMENT_SHADER, COLOURS],
    ] as const) {
      const shader = gl.createShader(kind);
      if (!shader) continue;
      gl.shaderSource(shader, source);
      gl.compileShader(shader);
      gl.attachShader(program, shader);
    }
    gl.linkProgram(program);
    // biome-ignore lint/correctness/useHookAtTopLevel: this is a method of WebGL.
    gl.useProgram(program);
    this.uniform = (name) => gl.getUniformLocation(program, name);
    gl.uniform1i(this.uniform("table"), 1);
    // The colours are those of the file: the table expects them as they are.
    gl.pixelStorei(gl.UNPACK_COLORSPACE_CONVERSION_WEBGL, gl.NONE);
    gl.activeTexture(gl.TEXTURE1);
    gl.bindTexture(gl.TEXTURE_3D, gl.createTexture());
    gl.texParameteri(gl.TEXTURE_3D, gl.TEXTURE_MIN_FILTER, gl.NEAREST);
    gl.texParameteri(gl.TEXTURE_3D, gl.TEXTURE_MAG_FILTER, gl.NEAREST);
    gl.activeTexture(gl.TEXTURE0);
    gl.bindTexture(gl.TEXTURE_2D, gl.createTexture());
    gl.texParameteri(gl.TEXTURE_2D, gl.TEXTURE_MIN_FILTER, gl.LINEAR);
    gl.texParameteri(gl.TEXTURE_2D, gl.TEXTURE_WRAP_S, gl.CLAMP_TO_EDGE);
    gl.texParameteri(gl.TEXTURE_2D, gl.TEXTURE_WRAP_T, gl.CLAMP_TO_EDGE);
  }

  use({ points, domain, gamut, encoding = [0, 1], colours, grade }: Table) {
    const { gl, uniform } = this;
    gl.uniform2f(uniform("domain"), ...domain);
    gl.uniform2f(uniform("encoding"), ...encoding);
    gl.uniform1i(uniform("hasGamut"), gamut ? 1 : 0);
    if (gamut) gl.uniformMatrix3fv(uniform("gamut"), true, gamut.flat());
    gl.uniform1i(uniform("isGraded"), grade ? 1 : 0);
    if (grade) {
      for (const name of ["slope", "offset", "power"] as const) gl.uniform3fv(uniform(name), grade[name]);
      gl.uniform1f(uniform("saturation"), grade.saturation);
    }
    if (this.colours === colours) return;
    this.colours = colours;
    gl.activeTexture(gl.TEXTURE1);
    gl.texImage3D(gl.TEXTURE_3D, 0, gl.RGBA16F, points, points, points, 0, gl.RGBA, gl.FLOAT, colours);
    gl.activeTexture(gl.TEXTURE0);
  }

  /** Throws if the browser does not let a script have the picture. */
  draw(picture: Picture) {
    const { canvas, gl } = this;
    const { width, height } = sizeOf(picture);
    if (canvas.width !== width) canvas.width = width;
    if (canvas.height !== height) canvas.height = height;
    gl.viewport(0, 0, width, height);
    gl.texImage2D(gl.TEXTURE_2D, 0, gl.RGBA, gl.RGBA, gl.UNSIGNED_BYTE, picture);
    gl.drawArrays(gl.TRIANGLES, 0, 3);
  }

  /** Browsers allow only a few contexts at a time, and would take them from others. */
  close() {
    this.gl.getExtension("WEBGL_lose_context")?.loseContext();
  }
}

/** The canvas has every pixel of a film, and is fitted into its box as the film is: at any size and in any orientation. */
function sizeOf(picture: Picture) {
  if (picture instanceof HTMLCanvasElement) return picture;
  if ("displayWidth" in picture) return { width: picture.displayWidth, height: picture.displayHeight };
  if (picture instanceof HTMLVideoElement) return { width: picture.videoWidth, height: picture.videoHeight };
  // Of several sources, an image has its size in pixels of CSS.
  const scale = (size: number) => Math.round(size * devicePixelRatio);
  return { width: scale(picture.naturalWidth), height: scale(picture.naturalHeight) };
}
