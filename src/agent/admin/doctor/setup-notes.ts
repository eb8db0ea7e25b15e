// Judges the cluster's set-up from the members' reports. The results are notes, which only `gossip doctor --strict`
// counts as warnings.

import type { SetupReport } from "gossip/internal/peer.js";
import type { StoreSummary } from "../../gen/gossip/admin/v1/admin_pb.js";
import type { Finding } from "./findings.js";
import { isAgent, type Members, type ReportingMember } from "./reporting-members.js";

type Mistake = SetupReport["failedChecks"][number];
export type Note = Omit<Finding, "severity"> & { readonly severity: "note" };

const GONE_ALONE: Mistake = {
  check: "alone",
  problem: "it cannot reach its seeds, and has gone on alone",
  remedy: "check GOSSIP_SEEDS and the network, if other members should be running",
};

export function setupNotes(members: Members, stores: readonly StoreSummary[]): Note[] {
  return [...members.values()].flatMap((member) => {
    const { address, info, setup } = member;
    const held = stores.filter(({ holders }) => holders.includes(address));
    const mistakes = [
      ...setup.failedChecks,
      ...(setup.hasGoneAlone ? [GONE_ALONE] : []),
      ...(held.length > 0 ? missingChecks(member) : []),
    ];
    return mistakes.map((mistake) => ({ ...mistake, severity: "note", address, name: info.name }));
  });
}

function* missingChecks(member: ReportingMember): Generator<Mistake> {
  const { setup } = member;
  if (isAgent(member) || setup.isChecked) return;
  yield {
    check: "no-checks",
    problem: "it holds a store, and ran no checks of its set-up",
    remedy:
      "in production, start it with NODE_ENV=production and optionsFromEnv(), without GOSSIP_DEV or an address set in code",
  };
}
