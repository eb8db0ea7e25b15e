// The class that `peer.shards` returns. It sends requests by key, and registers the handlers that receive a shard's
// state.

import { kept } from "../base/callbacks.js";
import { setLatest } from "../base/core/collections/latest-entries.js";
import { GossipError } from "../base/core/errors.js";
import { keepContext } from "../base/empty-context.js";
import { knownOptions } from "../base/input/call-options.js";
import { warnOfRefusal } from "../base/input/refusals.js";
import { optionText } from "../base/input/wrong-input.js";
import type { StandardSchema } from "../base/values/standard-schema.js";
import { MAX_OWNERSHIP_TEXT_LENGTH, type RequestOwnership } from "../requests/core/message.js";
import type {
  HandlerOptions,
  HandlerRemoval,
  RequestContext,
  RunningRequest,
} from "../requests/handlers.js";
import {
  type AnswerOf,
  type AnyDefinition,
  definitionOf,
  type RequestArguments,
  type RequestDefinition,
  type ResultOf,
  type TaskOf,
} from "../requests/request-definition.js";
import { SEND_OPTIONS } from "../requests/requests.js";
import type { OwnerRequestOptions } from "../routing/owner-request.js";
import { keyHashIn } from "../routing/ownership.js";
import { type GroupId, isShardCount, MAX_SHARD_COUNT } from "./core/shard-entries.js";
import type { CloseContext, OpenContext } from "./open-shards.js";
import { ShardCaller } from "./shard-caller.js";
import { checkFunction, type HoldingOptions, type ShardGroups } from "./shard-groups.js";
import { notHeld } from "./shard-handlers.js";
import type { ShardHost } from "./shard-host.js";

const REQUEST_OPTIONS = [...SEND_OPTIONS, "idempotent"];
const MAX_CACHED_DEFINITIONS = 256;

/** Options of {@link Peer.shards}. */
export interface ShardsOptions<State> extends HoldingOptions {
  /**
   * The number of shards, from 1 to 65,536. It must be the same at all members. Choose about ten times the largest
   * number of members that you expect.
   */
  readonly count: number;
  /**
   * Creates the state of a shard that this member has acquired. `handedOver` is what the previous holder's `close`
   * returned; it is undefined the first time, and after a crash. If `open` throws, it is retried with backoff. A member
   * without `open` holds no shards, and only sends requests.
   */
  readonly open?:
    | ((
        shard: number,
        handedOver: Uint8Array | undefined,
        context: OpenContext,
      ) => State | Promise<State>)
    | undefined;
  /**
   * Called when a shard closes, after its running handlers have finished or been aborted. It may return up to 64 MiB of
   * state, which the next holder's `open` receives.
   */
  readonly close?:
    | ((state: State, shard: number, context: CloseContext) => ClosedState | Promise<ClosedState>)
    | undefined;
  /**
   * Called after two members have held the same shard at once, at the member whose copy is kept. `lost` is the state
   * that `close` returned for the discarded copy, or undefined. Requests to the shard wait while this function runs. A
   * shard that loads its state from a database should reload it here.
   */
  readonly merge?:
    | ((state: State, lost: Uint8Array | undefined, shard: number) => unknown)
    | undefined;
  /**
   * Serialises handlers by key or by shard: a handler starts only when the previous one for the same key, or the same
   * shard, has finished. Default: async handlers interleave.
   */
  readonly oneAtATime?: "key" | "shard" | undefined;
}

/** The result of a shard's `close`: the state for the next holder, or nothing. */
// biome-ignore lint/suspicious/noConfusingVoidType: a function without a return statement must fit
export type ClosedState = Uint8Array | undefined | void;

/** The third argument of a shard's handler: the request's context, with its key and shard. */
export interface ShardRequestContext extends RequestContext {
  /** The key of the request. */
  readonly key: string;
  /** The number of the shard that the key belongs to. */
  readonly shard: number;
}

/**
 * A function that answers requests to a shard, with access to the shard's state. Before the shard moves, it waits up to
 * `timeoutMs` for the handler to finish.
 */
