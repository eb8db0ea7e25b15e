// Prints the parts of a diagnosis that `gossip doctor` and `gossip check` share.

import { printable } from "gossip/internal/peer.js";
import type { Finding, StoreSurvival } from "../../gen/gossip/admin/v1/admin_pb.js";

export function showFinding({ severity, check, address, name, problem, remedy }: Finding): void {
  const who = name === "" ? address : `${address} (${name})`;
  console.log(printable(`${severity.padEnd(8)}  ${check}  ${who}: ${problem}`));
  console.log(printable(`          remedy: ${remedy}`));
}

export function showSurvival(survival: StoreSurvival): void {
  console.log(printable(`store "${survival.store}" survives ${survivalText(survival)}`));
}

function survivalText({ oneCrash, stopOfAll, backed }: StoreSurvival): string {
  // No peer can see whether its directory is deleted with its container.
  const ifKept = backed ? "" : " if their data directories outlive them (an emptyDir does not)";
  if (oneCrash && stopOfAll) return `one crash, and a stop of all its holders${ifKept}`;
  if (oneCrash) return "one crash, but not a stop of all its holders";
  if (stopOfAll) return `a graceful stop of all its holders${ifKept}, but not a crash`;
  return "neither a crash nor a stop of all its holders";
}
