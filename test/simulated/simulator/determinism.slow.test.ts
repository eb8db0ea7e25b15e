// Tests that a random seed always produces the same simulation: twice in one process, in every version of Node, and on
// every machine. Each hash below covers every event of a simulation, with its order and time.

import { describe, expect, test } from "vitest";
import type { FailureDetection } from "../../../src/peer/options/options.js";
import type { Costs } from "../../../src/simulator/world/costs.js";
import { Simulator } from "../../../src/simulator/world/simulator.js";
import type { SimulatorOptions } from "../../../src/simulator/world/simulator-options.js";
import { runRandom } from "../../verification/random-run.js";

/**
 * Fixed CPU and byte costs for the simulated operations, so that re-measuring the simulator's default costs does not
 * change the trace hashes.
 */
const COSTS: Costs = {
  dialMs: 1.2,
  acceptMs: 0.6,
  callMs: 0.2,
  serveMs: 0.3,
  sendMessageMs: 0.008,
  answerMessageMs: 0.01,
  receiveMessageMs: 0.007,
  frameSendMs: 0.03,
  frameReceiveMs: 0.03,
  portProbeMs: 0.1,
  kilobyteMs: 0.002,
  dialBytes: 100,
  callBytes: 120,
  messageBytes: 14,
};

type Protocol = { readonly failureDetection: FailureDetection };

function simulator(protocol: Protocol, options: Partial<SimulatorOptions>): Simulator {
  const all = { ...options.options, ...protocol };
  return new Simulator({ seed: 42, peers: 10, costs: COSTS, ...options, options: all });
}

/** Scripted scenarios that exercise the simulator's network, processes and clocks. */
const SCENARIOS: Readonly<Record<string, (protocol: Protocol) => Simulator>> = {
  "a quiet cluster of 50 that begins joined": (protocol) => {
    const sim = simulator(protocol, { peers: 50, start: "converged" });
    sim.runFor(20_000);
    return sim;
  },
  "a join of 30 through one seed": (protocol) => {
    const sim = simulator(protocol, { peers: 30 });
    sim.expectAgreement({ withinMs: 60_000 });
    return sim;
  },
  "a partition under loss, between zones, with encryption": (protocol) => {
    const sim = simulator(protocol, {
      network: {
        latency: { oneWayMs: 0.3, jitterMs: 0.2 },
        zoneLatency: { "east west": { oneWayMs: 41.7, jitterMs: 3.1 } },
        lossRate: 0.02,
        tls: true,
      },
      zoneOf: (index) => (index % 3 === 0 ? "east" : "west"),
    });
    sim.runFor(10_000);
    sim.lose(sim.peers, sim.peers, 0.1);
    sim.partition(sim.peers.slice(0, 4), sim.peers.slice(4));
    sim.runFor(20_000);
    sim.heal();
    sim.runFor(30_000);
    return sim;
  },
  "troubled processes among originals": (protocol) => {
    const sim = simulator(protocol, { peers: 6, originals: 3, options: { pingPeriodMs: 300 } });
    sim.runFor(5_000);
    sim.pause(sim.peer(1));
    sim.block(sim.peer(2));
    sim.slow(sim.peer(3), 40);
    sim.driftClock(sim.peer(4), 1.07);
    sim.jumpClock(sim.peer(5), -90_000);
    sim.runFor(5_000);
    sim.resume(sim.peer(1));
    sim.unblock(sim.peer(2));
    sim.restart(sim.peer(5), "anew");
    sim.killHost(sim.peer(3));
    sim.leave(sim.peer(4));
    sim.runFor(20_000);
    return sim;
  },
};

const SEEDS = [1, 2, 3, 17, 119, 4_000_000_000];
const PROTOCOLS: readonly Protocol[] = [
  { failureDetection: "suspicion" },
  { failureDetection: "immediate" },
];

