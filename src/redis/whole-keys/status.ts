// What any member can learn of the Redis server as a whole: its primary, its voters, its commands and its slow log.

import type { Peer } from "../../peer/peer.js";
import { atomicName } from "../../store/core/model/atomic-stores.js";
import { REDIS_STORE } from "../core/batch-format.js";
import { askAgents } from "../services/agent-roster.js";
import { FIGURES } from "../services/cluster-figures.js";
import { RedisHost } from "../services/redis-host.js";
import { ENTRIES, newestOf, type SlowCommand } from "../services/slow-log.js";

const TIMEOUT_MS = 2_000;

export interface CommandCount {
  readonly name: string;
  calls: number;
  micros: number;
}

export function redisRolesOf(peer: Peer): { primary: string; backups: string[]; voters: string[] } {
  const host = new RedisHost(peer);
  const directory = host.stores.viewOf(atomicName(REDIS_STORE));
  const state = directory.stateOf(0);
  const primary = state === "closed" ? "" : (directory.holderOf(0) ?? "");
  const copies = state === "backed" ? [...directory.copiesOf(0)] : [];
  const backups = copies.filter(
    ([address, copy]) => address !== primary && copy.state === "current",
  );
  return {
    primary,
    backups: backups.map(([address]) => address),
    voters: host.votersOf(directory.group).sort(),
  };
}

export async function countRedisCommands(peer: Peer): Promise<CommandCount[]> {
  const counts = new Map<string, CommandCount>();
  for (const { totals } of await askAgents(peer, FIGURES, null, TIMEOUT_MS)) {
    for (const [figure, calls] of Object.entries(totals)) {
      if (!figure.startsWith("calls ")) continue;
      const name = figure.slice("calls ".length);
      const count = counts.getOrInsert(name, { name, calls: 0, micros: 0 });
      count.calls += calls;
      count.micros += totals[`usec ${name}`] ?? 0;
    }
  }
  return [...counts.values()].filter(({ calls }) => calls > 0);
}

export async function slowRedisCommands(peer: Peer): Promise<SlowCommand[]> {
  return newestOf(await askAgents(peer, ENTRIES, null, TIMEOUT_MS));
}
