// Implements the two ways to wait on a replicated map: until this peer's copy is up to date (`ready`), and until all
// members have received a write (`seenBy`). Both send a request to every member, because replication itself involves
// only neighbours.

import { kept } from "../base/callbacks.js";
import { GossipError } from "../base/core/errors.js";
import { backoffMs } from "../base/core/random.js";
import { noConfirmation, type WaitOptions, Waits } from "../base/time/waits.js";
import { ONCE_SUPPLIED } from "../mesh/core/confirmation.js";
import type { FeatureContext } from "../mesh/feature.js";
import type { AskMembers, MembersQuestion } from "../requests/ask-members.js";
import { MAP_REQUEST } from "../requests/core/message.js";
import { REQUEST_TIMEOUT_MS } from "../requests/core/message-timing.js";
import type { Requests } from "../requests/requests.js";
import type { MapId } from "./core/map-frames.js";
import type { MapTable } from "./core/map-table.js";
import type { Maps } from "./core/maps.js";
import type { MapFile } from "./map-file.js";

/**
 * The concurrency limits of the handler for `MAP_REQUEST`, which other members send for their `ready()` and `seenBy`
 * calls. The handler either reports which writes of a map this peer has, or waits until this peer has the writes that
 * the request lists.
 */
const HANDLER_BOUNDS = { concurrency: 4_096, maxWaiting: 4_096 };
/**
 * The maximum number of version-vector elements that a member returns when it is asked which writes of a map it has.
 * Returning only the newest elements is enough. A sync between members transfers all missing writes, so a member that
 * has received the newest writes also has the older ones.
 */
const MAX_ANSWERED_HEADS = 128;
const HEAD_JSON_BYTES = 40;
/**
 * The initial timeout for `ready()` to receive the writes that other members reported having. After the timeout
 * `ready()` asks the members again, because the member that had those writes may have died. The timeout doubles with
 * each attempt.
 */
const FIRST_ARRIVAL_MS = 1_000;

/**
 * The abort reason of a finished task. It is a string, because an `Error` would capture a stack trace for every wait.
 */
const ENDED = "nobody waits any longer";

type Heads = readonly (readonly [writer: number, seq: number])[];

/** The parts of the peer that `MapWaits` uses to implement `ready()` and `seenBy`. */
export interface MapWaitsContext extends FeatureContext {
  readonly maps: Maps;
  readonly requests: Requests;
  readonly askMembers: AskMembers;
  readonly file: MapFile | undefined;
}

/** A background task that runs for as long as some caller waits for it. */
class Task extends AbortController {
  waiters = 0;
  /** The members that have answered this task's latest request. */
  readonly answered = new Set<string>();
  /**
   * The sequence number of this peer's latest map write that all members have confirmed. Used only by tasks that wait
   * for writes with the `seenBy` option.
   */
  seenSeq = 0;
}

/**
 * Implements `ready()` and `seenBy` for this peer's maps. It also answers the requests that other members send for
 * their own `ready()` and `seenBy` calls.
 */
export class MapWaits {
  readonly #context: MapWaitsContext;
  /**
   * The application's pending `ready()` calls, and its pending writes with the `seenBy` option. Each is rechecked
   * whenever a background request to the other members completes.
   */
  readonly #callers: Waits;
  /**
   * Internal waits for map entries to arrive from other members. Each is rechecked when a map frame arrives, or when
   * this peer makes progress in joining the cluster.
   */
  readonly #arrivals: Waits;
  /**
   * For each map, the background task that asks all members to confirm this peer's writes. Concurrent writes to a map
   * share the task, so only one such request per map is in flight at a time.
   */
  readonly #writes = new WeakMap<MapTable, Task>();
  /**
   * The pending wait until this peer has received all maps from its neighbours. Concurrent `ready()` calls share this
   * promise.
   */
  #supplied: Promise<void> | undefined;

  /** Answers other members with the instance that `waits` returns. */
  static serve(requests: Requests, waits: () => MapWaits): void {
    requests.handlers.add(MAP_REQUEST, HANDLER_BOUNDS, (asked: Uint8Array, request) =>
      waits().#answer(asked, request),
    );
  }

