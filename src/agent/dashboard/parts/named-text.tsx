// Shows the agent's text with member names in place of addresses.

import { table } from "../model/member-snapshot.js";
import { withNames } from "../model/with-names.js";

/** The text, with the original as its tooltip. */
export function NamedText({ text }: { readonly text: string }) {
  const members = table.value;
  const named = withNames(text, (address) => members?.get(address)?.title);
  return <span title={named === text ? undefined : text}>{named}</span>;
}
