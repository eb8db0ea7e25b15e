// A backup that stalls must not cost a whole new transfer.

import { expect, onTestFinished, vi } from "vitest";
import { BackupFeed } from "../../../src/store/core/backup/backup-feed.js";
import { Copy } from "../../../src/store/core/copy/copy.js";
import { seededRandom } from "../../support/seeded-random.js";
import { testEach } from "../../support/test-sets.js";
import { range, startAgents } from "./agents.js";

const KEYS = 1_500;
const PADDING = ".".repeat(2_000);

const storeOf = ({ peer }) => peer.storeStats().find(({ name }) => name === "redis");

testEach({
  quick: [4],
  slow: range(Number(process.env["REDIS_RUNS"] ?? 10)).map((index) => 30 + index),
})(
  "a resync goes on after each stall of its receiver, and ends with every write and delete (seed %i)",
  async (seed) => {
    const random = seededRandom(seed);
    const below = (end) => Math.floor(random() * end);
    const { sim, run, connect, primary, restart } = await startAgents(3, { seed });
    const holder = primary();
    const client = connect(holder);
    const model = range(KEYS).map(() => "0");
    await run(client.call(["MSET", ...range(KEYS).flatMap((key) => [key, `0${PADDING}`])]));
    const others = sim.peers.filter((each) => each !== holder);
    const backup = others.find((each) => storeOf(each).own.bytes > 1e6);
    const onPage = vi.spyOn(BackupFeed.prototype, "onPage");
    const addPacked = vi.spyOn(Copy.prototype, "addPacked");
    onTestFinished(() => void vi.restoreAllMocks());
    // The transfer then takes 6 s.
    sim.narrow(holder, 500);
    sim.crash(backup);
    const writes = [];
    const write = async (durationMs) => {
      for (let leftMs = durationMs; leftMs > 0; leftMs -= 100) {
        const key = below(KEYS);
        model[key] = random() < 0.4 ? undefined : String(writes.length);
        writes.push(client.call(model[key] ? ["SET", key, model[key] + PADDING] : ["DEL", key]));
        await sim.runForAsync(Math.min(100, leftMs));
      }
    };
    while (onPage.mock.calls.length === 0) await sim.runForAsync(1);
    void restart(backup);
    for (const _ of range(5)) {
      await write(500 + below(500));
      const member = others.toSorted((a, b) => storeOf(b).own.bytes - storeOf(a).own.bytes)[0];
      sim.pause(member);
      await write(600 + below(random() < 0.3 ? 8_000 : 1_000));
      sim.resume(member);
    }
    await run(Promise.all(writes));
    await sim.runForAsync(20_000);
    // Until a first resync has ended, a record should rarely arrive at a member that has it.
    const endOrder =
      onPage.mock.invocationCallOrder[onPage.mock.calls.findIndex(([{ isLast }]) => isLast)];
    const { results, invocationCallOrder } = addPacked.mock;
    const repeated = results.flatMap(({ value }, at) =>
      invocationCallOrder[at] < endOrder ? value : [],
    );
    expect(repeated.length).toBeLessThan(KEYS / 3);
    sim.crash(primary());
    const [[, ...values]] = await run(connect(sim.running[0]).call(["MGET", ...range(KEYS)]));
    const found = values.map((value) => /^\$(\d+)/.exec(value)?.[1]);
    expect(range(KEYS).filter((key) => found[key] !== model[key])).toEqual([]);
  },
);
