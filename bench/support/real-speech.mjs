// Recordings of real speakers with their texts, from Debian packages: a LibriVox reading and spoken playing cards
// from CMU's PocketSphinx, and Allison Smith's prompts for Asterisk.

import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { run, temporaryFolder } from "../../tests/support/process.mjs";

const PACKAGES = ["pocketsphinx-testdata", "asterisk-core-sounds-en", "asterisk-core-sounds-en-g722"];
/** Long prompts without numbers, which have several spellings. */
const PROMPTS = ["demo-congrats", "demo-echotest", "demo-abouttotry"];

/** Joins the recordings into `wav`, so that they cross several of Whisper's windows. Writes their text beside it. */
export async function joinRealSpeech(wav) {
  const root = temporaryFolder("real-speech");
  await run("apt-get", ["download", ...PACKAGES], { cwd: root });
  for (const name of readdirSync(root)) await run("dpkg-deb", ["--extract", join(root, name), root]);

  const sphinx = (set, list) => {
    const folder = join(root, "usr/share/pocketsphinx/test/data", set);
    const lines = readFileSync(join(folder, list), "utf8").matchAll(/<s>(.*)<\/s> \((.*)\)/g);
    return [...lines].map(([, text, name]) => ({ text, file: join(folder, `${name}.wav`) }));
  };
  const script = gunzipSync(readFileSync(join(root, "usr/share/doc/asterisk-core-sounds-en/core-sounds-en.txt.gz")));
  const prompts = PROMPTS.map((name) => ({
    text: new RegExp(`^${name}:(.*)`, "m").exec(script.toString())[1],
    file: join(root, `usr/share/asterisk/sounds/en_US_f_Allison/${name}.g722`),
  }));
  const parts = [...sphinx("librivox", "transcription"), ...prompts, ...sphinx("cards", "cards.transcription")];

  writeFileSync(wav.replace(/wav$/, "txt"), parts.map(({ text }) => text).join("\n"));
  const inputs = parts.flatMap(({ file }) => ["-i", file]);
  await run("ffmpeg", ["-v", "error", ...inputs, "-filter_complex", `concat=n=${parts.length}:v=0:a=1`, wav]);
}
