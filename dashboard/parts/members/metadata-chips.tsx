// A member's first few metadata entries, on one line.

import type { MetadataEntry } from "../../model/members/member-view.js";

const SHOWN = 3;

/** Shows the first few metadata entries, followed by the number of remaining entries. */
export function MetadataChips({ entries }: { readonly entries: readonly MetadataEntry[] }) {
  const more = entries.length - SHOWN;
  return (
    <span class="chips">
      {entries.slice(0, SHOWN).map(({ key, value }) => (
        <span key={key} class="chip" title={`${key} = ${value}`}>
          <span class="chip-key">{key}</span> {value}
        </span>
      ))}
      {more > 0 ? <span class="muted">+{more}</span> : null}
    </span>
  );
}
