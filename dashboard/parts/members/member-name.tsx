// Shows a member's name in a narrow space. A long name is truncated in the middle or at the end, so that the part that
// distinguishes it from other names stays visible.

import { nameParts } from "../../model/members/member-snapshot.js";

/** Names up to this length fit everywhere, and are never truncated. */
const LONG_NAME = 16;

/** Shows a member's name. A long name may be truncated, and has the full name as its tooltip. */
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
