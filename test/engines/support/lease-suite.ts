// The tests that every lease store must pass against its real backend.

import type { Lease } from "gossip";
import { expect, onTestFinished, test } from "vitest";
import { type Child, fork } from "../../support/child.js";
import { eventually } from "../../support/eventually.js";
import { freePorts, Road } from "../../support/hosts.js";
import { startPeer } from "../../support/peers.js";

interface Engine {
  readonly server: { hang(): void; resume(): void; restart(): Promise<void> };
  readonly lease: Lease;
  /** The connection settings of the lease store. Each child process (runner.ts) uses them to create its own `Lease`. */
  readonly store: object;
}

/**
 * A write by a singleton's function. `run` identifies the invocation of the function by its start time on the machine's
 * monotonic clock.
 */
interface Write {
  readonly run: bigint;
  readonly token: number;
}

interface Status {
  readonly isRunning: boolean;
  readonly isHolder: boolean;
  readonly members: number;
  readonly candidates: number;
  readonly reads: number;
  readonly errors: string[];
}

const BOUND_MS = 120_000;
const { signal } = new AbortController();

/** Starts a single peer that runs the singleton "job", and collects the singleton's tokens and errors. */
export async function startSingleton(lease: Lease) {
  const [tokens, errors]: [number[], string[]] = [[], []];
  const peer = await startPeer();
  peer.singleton("job", ({ token }) => tokens.push(token), {
    lease,
    onError: ({ code, message }) => errors.push(`${code} ${message}`),
  });
  return { tokens, errors };
}

/**
 * Starts three processes that compete to run one singleton. The singleton's writes go to a simulated fenced store,
 * which rejects any fencing token lower than the highest token that it has accepted.
 */
async function startRunners(store: object) {
  const [accepted, refused]: [Write[], Write[]] = [[], []];
  const highest = () => accepted.at(-1)?.token ?? 0;
  const roads = await Promise.all([Road.build(), Road.build(), Road.build()]);
  const runners = roads.map(() => fork<Write>(new URL("runner.ts", import.meta.url)));
  for (const runner of runners) {
    onTestFinished(() => runner.stop());
    runner.messages.each((write) => (write.token < highest() ? refused : accepted).push(write));
  }
  for (const [index, road] of roads.entries()) {
    const seeds = roads.filter((other) => other !== road).map((other) => other.address);
    await eventually(async () => {
      const address = `127.0.0.1:${(await freePorts(1))[0]}`;
      road.leadTo(address);
      const options = { address, advertiseAddress: road.address, seeds, pingPeriodMs: 200 };
      await runners[index]?.call("start", options, store);
    }, BOUND_MS);
  }
  const statuses = () => Promise.all(runners.map((runner) => runner.call<Status>("status")));
  /**
   * Waits until every process knows that all three processes can run the singleton, and exactly one process holds the
   * singleton and runs its function. Returns that process.
   */
  const settled = (): Promise<Child> =>
    eventually(async () => {
      const all = await statuses();
      expect(all.map(({ candidates }) => candidates)).toEqual([3, 3, 3]);
      expect(all.filter(({ isHolder }) => isHolder)).toMatchObject([{ isRunning: true }]);
      return runners[all.findIndex(({ isRunning }) => isRunning)] as Child;
    }, BOUND_MS);
  const nextRun = (token: number) =>
    eventually(() => expect(highest()).toBeGreaterThan(token), BOUND_MS);
  return { roads, accepted, refused, highest, statuses, settled, nextRun };
}

