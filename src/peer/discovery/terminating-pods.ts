// Remembers which pods are terminating. A seed source's answer cannot carry that fact, because a program's own source
// may build a new list from the answers of `kubernetesPods`.

import { setLatest } from "../../base/core/collections/latest-entries.js";
import { parseAddress } from "../../base/core/members/address.js";

/** A global symbol, because the source may come from another copy of this package. */
const TERMINATING = Symbol.for("gossip.seeds.terminating");
const MAX_QUERIES = 256;

/** For each query, the hosts that were terminating in its latest answer. */
type HostsByQuery = Map<string, ReadonlySet<string>>;

export function setTerminating(query: string, ips: readonly string[]): void {
  const hostsByQuery: HostsByQuery = Reflect.get(globalThis, TERMINATING) ?? new Map();
  Reflect.set(globalThis, TERMINATING, hostsByQuery);
  setLatest(hostsByQuery, query, new Set(ips), MAX_QUERIES);
}

/** Whether the address belongs to a terminating pod, whatever its port. */
export function isTerminating(address: string): boolean {
  const hostsByQuery: HostsByQuery | undefined = Reflect.get(globalThis, TERMINATING);
  if (hostsByQuery === undefined) return false;
  const host = parseAddress(address)?.host ?? "";
  return hostsByQuery.values().some((hosts) => hosts.has(host));
}
