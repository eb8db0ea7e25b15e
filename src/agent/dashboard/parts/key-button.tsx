// A clickable key or key prefix of a store. It is a button and not a link, so that keys stay out of the browser's
// history.

import { escapeInvisible } from "../model/common/stored-text.js";

interface KeyButtonProps {
  readonly text: string;
  onChoose(text: string): void;
}

export function KeyButton({ text, onChoose }: KeyButtonProps) {
  return (
    <button type="button" class="key-button" onClick={() => onChoose(text)}>
      {escapeInvisible(text)}
    </button>
  );
}
