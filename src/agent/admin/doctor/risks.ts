// Finds the risks to stores that fail `gossip check`. They do not fail `gossip doctor`, which reports present faults.

import { NO_SUCCESSOR_WAIT, ONE_MACHINE } from "gossip/internal/peer.js";
import type { StoreSummary } from "../../gen/gossip/admin/v1/admin_pb.js";
import {
  holdersOf,
  isAgent,
  isStopping,
  type Members,
  type ReportingMember,
} from "./reporting-members.js";
import type { Note } from "./setup-notes.js";
import { type Survival, survivalOf } from "./survival.js";

const NAME_ARBITER = "set GOSSIP_ARBITER to kubernetes or to a postgres:// URL";

/** `ignored` names the checks that the examining peer has turned off. They count as turned off at every member. */
export function risksOf(
  members: Members,
  stores: readonly StoreSummary[],
  ignored: readonly string[] = [],
): Note[] {
  const ignores = ({ setup }: ReportingMember, check: string): boolean =>
    ignored.includes(check) || setup.ignoredChecks.includes(check);
  const risks: Note[] = [];
  const heldBy = new Map<ReportingMember, Survival[]>();
  for (const store of stores) {
    const survival = survivalOf(store, members);
    if (survival.isExpendable) continue;
    const holders = holdersOf(store, members);
    // Judge the store by the holders that will remain when the running deploy has ended.
    const staying = holders.filter((holder) => !isStopping(holder));
    const stopping = holders.find(isStopping);
    if (stopping !== undefined && staying.length < 2) risks.push(lastHolders(store, stopping));
    const arbiters = new Set(staying.map(({ setup }) => setup.arbiter));
    const hasArbiter = arbiters.size === 1 && !arbiters.has(undefined);
    if (arbiters.size > 1) risks.push(differentArbiters(store, staying[0] as ReportingMember));
    if (!staying.some((holder) => ignores(holder, ONE_MACHINE)))
      risks.push(...oneMachine(store, staying, hasArbiter));
    if (staying.length === 2 && !hasArbiter)
      risks.push(twoHolders(store, staying[0] as ReportingMember));
    for (const holder of staying) heldBy.getOrInsert(holder, []).push(survival);
  }
  for (const [holder, held] of heldBy)
    if (!ignores(holder, NO_SUCCESSOR_WAIT)) risks.push(...skippedWait(holder, held));
  return [...risks, ...unheldStores(members, stores)];
}

function* unheldStores(members: Members, stores: readonly StoreSummary[]): Generator<Note> {
  const seen = new Set(stores.filter(({ holders }) => holders.length > 0).map(({ name }) => name));
  for (const member of members.values()) {
    // Skip agents. An agent opens any store that an operator names, so the application may not use that store.
    if (isAgent(member)) continue;
    for (const name of member.setup.calledStores) {
      if (seen.has(name)) continue;
      seen.add(name);
      const problem = `store "${name}": no member holds it, so its calls fail`;
      yield noteOf(member, "store", problem, "list it at the agents, or remove hold: false");
    }
  }
}

function lastHolders({ name }: StoreSummary, stopping: ReportingMember): Note {
  const problem = `store "${name}": this holder is shutting down, and fewer than two holders stay`;
  return noteOf(stopping, "store", problem, "start more replicas, or see why the new ones fail");
}

function twoHolders({ name }: StoreSummary, holder: ReportingMember): Note {
  const problem = `store "${name}": it has two holders, so if the younger one's host vanishes, the other stops until an operator acts`;
  const remedy = `${NAME_ARBITER}, or run three holders`;
  return { ...noteOf(holder, "two-holders", problem, remedy), harmless: true };
}

function differentArbiters({ name }: StoreSummary, holder: ReportingMember): Note {
  const problem = `store "${name}": its holders do not all reach the same arbiter, so it has none`;
  return noteOf(holder, "arbiter", problem, "give all holders the same GOSSIP_ARBITER");
}

/** Without an arbiter, a store stops if half of its holders vanish, because the others cannot rule out a split. */
function oneMachine(
  { name }: StoreSummary,
  holders: readonly ReportingMember[],
  hasArbiter: boolean,
): Note[] {
  const neighboursOf = (holder: ReportingMember): ReportingMember[] =>
    holders.filter(
      (each) => machineOf(each) !== undefined && machineOf(each) === machineOf(holder),
    );
  const [crowd = []] = holders.map(neighboursOf).sort((a, b) => b.length - a.length);
  const [first] = crowd;
  if (first === undefined || crowd.length < Math.max(2, holders.length / 2)) return [];
  const isAll = crowd.length === holders.length;
  if (hasArbiter && !isAll) return [];
  const harm = isAll ? "lose every key" : "stop the store until an operator acts";
  const problem = `store "${name}": ${crowd.length} of its ${holders.length} holders run on the machine ${machineOf(first)}, so its loss would ${harm}`;
  const move = "move a replica to another machine, as with kubectl rollout restart";
  const remedy = `${isAll ? move : `${NAME_ARBITER}, or ${move}`}; if you have too few, set GOSSIP_IGNORE_CHECKS=${ONE_MACHINE}`;
  // A cluster whose members all share a machine, and do not name it, is probably meant to run on one.
  const harmless = isAll && first.info.metadata?.["machine"] === undefined;
  return [{ ...noteOf(first, ONE_MACHINE, problem, remedy), harmless }];
}

/**
 * A holder with `successorWaitMs: 0` expects deploys that stop all replicas first. Reports a store that such a stop
 * would lose.
 */
function skippedWait(holder: ReportingMember, held: readonly Survival[]): Note[] {
  const lost = held.find(({ stopOfReplicas }) => !stopOfReplicas);
  if (!holder.setup.skipsSuccessorWait || lost === undefined) return [];
  const problem = `it waits for no successor, so a stop of all replicas would lose the store "${lost.store}"`;
  const remedy =
    "unset GOSSIP_SUCCESSOR_WAIT, or keep the data on a volume (GOSSIP_DATA_DIR), at agents or in a database";
  return [noteOf(holder, NO_SUCCESSOR_WAIT, problem, remedy)];
}

function machineOf({ info, setup }: ReportingMember): string | undefined {
  return info.metadata?.["machine"]?.toString() ?? setup.machineId;
}

function noteOf(member: ReportingMember, check: string, problem: string, remedy: string): Note {
  const { address, info } = member;
  return { severity: "note", check, address, name: info.name, problem, remedy };
}
