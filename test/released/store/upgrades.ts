// Checks that a store loses no acknowledged write and resurrects no deleted key during an upgrade and a rollback.

import { deepEqual, ok } from "node:assert/strict";
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { StoreStats } from "gossip";
import type { BuiltRevision } from "../../../scripts/revision.js";
import { atExit } from "../../support/at-exit.js";
import { type Child, fork } from "../../support/child.js";
import { freePorts } from "../../support/hosts.js";
import { bundled, entriesOf, gossip, outputOf, settle } from "../build.js";
import { StoreLedger } from "./ledger.js";

const SIZE = 3;
/** The minimum number of write batches in each phase of a test: enough to write to nearly every shard. */
const ROUNDS = 25;

/**
 * Starts the store's holders on the first build, and rolls them to each later build in turn. Writes continue while the
 * holders are replaced one at a time, each at its old address and data directory.
 */
export async function rollStore([first, ...later]: readonly BuiltRevision[], ending: Ending) {
  await using holders = new Holders();
  const ledger = new StoreLedger();
  await holders.startAll(first, SIZE);
  await writeDuring(ledger, holders.all, Promise.resolve());
  for (const next of later) {
    for (let index = 0; index < SIZE; index += 1) {
      const others = holders.all.filter((_, other) => other !== index);
      await explained(`replacing holder ${index} with ${next.name}`, async () => {
        await writeDuring(
          ledger,
          others,
          holders.end(index, ending).then(() => holders.backedUp()),
        );
        await writeDuring(
          ledger,
          others,
          holders.start(next, index).then(() => holders.backedUp()),
        );
        await holders.check(ledger);
      });
    }
  }
}

/**
 * Alternates between a released version and the current build. Each time, it stops all holders of the store, starts the
 * other version on their files, and checks the store's contents.
 */
export async function reopenStore(release: BuiltRevision, build: BuiltRevision, size: number) {
  await using holders = new Holders();
  const ledger = new StoreLedger();
  for (const [boot, next] of [release, build, release, build, release].entries()) {
    await explained(`boot ${boot}, of ${next.name}`, async () => {
      await holders.startAll(next, size);
      await holders.check(ledger);
      await writeDuring(ledger, holders.all, Promise.resolve());
      await holders.check(ledger);
      const ending = boot < 2 ? "leave" : "stop";
      await holders.endAll(ending);
      ok(
        holders.files.some((file) => /store-\w+\.bin$/.test(file)),
        "no store file was written",
      );
    });
  }
}

/**
 * Checks that the current build can recover a store from journals that an earlier release wrote before a crash, and can
 * keep appending to them. The test then stops the holders gracefully and rolls back to the release. A rollback after a
 * crash is not supported.
 */
export async function recoverJournals(release: BuiltRevision, build: BuiltRevision) {
  await using holders = new Holders();
  const ledger = new StoreLedger();
  for (const [boot, next] of [release, build, build, release].entries()) {
    await explained(`boot ${boot}, of ${next.name}`, async () => {
      await holders.startAll(next, SIZE);
      await holders.check(ledger);
      await writeDuring(ledger, holders.all, Promise.resolve());
      await holders.endAll(boot === 2 ? "leave" : "crash");
    });
  }
}

/** Exports a store with the CLI of `writer`, and imports it into an empty store with the CLI of `reader`. */
export async function importExport(writer: BuiltRevision, reader: BuiltRevision) {
  await using source = new Holders();
  await using target = new Holders();
  const ledger = new StoreLedger();
  await Promise.all([source.startAll(writer, 1), target.startAll(reader, 1)]);
  await writeDuring(ledger, source.all, Promise.resolve());
  const exported = await runStoreCommand(writer, source.all[0], "export");
  await runStoreCommand(reader, target.all[0], "import", exported);
  await target.check(ledger);
  await writeDuring(ledger, target.all, Promise.resolve());
}

async function runStoreCommand(build: BuiltRevision, holder: Child, verb: string, input = "") {
  const admin = await holder.call<string>("startAdmin", entriesOf(build).get("gossip/admin")?.url);
  const command = gossip(build, ["store", verb, "sessions", "--admin", admin], {
    GOSSIP_TIMEOUT: "20s",
  });
  command.process.stdin?.end(input);
  return await outputOf(command);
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

type Ending = "leave" | "stop" | "crash";

/** The processes that hold the store. Each index keeps its address and data directory across restarts. */
class Holders implements AsyncDisposable {
  readonly all: Child[] = [];
  readonly #folder = mkdtempSync(join(tmpdir(), "gossip-"));
  readonly #program = bundled("store/member.ts", this.#folder);
  readonly #addresses: string[] = [];

  constructor() {
    atExit(() => rmSync(this.#folder, { recursive: true, force: true }));
  }

  get files(): string[] {
    return readdirSync(this.#folder, { recursive: true, encoding: "utf8" });
  }

  async startAll(build: BuiltRevision, size: number): Promise<void> {
    if (this.#addresses.length === 0)
      this.#addresses.push(...(await freePorts(size)).map((port) => `127.0.0.1:${port}`));
    await Promise.all(this.#addresses.map((_, index) => this.start(build, index)));
    await this.backedUp();
  }

  async start(build: BuiltRevision, index: number): Promise<void> {
    const options = {
      address: this.#addresses[index],
      seeds: this.#addresses.filter((_, other) => other !== index),
      dataDir: join(this.#folder, String(index)),
      // A long timeout, because a busy machine can stall a process for seconds. A crash is still detected at once,
      // because the port closes.
      probeTimeoutMs: 10_000,
    };
    const url = entriesOf(build).get("gossip")?.url ?? "";
    const child = fork(this.#program, [url, JSON.stringify(options)]);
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
   * Waits until every running holder has shards and every shard has a backup, so that one holder can crash without data
   * loss. A sole holder only needs to have all shards open.
   */
  backedUp(): Promise<void> {
    const running = this.all.filter(({ hasEnded }) => !hasEnded);
    const isSettled = ({ holders, closedShards, shardsWithoutBackup, own }: StoreStats) =>
      holders.length === running.length &&
      own?.heldShards !== 0 &&
      (running.length === 1 ? closedShards : shardsWithoutBackup) === 0;
    return settle(async () => {
      const stats = await Promise.all(running.map((child) => child.call<StoreStats>("stats")));
      return stats.every(isSettled) ? [] : [`the store has not settled: ${JSON.stringify(stats)}`];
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
