// Finds the risks to stores for which only `gossip check` fails. The exit codes of `gossip doctor` are older than these
// findings, and must not change.

import { NO_GRACE_PERIOD, ONE_MACHINE, SHUTDOWN_REASON } from "gossip/internal/peer.js";
import type { StoreSummary } from "../../gen/gossip/admin/v1/admin_pb.js";
import {
  hasBacking,
  isAgent,
  type Members,
  type Note,
  type ReportingMember,
} from "./setup-notes.js";

export function risksOf(members: Members, stores: readonly StoreSummary[]): Note[] {
  const risks: Note[] = [];
  const allStaying = new Set<ReportingMember>();
  for (const store of stores) {
    if (store.evicting || hasBacking(store, members)) continue;
    const holders = store.holders.flatMap((address) => members.get(address) ?? []);
    // Judge the store by the holders that will remain when the running deploy has ended.
    const staying = holders.filter(({ reason }) => reason !== SHUTDOWN_REASON);
    const stopping = holders.find((holder) => !staying.includes(holder));
    if (stopping !== undefined && staying.length < 2) risks.push(lastHolders(store, stopping));
    risks.push(...oneMachine(store, staying));
    for (const holder of staying) allStaying.add(holder);
  }
  return [
    ...risks,
    ...[...allStaying].flatMap(missingGracePeriod),
    ...unheldStores(members, stores),
  ];
}

function* unheldStores(members: Members, stores: readonly StoreSummary[]): Generator<Note> {
  const seen = new Set(stores.filter(({ holders }) => holders.length > 0).map(({ name }) => name));
  for (const member of members.values()) {
    // An agent opens any store that an operator asks it for.
    if (isAgent(member)) continue;
    for (const name of member.setup?.calledStores ?? []) {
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

function oneMachine({ name }: StoreSummary, holders: readonly ReportingMember[]): Note[] {
  const [first, ...others] = holders;
  const machine = first && machineOf(first);
  if (!machine || others.length === 0 || others.some((each) => machineOf(each) !== machine))
    return [];
  if (holders.some((holder) => ignores(holder, ONE_MACHINE))) return [];
  const problem = `store "${name}": all ${holders.length} holders run on the machine ${machine}, so its loss would lose every key`;
  const remedy = `move a replica to another machine, as with kubectl rollout restart; if you have only one, set GOSSIP_IGNORE_CHECKS=${ONE_MACHINE}`;
  return [noteOf(first, ONE_MACHINE, problem, remedy)];
}

function missingGracePeriod(holder: ReportingMember): Note[] {
  const { hasSeeds = false, hasGracePeriod = false } = holder.setup ?? {};
  if (!hasSeeds || hasGracePeriod || isAgent(holder) || ignores(holder, NO_GRACE_PERIOD)) return [];
  const problem =
    "it has not stated its grace period, so as a store's last holder it would not wait for a successor";
  const remedy = `set GOSSIP_GRACE_PERIOD; if all replicas stop before the new ones start, set GOSSIP_IGNORE_CHECKS=${NO_GRACE_PERIOD}`;
  return [noteOf(holder, NO_GRACE_PERIOD, problem, remedy)];
}

function machineOf({ info }: ReportingMember): string | undefined {
  return info.metadata?.["machine"]?.toString();
}

function ignores({ setup }: ReportingMember, check: string): boolean {
  return setup?.ignoredChecks?.includes(check) ?? false;
}

function noteOf(member: ReportingMember, check: string, problem: string, remedy: string): Note {
  const { address, info } = member;
  return { severity: "note", check, address, name: info.name, problem, remedy };
}
