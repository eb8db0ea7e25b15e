// Shows text from the agent with member names in place of addresses.

import { table } from "../../model/members/member-snapshot.js";
import { withNames } from "../../model/members/with-names.js";

/**
 * Shows `text` with the addresses of known members replaced by their names. If any address was replaced, the original
 * text is shown as a tooltip.
 */
export function NamedText({ text }: { readonly text: string }) {
  const members = table.value;
  const named = withNames(text, (address) => members?.get(address)?.title);
  return <span title={named === text ? undefined : text}>{named}</span>;
}
