// Short pop-up messages about the result of an action. Screen readers announce them, and they disappear after a few
// seconds.

import { signal } from "@preact/signals";

const SHOWN_FOR_MS = 6_000;

interface Notice {
  readonly id: number;
  readonly text: string;
}

const notices = signal<readonly Notice[]>([]);
let nextId = 1;

/** Shows a pop-up message for `SHOWN_FOR_MS`. */
export function showNotice(text: string): void {
  const notice = { id: nextId++, text };
  notices.value = [...notices.value, notice];
  setTimeout(() => {
    notices.value = notices.value.filter(({ id }) => id !== notice.id);
  }, SHOWN_FOR_MS);
}

/** The area that shows pop-up messages about the results of actions. */
export function Notices() {
  return (
    <div class="notices" role="status" aria-live="polite">
      {notices.value.map(({ id, text }) => (
        <p key={id} class="notice">
          {text}
        </p>
      ))}
    </div>
  );
}
