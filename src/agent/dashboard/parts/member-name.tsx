// A member's name where room is short: it gives up its middle or its end, and keeps the part that differs.

import { nameParts } from "../model/member-snapshot.js";

/** Shorter names fit everywhere. */
const LONG_NAME = 16;

/** The name; pointing at it shows all of it. */
export function MemberName({ title }: { readonly title: string }) {
  const parts = title.length > LONG_NAME ? nameParts.value.get(title) : undefined;
  if (parts === undefined) return <>{title}</>;
  return (
    <span class="long-name" title={title}>
      <span class="name-head">{parts.head}</span>
      <span class="name-key">{parts.key}</span>
      <span class="name-rest">{parts.rest}</span>
    </span>
  );
}