describe("trace hashes", () => {
  // Any change to the core, the wire code or the simulator that affects what is sent, or when, changes these hashes.
  // Check that the change was intended, and update them with `npx vitest run
  // test/simulated/simulator/determinism.slow.test.ts -u`. Different hashes on two machines or two versions of Node
  // with the same sources are a bug.
  test("the simulator's trace hashes of the scripted scenarios match the recorded values", () => {
    const hashes = PROTOCOLS.flatMap((protocol) =>
      Object.entries(SCENARIOS).map(([name, run]) => {
        const { traceHash, steps } = run(protocol);
        return `${traceHash} after ${steps} steps, ${protocol.failureDetection}: ${name}`;
      }),
    );
    expect(hashes).toMatchInlineSnapshot(`
      [
        "06e7ce6d9fff056e after 9471 steps, suspicion: a quiet cluster of 50 that begins joined",
        "1415c4e1141ab7f7 after 1242 steps, suspicion: a join of 30 through one seed",
        "4c7e39c8e39ef280 after 10654 steps, suspicion: a partition under loss, between zones, with encryption",
        "c769ce75a204b4bd after 14198 steps, suspicion: troubled processes among originals",
        "02d704c6bb8a185d after 11501 steps, immediate: a quiet cluster of 50 that begins joined",
        "07c4e82b1818f145 after 9465 steps, immediate: a join of 30 through one seed",
        "30c215d2f1c023c4 after 7043 steps, immediate: a partition under loss, between zones, with encryption",
        "9c6cd0025bc8f13d after 7125 steps, immediate: troubled processes among originals",
      ]
    `);
  });

  test("the simulator's trace hashes of randomized simulations match the recorded values", async () => {
    const hashes: string[] = [];
    for (const protocol of PROTOCOLS) {
      for (const seed of SEEDS) {
        const { traceHash, steps } = await runRandom({ seed, ...protocol, costs: COSTS });
        const run = `${protocol.failureDetection}: seed ${seed}`;
        hashes.push(`${traceHash} after ${steps} steps, ${run}`);
      }
    }
    expect(hashes).toMatchInlineSnapshot(`
      [
        "0b1501f3511c1ebe after 13166 steps, suspicion: seed 1",
        "d8ea03d49ef9808e after 3930 steps, suspicion: seed 2",
        "5ed44b61d57146a2 after 10730 steps, suspicion: seed 3",
        "ddeb989426b2e94e after 126974 steps, suspicion: seed 17",
        "e6d2a2fae5a0fa21 after 40916 steps, suspicion: seed 119",
        "1ab442221bcbc710 after 13187 steps, suspicion: seed 4000000000",
        "013af74ed3ca6f54 after 8067 steps, immediate: seed 1",
        "feb574733ce1a23d after 3973 steps, immediate: seed 2",
        "9f054f34a10faf63 after 13851 steps, immediate: seed 3",
        "7a9c281b540558ab after 17892 steps, immediate: seed 17",
        "7187111289490241 after 13219 steps, immediate: seed 119",
        "213023b249ba2f3d after 13796 steps, immediate: seed 4000000000",
      ]
    `);
  });
});

describe.each(PROTOCOLS)(
  "a simulation that is repeated in one process, with failure detection $failureDetection",
  (protocol) => {
    test.each(Object.entries(SCENARIOS))("%s", (_name, run) => {
      expect(run(protocol).traceHash).toBe(run(protocol).traceHash);
    });

    test("repeating a simulation gives the same member lists, counters and clocks, even if another simulation runs in between", async () => {
      const stateOf = (sim: Simulator): unknown =>
        sim.peers.map(({ peer, host, isRunning }) => [
          isRunning,
          peer.stats(),
          [...peer.members().values()],
          host.counters,
          host.monotonicMs(),
        ]);
      const run =
        SCENARIOS["troubled processes among originals"] ?? expect.fail("no such scenario");
      const first = stateOf(run(protocol));
      await runRandom({ seed: 1 });
      expect(stateOf(run(protocol))).toEqual(first);
    });

    test("randomized simulations with different seeds have different trace hashes", async () => {
      const hashes = new Set<string>();
      for (const seed of SEEDS) {
        const { traceHash } = await runRandom({ seed, peers: 3, faults: [], ...protocol });
        hashes.add(traceHash);
      }
      expect(hashes.size).toBe(SEEDS.length);
    });

    test("a simulation gives the same trace hash when Date.now, Math.random and real timers are made to throw", async () => {
      const forbidden = (): never => {
        throw new Error("the simulator used something of the real world");
      };
      const random = Math.random;
      const { now } = Date;
      const { setTimeout: realSetTimeout, setImmediate: realSetImmediate } = globalThis;
      const performanceNow = performance.now;
      const { traceHash: expected } = await runRandom({ seed: 3, ...protocol });
      let hash: string;
      try {
        Math.random = forbidden;
        Date.now = forbidden;
        performance.now = forbidden;
        Object.assign(globalThis, { setTimeout: forbidden, setImmediate: forbidden });
        hash = (await runRandom({ seed: 3, ...protocol })).traceHash;
      } finally {
        Math.random = random;
        Date.now = now;
        performance.now = performanceNow;
        Object.assign(globalThis, { setTimeout: realSetTimeout, setImmediate: realSetImmediate });
      }
      expect(hash).toBe(expected);
    });
  },
);
