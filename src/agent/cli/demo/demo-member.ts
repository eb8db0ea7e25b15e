// One process of the demo: a small application with a dashboard. The parent process calls its actions over IPC.

import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { Peer } from "gossip";
import { thrownText } from "gossip/internal/peer.js";
import { RedisServer } from "gossip/internal/redis.js";
import * as v from "valibot";
import { startAdmin } from "../../admin/start-admin.js";
import { LUA_ENGINE } from "../agent/agent-redis.js";

const ANY_FREE_PORT = "127.0.0.1:0";
const MAX_POLL_PERIOD_MS = 100;
/**
 * The timeout of this process's store calls and `ask()` calls, and of its retries to listen. It equals the timeout of
 * one demo step.
 */
const PATIENCE = { timeoutMs: 60_000 };

/** The settings of one demo process, which it receives as JSON in its command-line argument. */
export interface MemberSetup {
  readonly name: string;
  readonly release: string;
  readonly seeds: readonly string[];
  /** Whether this process may run the demo's singleton. */
  readonly isCandidate: boolean;
  readonly listen?: string | undefined;
  /** The preferred address of the dashboard. A free port is used if this address is taken. */
  readonly admin?: string | undefined;
}

/** The actions that the parent process can call. */
export type Actions = typeof actions;

/** A reply to the parent process. The first message has the ID 0, and carries this process's addresses. */
export interface Outcome {
  readonly id: number;
  readonly value?: unknown;
  readonly error?: string;
}

process.once("disconnect", () => process.exit(1));
const setup: MemberSetup = JSON.parse(process.argv[2] ?? "");
const peer = await Peer.start({
  address: setup.listen ?? ANY_FREE_PORT,
  // Keep retrying to listen, because after a crash an outgoing connection may occupy this process's old port for a
  // moment.
  listenRetryMs: PATIENCE.timeoutMs,
  seeds: setup.seeds,
  info: { name: setup.name, metadata: { release: setup.release } },
  pingPeriodMs: 200,
  // Use a long probe timeout, to avoid false suspicions on a busy machine. It does not slow the demo down, because a
  // crash is detected immediately from the closed port.
  probeTimeoutMs: 10_000,
});
const admin = await startAdmin(peer, { address: setup.admin ?? ANY_FREE_PORT }).catch(() =>
  startAdmin(peer, { address: ANY_FREE_PORT }),
);

const text = { schema: v.string() };
// Ignore the stores' errors. At the end of the demo all processes leave together, and each store then reports that its
// data is lost.
const storeOptions = { ...PATIENCE, onError: (): void => {} };
const sessions = peer.store("sessions", { ...text, ...storeOptions });
const redis = new RedisServer(peer, {
  address: ANY_FREE_PORT,
  store: storeOptions,
  enginePath: LUA_ENGINE,
});
let redisAddress: Promise<string> | undefined;
const deploys = peer.topic("deploys", text);
const flags = peer.map("flags", text);
const billing = setup.isCandidate ? peer.singleton("billing", () => {}) : undefined;
peer.handle("who", {}, () => setup.name);

/** Polls until the condition holds. The interval grows, to limit the load on a busy machine. */
async function until(isTrue: () => boolean): Promise<void> {
  for (let looks = 1; !isTrue(); looks++) await sleep(Math.min(2 * looks, MAX_POLL_PERIOD_MS));
}

/**
 * The actions that the demo's parent process can call over IPC. An action that checks a condition resolves when the
 * condition holds at this process.
 */
const actions = {
  async lists(count: number): Promise<string[]> {
    await until(() => peer.members({ where: "ready" }).size === count);
    return Array.from(peer.members().values(), ({ info }) => info.name).sort();
  },
  seesStatus: (address: string, status: "failed" | "left") =>
    until(() => peer.detail(address)?.status === status),
  setRelease: (release: string) => peer.updateInfo({ name: setup.name, metadata: { release } }),
  seesRelease: (address: string, release: string) =>
    until(() => peer.detail(address)?.info.metadata?.["release"] === release),
  publish: (release: string) => deploys.publish(release),
  async receives(release: string): Promise<void> {
    for await (const event of deploys.subscribe({ from: "retained" }))
      if (event.type === "message" && event.value === release) return;
  },
  async askAll(): Promise<string[]> {
    const names: string[] = [];
    for await (const reply of peer.ask("who", undefined, { ...PATIENCE, answer: text.schema }))
      if (reply.type === "answered") names.push(reply.value);
    return names;
  },
  setFlag: (release: string) => void flags.set("checkout", release),
  readsFlag: (release: string) => until(() => flags.get("checkout") === release),
  async logIn(users: readonly string[]): Promise<void> {
    await sessions.ready(PATIENCE);
    await Promise.all(users.map((user) => sessions.set(user, `cart of ${user}`)));
  },
  async countSessions(users: readonly string[]): Promise<number> {
    const found = await Promise.all(users.map((user) => sessions.get(user)));
    return users.filter((user, index) => found[index] === `cart of ${user}`).length;
  },
  /** Opens this process's Redis port once its store is ready, and returns the port's address. */
  serveRedis(): Promise<string> {
    redisAddress ??= redis.ready(PATIENCE).then(() => redis.listen());
    return redisAddress;
  },
  runsSingleton: () => billing?.isRunning === true,
  async leave(): Promise<void> {
    await peer.leave();
    process.exit(0);
  },
};

const send = (outcome: Outcome): void => void process.send?.(outcome, () => {});

process.on("message", async ([id, action, args]: [number, keyof Actions, unknown[]]) => {
  try {
    send({ id, value: await Reflect.apply(actions[action], undefined, args) });
  } catch (error) {
    send({ id, error: thrownText(error) });
  }
});
const told = Promise.race([once(process, "SIGTERM"), admin.left]);
send({ id: 0, value: { address: peer.address, admin: admin.address } });
await told;
await actions.leave();
