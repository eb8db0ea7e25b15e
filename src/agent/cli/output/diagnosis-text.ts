// Prints the parts of a diagnosis that `gossip doctor` and `gossip check` share.

import { printable } from "gossip/internal/peer.js";
import { survivalText } from "../../admin/doctor/verdict-text.js";
import type { Finding, StoreSurvival } from "../../gen/gossip/admin/v1/admin_pb.js";

/**
 * Prints the findings. A finding that several members share is printed once, and names all of them. Without `header`,
 * each member keeps its own line, because scripts read that output.
 */
export function showFindings(findings: readonly Finding[], { header = true } = {}): void {
  const groups = new Map<string, { readonly first: Finding; readonly others: Finding[] }>();
  for (const finding of findings) {
    const { severity, check, problem, remedy } = finding;
    const key = header ? JSON.stringify([severity, check, problem, remedy]) : String(groups.size);
    const group = groups.get(key);
    if (group === undefined) groups.set(key, { first: finding, others: [] });
    else group.others.push(finding);
  }
  for (const { first, others } of groups.values()) {
    const { severity, check, problem, remedy } = first;
    console.log(printable(`${severity.padEnd(8)}  ${check}  ${memberText(first)}: ${problem}`));
    console.log(printable(`          remedy: ${remedy}`));
    if (others.length > 0)
      console.log(printable(`          also at: ${others.map(memberText).join(", ")}`));
  }
}

function memberText({ address, name }: Finding): string {
  return name === "" ? address : `${address} (${name})`;
}

export function showSurvival(survival: StoreSurvival): void {
  console.log(printable(survivalText(survival)));
}
