// The text of a comment, in which the people whom it mentions are marked.

import "./mentions.css";
import { pieces } from "./find";
import { useMentionable } from "./useMentionable";

export function MentionText({ video, text }: { video: string; text: string }) {
  const people = useMentionable(video, text);
  return pieces(text, people).map((piece) =>
    piece.isMention ? (
      <strong key={piece.at} className="mention">
        {piece.text}
      </strong>
    ) : (
      piece.text
    ),
  );
}
