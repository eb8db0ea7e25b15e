// The words for what a store survives. The commands print them, and the admin service sends them to the dashboard.

import type { StoreSurvival } from "../../gen/gossip/admin/v1/admin_pb.js";

type Verdict = Pick<StoreSurvival, "store" | "oneCrash" | "stopOfAll" | "backed">;

export function survivalText(survival: Verdict): string {
  return `store "${survival.store}" survives ${incidentsText(survival)}`;
}

function incidentsText({ oneCrash, stopOfAll, backed }: Verdict): string {
  // State the condition, because a peer cannot tell whether its data directory is deleted with its container.
  const ifKept = backed ? "" : " if their data directories outlive them (an emptyDir does not)";
  if (oneCrash && stopOfAll) return `one crash, and a stop of all its holders${ifKept}`;
  if (oneCrash) return "one crash, but not a stop of all its holders";
  if (stopOfAll) return `a graceful stop of all its holders${ifKept}, but not a crash`;
  return "neither a crash nor a stop of all its holders";
}
