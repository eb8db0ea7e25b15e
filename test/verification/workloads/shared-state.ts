// Maps and a presence set in each process of a random run, with checks of their guarantees.

import { randomIndex } from "../../../src/base/core/random.js";
import type { MapEvent, SharedMap } from "../../../src/maps/shared-map.js";
import type { SimPeer } from "../../../src/simulator/world/sim-peer.js";
import { MapAccount, type MapView } from "../checkers/map-writes.js";
import { succeeds, type WorkloadContext } from "./workload-context.js";

const NAME = "shared";
const KEYS = 4;
const AGREED_WITHIN_MS = 30_000;
const LOOK_MS = 500;
/**
 * The names and options of two maps whose entries expire. Entries of `LASTING` must not expire during the simulation,
 * even when a clock jumps by more than their lifetime. Entries of `BRIEF` do expire during the simulation.
 */
const LASTING = ["lasting", { expireAfterMs: 1_800_000 }] as const;
const BRIEF = ["brief", { expireAfterMs: 3_000 }] as const;
const JUMP_MS = 3_600_000;
const JUMP_LASTS_MS = 2_000;
const STORM_WRITERS = 3;
/**
 * Filler data for making a member write more changes than it may push to other members at once. Five `BALLAST` values
 * exceed that limit, and so do 70 keys of the size of `LONG_KEY`.
 */
const BALLAST = new Uint8Array(60_000);
const LONG_KEY = "x".repeat(1_000);

/** Writes to maps and a presence set in the processes of a random simulation, and checks what each process reads. */
export class SharedState {
  readonly #context: WorkloadContext;
  readonly #account = new MapAccount();
  /** Each process's own presence entries. */
  readonly #entries = new Map<SimPeer["peer"], Map<string, string>>();
  /**
   * Each process's view of the maps and the presence set, rebuilt only from its `watch()` events. A process sometimes
   * consumes these events slowly.
   */
  readonly #watched = new Map<SimPeer, Record<"map" | "brief" | "presence", Map<string, string>>>();
  /** The keys written to the `LASTING` map, each with the processes that are known to have had it. */
  readonly #lasting = new Map<string, SimPeer["peer"][]>();
  /**
   * The machines whose wall clock has jumped. The checks allow map entries to expire early on these machines, because a
   * machine that was cut off during the jump may conclude that it was suspended for that long.
   */
  readonly #jumped = new Set<object>();
  #isAtRest = false;
  #writes = 0;

  constructor(context: WorkloadContext) {
    this.#context = context;
  }

