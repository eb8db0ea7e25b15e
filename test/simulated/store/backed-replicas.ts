// Simulated application replicas whose `sessionStore` adapters share a slow and unreliable backing database.

// The adapter takes its `Session` class from the module cache.
import "express-session";
import { onTestFinished, vi } from "vitest";
import { sessionStore } from "../../../src/adapters/express-session.js";
import { Simulator } from "../../../src/simulator/index.js";
import { settle } from "../support/settle.js";

export const TIMEOUT_MS = 2_000;
export const HOUR_MS = 3_600_000;

export function sessionWith(data, ttlMs = HOUR_MS) {
  const expires = new Date(Date.now() + ttlMs).toISOString();
  return { ...data, cookie: { originalMaxAge: HOUR_MS, expires } };
}

/**
 * A fake database-backed store for express-session. Like connect-pg-simple, its `touch` extends a row's expiry without
 * rewriting the cookie in the row.
 */
class Database {
  readonly rows = new Map();
  readonly calls = [];
  /**
   * Returns how a database call behaves: its delays before and after it takes effect, and whether it fails before or
   * after taking effect. Tests replace this function to inject faults.
   */
  planOf = (_method, _id) => ({});
  readonly #sim;

  constructor(sim) {
    this.#sim = sim;
  }

  get(id, callback) {
    this.#call("get", id, callback, () => this.sessionOf(id));
  }

  set(id, session, callback) {
    const row = { text: JSON.stringify(session), expiresAt: +new Date(session.cookie.expires) };
    this.#call("set", id, callback, () => void this.rows.set(id, row));
  }

  touch(id, { cookie }, callback) {
    const expiresAt = +new Date(cookie.expires);
    const extend = () => void Object.assign(this.rows.get(id) ?? {}, { expiresAt });
    this.#call("touch", id, callback, extend);
  }

  destroy(id, callback) {
    this.#call("destroy", id, callback, () => void this.rows.delete(id));
  }

  sessionOf(id) {
    const row = this.rows.get(id);
    return row?.expiresAt > Date.now() ? JSON.parse(row.text) : undefined;
  }

  #call(method, id, callback, apply) {
    const { beforeMs = 1, afterMs = 1, fails } = this.planOf(method, id);
    this.calls.push(method);
    this.#sim.after(beforeMs, () => {
      const result = fails === "before" ? undefined : apply();
      this.#sim.after(afterMs, () => {
        callback(fails ? new Error("the database is down") : null, result);
      });
    });
  }
}

/**
 * Starts one application replica with a session store for each element of `steps`. The element is the replica's
 * `readFrom` option, or "no backing" if the replica does not use the database.
 */
export async function backedReplicas(steps, { seed = 1, ...options } = {}) {
  const sim = new Simulator({ seed, peers: steps.length });
  const startMs = sim.peer(0).peer.environment.wallClockMs();
  const clock = vi.spyOn(Date, "now").mockImplementation(() => Math.round(startMs + sim.nowMs));
  onTestFinished(() => clock.mockRestore());
  const database = new Database(sim);
  const errors = [];
  const adapters = [];
  const run = (promise) => settle(sim, promise);

  async function open() {
    const common = { timeoutMs: TIMEOUT_MS, onError: (error) => errors.push(error), ...options };
    const { touchAfterMs: _touchAfterMs, disableTouch: _disableTouch, ...storeOptions } = common;
    for (const [index, readFrom] of steps.entries()) {
      const { peer } = sim.peer(index);
      // Open the store with only two shards, to make the simulation cheaper.
      peer.runtime.features.stores.open("sessions", storeOptions, 2);
      const backed = readFrom === "no backing" ? {} : { backing: database, readFrom };
      adapters[index] = sessionStore(peer, { ...common, ...backed });
    }
    await run(Promise.all(adapters.map((adapter) => adapter.ready())));
  }

  /** Kills all replicas, and starts new ones without any data. */
  async function loseCluster() {
    for (const peer of sim.peers) sim.crash(peer);
    for (const peer of sim.peers)
      sim.restart(peer, { seeds: sim.running.map(({ address }) => address) });
    await open();
  }

  await open();
  return { sim, database, adapters, errors, run, loseCluster };
}

/** Starts replicas, and logs the user "ada" in under the session ID "id". */
export async function withLogin(steps = ["both", "both"], options = {}) {
  const world = await backedReplicas(steps, options);
  const [here, there] = world.adapters;
  await world.run(here.set("id", sessionWith({ user: "ada" })));
  const userAt = async (index = 1) => (await world.run(world.adapters[index].get("id")))?.user;
  /** Loads the session as express-session does at the start of a request. */
  const load = async (adapter = here) =>
    adapter.createSession(
      { sessionID: "id", sessionStore: adapter },
      await world.run(adapter.get("id")),
    );
  return { ...world, here, there, userAt, load };
}