export type ShardHandler<State, Task, Result> = (
  state: State,
  task: Task,
  context: ShardRequestContext,
) => Result | Promise<Result>;

/** Options of {@link Shards.request}. */
export type ShardRequestOptions<Result extends StandardSchema | undefined = undefined> = Omit<
  OwnerRequestOptions<Result>,
  "where"
>;

/** A set of shards, each open at one member. See {@link Peer.shards}. */
export class Shards<State = unknown> implements AsyncDisposable {
  /** The name of the set. */
  readonly name: string;
  /** The number of shards. */
  readonly count: number;
  readonly #groups: ShardGroups;
  readonly #group: GroupId;
  readonly #prefix: string;
  readonly #host: ShardHost<State> | undefined;
  readonly #caller: ShardCaller;
  readonly #oneAtATime: "key" | "shard" | undefined;
  readonly #definitions = new Map<string | AnyDefinition, AnyDefinition>();
  readonly #removals = new Set<HandlerRemoval>();
  #isReplaced = false;

  /** @internal */
  constructor(groups: ShardGroups, name: string, options: ShardsOptions<State>) {
    const names = ["count", "open", "close", "merge", "oneAtATime", "timeoutMs", "onError"];
    const { count, open, close, merge, oneAtATime } = knownOptions(
      "shards",
      options ?? ({} as never),
      names,
    );
    this.#group = groups.groupOf("shards", name);
    if (!isShardCount(count)) {
      throw new GossipError(
        "INVALID_OPTION",
        `count is ${optionText(count)}: give a whole number from 1 to ${MAX_SHARD_COUNT}`,
      );
    }
    this.name = name;
    this.count = count;
    this.#groups = groups;
    this.#prefix = `gossip/shards/${name.length}/${name}/`;
    this.#caller = new ShardCaller(groups, this.#group, count);
    this.#oneAtATime = oneAtATime;
    if (oneAtATime !== undefined && oneAtATime !== "key" && oneAtATime !== "shard")
      throw new GossipError("INVALID_OPTION", 'oneAtATime must be "key" or "shard"');
    if (open === undefined && close === undefined) return;
    if (merge !== undefined) checkFunction("merge", merge);
    checkFunction("open", open);
    if (close !== undefined) checkFunction("close", close);
    this.#host =
      open &&
      groups.host(this.#group, count, options, {
        open: keepContext(open),
        ...(close && { close: keepContext(close) }),
        ...(merge && { merge: keepContext(merge) }),
        onReplaced: () => this.#onReplaced(),
      });
  }

  /**
   * Returns the number of the shard that a key belongs to. It depends only on the key and on `count`.
   *
   * @throws {@link GossipError} INVALID_OPTION for a key that is not a string.
   */
  shardOf(key: string): number {
    return keyHashIn(key) % this.count;
  }

  /**
   * The address of the member at which the key's shard is open. Undefined if it is open nowhere, for example during a
   * move.
   *
   * @throws {@link GossipError} INVALID_OPTION for a key that is not a string.
   */
  holder(key: string): string | undefined {
    return this.#groups.directory.holderOf(this.#group, this.shardOf(key));
  }

  /**
   * Registers a handler for requests with this name to the shards that are open at this member. Register handlers
   * synchronously after calling {@link Peer.shards}, so that they exist before the first shard opens. Without
   * `oneAtATime`, async handlers may interleave.
   *
   * @throws {@link GossipError} INVALID_OPTION for invalid options, or if the set was created without `open`.
   */
  handle<
    Task extends StandardSchema | undefined = undefined,
    Result extends StandardSchema | undefined = undefined,
    Decoded = Uint8Array,
  >(
    request: string | RequestDefinition<Task, Result, Decoded>,
    options: HandlerOptions<Task, Result, Decoded>,
    handler: ShardHandler<State, TaskOf<Task, Decoded>, ResultOf<Result>>,
  ): HandlerRemoval {
    const host = this.#host;
    if (host === undefined) {
      throw new GossipError(
        "INVALID_OPTION",
        "a member without open holds no shard: pass open to handle requests",
      );
    }
    checkFunction("the handler, which comes after its options,", handler);
    const epoch = String(this.count);
    const guard = (claim: RequestOwnership | undefined): string | undefined =>
      claim?.epoch === epoch && host.isOpen(claim.keyHash)
        ? undefined
        : "the shard is not open there";
    const run = (task: TaskOf<Task, Decoded>, running: RunningRequest): unknown => {
      const { key = "", keyHash: shard = 0 } = running.ownership ?? {};
      const context = running as RunningRequest & { key: string; shard: number };
      context.key = key;
      context.shard = shard;
      const lane = this.#oneAtATime === "key" ? key : this.#oneAtATime;
      const serve = (): unknown =>
        host.shards.run(shard, running, lane, (state) => handler(state, task, context));
      const unpaused = host.whenUnpaused(shard);
      if (unpaused === undefined) return serve();
      return unpaused.then(() => {
        running.signal.throwIfAborted();
        if (host.isOpen(shard)) return serve();
        throw notHeld();
      });
    };
    const removal = this.#groups.context.requests.handlers.add(
      this.#named(request),
      options,
      run,
      guard,
    );
    this.#removals.add(removal);
    return removal;
  }

  /**
   * Sends a request to the shard that a key belongs to, and resolves with the answer. The request waits while the shard
   * is moving or has no holder. One caller's requests to the same key start in order. A request runs at most once,
   * unless `idempotent` is set: then it is also retried if its holder crashes.
   *
   * @throws {@link GossipError} NOT_OWNER if the shard did not open in time; INVALID_OPTION if the holders use a
   * different `count`; otherwise as {@link Peer.request}.
   */
  request<
    Result extends StandardSchema | undefined = undefined,
    Task extends StandardSchema | undefined = undefined,
  >(
    key: string,
    request: string | RequestDefinition<Task, Result, unknown>,
    ...[value, options = {}]: RequestArguments<Task, ShardRequestOptions<Result>>
  ): Promise<AnswerOf<Result>> {
    return kept(this.#request(key, request, value, options), (error) =>
      warnOfRefusal(this.#groups.context.logger, "a request to a shard", error),
    );
  }

  /**
   * Hands this member's shards over to other members, and removes its handlers. The object can still send requests
   * afterwards. Never rejects.
   */
  async stop(): Promise<void> {
    if (this.#host === undefined || this.#isReplaced) return;
    await this.#groups.end(this.#group, this.#host);
    for (const remove of this.#removals) remove();
  }

  /**
   * Calls `stop`. A shard set that is declared with `await using` thus hands its shards to other members at the end of
   * the block.
   */
  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  /**
   * Called when a hot reload registers this set again. In the next microtask, it removes the handlers that the new code
   * has not replaced.
   */
  #onReplaced(): void {
    this.#isReplaced = true;
    void Promise.resolve().then(() => {
      for (const remove of this.#removals) remove();
    });
  }

  async #request<Result extends StandardSchema | undefined>(
    key: string,
    request: string | AnyDefinition,
    value: unknown,
    options: ShardRequestOptions<Result>,
  ): Promise<AnswerOf<Result>> {
    const { requests } = this.#groups.context;
    const shard = this.shardOf(key);
    if (key.length > MAX_OWNERSHIP_TEXT_LENGTH || !key.isWellFormed()) {
      const message = `a key must be well-formed text of at most ${MAX_OWNERSHIP_TEXT_LENGTH} characters`;
      throw new GossipError("INVALID_OPTION", message);
    }
    this.#groups.context.join.fitInto(options.timeoutMs, options.signal !== undefined);
    const known = knownOptions("shards.request", options, REQUEST_OPTIONS);
    const prepared = requests.prepare(this.#named(request), value, known);
    return (await this.#caller.request(key, shard, prepared, known.idempotent)) as AnswerOf<Result>;
  }

  #named(request: string | AnyDefinition): AnyDefinition {
    const known = this.#definitions.get(request);
    if (known !== undefined) return known;
    const definition = definitionOf(request, {});
    const named = { ...definition, name: this.#prefix + definition.name };
    setLatest(this.#definitions, request, named, MAX_CACHED_DEFINITIONS);
    return named;
  }
}
