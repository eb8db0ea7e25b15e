// A member's name as a link to its page.

import { table } from "../model/member-snapshot.js";
import { hrefTo } from "../model/route.js";
import { MemberName } from "./member-name.js";

/** A link to the page of a member, by its name where it is known. */
export function MemberLink({ address }: { readonly address: string }) {
  const member = table.value?.get(address);
  const title = member?.title ?? address;
  return (
    <a class={title === address ? "address" : undefined} href={hrefTo({ type: "member", address })}>
      <MemberName title={title} />
    </a>
  );
}