  onStart(process: SimPeer): void {
    const { peer } = process;
    this.#watched.set(process, {
      map: this.#watch(peer.map(NAME).watch({ prefix: "key-" })),
      brief: this.#watch(peer.map(...BRIEF).watch()),
      presence: this.#watch(peer.presence(NAME).watch({ prefix: "key-" })),
    });
  }

  onClockJump(processes: readonly object[]): void {
    for (const process of this.#isAtRest ? [] : processes) this.#jumped.add(process);
  }

  /** Sets or deletes one key, in the map and in the presence set. Now and then it also sets keys that expire. */
  write(process: SimPeer): void {
    const { random } = this.#context;
    this.#change(process, `key-${randomIndex(KEYS, random)}`, random() < 0.3);
    if (random() < 0.3) void this.#writeExpiring(process);
  }

  /**
   * Makes several processes write more data than they can push to other members at once, followed by a small change.
   * The other members then miss some changes, and have to catch up from snapshots.
   */
  storm(processes: readonly SimPeer[]): void {
    const { random } = this.#context;
    for (const process of processes.slice(-STORM_WRITERS)) {
      const later = (delayMs: number, act: () => void) =>
        process.host.setTimer(() => process.isLeaving || act(), delayMs);
      const doomed = `key-${this.#writes++}-doomed`;
      later(0, () => this.#change(process, doomed, false));
      later(100, () => {
        const [map, presence] = [process.peer.map(NAME), process.peer.presence(NAME)];
        this.#change(process, doomed, true);
        this.#change(process, `key-${this.#writes}-first`, false);
        overflow(map);
        for (let count = 0; count < 70; count += 1) {
          presence.set(LONG_KEY + count, Uint8Array.of(0));
          presence.delete(LONG_KEY + count);
        }
        later(20 * random() ** 2, () => this.#change(process, `key-${this.#writes}-next`, false));
      });
    }
  }

  /**
   * Starts the final phase of the simulation with a flood of writes, and with one write while the writer's clock is
   * wrong. Call {@link checkAtRest} some seconds later.
   */
  beginRest(processes: readonly SimPeer[]): void {
    const { sim, random } = this.#context;
    const process = processes[randomIndex(Math.max(1, processes.length), random)];
    if (process === undefined) return;
    this.#isAtRest = true;
    this.storm(processes);
    const byMs = random() < 0.5 ? JUMP_MS : -JUMP_MS;
    sim.jumpClock(process, byMs);
    sim.after(JUMP_LASTS_MS, () => sim.jumpClock(process, -byMs));
    void this.#writeExpiring(process);
  }

  /**
   * Checks a settled cluster: all processes must read the same maps, and exactly the presence entries of the running
   * processes.
   */
  async checkAtRest(present: () => readonly SimPeer[]): Promise<void> {
    const faults = (): string[] => [
      ...this.#account.atRest(present().map(viewOf)),
      ...this.#presenceFaults(present()),
      ...this.#lastingFaults(present()),
      ...present().flatMap((process) => this.#watcherFaults(process)),
    ];
    for (let ms = 0; ms < AGREED_WITHIN_MS && faults().length > 0; ms += LOOK_MS) {
      await this.#context.sim.runForAsync(LOOK_MS);
    }
    this.#report(faults());
  }

  #change(process: SimPeer, key: string, isDelete: boolean): void {
    const view = viewOf(process);
    this.#report(this.#account.returnsIn(view));
    this.#writes += 1;
    const value = isDelete ? undefined : `write-${this.#writes}`;
    const entries = this.#entries.getOrInsertComputed(process.peer, () => new Map());
    this.#account.onWrite(process.peer, key, view.values.get(key), value);
    for (const target of [process.peer.map(NAME), process.peer.presence(NAME)]) {
      if (value === undefined) target.delete(key);
      else target.set(key, Buffer.from(value));
    }
    if (value === undefined) entries.delete(key);
    else entries.set(key, value);
  }

  /**
   * Writes a key to both expiring maps. If the write with `seenBy: "all"` succeeds, checks that the key is present at
   * every member that the writer listed as live.
   */
  async #writeExpiring(process: SimPeer): Promise<void> {
    const { peer, address } = process;
    const [key, value] = [`key-${this.#writes++}`, Buffer.from(address)];
    const isSure = (each: SimPeer): boolean => this.#isAtRest || !this.#jumped.has(each);
    const audience = this.#context.audienceOf(process);
    this.#lasting.set(key, [peer]);
    peer.map(...BRIEF).set(key, value);
    if (this.#context.random() < 0.5) overflow(peer.map(...LASTING));
    const isConfirmed = await succeeds(() =>
      peer.map(...LASTING).set(key, value, { seenBy: "all" }),
    );
    for (const other of audience().filter((each) => isConfirmed && isSure(each))) {
      this.#lasting.get(key)?.push(other.peer);
      if (other.peer.map(...LASTING).has(key) || !isSure(process)) continue;
      this.#report([`${other.address} has confirmed ${key} to ${address}, and lacks it`]);
    }
  }

  #watch(events: AsyncIterable<MapEvent & { member?: string }>): Map<string, string> {
    const believed = new Map<string, string>();
    void (async () => {
      for await (const { key, value, member = "" } of events) {
        if (value === undefined) believed.delete(`${key} ${member}`);
        else believed.set(`${key} ${member}`, `${key} = ${Buffer.from(value)}`);
        if (this.#context.random() < 0.2) await this.#context.work();
      }
    })();
    return believed;
  }

  #watcherFaults(process: SimPeer): string[] {
    const map = Array.from(viewOf(process).values, ([key, value]) => `${key} = ${value}`);
    const wanted = { map, brief: [], presence: presenceOf(process) };
    return (["map", "brief", "presence"] as const).flatMap((name) => {
      const found = [...(this.#watched.get(process)?.[name].values() ?? [])].sort().join(", ");
      return found === wanted[name].sort().join(", ")
        ? []
        : `${process.address} ends its watch of the ${name} with [${found}]`;
    });
  }

  #lastingFaults(processes: readonly SimPeer[]): string[] {
    return [...this.#lasting].flatMap(([key, holders]) => {
      const lacking = processes.find(({ peer }) => !peer.map(...LASTING).has(key));
      const isHeld = processes.some(
        (each) =>
          each.peer.map(...LASTING).has(key) ||
          (holders.includes(each.peer) && !this.#jumped.has(each)),
      );
      return lacking !== undefined && isHeld
        ? `${lacking.address} lacks ${key}, which has not expired`
        : [];
    });
  }

  #presenceFaults(processes: readonly SimPeer[]): string[] {
    const expected = processes.flatMap((process) =>
      Array.from(this.#entries.get(process.peer) ?? [], ([key, value]) => `${key} = ${value}`),
    );
    const wanted = expected.sort().join(", ");
    return processes.flatMap((process) => {
      const [{ address }, found] = [process, presenceOf(process).sort().join(", ")];
      return found === wanted ? [] : [`${address} has the presence [${found}], not [${wanted}]`];
    });
  }

  #report(faults: readonly string[]): void {
    for (const fault of faults) this.#context.violate("state", fault);
  }
}

function viewOf(process: SimPeer): MapView {
  const entries = process.peer.map(NAME).entries();
  const values = new Map(entries.map(([key, value]) => [key, Buffer.from(value).toString()]));
  return { holder: process.peer, address: process.address, values };
}

function presenceOf({ peer }: SimPeer): string[] {
  const entries = peer.presence(NAME).entries();
  return entries.flatMap(([key, all]) => all.map(({ value }) => `${key} = ${Buffer.from(value)}`));
}

function overflow(map: SharedMap): void {
  for (let count = 0; count < 5; count += 1) map.set("ballast", BALLAST);
  map.delete("ballast");
}
