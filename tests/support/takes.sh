#!/usr/bin/env bash
# Downloads real speech and music from Debian packages, as samples that tests read: 16 bits, 16 kHz, mono.
#
#   tests/support/takes.sh DIR
#
# It makes two sets, with other voices and other songs: DIR/one and DIR/other.
#
# Voices: Allison Smith, June Wallack (CC-BY-SA 3.0) and Maxim Topal (CC-BY 3.0), from the packages
# asterisk-core-sounds-*-g722. Music: opsound.org, from asterisk-moh-opsound-g722, and Shawn Parrotte,
# Lincoln Domina and Will Savino, from hyperrogue-music (all CC-BY-SA 3.0).
# They are not kept in the repository.
set -euo pipefail

folder=${1:?usage: takes.sh DIR}
mkdir -p "$folder"
cd "$folder"
[ -e done ] && exit 0

need() { command -v "$1" >/dev/null || { echo "takes.sh needs $1" >&2; exit 1; }; }
need ffmpeg; need apt-get; need dpkg

echo "Fetching speech and music (Debian packages, 100 MB)"
rm -rf packages one other
mkdir -p packages {one,other}/{speech,music}
(
  cd packages
  apt-get download -qq -o APT::Sandbox::User=root asterisk-core-sounds-{en,fr,ru}-g722 asterisk-moh-opsound-g722 hyperrogue-music
  for package in *.deb; do dpkg -x "$package" "${package%%_*}"; done
)

convert() { # FILE [OPTIONS]
  ffmpeg -v error -y -nostdin "${@:2}" -f s16le -ar 16000 -ac 1 "$1"
}
# All prompts of a voice in a row.
for voice in one/speech/en other/speech/fr other/speech/ru; do
  find "packages/asterisk-core-sounds-${voice##*/}-g722" -name '*.g722' -size +16k -print0 | sort -z \
    | xargs -0 cat > packages/voice.g722
  convert "$voice.raw" -f g722 -i packages/voice.g722
done
for file in packages/asterisk-moh-opsound-g722/usr/share/asterisk/moh/*.g722; do
  convert "one/music/$(basename "$file" .g722).raw" -f g722 -i "$file"
done
# Some of these are not readable by every FFmpeg.
for file in packages/hyperrogue-music/usr/share/hyperrogue/music/*.ogg; do
  convert "other/music/$(basename "$file" .ogg).raw" -i "$file" 2>/dev/null || true
done
find other/music -empty -delete
rm -r packages
touch done
