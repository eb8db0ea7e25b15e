// A clickable key or key prefix of a store. It is a button and not a link, so that keys stay out of the browser's
// history.

import { escapeInvisible } from "../model/common/stored-text.js";

/** A long key shows this many characters of each end. Keys in a sorted list often differ only at their ends. */
const END_CHARACTERS = 40;

interface KeyButtonProps {
  readonly text: string;
  onChoose(text: string): void;
}

export function KeyButton({ text, onChoose }: KeyButtonProps) {
  return (
    <button type="button" class="key-button" onClick={() => onChoose(text)}>
      {labelOf(text)}
    </button>
  );
}

function labelOf(key: string): string {
  const characters = Array.from(escapeInvisible(key));
  const surplus = characters.length - 2 * END_CHARACTERS;
  if (surplus > 1) characters.splice(END_CHARACTERS, surplus, "…");
  return characters.join("");
}
