// What the agent tells of others by their addresses, with the members' names in their place.

import { table } from "../model/member-snapshot.js";
import { withNames } from "../model/with-names.js";

/** The text; its addresses are told by pointing at it. */
export function NamedText({ text }: { readonly text: string }) {
  const members = table.value;
  const named = withNames(text, (address) => members?.get(address)?.title);
  return <span title={named === text ? undefined : text}>{named}</span>;
}