  constructor(context: MapWaitsContext) {
    this.#context = context;
    this.#callers = new Waits(context.environment);
    this.#arrivals = new Waits(context.environment);
    context.join.observe(() => this.#arrivals.look());
  }

  onProgress(): void {
    this.#arrivals.checkSoon();
  }

  /** Waits until `isHere` returns true. Resolves with false if the timeout expires or the peer stops first. */
  async arrives(isHere: () => boolean, timeoutMs: number): Promise<boolean> {
    const arrival = this.#arrivals.until(isHere, { timeoutMs }, () => "");
    return await arrival.then(
      () => true,
      () => false,
    );
  }

  /** Waits until this peer has received all maps of its neighbours, or those with this `name`. */
  supplied(options: WaitOptions, name?: string): Promise<void> {
    const { mesh, maps } = this.#context;
    const isSupplied = (): boolean => mesh.run((now) => maps.isSupplied(now, name));
    return this.#arrivals.until(isSupplied, options, () => "the maps are still on their way");
  }

  async mapArrived(id: MapId, options: WaitOptions): Promise<void> {
    const task = new Task();
    let isDone = false;
    try {
      const ended = this.#callers.until(
        () => isDone,
        options,
        () => this.#timeoutReason(task),
      );
      const fetching = this.#fetch(id, task).then(() => {
        isDone = true;
        this.#callers.checkSoon();
      });
      await Promise.all([ended, fetching]);
    } finally {
      task.abort(ENDED);
    }
  }

  async writesSeen(id: MapId, { timeoutMs, signal }: WaitOptions): Promise<void> {
    const table = this.#context.maps.store.get(id);
    if (table === undefined) return;
    const seq = table.seqOf(table.ownWriter);
    const running = this.#writes.get(table);
    const task = running === undefined || running.signal.aborted ? new Task() : running;
    this.#writes.set(table, task);
    task.waiters += 1;
    if (task !== running) void kept(this.#confirmWrites(table, task));
    try {
      await this.#callers.until(
        () => task.seenSeq >= seq,
        { timeoutMs: timeoutMs ?? REQUEST_TIMEOUT_MS, signal },
        () => `${this.#timeoutReason(task)}. The write stays, and spreads when it can`,
      );
    } finally {
      task.waiters -= 1;
      if (task.waiters === 0) task.abort(ENDED);
    }
  }

  stop(): void {
    this.#callers.stop();
    this.#arrivals.stop();
  }

  async #fetch(id: MapId, task: Task): Promise<void> {
    const { join } = this.#context;
    for (let attempt = 1; ;) {
      const held = this.#holds(id);
      const hadJoined = join.hasJoined();
      const heads = await this.#askAll(task, id, []);
      // Before this peer has joined, its member list may be incomplete, so empty answers do not prove that the map is
      // empty.
      if (heads.length === 0 && !hadJoined) {
        await this.#joined(task, () => !held && this.#holds(id));
        continue;
      }
      this.#supplied ??= this.supplied({}).finally(() => {
        this.#supplied = undefined;
      });
      await this.#supplied;
      const waitMs = backoffMs(attempt, { baseMs: FIRST_ARRIVAL_MS, maxMs: Infinity });
      if (await this.arrives(() => this.#hasReached(id, heads), waitMs)) return;
      attempt += 1;
    }
  }

  async #confirmWrites(table: MapTable, task: Task): Promise<void> {
    try {
      await this.#joined(task);
      do {
        const seq = table.seqOf(table.ownWriter);
        const asked = this.#askAll(task, table.id, [[table.ownWriter, seq]]);
        await Promise.all([asked, this.#context.file?.save()]);
        task.seenSeq = seq;
        this.#callers.checkSoon();
      } while (task.seenSeq < table.seqOf(table.ownWriter));
    } finally {
      task.abort(ENDED);
    }
  }

  #joined({ signal }: Task, isEnough = (): boolean => false): Promise<void> {
    const { join } = this.#context;
    return this.#arrivals.until(() => join.hasJoined() || isEnough(), { signal }, String);
  }

  /**
   * Asks all members which writes of a map they have, and returns the version-vector elements from all answers. If
   * `wanted` is not empty, the members are asked to confirm those writes. Otherwise, a member whose application thread
   * is blocked may be skipped.
   */
  async #askAll(task: Task, { name, lifetimeMs }: MapId, wanted: Heads): Promise<Heads> {
    const { askMembers, maps } = this.#context;
    const heads: Heads[] = [];
    task.answered.clear();
    const question: MembersQuestion = {
      name: MAP_REQUEST,
      value: Buffer.from(JSON.stringify([name, lifetimeMs, wanted])),
      members: () => maps.members(),
      ...(wanted.length === 0 && { spares: ONCE_SUPPLIED }),
      onAnswer: (value, from) => {
        heads.push(headsOf(JSON.parse(Buffer.from(value).toString())));
        task.answered.add(from);
      },
    };
    await askMembers.ask(question, { signal: task.signal });
    return heads.flat();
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

  #timeoutReason({ answered }: Task): string {
    const { join, maps } = this.#context;
    const awaited = [...maps.members().keys()].filter((at) => !answered.has(at));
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
