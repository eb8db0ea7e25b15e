// What is measured of one contender at one size: a cluster joins, rests, hears of an update, of
// crashes and of members that leave or vanish, and lives with some that are stopped now and then.

import { setTimeout } from "node:timers/promises";
import { Namespace } from "../support/namespace.js";
import type { Contender } from "./contenders.js";
import type { Host } from "./host.js";
import { HostCluster } from "./host-cluster.js";

/** What takes longer is given up, and told as such. */
const TIMEOUT_MS = 60_000;
/** Until what a join leaves behind is done with: our links to the seed close ten seconds after their last use. */
const SETTLE_MS = 12_000;
const REST_MS = 10_000;
const SAMPLES = { updates: 3, crashes: 3, vanishes: 3 };
/** Between updates, so that each is alone; no multiple of anybody's interval. */
const UPDATE_PAUSE_MS = 730;
const LEAVES = 2;
/** A crash begins when all know of the one before, or this much later. */
const NEXT_CRASH_MS = 2_300;
const STOPPED_SHARE = 0.05;
const STOPPED_MS = 5_000;
const RUNNING_MS = 15_000;

/** What one run of a contender found; a list has one figure for each that was in time. */
export interface Findings {
  readonly joinS: number | undefined;
  readonly updateS: readonly (number | undefined)[];
  readonly crashS: readonly (number | undefined)[];
  readonly vanishS: readonly (number | undefined)[];
  readonly leaveS: readonly (number | undefined)[];
  /** Of a peer at rest. */
  readonly cpuMsPerS: number | undefined;
  readonly bytesPerS: number | undefined;
  /** Of all processes at rest. */
  readonly residentMb: number | undefined;
  /** Removals of members that ran all the time, counted for each observer. */
  readonly removedRunning: number | undefined;
  /** Removals of members that were stopped, counted for each observer. */
  readonly removedStopped: number | undefined;
}

/** How much of the work is done. */
interface Extent {
  readonly peers: number;
  /** How often 5 % of the peers are stopped for 5 s of 20. */
  readonly stops: number;
}

const NOTHING: Findings = {
  joinS: undefined,
  updateS: [undefined],
  crashS: [undefined],
  vanishS: [],
  leaveS: [undefined],
  cpuMsPerS: undefined,
  bytesPerS: undefined,
  residentMb: undefined,
  removedRunning: undefined,
  removedStopped: undefined,
};

/** Runs a cluster of one contender, and ends it. */
export async function measureContender(
  contender: Contender,
  { peers, stops }: Extent,
  hasNamespaces: boolean,
): Promise<Findings> {
  using cluster = new Cluster(contender, peers, hasNamespaces ? new Namespace() : undefined);
  const joinS = await cluster.join();
  if (joinS === undefined) return NOTHING;
  await setTimeout(SETTLE_MS);
  const rest = await cluster.idleCost(REST_MS);
  const updateS: (number | undefined)[] = [];
  for (let round = 0; round < SAMPLES.updates && !isLate(updateS); round += 1) {
    updateS.push(await cluster.update(7 * round + 1));
    await setTimeout(UPDATE_PAUSE_MS);
  }
  const others = await cluster.addOthers(SAMPLES.crashes + LEAVES);
  // As when it never joined: nobody could know of what becomes of them.
  if (others === undefined) return { ...NOTHING, joinS, ...rest, updateS };
  const crashS = await overlapping(others.slice(0, SAMPLES.crashes), (other) =>
    cluster.crash(other),
  );
  const leaveS: (number | undefined)[] = [];
  for (const other of others.slice(SAMPLES.crashes)) {
    if (!isLate(leaveS)) leaveS.push(await cluster.leave(other));
  }
  const vanishS = await cluster.vanishSome(SAMPLES.vanishes);
  const removals = stops > 0 ? await cluster.stopSome(stops) : {};
  return { ...NOTHING, joinS, ...rest, updateS, crashS, vanishS, leaveS, ...removals };
}

/** Where one was not in time, those after it are left out: each would take as long. */
function isLate(took: readonly (number | undefined)[]): boolean {
  return took.length > 0 && took.at(-1) === undefined;
}

