// A shared map and a presence set in each process of a random run. It reports where they break their promises.

import { type Random, randomIndex } from "../../base/core/random.js";
import { MapAccount, type MapView } from "../checkers/map-writes.js";
import type { Violate } from "../checkers/violation.js";
import type { SimPeer } from "../world/sim-peer.js";
import type { Simulator } from "../world/simulator.js";

const NAME = "shared";
const KEYS = 4;
const AGREED_WITHIN_MS = 30_000;
const LOOK_MS = 500;

/** What the applications work with. */
export interface SharedStateContext {
  readonly sim: Simulator;
  readonly random: Random;
  readonly violate: Violate;
}

/** The map and the presence set of all processes. */
export class SharedState {
  readonly #context: SharedStateContext;
  readonly #account = new MapAccount();
  /** By process: its own presence entries. */
  readonly #entries = new Map<SimPeer["peer"], Map<string, string>>();
  #writes = 0;

  constructor(context: SharedStateContext) {
    this.#context = context;
  }

  /** Sets or deletes one key, in the map and in the presence set. */
  write(process: SimPeer): void {
    const { random } = this.#context;
    const view = viewOf(process);
    this.#report(this.#account.returnsIn(view));
    this.#writes += 1;
    const key = `key-${randomIndex(KEYS, random)}`;
    const value = random() < 0.3 ? undefined : `write-${this.#writes}`;
    const entries = this.#entries.get(process.peer) ?? new Map<string, string>();
    this.#entries.set(process.peer, entries);
    this.#account.onWrite(process.peer, key, view.values.get(key), value);
    for (const target of [process.peer.map(NAME), process.peer.presence(NAME)]) {
      if (value === undefined) target.delete(key);
      else target.set(key, Buffer.from(value));
    }
    if (value === undefined) entries.delete(key);
    else entries.set(key, value);
  }

  /** In a calm cluster, all read the same map, and exactly the presence entries of the running processes. */
  async checkAtRest(present: () => readonly SimPeer[]): Promise<void> {
    const faults = (): string[] => [
      ...this.#account.atRest(present().map(viewOf)),
      ...this.#presenceFaults(present()),
    ];
    for (let ms = 0; ms < AGREED_WITHIN_MS && faults().length > 0; ms += LOOK_MS) {
      await this.#context.sim.runForAsync(LOOK_MS);
    }
    this.#report(faults());
  }

  #presenceFaults(processes: readonly SimPeer[]): string[] {
    const expected = processes.flatMap((process) =>
      Array.from(this.#entries.get(process.peer) ?? [], ([key, value]) => `${key} = ${value}`),
    );
    const wanted = expected.sort().join(", ");
    return processes.flatMap(({ address, peer }) => {
      const entries = peer.presence(NAME).entries();
      const read = entries.flatMap(([key, all]) =>
        all.map(({ value }) => `${key} = ${Buffer.from(value)}`),
      );
      const found = read.sort().join(", ");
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
