// Tests how the session adapter defers touches (the calls that extend a session's expiry), using the calls that
// express-session makes.

import session from "express-session";
import { expect, onTestFinished, test, vi } from "vitest";
import { sessionStore } from "../../../src/adapters/express-session.js";
import { Simulator } from "../../../src/simulator/index.js";
import { settle } from "../support/settle.js";

const MINUTE_MS = 60_000;
const dataOf = (maxAge: number | null) => ({ cookie: new session.Cookie({ maxAge }) });

/** Returns the session stores of two application replicas. The sessions in them were saved `idleMs` ago. */
async function replicas({
  maxAge = 2 * MINUTE_MS,
  idleMs = 20_000,
  ids = ["id"],
  touchAfterMs = 0,
  peers = 2,
} = {}) {
  const sim = new Simulator({ seed: 1, peers });
  const { peer } = sim.peer(0);
  const clock = vi
    .spyOn(Date, "now")
    .mockImplementation(() => Math.round(sim.peer(1).peer.environment.wallClockMs()));
  onTestFinished(() => clock.mockRestore());
  const onError = vi.fn();
  // Few shards make the simulation cheaper.
  for (const each of sim.peers)
    each.peer.runtime.features.stores.open(
      "sessions",
      { ttlMs: 2 * MINUTE_MS, hold: each.index < 2 },
      4,
    );
  const [here, there] = sim.peers
    .slice(0, 2)
    .map((each) => sessionStore(each.peer, { onError, touchAfterMs, ttlMs: 2 * MINUTE_MS }));
  const run = (promise) => settle(sim, promise);
  await run(Promise.all([here.store.ready(), there.store.ready()]));
  await run(Promise.all(ids.map((id) => here.set(id, dataOf(maxAge)))));
  sim.runFor(idleMs);
  const load = async (store = here, id = "id") =>
    store.createSession({ sessionID: id, sessionStore: store }, await run(store.get(id)));
  /**
   * Waits for pending touches to arrive, then returns the session's remaining time to live in seconds, rounded to the
   * nearest 10.
   */
  const secondsLeft = async (id = "id") => {
    await sim.runForAsync(1_000);
    const entry = await run(there.store.entry(id));
    return entry && 10 * Math.round((entry.expiresAt - Date.now()) / 10_000);
  };
  return { sim, peer, here, there, run, load, secondsLeft, onError };
}

/** Ends a request by touching its session, and returns whether the response had to wait for the touch. */
function end(loaded): "at once" | "waits" {
  const callback = vi.fn();
  loaded.req.sessionStore.touch(loaded.id, loaded.touch(), callback);
  return callback.mock.calls.length > 0 ? "at once" : "waits";
}

test.each([2 * MINUTE_MS, null])(
  "the session store batches the touches of a session that is far from expiry into one later write, without delaying responses (maxAge: %s)",
  async (maxAge) => {
    const { here, load, secondsLeft } = await replicas({ maxAge });
    const touch = vi.fn(here.store.touch);
    here.store.touch = touch;
    expect([end(await load()), end(await load())]).toEqual(["at once", "at once"]);
    expect(await secondsLeft()).toBe(120);
    expect(touch).toHaveBeenCalledOnce();
  },
);

test.each([
  { maxAge: 20_000, idleMs: 8_000 },
  { maxAge: 120_000, idleMs: 70_000 },
])(
  "the session store delays a response until the touch is written if the session is close to expiry: %o",
  async (options) => {
    const { load, secondsLeft } = await replicas(options);
    expect(end(await load())).toBe("waits");
    expect(await secondsLeft()).toBe(options.maxAge / 1_000);
  },
);

