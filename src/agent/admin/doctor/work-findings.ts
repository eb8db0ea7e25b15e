// Produces findings for shards, singletons and stores that the registry shows as not running, and for stores that are
// nearly full.

import { type Peer, roomRemedy, stoppedShards } from "gossip/internal/peer.js";
import type { StoreSummary } from "../../gen/gossip/admin/v1/admin_pb.js";
import { type Finding, NEARLY_FULL } from "./findings.js";
import type { Survival } from "./survival.js";

const NAMED_MEMBERS = 3;
const SEE_LOG = "see the log of its members, and whether one of them is ready and not cordoned";

/**
 * Returns findings about shards, singletons and stores that are not running, and about stores that lack backups. The
 * map is keyed by the affected shard set, singleton or store. The caller compares the results of two calls to tell a
 * lasting problem from a move in progress.
 */
export function workFindings(
  peer: Peer,
  survivals: readonly Survival[] = [],
): Map<string, Finding> {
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
    const survival = survivals.find(({ store }) => store === name);
    if (closedShards > 0) {
      const problem = `${closedShards} of ${shards} shards are not open`;
      add(subject, { severity: "critical", check: "store", address, problem, remedy: SEE_LOG });
    } else if (shardsWithoutBackup > 0 && !isExcused(peer, survival)) {
      const problem = `${shardsWithoutBackup} of ${shards} shards have no backup`;
      const advice = backupAdvice(holders, survival);
      add(subject, { severity: "warning", check: "store", address, problem, ...advice });
    }
  }
  return findings;
}

/**
 * Whether to omit the finding that a single process has no backup. Only a command with `--join` omits it. An agent
 * still reports it, because existing monitors rely on that warning.
 */
function isExcused(peer: Peer, survival: Survival | undefined): boolean {
  return survival?.isSingleProcess === true && peer.runtime.setup.options.isOneOff;
}

function backupAdvice(
  holders: readonly string[],
  survival: Survival | undefined,
): Pick<Finding, "remedy" | "harmless"> {
  if (holders.length > 1)
    return { remedy: "stop no holder until gossip stores shows none; check the holders' network" };
  if (survival?.isExpendable) {
    const reason = survival.backed ? "its backing store has the keys" : "the store evicts keys";
    return { remedy: `none is needed, because ${reason}`, harmless: true };
  }
  const incident = survival?.oneCrash ? "the loss of its disk" : "a crash";
  return { remedy: `start a second holder, or ${incident} loses the store` };
}

/**
 * Yields a finding for each member that is short of memory, and for the fullest holder of each nearly full store that
 * does not evict.
 */
export function* capacityFindings(
  peer: Pick<Peer, "detail">,
  stores: readonly StoreSummary[],
): Generator<Finding> {
  const warning = (check: string, address: string, problem: string, remedy: string): Finding => {
    const name = peer.detail(address)?.info.name ?? "";
    return { severity: "warning", check, address, name, problem, remedy };
  };
  const short = stores.flatMap(({ shares }) => shares.filter((share) => share.shortOfMemory));
  for (const [address, { memoryLimit }] of new Map(short.map((share) => [share.address, share]))) {
    const limit = memoryLimit ? `; its limit is ${memoryLimit}` : "";
    const problem = `it is short of memory, so its stores evict keys or refuse writes${limit}`;
    const remedy =
      "raise its memory limit (heap, container or memoryLimitBytes), or lower maxBytes";
    // Advise adding holders only if one of this member's stores already has several holders. Going from one holder to
    // two frees no memory: the second holder takes the backups, and the first still holds every key.
    const canSpread = stores.some(({ holders }) => holders.length > 1 && holders.includes(address));
    yield warning("memory", address, problem, canSpread ? `${remedy}, or add holders` : remedy);
  }
  for (const { name, fullness = 0, evicting, shares, holders } of stores) {
    const fullest = shares.find((share) => share.fullness === fullness);
    if (fullest === undefined || evicting || fullness < NEARLY_FULL) continue;
    const problem = `store "${name}": it is ${Math.floor(100 * fullness)}% full, and refuses writes at 100%`;
    yield warning("store", fullest.address, problem, roomRemedy(holders.length));
  }
}

/** Describes each memory limit that applies to a store, with the first few members that have this limit. */
export function memoryLimitsOf(stores: readonly StoreSummary[]): string[] {
  const members = new Map<string, Set<string>>();
  for (const { memoryLimit, address } of stores.flatMap(({ shares }) => shares))
    if (memoryLimit) members.getOrInsert(memoryLimit, new Set()).add(address);
  return Array.from(members, ([limit, all]) => {
    const rest = all.size > NAMED_MEMBERS ? ` and ${all.size - NAMED_MEMBERS} more` : "";
    return `${limit} at ${[...all].slice(0, NAMED_MEMBERS).join(", ")}${rest}`;
  });
}
