// Sends random requests to a few sessions that are backed by a slow and failing database. The replicas' `readFrom`
// options differ as they would during one step of a rolling migration. BACKED_SEEDS sets the number of random seeds.

import { expect } from "vitest";
import { forkRandom } from "../../../src/simulator/world/random.js";
import { firstQuick, testEach } from "../../support/test-sets.js";
import { backedReplicas, sessionWith, TIMEOUT_MS } from "./backed-replicas.js";
import { range } from "./cluster.js";

const SEEDS = Number(process.env.BACKED_SEEDS ?? 20);
const SESSIONS = 12;
const REQUESTS = 150;
const STEPS = [
  ["backing", "backing", "backing"],
  ["backing", "both", "both"],
  ["both", "both", "both"],
  ["both", "both", "cluster"],
  ["cluster", "cluster", "no backing"],
];

/**
 * The history of calls to one session. A failed call may take effect at any later time, so its end time stays infinite.
 */
class History {
  readonly saves = [];
  readonly logouts = [];
  readonly reads = [];
  /**
   * True if all processes were killed while a save of this session was unfinished. In that case the test tolerates
   * stale reads and an undone logout.
   */
  isInterrupted = false;

  /** True if they were killed during a logout. The database may then delete the row after a later save. */
  hasOrphanedLogout = false;

  onKilled() {
    const isUnfinished = ({ endMs }) => endMs === Infinity;
    this.isInterrupted = this.saves.some(isUnfinished);
    this.hasOrphanedLogout = this.logouts.some(isUnfinished);
  }

  /** Throws unless each read returned the latest acknowledged write or a concurrent write. */
  judge(isConditional) {
    const acknowledgedBefore = (calls, atMs) => calls.filter(({ endMs }) => endMs < atMs);
    for (const read of this.reads) {
      if (read.result === undefined) {
        const hasLogout = this.logouts.some(({ startMs }) => startMs <= read.endMs);
        expect(hasLogout, "a user is logged out only by a logout").toBe(true);
        continue;
      }
      const sources = this.saves.filter(({ stamp }) => stamp === read.result);
      const savedAtMs = Math.max(...sources.map(({ endMs }) => endMs));
      const logouts = acknowledgedBefore(this.logouts, read.startMs);
      const later = [...acknowledgedBefore(this.saves, read.startMs), ...logouts];
      if (this.isInterrupted) continue;
      expect(
        later.filter(({ startMs }) => startMs > savedAtMs),
        "no read is stale",
      ).toEqual([]);
      if (isConditional) expect(logouts, "a logout stands").toEqual([]);
    }
  }
}

async function play(seed) {
  const random = forkRandom(seed, "backed sessions");
  const pick = (items) => items[Math.floor(random() * items.length)];
  const steps = STEPS[seed % STEPS.length];
  const isFastify = seed % 2 === 0;
  const { sim, database, adapters, run, loseCluster } = await backedReplicas(steps, { seed });
  const histories = new Map(range(SESSIONS).map((id) => [`${id}`, new History()]));
  const pause = (ms) => new Promise((resolve) => sim.after(ms, resolve));
  let lastStamp = 0;

  async function record(calls, call, fields = {}) {
    const entry = { ...fields, startMs: sim.nowMs, endMs: Infinity };
    calls.push(entry);
    const result = await call();
    entry.endMs = sim.nowMs;
    return result;
  }

  function save(adapter, id, isConditional) {
    lastStamp += 1;
    const session = sessionWith({ stamp: lastStamp });
    const call = () =>
      isConditional ? adapter.compareAndSet(id, id, session) : adapter.set(id, session);
    return record(histories.get(id).saves, call, { stamp: lastStamp });
  }

  /**
   * Extends a session's lifetime as Fastify does, by saving the previously read session data again. This write may
   * overwrite a concurrent save.
   */
  function extend(adapter, id, { stamp }) {
    const call = () => adapter.compareAndSet(id, id, sessionWith({ stamp }));
    return record(histories.get(id).saves, call, { stamp });
  }

  async function read(adapter, id) {
    const startMs = sim.nowMs;
    const session = await adapter.get(id);
    histories.get(id).reads.push({ startMs, endMs: sim.nowMs, result: session?.stamp });
    return session;
  }

  async function request(adapter, id) {
    const session = await read(adapter, id);
    if (session === null) return;
    await pause(pick([0, 0, 30]));
    const share = random();
    if (share < 0.08) await record(histories.get(id).logouts, () => adapter.destroy(id));
    else if (share < 0.7) await save(adapter, id, isFastify);
    else if (isFastify) await extend(adapter, id, session);
    else await adapter.touch(id, sessionWith(session));
  }

  await run(Promise.all(Array.from(histories.keys(), (id) => save(adapters[0], id, false))));
  database.planOf = () => ({
    beforeMs: random() < 0.02 ? 1.5 * TIMEOUT_MS : pick([1, 1, 5, 60]),
    afterMs: pick([1, 1, 5, 60]),
    fails: random() < 0.06 ? pick(["before", "after"]) : undefined,
  });
  const lossAt = steps.includes("cluster") ? -1 : Math.floor(random() * REQUESTS);
  for (const index of range(REQUESTS)) {
    // Pick from a sliding window of session IDs, so that later requests use new sessions. A session that kept receiving
    // requests would soon be logged out.
    const id = `${Math.floor((index / REQUESTS) * (SESSIONS - 1) + 2 * random())}`;
    if (histories.has(id)) request(pick(adapters), id).catch(() => {});
    await sim.runForAsync(pick([0, 2, 10, 80]));
    if (index !== lossAt) continue;
    for (const history of histories.values()) history.onKilled();
    await loseCluster();
  }

  // Make the database reliable again, and have each server process write to it once. A process repairs the rows of its
  // failed writes only after its next successful database call.
  database.planOf = () => ({});
  await sim.runForAsync(4 * TIMEOUT_MS);
  await run(
    Promise.all(adapters.map((adapter, index) => adapter.set(`new ${index}`, sessionWith({})))),
  );
  await sim.runForAsync(1_000);
  for (const [id, history] of histories) {
    const row = database.sessionOf(id)?.stamp;
    const copy = (await run(adapters[0].store.get(id)))?.stamp;
    const sessions = [];
    for (const adapter of adapters) sessions.push(await run(read(adapter, id)));
    history.judge(isFastify);
    if (history.isInterrupted || steps.includes("no backing")) continue;
    if (history.hasOrphanedLogout && row === undefined) continue;
    const found = [copy ?? row, ...sessions.map((session) => session?.stamp)];
    expect(found, `both copies of session ${id} converge`).toEqual(found.map(() => row));
  }
}

testEach(firstQuick(range(SEEDS)))(
  "under random requests, the session store serves no stale reads and ends up consistent with its unreliable backing database (seed %i)",
  play,
);
