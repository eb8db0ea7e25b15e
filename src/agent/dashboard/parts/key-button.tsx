// A key or a prefix of a store that the user can choose. It is no link, so that no key enters the browser's history.

import { visible } from "../model/stored-text.js";

interface KeyButtonProps {
  readonly text: string;
  onChoose(text: string): void;
}

export function KeyButton({ text, onChoose }: KeyButtonProps) {
  return (
    <button type="button" class="key-button" onClick={() => onChoose(text)}>
      {visible(text)}
    </button>
  );
}
