// Members' names as links to their pages.

import { table } from "../../model/members/member-snapshot.js";
import { hrefTo } from "../../model/route.js";
import { MemberName } from "./member-name.js";

const NAMES_SHOWN = 5;

/** A link to a member's page. It shows the member's name if that is known, and otherwise its address. */
export function MemberLink({ address }: { readonly address: string }) {
  const member = table.value?.get(address);
  const title = member?.title ?? address;
  return (
    <a class={title === address ? "address" : undefined} href={hrefTo({ type: "member", address })}>
      <MemberName title={title} />
    </a>
  );
}

/** Links to the first few members, followed by the number of remaining members. */
export function MemberList({ addresses }: { readonly addresses: readonly string[] }) {
  const more = addresses.length - NAMES_SHOWN;
  return (
    <>
      {addresses.slice(0, NAMES_SHOWN).map((address, index) => (
        <span key={address}>
          {index === 0 ? "" : ", "}
          <MemberLink address={address} />
        </span>
      ))}
      {more > 0 ? ` and ${more} more` : ""}
    </>
  );
}
