// Badges for members and events. Each badge has a label, a shape and a colour, so that its meaning never depends on
// colour or shape alone.

import { STATUS_NAMES, type Status } from "../model/members/status.js";

/** A badge. `type` is a member status or an event type, and selects the shape and colour. */
export function Badge({ type, label }: { readonly type: string; readonly label: string }) {
  return (
    <span class={`badge is-${type}`}>
      <span class="badge-mark" aria-hidden="true" />
      {label}
    </span>
  );
}

export function StatusBadge({ status }: { readonly status: Status }) {
  return <Badge type={status} label={STATUS_NAMES[status]} />;
}
