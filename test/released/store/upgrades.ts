// Checks that a store loses no acknowledged write and resurrects no deleted key during an upgrade, and that no call fails.

import { deepEqual } from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { StoreStats } from "gossip";
import type { BuiltRevision } from "../../../scripts/revision.js";
import { atExit } from "../../support/at-exit.js";
import { type Child, fork } from "../../support/child.js";
import { freePorts } from "../../support/hosts.js";
import { bundled, entriesOf, settle } from "../build.js";
import { StoreLedger } from "./ledger.js";

const SIZE = 3;
/** The minimum number of write batches in each phase of a test: enough to write to nearly every shard. */
const ROUNDS = 25;

/** Writes continue while the holders are replaced one at a time, each at its old address. */
export async function rollStore(
  release: BuiltRevision,
  build: BuiltRevision,
  { ending, hasDisks }: { ending: Ending; hasDisks: boolean },
) {
  await using holders = new Holders(hasDisks);
  const ledger = new StoreLedger();
  await holders.startAll(release);
  await writeDuring(ledger, holders.all, Promise.resolve());
  for (let index = 0; index < SIZE; index += 1) {
    const others = holders.all.filter((_, other) => other !== index);
    const writeUntilSettled = (change: Promise<void>) =>
      writeDuring(
        ledger,
        others,
        change.then(() => holders.backedUp()),
      );
    await explained(`replacing holder ${index}`, async () => {
      await writeUntilSettled(holders.end(index, ending));
      await writeUntilSettled(holders.start(build, index));
      await holders.check(ledger);
    });
  }
}

/** Stops all holders of the release, and starts this build on their files. */
export async function reopenStore(release: BuiltRevision, build: BuiltRevision) {
  await bootInTurn([release, build], "leave");
}

/** Checks that this build recovers the journals that the release wrote before a crash, and can append to them. */
export async function recoverJournals(release: BuiltRevision, build: BuiltRevision) {
  await bootInTurn([release, build, build], "crash");
}

async function bootInTurn(builds: readonly BuiltRevision[], ending: Ending) {
  await using holders = new Holders(true);
  // A crash of all processes may lose a map's writes of the last second.
  const ledger = new StoreLedger({ hasMap: ending === "leave" });
  for (const [boot, next] of builds.entries()) {
    await explained(`boot ${boot}, of ${next.name}`, async () => {
      await holders.startAll(next);
      await holders.check(ledger);
      await writeDuring(ledger, holders.all, Promise.resolve());
      await holders.endAll(ending);
    });
  }
}

/**
 * Writes batches through the members in round-robin order. Stops when the promise `change` has settled and at least
 * `ROUNDS` batches have been written.
 */
async function writeDuring(ledger: StoreLedger, members: Child[], change: Promise<void>) {
  let isChanging = true;
  const write = async (): Promise<void> => {
    for (let round = 0; isChanging || round < ROUNDS; round += 1) {
      await ledger.writeRound(members[round % members.length] as Child);
      // Pause briefly, to leave CPU time to a holder process that is starting.
      await sleep(5);
    }
  };
  await Promise.all([write(), change.finally(() => (isChanging = false))]);
}

async function explained(step: string, run: () => Promise<void>): Promise<void> {
  await run().catch((cause) => {
    throw new Error(`${step}: ${cause}`, { cause });
  });
}

type Ending = "leave" | "crash";

/** The processes that hold the store. Each index keeps its address and data directory across restarts. */
class Holders implements AsyncDisposable {
  readonly all: Child[] = [];
  readonly #folder = mkdtempSync(join(tmpdir(), "gossip-"));
  readonly #program = bundled("store/member.ts", this.#folder);
  readonly #addresses: string[] = [];
  readonly #hasDisks: boolean;

  constructor(hasDisks: boolean) {
    this.#hasDisks = hasDisks;
    atExit(() => rmSync(this.#folder, { recursive: true, force: true }));
  }

  async startAll(build: BuiltRevision): Promise<void> {
    if (this.#addresses.length === 0)
      this.#addresses.push(...(await freePorts(SIZE)).map((port) => `127.0.0.1:${port}`));
    await Promise.all(this.#addresses.map((_, index) => this.start(build, index)));
    await this.backedUp();
  }

  async start(build: BuiltRevision, index: number): Promise<void> {
    const options = {
      address: this.#addresses[index],
      seeds: this.#addresses.filter((_, other) => other !== index),
      dataDir: this.#hasDisks ? join(this.#folder, String(index)) : undefined,
      // A long timeout, because a busy machine can stall a process for seconds. A crash is still detected at once,
      // because the port closes.
      probeTimeoutMs: 10_000,
    };
    const urls = ["gossip", "gossip/express-session"].map((name) => entriesOf(build).get(name).url);
    const child = fork(this.#program, [...urls, JSON.stringify(options)]);
    this.all[index] = child;
    await child.call("address");
  }

  async end(index: number, ending: Ending): Promise<void> {
    const child = this.all[index] as Child;
    if (ending !== "crash") await child.call(ending);
    await child.stop();
  }

  async endAll(ending: Ending): Promise<void> {
    await Promise.all(this.all.map((_, index) => this.end(index, ending)));
  }

  /**
   * Waits until every running holder is known and every shard has a backup, so that one holder can crash without data
   * loss.
   */
  backedUp(): Promise<void> {
    const running = this.all.filter(({ hasEnded }) => !hasEnded);
    const isSettled = ({ holders, shardsWithoutBackup }: StoreStats) =>
      holders.length === running.length && shardsWithoutBackup === 0;
    return settle(async () => {
      const stats = await Promise.all(running.map((child) => child.call<StoreStats[]>("stats")));
      return stats.flat().every(isSettled)
        ? []
        : [`the store has not settled: ${JSON.stringify(stats)}`];
    });
  }

  async check(ledger: StoreLedger): Promise<void> {
    for (const child of this.all) {
      await ledger.check(child);
      deepEqual(await child.call("errors"), []);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.all.map((child) => child.stop()));
  }
}
