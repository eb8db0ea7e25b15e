// Tests that a one-off member takes no work, is no evidence of a cluster, and ends without an incident.

import { expect, test, vi } from "vitest";
import { resolveOptions } from "../../src/peer/options/options.js";
import { Peer } from "../../src/peer/peer.js";
import { Simulator } from "../../src/simulator/index.js";
import { RecordingLogger } from "../support/recording-logger.js";
import { settle } from "./support/settle.js";

/** Host 0 runs a replica, host 1 its seed, and host 2 the scripts. */
function besideReplica({ isSeedDown = false } = {}) {
  const logger = new RecordingLogger();
  const sim = new Simulator({ seed: 1, peers: 3, start: "stopped", options: { logger } });
  const start = (index: number, seeds: number[]) => {
    sim.restart(sim.peer(index), { seeds: seeds.map((seed) => sim.peer(seed).address) });
    return sim.peer(index).peer;
  };
  const replica = start(0, isSeedDown ? [1] : []);
  const startScript = async () => {
    // The simulator gives all peers the same options, so replace those of this start.
    const { address } = sim.peer(2);
    const options = resolveOptions({ address, seeds: [replica.address], oneOff: true });
    vi.spyOn(Peer, "startIn").mockImplementationOnce((setup) =>
      Peer.startIn({ ...setup, options }),
    );
    const script = start(2, [0]);
    await settle(sim, script.ready());
    return script;
  };
  return { sim, logger, replica, start, startScript };
}

test("a one-off peer takes no work, even if no other member offers to", async () => {
  const { sim, replica, startScript } = besideReplica();
  const script = await startScript();
  const work = vi.fn();
  script.singleton("billing", work);
  script.handle("resize", {}, work);
  script.store("sessions");
  void replica.cordon();
  await sim.runForAsync(5_000);
  await expect(settle(sim, replica.requestAny("resize", 1, { timeoutMs: 500 }))).rejects.toThrow();
  expect(work).not.toHaveBeenCalled();
  expect(replica.storeStats()).toEqual([]);
  expect(script.owners("ada", { count: 2 })).toEqual([]);
});

test("a question to all members skips a one-off member, which may lack the handler or exit at any time", async () => {
  const { sim, replica, startScript } = besideReplica();
  replica.handle("size", {}, () => 1);
  for (const asker of [await startScript(), replica]) {
    const question = asker.ask("size");
    await sim.runForAsync(1_000);
    const replies = [];
    for await (const reply of question) replies.push(reply);
    expect(replies).toMatchObject([{ type: "answered", from: replica.address }]);
  }
});

test.each(["leave", "crash"] as const)(
  "a replica keeps waiting for its seeds beside a one-off peer, and after its %s",
  async (end) => {
    const { sim, replica, start, startScript } = besideReplica({ isSeedDown: true });
    (await startScript()).updateInfo({ name: "renamed" });
    await sim.runForAsync(5_000);
    expect(replica.health().stage).toBe("seeking");
    expect(replica.runtime.engine.native.matchCount).toBe(0);
    sim[end](sim.peer(2));
    await sim.runForAsync(5_000);
    expect(replica.health().stage).toBe("seeking");
    start(1, []);
    await settle(sim, replica.ready());
  },
);

test("one-off peers that exit without a leave cause no failure or crash loop, and are not saved", async () => {
  const { sim, logger, replica, startScript } = besideReplica();
  for (let run = 0; run < 3; run += 1) {
    await startScript();
    sim.crash(sim.peer(2));
    await sim.runForAsync(5_000);
  }
  expect(replica.health().isJoined).toBe(true);
  expect(replica.details()).toHaveLength(1);
  expect(logger.messages.filter((text) => /failure|crash loop/.test(text))).toEqual([]);
  expect(replica.runtime.engine.snapshot().members).toEqual([]);
});
