// Prints the parts of a diagnosis that `gossip doctor` and `gossip check` share.

import { printable } from "gossip/internal/peer.js";
import { survivalText } from "../../admin/doctor/verdict-text.js";
import type { Finding, StoreSurvival } from "../../gen/gossip/admin/v1/admin_pb.js";

/**
 * Prints the findings. A finding that several members share is printed once, and names all of them. Without `header`,
 * each member keeps its own line, because scripts read that output.
 */
export function showFindings(findings: readonly Finding[], { header = true } = {}): void {
  const groups = Map.groupBy(findings, ({ severity, check, problem, remedy }, index) =>
    header ? JSON.stringify([severity, check, problem, remedy]) : index,
  );
  for (const [first, ...others] of groups.values()) {
    if (first === undefined) continue;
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
