// Tests a store at default settings through real splits, crashes and a scale-down, and with an arbiter.

import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { PostgresServer } from "../engines/support/postgres-server.js";
import { fork, start } from "../support/child.js";
import { eventually } from "../support/eventually.js";
import { testFolder } from "../support/folder.js";
import { Network } from "./support/network.js";

const KEYS = Array.from({ length: 48 }, (_, index) => `key-${index}`);
const FAILED = "failed";

/** Starts one holder on each host, in turn, so that the last one is the youngest. */
async function startHolders({ hosts }: Network, envOf = () => ({})) {
  const members = [];
  for (const [index, { ip, namespace }] of hosts.entries()) {
    const args = [`${ip}:7946`, `${hosts[0].ip}:7946`];
    const child = fork(new URL("support/counters.ts", import.meta.url), args, {
      namespace,
      env: envOf(index),
    });
    onTestFinished(() => child.stop());
    members.push(child);
    await eventually(async () => expect(await child.call("holders")).toBe(members.length), 60_000);
  }
  return members;
}

/** Reads and increments every key at each of `members`, and collects the results that lack an acknowledged write. */
function startLoad(members) {
  const acknowledged = new Map(KEYS.map((key) => [key, 0]));
  const stale = [];
  /** For each member and key, the start time of the latest successful write. */
  const writtenAtMs = members.map(() => new Map());
  let isOver = false;
  const work = async (member, index, key) => {
    for (let turn = 0; !isOver; turn += 1) {
      const isWrite = turn % 2 === 0;
      const least = acknowledged.get(key) + Number(isWrite);
      const startMs = performance.now();
      const value = await member.call(isWrite ? "increment" : "get", key);
      if (value !== FAILED) {
        if (value < least) stale.push(`${key} gave ${value} in place of ${least}`);
        acknowledged.set(key, Math.max(value, acknowledged.get(key)));
        if (isWrite) writtenAtMs[index].set(key, startMs);
      }
      await pause(100);
    }
  };
  const all = members.flatMap((member, index) => KEYS.map((key) => work(member, index, key)));
  return {
    /** Waits until the member has written at least `count` keys anew, and returns the seconds that this took. */
    async untilServed(index, count = KEYS.length) {
      const sinceMs = performance.now();
      const served = () => [...writtenAtMs[index].values()].filter((atMs) => atMs > sinceMs).length;
      await eventually(async () => {
        const why = await members[index].call("latestError");
        expect(served(), why).toBeGreaterThanOrEqual(count);
      }, 60_000);
      return ((performance.now() - sinceMs) / 1_000).toFixed(1);
    },
    async end() {
      isOver = true;
      await Promise.all(all);
      const values = await Promise.all(KEYS.map((key) => members[0].call("get", key)));
      return { stale, lost: KEYS.filter((key, at) => !(values[at] >= acknowledged.get(key))) };
    },
  };
}

// With two holders on the smaller side, it may have both copies of some shards. The larger side waits for those.
test.each([
  { larger: 2, smaller: 1, servedKeys: KEYS.length },
  { larger: 3, smaller: 2, servedKeys: KEYS.length * 0.6 },
  { larger: 1, smaller: 1, servedKeys: KEYS.length },
])(
  "in a split of $larger|$smaller, the larger side serves, no read is stale, and no acknowledged write is lost",
  async ({ larger, smaller, servedKeys }) => {
    await using network = await Network.build(larger + smaller);
    const { hosts } = network;
    const members = await startHolders(network);
    const load = startLoad([members[0], members.at(-1)]);
    await Promise.all([load.untilServed(0), load.untilServed(1)]);
    await network.split(hosts.slice(0, smaller), hosts.slice(smaller));
    const inSplit = await load.untilServed(1, servedKeys);
    await eventually(
      async () => expect(await members[0].call("get", "key-0")).toBe(FAILED),
      60_000,
    );
    await network.heal();
    const healed = await Promise.all([load.untilServed(0), load.untilServed(1)]);
    expect(await load.end()).toEqual({ stale: [], lost: [] });
    console.log(
      `${larger}|${smaller}: served after ${inSplit} s, and ${Math.max(...healed)} s after the heal`,
    );
  },
  240_000,
);

/** Starts PostgreSQL, and returns its URL in the network. A Unix socket leads there from the hub's namespace. */
async function startArbiter({ hub }: Network) {
  const postgres = await PostgresServer.start();
  const { port } = postgres.connection();
  const socket = join(testFolder(), "postgres.sock");
  const proxies = [
    start("socat", [`UNIX-LISTEN:${socket},fork`, `TCP:127.0.0.1:${port}`]),
    start("socat", ["TCP-LISTEN:5432,fork", `UNIX-CONNECT:${socket}`], {
      namespace: hub.namespace,
    }),
  ];
  onTestFinished(() => Promise.all([postgres, ...proxies].map((each) => each.stop())));
  return `postgres://owner@${hub.ip}/postgres`;
}

test.each([
  [1, 1],
  [1, 2],
  [2, 2],
])(
  "with an arbiter, machines with %i and %i holders each outlast the loss of the other, and lose no write",
  async (first, second) => {
    await using network = await Network.build(first + second);
    const machines = [network.hosts.slice(0, first), network.hosts.slice(first)];
    const GOSSIP_ARBITER = await startArbiter(network);
    const members = await startHolders(network, (index) => ({
      GOSSIP_ARBITER,
      GOSSIP_METADATA: `machine=${index < first ? "first" : "second"}`,
    }));
    const load = startLoad([members[0], members.at(-1)]);
    for (const lost of [0, 1]) {
      await Promise.all([load.untilServed(0), load.untilServed(1)]);
      for (const member of members)
        await eventually(async () => expect(await member.call("isSpread")).toBe(true), 90_000);
      await Promise.all(machines[lost].map((host) => network.setCable(host, "down")));
      console.log(
        `${first}+${second}: machine ${lost} is lost, and the other serves after ${await load.untilServed(1 - lost)} s`,
      );
      await eventually(
        async () => expect(await members.at(lost && -1).call("get", "key-0")).toBe(FAILED),
        60_000,
      );
      await Promise.all(machines[lost].map((host) => network.setCable(host, "up")));
    }
    await Promise.all([load.untilServed(0), load.untilServed(1)]);
    expect(await load.end()).toEqual({ stale: [], lost: [] });
  },
  240_000,
);

test.each([
  ["one crash of two", 2, (member) => member.kill("SIGKILL")],
  ["two crashes of three", 3, (member) => member.kill("SIGKILL")],
  ["a scale-down from five to one", 5, (member) => member.call("leave")],
])(
  "after %s, the oldest holder refuses no call",
  async (_, count, end) => {
    await using network = await Network.build(count);
    const [survivor, ...others] = await startHolders(network);
    const results = new Set();
    const incrementAll = async () => {
      for (const value of await Promise.all(KEYS.map((key) => survivor.call("increment", key))))
        results.add(value);
    };
    await Promise.all([...others.map(end), incrementAll()]);
    await eventually(async () => {
      await incrementAll();
      expect(await survivor.call("holders")).toBe(1);
    }, 60_000);
    await incrementAll();
    expect(results).not.toContain(FAILED);
  },
  240_000,
);
