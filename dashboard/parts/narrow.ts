// Whether the page uses its phone layout, which is `max-width: 800px` in the style sheets.

import { signal } from "@preact/signals";

const query = window.matchMedia("(max-width: 800px)");

/** True in a narrow window; updated on resize. */
export const isNarrow = signal(query.matches);

query.addEventListener("change", () => {
  isNarrow.value = query.matches;
});
