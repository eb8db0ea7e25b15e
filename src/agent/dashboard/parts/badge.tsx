// Badges for members and events. Each has a word, a shape and a colour, so that none has to suffice alone.

import { STATUS_NAMES, type Status } from "../model/status.js";

/** `type` is a status or a kind of event. */
export function Badge({ type, label }: { readonly type: string; readonly label: string }) {
  return (
    <span class={`badge is-${type}`}>
      <span class="badge-mark" aria-hidden="true" />
      {label}
    </span>
  );
}

/** The status of a member. */
export function StatusBadge({ status }: { readonly status: Status }) {
  return <Badge type={status} label={STATUS_NAMES[status]} />;
}
