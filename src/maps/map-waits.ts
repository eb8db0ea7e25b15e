// The waits of maps: until they have arrived, and until all members have a write. Maps ask every
// member with a request, because replication itself only talks to neighbours.

import { kept } from "../base/callbacks.js";
import { GossipError } from "../base/core/errors.js";
import { noConfirmation, type WaitOptions, Waits } from "../base/waits.js";
import type { FeatureContext } from "../mesh/feature.js";
import { MAP_REQUEST } from "../requests/core/message.js";
import { REQUEST_TIMEOUT_MS } from "../requests/core/message-timing.js";
import { Question } from "../requests/question.js";
import type { Requests } from "../requests/requests.js";
import type { MapId } from "./core/map-frames.js";
import type { MapTable } from "./core/map-table.js";
import type { Maps } from "./core/maps.js";

/** Asks for a map's newest heads, or waits until the member has reached the given ones. */
const HANDLER_BOUNDS = { concurrency: 4_096, maxWaiting: 4_096 };
/** Transfers are whole, so a member that has reached the newest heads of another has the older ones too. */
const MAX_ANSWERED_HEADS = 128;
const HEAD_JSON_BYTES = 40;
const RETRY_MS = 20;
/** The wait for heads, after which the members are asked again: their holder may have died. It doubles. */
const FIRST_ARRIVAL_MS = 1_000;

type Heads = readonly (readonly [writer: number, seq: number])[];

/** What the waits need from their peer. */
export interface MapWaitsContext extends FeatureContext {
  readonly maps: Maps;
  readonly requests: Requests;
}

/** Work in the background, for as long as somebody waits for it. */
interface Task {
  waiters: number;
  /** The members that have not answered. */
  awaited: Iterable<string>;
}

/** The writes of one map share one question at a time. */
interface WriteTask extends Task {
  seenSeq: number;
  isAsking: boolean;
}

/** The waits of one peer, and its answers to those of others. */
export class MapWaits {
  readonly #context: MapWaitsContext;
  /** Checked when a task ends. */
  readonly #callers: Waits;
  /** Checked when something arrives. */
  readonly #arrivals: Waits;
  readonly #writes = new WeakMap<MapTable, WriteTask>();

  constructor(context: MapWaitsContext) {
    this.#context = context;
    this.#callers = new Waits(context.environment);
    this.#arrivals = new Waits(context.environment);
    context.join.observe(() => this.#arrivals.look());
    context.requests.handlers.add(MAP_REQUEST, HANDLER_BOUNDS, (asked: Uint8Array, request) =>
      this.#answer(asked, request),
    );
  }

  onProgress(): void {
    this.#arrivals.lookSoon();
  }

  /** Resolves with false after the timeout or the stop. */
  async arrives(isHere: () => boolean, timeoutMs: number): Promise<boolean> {
    const arrival = this.#arrivals.until(isHere, { timeoutMs }, () => "");
    return await arrival.then(
      () => true,
      () => false,
    );
  }

  mapArrived(id: MapId, options: WaitOptions): Promise<void> {
    const fetch = async (task: Task): Promise<void> => {
      for (let waitMs = FIRST_ARRIVAL_MS; task.waiters > 0; ) {
        const held = this.#holds(id);
        const hadJoined = this.#context.join.hasJoined();
        const heads = await this.#askAll(task, id, []);
        // While the member list may be incomplete, empty answers prove nothing.
        if (heads.length === 0 && !hadJoined) await this.#joined(() => !held && this.#holds(id));
        else if (await this.arrives(() => this.#hasReached(id, heads), waitMs)) return;
        else waitMs *= 2;
      }
    };
    return this.#run(fetch, options, (task) => task.awaited);
  }

  async writesSeen(id: MapId, { timeoutMs, signal }: WaitOptions): Promise<void> {
    const table = this.#context.maps.store.get(id);
    if (table === undefined) return;
    const seq = table.seqOf(table.ownWriter);
    const task = this.#writes.get(table) ?? {
      waiters: 0,
      awaited: [],
      seenSeq: 0,
      isAsking: false,
    };
    this.#writes.set(table, task);
    task.waiters += 1;
    if (!task.isAsking) void kept(this.#confirmWrites(table, task));
    try {
      await this.#callers.until(
        () => task.seenSeq >= seq,
        { timeoutMs: timeoutMs ?? REQUEST_TIMEOUT_MS, signal },
        () => `${this.#whyNot(task.awaited)}. The write stays, and spreads when it can`,
      );
    } finally {
      task.waiters -= 1;
    }
  }

  stop(): void {
    this.#callers.stop();
    this.#arrivals.stop();
  }

  async #confirmWrites(table: MapTable, task: WriteTask): Promise<void> {
    task.isAsking = true;
    try {
      await this.#joined();
      while (task.waiters > 0 && task.seenSeq < table.seqOf(table.ownWriter)) {
        const seq = table.seqOf(table.ownWriter);
        await this.#askAll(task, table.id, [[table.ownWriter, seq]]);
        if ([...task.awaited].length > 0 || !this.#context.join.hasJoined()) continue;
        task.seenSeq = seq;
        this.#callers.look();
      }
    } finally {
      task.isAsking = false;
    }
  }

  async #run(
    work: (task: Task) => Promise<void>,
    options: WaitOptions,
    awaited: (task: Task) => Iterable<string>,
  ): Promise<void> {
    const task: Task = { waiters: 1, awaited: [] };
    let isDone = false;
    try {
      const ended = this.#callers.until(
        () => isDone,
        options,
        () => this.#whyNot(awaited(task)),
      );
      const working = work(task).then(() => {
        isDone = true;
        this.#callers.look();
      });
      await Promise.all([ended, working]);
    } finally {
      task.waiters = 0;
    }
  }

