// Whether the page shows as on a phone: what the style sheets know as `max-width: 800px`.

import { signal } from "@preact/signals";

const query = window.matchMedia("(max-width: 800px)");

/** True where there is little room; it changes with the window. */
export const isNarrow = signal(query.matches);

query.addEventListener("change", () => {
  isNarrow.value = query.matches;
});
