// Compares `gossip/pubsub` with ioredis on a real redis-server, and runs unmodified libraries that were written for
// ioredis on top of it.

import { cpSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pubSubClient } from "gossip/pubsub";
import { Redis } from "ioredis";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { startBroker } from "../../bench/messages/brokers.js";
import { packBuilt } from "../../scripts/npm.js";
import { ROOT } from "../files/packages.js";
import { startNode } from "../support/child.js";
import { eventually } from "../support/eventually.js";
import { read, tableRows } from "../support/markdown.js";
import { startCluster } from "../support/peers.js";
import { seededRandom } from "../support/seeded-random.js";
import { node, npmInstall, PINNED } from "./projects.js";

const SEEDS = Number(process.env["PUBSUB_SEEDS"] ?? 3);
const STEPS = 150;
const CHANNELS = ["", "a", "ab", "a.b", "a:*", "é", "a\nb", "a".repeat(300), Buffer.of(255, 0)];
const PATTERNS = ["", "*", "a*", "??", "a?b", "*[^a]", "a:\\*", "é*"];
const SYMBOLS = [..."aab**?[[]]^-\\"];
const VALUES = ["", "text", "é", 7, null, Buffer.of(255, 0), "x".repeat(70_000)];
const EVENTS = ["message", "messageBuffer", "pmessage", "pmessageBuffer"];

/** Makes the random calls that `seed` determines, and returns each call's result and the events that it caused. */
async function play(seed, newClient) {
  const random = seededRandom(seed);
  const pick = (items) => items[Math.floor(random() * items.length)];
  const some = (draw) => Array.from({ length: pick([1, 2, 3, 4, 5]) }, draw);
  const name = (usual) => (random() < 0.5 ? pick(usual) : some(() => pick(SYMBOLS)).join(""));
  const clients = [0, 1, 2, 3, 4].map(newClient);
  const [publishers, subscribers] = [clients.slice(0, 2), clients.slice(2)];
  const [steps, events] = [[], []];
  await Promise.all(clients.map((client) => client.ping()));
  for (const [index, client] of subscribers.entries()) {
    // Keep one subscription, because ioredis loses track of its subscriber mode when a client has none left.
    await client.subscribe("kept");
    for (const type of EVENTS)
      client.on(type, (...parts) => events.push(`${index} ${type} ${parts.map(shown)}`));
  }
  for (let step = 0; step < STEPS; step += 1) {
    const command =
      random() < 0.6 ? "publish" : pick(["", "p"]) + pick(["subscribe", "unsubscribe"]);
    const isPublish = command === "publish";
    const given = isPublish
      ? [name(CHANNELS), pick(VALUES)]
      : some(() => name(command.startsWith("p") ? PATTERNS : CHANNELS));
    const client = pick(isPublish ? publishers : subscribers);
    const result = await (random() < 0.5
      ? client[command](...given)
      : new Promise((resolve) => client[command](...given, (...outcome) => resolve(outcome))));
    // Wait for the messages in flight by sending a no-op unsubscribe, whose reply arrives after those messages. The
    // events are then sorted, because Redis does not define the order in which several patterns match one message.
    await Promise.all(subscribers.map((each) => each.unsubscribe("unused")));
    steps.push({ call: `${command} ${given.map(shown)}`, result, events: events.splice(0).sort() });
  }
  await Promise.all(clients.map((client) => client.quit()));
  return steps;
}

function shown(value) {
  return `${typeof value} ${value?.length} ${JSON.stringify(value?.slice?.(0, 20) ?? value)}`;
}

test("random publish and subscribe calls give the same results and messages with `pubSubClient` as with ioredis", async () => {
  const { server, address } = await startBroker("redis");
  onTestFinished(() => server.stop());
  const peers = await startCluster(2);
  for (let seed = 1; seed <= SEEDS; seed += 1) {
    const expected = await play(seed, () => new Redis(`redis://${address}`));
    const steps = await play(seed, (index) => pubSubClient(peers[index % 2]));
    expect(expected.flatMap(({ events }) => events).length).toBeGreaterThan(STEPS);
    for (const [index, step] of steps.entries())
      expect(step, `seed ${seed}`).toEqual(expected[index]);
  }
});

describe("with the packed package", () => {
  const libraries = [
    "mqemitter@7.2.0",
    "mqemitter-redis@8.0.0",
    "graphql@17.2.0",
    "graphql-redis-subscriptions@2.7.0",
    "@boringnode/bus@0.10.0",
    "@feathersjs/feathers@6.0.0",
    "feathers-sync@3.1.1",
    // feathers-sync imports this package without declaring it, and Feathers 6 does not install it.
    "@feathersjs/commons@6.0.0",
    "@graphql-yoga/redis-event-target@3.0.4",
    "@nestjs/common@12.9.0",
    "@nestjs/core@12.9.0",
    "@nestjs/microservices@12.9.0",
    "rxjs@7.8.2",
    "@socket.io/redis-adapter@8.3.0",
    "socket.io@4.8.4",
    "moleculer@0.15.2",
    "ioredis@6.2.0",
    "reflect-metadata@0.2.2",
  ];
  let folder = "";
  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), "gossip-pubsub-"));
    cpSync(join(ROOT, "test/packed/pubsub"), folder, { recursive: true });
    writeFileSync(join(folder, "package.json"), JSON.stringify({ type: "module" }));
    await npmInstall(
      folder,
      "--ignore-scripts",
      // The libraries have conflicting peer dependencies on optional clients that these tests do not use.
      "--legacy-peer-deps",
      PINNED,
      await packBuilt(ROOT, folder),
      ...libraries,
    );
  });
  afterAll(() => rmSync(folder, { recursive: true }));

  async function startReplica(name, ...seeds) {
    const child = startNode(["graphql.js", name, ...seeds], { cwd: folder });
    onTestFinished(() => child.stop());
    const printed = (word) => child.stdout.match(new RegExp(`(?<=^${word} ).+(?=\n)`, "gm")) ?? [];
    await child.lines.next((line) => line.startsWith("address"));
    return { name, child, printed, address: printed("address")[0] };
  }

  test("each library in the pub/sub guide's table delivers a message between two peers through `pubSubClient`", async () => {
    const rows = tableRows(read("docs/guides/pubsub.md"), "library");
    const printed = await node(folder, "libraries.js", JSON.stringify(rows));
    expect(JSON.parse(printed)).toEqual(rows.map(([name]) => name));
  });

  test("mqemitter-redis passes the suite of mqemitter, with `pubSubClient` in place of its Redis connections", async () => {
    expect(await node(folder, "--test-reporter=tap", "mqemitter.js")).toContain("# pass 24\n");
  });

  test("graphql-redis-subscriptions delivers through a rolling restart without losing or reordering a message", async () => {
    let old = await startReplica("a");
    for (const name of ["b", "c", "d"]) {
      const next = await startReplica(name, old.address);
      await eventually(() => expect(old.printed(name).slice(0, 3)).toEqual(["1", "2", "3"]));
      await eventually(() => expect(next.printed(old.name).length).toBeGreaterThan(20));
      old.child.kill("SIGTERM");
      expect(await old.child.ended).toMatchObject({ code: 0 });
      await eventually(() =>
        expect(next.printed(old.name).slice(-1)).toEqual(old.printed("published")),
      );
      const counts = next.printed(old.name).map(Number);
      expect(counts).toEqual(counts.map((_, index) => counts[0] + index));
      old = next;
    }
  });
});