test.each([
  ["save", (store) => store.set("id", dataOf(MINUTE_MS)), 60],
  ["logout", (store) => store.destroy("id"), undefined],
  ["touch with a shorter maxAge", (store) => store.touch("id", dataOf(10_000)), 10],
  ["touch with a longer maxAge", (store) => store.touch("id", dataOf(10 * MINUTE_MS)), 600],
])(
  "a deferred session touch does not override a later %s at another replica",
  async (_, change, seconds) => {
    const { there, run, load, secondsLeft } = await replicas();
    expect(end(await load())).toBe("at once");
    await run(change(there));
    expect(await secondsLeft()).toBe(seconds);
  },
);

test.each([
  ["here", 0, 120],
  ["there", 0, 120],
  ["there", 2_000, 120],
  ["there", 101_000, 20],
])(
  "saving an outdated copy of a session does not undo another request's extension of the session (saving replica: %s, %i ms later)",
  async (where, delayMs, seconds) => {
    const all = await replicas();
    const held = await all.load(all[where]);
    end(await all.load());
    await all.sim.runForAsync(delayMs);
    await all.run(all[where].set("id", Object.assign(held, { isOnline: true })));
    expect(await all.secondsLeft()).toBe(seconds);
    expect((await all.load()).isOnline).toBe(true);
  },
);

test.each([
  ["another request has extended the session", true, (held) => held],
  [
    "another request has extended the session and the second save has a new cookie",
    true,
    () => dataOf(MINUTE_MS),
  ],
  ["the session has expired and the second save has a new cookie", false, () => dataOf(MINUTE_MS)],
])(
  "the session store keeps the second of two concurrent saves, of which the first has an expired cookie (case: %s)",
  async (_, isUsed, next) => {
    const { sim, here, run, load } = await replicas({ maxAge: 10_000, idleMs: 5_000 });
    const held = await load();
    if (isUsed) end(await load());
    await sim.runForAsync(6_000);
    const save = (data, count) => here.set("id", Object.assign(data, { count }));
    await run(Promise.all([save(held, 1), save(next(held), 2)]));
    expect(await run(here.get("id"))).toMatchObject({ count: 2 });
  },
);

test.each([
  ["skips a touch that would extend the session by less than touchAfterMs", 30_000, 20_000, 100],
  ["writes a touch that extends the session by more than touchAfterMs", 30_000, 40_000, 120],
  [
    "writes a touch that extends the session by less than touchAfterMs if half of the session's lifetime has passed",
    Infinity,
    70_000,
    120,
  ],
])("a session store with touchAfterMs %s", async (_, touchAfterMs, idleMs, seconds) => {
  const { load, secondsLeft } = await replicas({ touchAfterMs, idleMs });
  end(await load());
  expect(await secondsLeft()).toBe(seconds);
});

test.each([10, 110])(
  "a session store with touchAfterMs does not skip a touch that changes the cookie's maxAge to %i s",
  async (seconds) => {
    const { load, secondsLeft } = await replicas({ touchAfterMs: MINUTE_MS });
    const loaded = await load();
    loaded.cookie.maxAge = 1_000 * seconds;
    end(loaded);
    expect(await secondsLeft()).toBe(seconds);
  },
);

test.each([-1, Number.NaN, "5", null])(
  "sessionStore() rejects a touchAfterMs of %o",
  (touchAfterMs) => {
    expect(() => sessionStore(new Promise(() => {}), { touchAfterMs })).toThrow("0 or more");
  },
);

test("a session save without a touch neither extends the session nor undoes a concurrent logout", async () => {
  const { here, run, load, secondsLeft } = await replicas();
  await run(here.set("id", await load()));
  expect(await secondsLeft()).toBe(100);
  await run(Promise.all([here.set("id", await load()), here.destroy("id")]));
  expect(await secondsLeft()).toBeUndefined();
});

test("without a backing store, the request that created a session does not undo its logout with a second save", async () => {
  const { here, there, run } = await replicas({ idleMs: 0 });
  const created = new session.Session({ sessionID: "new" }, dataOf(MINUTE_MS));
  await run(here.set("new", created));
  await run(there.destroy("new"));
  await run(here.set("new", created));
  expect(await run(here.get("new"))).toBeNull();
});

