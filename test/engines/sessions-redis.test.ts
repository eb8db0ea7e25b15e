// Tests the manual's migration of sessions from Redis and back, with real processes under traffic and a real Redis with
// connect-redis.

import { setTimeout as pause } from "node:timers/promises";
import { Redis } from "ioredis";
import { expect, onTestFinished, test } from "vitest";
import { startBroker } from "../../bench/messages/brokers.js";
import { Platform } from "../support/hosting-platform.js";
import { blocksOf, read, tableRows } from "../support/markdown.js";
import {
  edited,
  expectLogins,
  GUIDE_PROGRAM,
  logIn,
  logInMany,
  logOut,
  nameOf,
  startReplicas,
} from "./support/session-users.js";

const PAGE = "docs/guides/sessions.md";
const USERS = 200;
const IDLE_USERS = 20;
const PAUSE_MS = 25;
/**
 * Matches the expected lines of stderr. The first replica in step 1 of the migration warns that it found no cluster,
 * because the old replicas run no peer.
 */
const EXPECTED_OUTPUT = /^$|this peer goes on alone|--trace-warnings/;

const REDIS_STORE = `
import { RedisStore } from "connect-redis";
import { createClient } from "redis";
const client = await createClient({ url: process.env.REDIS_URL }).connect();
const redisStore = new RedisStore({ client });
`;

/** Returns the guide's program, with the expression `store` as its session store. */
function programWith(store) {
  const onRedis = edited(GUIDE_PROGRAM, /const pool = .*const backing = .*?\n/s, REDIS_STORE);
  return edited(onRedis, /(?<=const sessions = ).*/, store);
}

function programWithoutPeer() {
  const program = edited(programWith("redisStore"), /const peer = .*/, "");
  return edited(program, /await sessions.ready.*/s, "app.listen(process.env.PORT);");
}

/** Simulates users who send requests, log in and log out at any replica. */
class Traffic {
  readonly loggedOut = [];
  readonly loggedIn;
  readonly #platform;

  constructor(platform, users) {
    this.#platform = platform;
    this.loggedIn = users;
  }

  async during(work) {
    let isWorking = true;
    const repeat = async (action) => {
      while (isWorking) await action().then(() => pause(PAUSE_MS));
    };
    await Promise.all([
      work.finally(() => (isWorking = false)),
      repeat(() => this.#visit()),
      repeat(() => this.#visit()),
      repeat(() => this.#replaceUser()),
    ]);
  }

  /** Removes a user from the queue for the duration of a request, so that the user's requests do not overlap. */
  async #visit() {
    const user = this.loggedIn.shift();
    expect(await nameOf(this.#platform, user)).toBe(user.name);
    this.loggedIn.push(user);
  }

  async #replaceUser() {
    const leaving = this.loggedIn.shift();
    await logOut(this.#platform, leaving);
    this.loggedOut.push(leaving);
    const arriving = await logIn(this.#platform, `guest${this.loggedOut.length}`);
    await expectLogins(this.#platform, [arriving], [leaving]);
    this.loggedIn.push(arriving);
  }
}

test("migrating sessions from Redis and back logs no user out and undoes no logout", {
  tags: "release",
  timeout: 900_000,
}, async () => {
  const { server, address } = await startBroker("redis");
  onTestFinished(() => server.stop());
  const env = { REDIS_URL: `redis://${address}` };
  const steps = tableRows(read(PAGE), "step").filter(([step]) => step !== "");
  const [backing, both, cluster, clusterAlone] = steps.map(([, store]) => programWith(store));
  const saveOnce = blocksOf(PAGE, "js").find((block) => block.includes("session.migration"));

  const platform = new Platform(programWithoutPeer(), env);
  await startReplicas(platform);
  const users = await logInMany(platform, USERS);
  // These users are mostly idle. They send a request only at the end of the test, and whenever the test simulates the
  // migration guide's wait of one session lifetime.
  const idle = users.splice(0, IDLE_USERS);
  const traffic = new Traffic(platform, users);

  async function deploy(name, program, variables = {}) {
    platform.release = { program, env: { ...env, ...variables } };
    const earlierLogouts = traffic.loggedOut.length;
    await traffic.during(platform.replaceOneAtATime());
    await expectLogins(platform, traffic.loggedIn, traffic.loggedOut.slice(earlierLogouts), name);
  }

  /**
   * Simulates the manual's wait of one session lifetime. During a real wait, every session either expires or gets a
   * request, so this sends one request for each idle user.
   */
  const waitOneLifetime = () => expectLogins(platform, idle, [], "the wait");

  await deploy("step 1", backing, { GOSSIP_ALONE_AFTER: "2s" });
  await deploy("step 2", both);
  await waitOneLifetime();
  await deploy("step 3", cluster);
  await deploy("step 4", clusterAlone);

  await deploy("back to step 3", cluster);
  const redis = new Redis(env.REDIS_URL);
  await redis.flushdb().finally(() => redis.disconnect());
  await deploy("back to step 2", edited(both, 'app.get("/"', `${saveOnce}$&`));
  await waitOneLifetime();
  await deploy("back to step 1", backing);
  const warnings = platform.stderr.split("\n").filter((line) => !EXPECTED_OUTPUT.test(line));
  expect(warnings).toEqual([]);
  await deploy("back to Redis alone", programWithoutPeer());

  await expectLogins(platform, [...idle, ...traffic.loggedIn], traffic.loggedOut);
});
