// Finds the application's work that has stopped: shards, singletons and stores, as the registry shows them.

import { type Peer, stoppedShards } from "gossip/internal/peer.js";
import type { Finding } from "./findings.js";

const SEE_LOG = "see the log of its members, and whether one of them is ready and not cordoned";

/** By subject, so that two looks can tell a lasting fault from a move. */
export function workFindings(peer: Peer): Map<string, Finding> {
  const findings = new Map<string, Finding>();
  const add = (subject: string, { address, problem, ...rest }: Omit<Finding, "name">): void => {
    const name = peer.detail(address)?.info.name ?? "";
    findings.set(subject, { ...rest, address, name, problem: `${subject}: ${problem}` });
  };
  for (const group of peer.shardStats()) {
    const { kind, name, count, holders, candidates } = group;
    const stopped = stoppedShards(group);
    if (stopped === 0) continue;
    const { address = candidates[0] ?? peer.address, fault } = holders.find((h) => h.fault) ?? {};
    const state = kind === "singleton" ? "it does not run" : `${stopped} of ${count} are not open`;
    const problem = fault === undefined ? state : `${state}: ${fault}`;
    const remedy = fault === undefined ? SEE_LOG : "repair that cause; the member keeps trying";
    add(`${kind} "${name}"`, { severity: "critical", check: kind, address, problem, remedy });
  }
  for (const { name, holders, shards, closedShards, shardsWithoutBackup } of peer.storeStats()) {
    const [subject, address = peer.address] = [`store "${name}"`, holders[0]];
    if (closedShards > 0) {
      const problem = `${closedShards} of ${shards} shards are not open`;
      add(subject, { severity: "critical", check: "store", address, problem, remedy: SEE_LOG });
    } else if (shardsWithoutBackup > 0) {
      const problem = `${shardsWithoutBackup} of ${shards} shards have no backup`;
      const remedy =
        holders.length > 1
          ? "stop no holder until gossip stores shows none; check the holders' network"
          : "start a second holder, or a crash loses the store";
      add(subject, { severity: "warning", check: "store", address, problem, remedy });
    }
  }
  return findings;
}