test("the session store extends a session at the end of a request, even if that request has already saved the session", async () => {
  const { run, load, secondsLeft } = await replicas();
  const loaded = await load();
  loaded.save();
  await run(loaded.req.sessionStore.get("id"));
  end(loaded);
  expect(await secondsLeft()).toBe(120);
});

test("a long request extends its session even if another request saved the session while it ran", async () => {
  const { sim, there, run, load, secondsLeft } = await replicas();
  const loaded = await load();
  await run(there.set("id", dataOf(2 * MINUTE_MS)));
  sim.runFor(20_000);
  end(loaded);
  expect(await secondsLeft()).toBe(120);
});

test("peer.leave() flushes the session store's deferred touches, and later touches are not deferred", async () => {
  const ids = [..."abcdefgh"];
  const { peer, here, run, load, secondsLeft } = await replicas({ ids });
  const sessions = [];
  for (const id of ids) sessions.push(await load(here, id));
  for (const loaded of sessions.slice(1)) expect(end(loaded)).toBe("at once");
  const left = peer.leave();
  expect(end(sessions[0])).toBe("waits");
  await run(left);
  for (const id of ids) expect(await secondsLeft(id)).toBeGreaterThan(100);
});

test("the session store calls onError when a deferred touch fails", async () => {
  const { here, load, secondsLeft, onError } = await replicas();
  here.store.touch = () => Promise.reject(new Error("no answer"));
  end(await load());
  expect(await secondsLeft()).toBe(100);
  expect(onError.mock.calls.join()).toContain("a session was not extended: ");
});

test("saving a session whose request has set its maxAge to 0 ends the session", async () => {
  const { here, there, run, load } = await replicas();
  const loaded = await load();
  loaded.cookie.maxAge = 0;
  await run(here.set("id", loaded));
  expect(await run(there.store.get("id"))).toBeUndefined();
});

test("a request that changes only maxAge stores it, and an overlapping request does not undo it", async () => {
  const { here, there, run, load } = await replicas();
  const [remembering, overlapping] = [await load(here), await load(there)];
  remembering.cookie.maxAge = 60 * MINUTE_MS;
  await run(here.touch("id", remembering.touch()));
  await run(there.touch("id", overlapping.touch()));
  expect((await load(there)).cookie.originalMaxAge).toBe(60 * MINUTE_MS);
});

/** Returns a session store with `touchAfterMs` that has cached the session. The holders touch every time. */
async function cachingCaller(touchAfterMs) {
  const world = await replicas({ idleMs: 0, peers: 3 });
  const { peer } = world.sim.peer(2);
  const caller = sessionStore(peer, { touchAfterMs, hold: false, ttlMs: 2 * MINUTE_MS });
  const { cache } = peer.runtime.features.stores.members.get("sessions").core;
  // The read of another key renews the lease, as other users' pages would.
  const read = async () => {
    await world.run(caller.get("other"));
    return await world.run(caller.get("id"));
  };
  for (let count = 0; count < 3; count += 1) await read();
  return { ...world, cache, read };
}

test("with touchAfterMs, a session stays in the near cache, and a logout still shows at once", async () => {
  const { sim, here, run, cache, read } = await cachingCaller(MINUTE_MS);
  await sim.runForAsync(30_000);
  const { hitCount } = cache;
  expect([await read(), cache.hitCount]).toEqual([expect.anything(), hitCount + 1]);
  await run(here.destroy("id"));
  expect(await read()).toBeNull();
});

test("a cached session keeps half of its lifetime, although another member's small touches invalidate nothing", async () => {
  const { sim, load, read } = await cachingCaller(Infinity);
  for (let elapsedMs = 0; elapsedMs < 80_000; elapsedMs += 2_000) {
    end(await load());
    await sim.runForAsync(2_000);
  }
  expect(Date.parse((await read()).cookie.expires) - Date.now()).toBeGreaterThan(MINUTE_MS);
});