export function testLeaseStore(engine: () => Engine): void {
  test("a lease backend accepts exactly one of several concurrent writes that expect the same revision", async () => {
    const { lease } = engine();
    let revision: string | undefined;
    for (const token of [1, 2]) {
      const records = [..."abcdefgh"].map((holder) => ({ holder, token, durationMs: 1_234 }));
      const written = await Promise.all(
        records.map((each) => lease.write("race", each, revision, signal)),
      );
      expect(written.filter(Boolean)).toHaveLength(1);
      revision = written.find(Boolean);
      expect(await lease.read("race", signal)).toEqual({
        ...records[written.indexOf(revision)],
        revision,
      });
    }
  });

  test("a lease backend returns a new revision when an identical record is rewritten, and keeps a separate record for each lease name", async () => {
    const { lease } = engine();
    const record = { holder: "", token: 7, durationMs: 100 };
    for (const name of [
      "a-b",
      "A-b",
      "a/b",
      "../a?b",
      "'; drop table x; --",
      "日本",
      "é-".repeat(64),
      "x".repeat(128),
    ]) {
      expect(await lease.read(name, signal)).toBeUndefined();
      const first = await lease.write(name, record, undefined, signal);
      const second = await lease.write(name, record, first, signal);
      expect(new Set([undefined, first, second]).size).toBe(3);
      expect(await lease.read(name, signal)).toEqual({ ...record, revision: second });
    }
  });

  test(
    "a singleton's fencing tokens keep increasing through a network split, a paused holder, a crashed holder, and a lease backend that hangs and restarts",
    async () => {
      const { server, store } = engine();
      const { roads, accepted, refused, highest, statuses, settled, nextRun } =
        await startRunners(store);
      await settled();

      // During a split, every member considers itself the singleton's holder, but the lease lets only one member run
      // the function. Wait until the other two have polled the lease 15 times, which takes longer than the lease's
      // duration.
      const before = await statuses();
      for (const road of roads) road.cut();
      await eventually(async () => {
        const all = await statuses();
        expect(all).toMatchObject(Array(3).fill({ isHolder: true, members: 1 }));
        const waiting = all.filter(
          (each, index) => !each.isRunning && each.reads > (before[index]?.reads ?? 0) + 15,
        );
        expect(waiting).toHaveLength(2);
      }, BOUND_MS);
      for (const road of roads) road.reopen();

      // Repeat each injected fault until it hits while the singleton's function is running. On a busy machine, the
      // function may already have been stopped for another reason.
      for (let token = 0; token === 0;) {
        const paused = await settled();
        const resumed = paused.call("pauseRun");
        token = Number(await paused.lines.next());
        await Promise.all([resumed, nextRun(token).then(() => paused.kill("SIGCONT"))]);
      }
      await eventually(() => expect(refused).not.toEqual([]), BOUND_MS);

      const countExpiries = async () =>
        (await statuses())
          .flatMap(({ errors }) => errors)
          .filter((error) => error.includes("could not be renewed in time")).length;
      onTestFinished(() => server.resume());
      for (let hasExpired = false; !hasExpired;) {
        await settled();
        const expiries = await countExpiries();
        server.hang();
        await eventually(async () => {
          expect(await statuses()).toMatchObject(Array(3).fill({ isRunning: false }));
        }, BOUND_MS);
        const tokenBeforeHang = highest();
        server.resume();
        await nextRun(tokenBeforeHang);
        hasExpired = (await countExpiries()) > expiries;
      }

      await server.restart();
      const crashed = await settled();
      const tokenBeforeCrash = await tokenIn(engine());
      await crashed.stop();
      await nextRun(tokenBeforeCrash);

      const runs = [...new Map([...accepted, ...refused].map(({ run, token }) => [run, token]))];
      const tokens = runs.sort(([a], [b]) => Number(a - b)).map(([, token]) => token);
      expect(tokens).toEqual([...new Set(tokens)].sort((a, b) => a - b));
      const writers = accepted.map(({ run }) => run);
      expect(writers).toEqual(writers.toSorted((a, b) => Number(a - b)));
    },
    3 * BOUND_MS,
  );
}

async function tokenIn({ lease }: Engine): Promise<number> {
  return (await eventually(() => lease.read("faults", signal)))?.token ?? 0;
}