/** Begins one after another, the next when one is over or takes long. */
async function overlapping<T, R>(
  items: readonly T[],
  begin: (item: T) => Promise<R>,
): Promise<R[]> {
  const begun: Promise<R>[] = [];
  for (const item of items) {
    const one = begin(item);
    begun.push(one);
    await Promise.race([one, setTimeout(NEXT_CRASH_MS)]);
  }
  return Promise.all(begun);
}

/** One main host, whose members observe what happens to the members of further hosts. */
class Cluster extends HostCluster {
  readonly #command: readonly string[];
  readonly #main: Host;

  constructor({ command }: Contender, peers: number, namespace: Namespace | undefined) {
    super(namespace, TIMEOUT_MS);
    this.#command = command;
    this.#main = this.addHost(command, peers);
  }

  /** The time until the members of the main host and of `others` list the whole cluster. */
  join(others: readonly Host[] = []): Promise<number | undefined> {
    return this.timed(() => this.listAll([this.#main, ...others]));
  }

  async update(round: number): Promise<number | undefined> {
    const member = round % this.#main.count;
    const seen = this.#main.ask({ type: "await-updated", member });
    return this.timed(async () => {
      await this.#main.ask({ type: "update", member });
      await seen;
    });
  }

  /** Adds members with a process each; undefined when they are not listed by all in time. */
  async addOthers(count: number): Promise<readonly Host[] | undefined> {
    const others = Array.from({ length: count }, () => this.addHost(this.#command, 1));
    return (await this.join(others)) === undefined ? undefined : others;
  }

  crash(host: Host): Promise<number | undefined> {
    return this.#timeRemoval(host, () => host.kill());
  }

  leave(host: Host): Promise<number | undefined> {
    return this.#timeRemoval(host, () => {
      // Some hosts exit before they can answer.
      host.ask({ type: "leave", member: host.first }).catch(() => {});
    });
  }

  /** Adds members whose hosts then fall silent, one at a time. Packets can only be dropped in a namespace. */
  async vanishSome(count: number): Promise<(number | undefined)[]> {
    if (this.namespace === undefined) return [];
    const others = await this.addOthers(count);
    if (others === undefined) return [undefined];
    await setTimeout(SETTLE_MS);
    const took: (number | undefined)[] = [];
    for (const host of others) {
      const seconds = await this.#timeRemoval(host, () => {
        host.child.kill("SIGSTOP");
        this.namespace.cutOff(host.child.pid);
      });
      took.push(seconds);
      // Otherwise each would vanish at the same point between two probes.
      await setTimeout(Math.random() * NEXT_CRASH_MS);
    }
    return took;
  }

  /** Adds members that are stopped, all at once, and counts who is removed meanwhile. */
  async stopSome(times: number): Promise<Partial<Findings>> {
    const count = Math.max(1, Math.round(STOPPED_SHARE * this.#main.count));
    const host = this.addHost(this.#command, count);
    if ((await this.join([host])) === undefined) return {};
    const before = await this.removals([this.#main, host]);
    for (let time = 0; time < times; time += 1) {
      host.child.kill("SIGSTOP");
      await setTimeout(STOPPED_MS);
      host.child.kill("SIGCONT");
      await setTimeout(RUNNING_MS);
    }
    const after = await this.removals([this.#main, host]);
    const between = (from: number, to: number): number => {
      let sum = 0;
      for (let member = from; member < to; member += 1) {
        sum += (after.get(member) ?? 0) - (before.get(member) ?? 0);
      }
      return sum;
    };
    return {
      removedRunning: between(0, this.#main.count),
      removedStopped: between(host.first, host.first + count),
    };
  }

  /** The time from `cause` until no member of the main host lists the only member of `host`. */
  #timeRemoval(host: Host, cause: () => void): Promise<number | undefined> {
    this.size -= 1;
    return this.timed(async () => {
      const seen = this.#main.ask({ type: "await-gone", member: host.first });
      cause();
      await seen;
    });
  }
}
