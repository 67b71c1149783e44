// The cards in the upload list, and whether each is safe to erase.

import { CardSafety, CardStatus } from "../library/originals/CardSafety";
import { Icon } from "../ui/Icon";
import { cardsOf } from "./cards";
import { placeOfSession } from "./queue/queue";
import type { Session } from "./session";
import { UPLOAD } from "./strings";

export function CardList({ sessions }: { sessions: readonly Session[] }) {
  const uploads = sessions.map(({ key, phase }) => [placeOfSession(key), phase] as const);
  const cards = cardsOf(uploads);
  if (cards.length === 0) return null;
  return (
    <ul className="upload-cards" aria-label={UPLOAD.cards}>
      {cards.map(({ id, name, isUploaded }) => (
        <li key={id}>
          <span className="upload-card-name">
            <Icon name="card" />
            {name}
          </span>
          {/* The node may not know of queued files yet, and would describe an earlier upload of the card. */}
          {isUploaded ? <CardSafety id={id} /> : <CardStatus isSafe={false} detail={UPLOAD.cardIncomplete} />}
        </li>
      ))}
    </ul>
  );
}
