// Badges for members and events. Each has a word, a shape and a colour, so that none has to suffice alone.

import type { Happening } from "../model/happening.js";
import { STATUS_NAMES, type Status } from "../model/status.js";

/** The status of a member. */
export function StatusBadge({ status }: { readonly status: Status }) {
  return (
    <span class={`badge is-${status}`}>
      <span class="badge-mark" aria-hidden="true" />
      {STATUS_NAMES[status]}
    </span>
  );
}

/** The kind of an event. */
export function HappeningBadge({ type, label }: Pick<Happening, "type" | "label">) {
  return (
    <span class={`badge is-${type}`}>
      <span class="badge-mark" aria-hidden="true" />
      {label}
    </span>
  );
}