  async #joined(isEnough = (): boolean => false): Promise<void> {
    await this.#arrivals.until(() => this.#context.join.hasJoined() || isEnough(), {}, String);
  }

  /** Rejects at the stop, which ends the task. */
  async #pause(): Promise<void> {
    const pause = this.#arrivals.until(() => false, { timeoutMs: RETRY_MS }, String);
    await pause.catch((error: GossipError) => {
      if (error.code === "STOPPED") throw error;
    });
  }

  /** Asks until each live member has answered, or nobody waits. Returns the heads of all answers. */
  async #askAll(task: Task, { name, lifetimeMs }: MapId, wanted: Heads): Promise<Heads> {
    const { requests, maps, environment } = this.#context;
    const value = Buffer.from(JSON.stringify([name, lifetimeMs, wanted]));
    const prepared = requests.prepare(MAP_REQUEST, value, {});
    const answered = new Map<string, number | undefined>();
    const heads: Heads[] = [];
    for (;;) {
      const members = maps.members(environment.now());
      const targets = [...members.keys()].filter((at) => answered.get(at) !== members.get(at));
      task.awaited = targets;
      if (targets.length === 0 || task.waiters === 0) return heads.flat();
      const silent = new Set(targets);
      for await (const reply of new Question<Uint8Array>(requests, prepared, targets)) {
        if (reply.type !== "answered") continue;
        heads.push(headsOf(JSON.parse(Buffer.from(reply.value).toString())));
        answered.set(reply.from, members.get(reply.from));
        silent.delete(reply.from);
        task.awaited = silent;
      }
      if (silent.size > 0) await this.#pause();
    }
  }

  async #answer(asked: Uint8Array, request: { signal: AbortSignal }): Promise<Uint8Array> {
    const { maps, environment, limits } = this.#context;
    const [name, lifetimeMs, given] = JSON.parse(Buffer.from(asked).toString());
    const [id, wanted] = [{ name, lifetimeMs }, headsOf(given)];
    const isHere = (): boolean => this.#hasReached(id, wanted);
    if (!isHere()) await this.#arrivals.until(isHere, { signal: request.signal }, String);
    const table = wanted.length === 0 ? maps.store.get(id) : undefined;
    const newest = (table?.heads(environment.now()) ?? [])
      .reverse()
      .sort((a, b) => b.keptMs - a.keptMs)
      .slice(0, Math.min(MAX_ANSWERED_HEADS, limits.maxPayloadBytes / HEAD_JSON_BYTES));
    return Buffer.from(JSON.stringify(newest.map(({ writer, seq }) => [writer, seq])));
  }

  #holds(id: MapId): boolean {
    return this.#context.maps.store.get(id) !== undefined;
  }

  #hasReached(id: MapId, heads: Heads): boolean {
    const table = this.#context.maps.store.get(id);
    return heads.every(([writer, seq]) => (table?.seqOf(writer) ?? 0) >= seq);
  }

  #whyNot(members: Iterable<string>): string {
    const awaited = [...members];
    const { join } = this.#context;
    if (!join.hasJoined())
      return `this peer has not joined its cluster: it waits for ${join.waitsFor}`;
    return awaited.length === 0 ? "the entries are still on their way" : noConfirmation(awaited);
  }
}

function headsOf(given: unknown): Heads {
  const isHead = (head: unknown): boolean =>
    Array.isArray(head) && head.length === 2 && head.every(Number.isSafeInteger);
  if (Array.isArray(given) && given.every(isHead)) return given;
  throw new GossipError("INVALID_VALUE", "a member sent malformed heads of a map");
}
