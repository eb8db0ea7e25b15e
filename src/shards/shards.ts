// What `peer.shards` returns: requests by key, and the handlers that get a shard's state.

import { knownOptions } from "../base/call-options.js";
import { kept } from "../base/callbacks.js";
import { GossipError } from "../base/core/errors.js";
import { setLatest } from "../base/core/latest-entries.js";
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
  type RequestDefinition,
  type ResultOf,
  type TaskOf,
} from "../requests/request-definition.js";
import { SEND_OPTIONS } from "../requests/requests.js";
import { askOwner, type OwnerRequestOptions, type OwnerSource } from "../routing/owner-request.js";
import { keyHashIn } from "../routing/ownership.js";
import { type GroupId, isShardCount, MAX_SHARD_COUNT } from "./core/shard-entries.js";
import type { CloseContext, OpenContext } from "./open-shards.js";
import { groupText } from "./shard-faults.js";
import { checkFunction, type HoldingOptions, type ShardGroups } from "./shard-groups.js";
import type { ShardHost } from "./shard-host.js";

const REQUEST_OPTIONS = [...SEND_OPTIONS, "idempotent"];
const MAX_CACHED_DEFINITIONS = 256;
/** The code by which a holder refuses a request that waited for its check after a stall. */
const NOT_HELD = "GOSSIP_SHARD_NOT_HELD";

/** Options of {@link Peer.shards}. */
export interface ShardsOptions<State> extends HoldingOptions {
  /** The number of shards, 1 to 65,536, equal at all members. Choose about ten times the most members. */
  readonly count: number;
  /**
   * Makes the state of a shard that this member now holds. `handedOver` is what the previous holder's `close`
   * returned; it is undefined at first and after a crash. If it throws, it is called again after a growing pause.
   * A member without `open` only sends requests.
   */
  readonly open?:
    | ((
        shard: number,
        handedOver: Uint8Array | undefined,
        context: OpenContext,
      ) => State | Promise<State>)
    | undefined;
  /** Ends a shard after its running handlers. Returns up to 64 MiB for the next holder, or nothing. */
  readonly close?:
    | ((state: State, shard: number, context: CloseContext) => ClosedState | Promise<ClosedState>)
    | undefined;
}

/** What `close` returns. */
// biome-ignore lint/suspicious/noConfusingVoidType: a function without a return statement must fit
export type ClosedState = Uint8Array | undefined | void;

/** What a shard's handler gets beside the state and the task. */
export interface ShardRequestContext extends RequestContext {
  /** The key of the request. */
  readonly key: string;
  /** The shard of the key. */
  readonly shard: number;
}

/** Answers requests to a shard. The shard stays open until it has finished. */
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
  readonly #definitions = new Map<string | AnyDefinition, AnyDefinition>();
  readonly #removals = new Set<HandlerRemoval>();

  /** @internal */
  constructor(groups: ShardGroups, name: string, options: ShardsOptions<State>) {
    const names = ["count", "open", "close", "timeoutMs", "onError"];
    const { logger } = groups.context;
    const { count, open, close } = knownOptions("shards", options ?? ({} as never), names, logger);
    this.#group = groups.groupOf("shards", name);
    if (!isShardCount(count)) {
      throw new GossipError(
        "INVALID_OPTION",
        `count is ${count}: give a whole number from 1 to ${MAX_SHARD_COUNT}`,
      );
    }
    this.name = name;
    this.count = count;
    this.#groups = groups;
    this.#prefix = `gossip/shards/${name.length}/${name}/`;
    if (open === undefined && close === undefined) return;
    checkFunction("open", open);
    if (close !== undefined) checkFunction("close", close);
    this.#host =
      open && groups.host(this.#group, count, options, { open, close: close ?? (() => {}) });
  }

  /** The shard of a key. It depends only on the key and on `count`. */
  shardOf(key: string): number {
    return keyHashIn(key) % this.count;
  }

  /** The address of the member at which the key's shard is open; undefined during a move. */
  holder(key: string): string | undefined {
    return this.#groups.directory.holderOf(this.#group, this.shardOf(key));
  }

  /**
   * Answers requests of that name for the shards that are open here. Add handlers in the same turn as
   * {@link Peer.shards}, before the first shard opens. Async handlers of one shard may interleave.
   *
   * @throws {@link GossipError} INVALID_OPTION, also without `open`.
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
      const serve = (): unknown => host.shards.run(shard, (state) => handler(state, task, context));
      const checked = host.checkStall();
      if (checked === undefined) return serve();
      return checked.then(() => {
        running.signal.throwIfAborted();
        if (host.isOpen(shard)) return serve();
        throw Object.assign(new Error("the shard is no longer open there"), { code: NOT_HELD });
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
   * Sends a request to the shard of a key. It waits while the shard moves or has no holder, and runs at most
   * once. With `idempotent` it is also sent again if its holder crashes.
   *
   * @throws {@link GossipError} NOT_OWNER if the shard did not open in time; INVALID_OPTION if the holders use
   * another `count`; all else as {@link Peer.request}.
   */
  request<Result extends StandardSchema | undefined = undefined>(
    key: string,
    request: string | RequestDefinition<StandardSchema | undefined, Result, unknown>,
    value?: unknown,
    options: ShardRequestOptions<Result> = {},
  ): Promise<AnswerOf<Result>> {
    return kept(this.#request(key, request, value, options));
  }

  /** Hands this member's shards to the others, and removes its handlers. It can still send requests. Never rejects. */
  async stop(): Promise<void> {
    if (this.#host === undefined) return;
    await this.#groups.end(this.#group, this.#host);
    for (const remove of this.#removals) remove();
  }

  /** `await using` stops at the end of the block. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  async #request<Result extends StandardSchema | undefined>(
    key: string,
    request: string | AnyDefinition,
    value: unknown,
    options: ShardRequestOptions<Result>,
  ): Promise<AnswerOf<Result>> {
    const groups = this.#groups;
    const { requests } = groups.context;
    const shard = this.shardOf(key);
    if (key.length > MAX_OWNERSHIP_TEXT_LENGTH || !key.isWellFormed()) {
      const message = `a key must be well-formed text of at most ${MAX_OWNERSHIP_TEXT_LENGTH} characters`;
      throw new GossipError("INVALID_OPTION", message);
    }
    const { definition, payload, headers } = requests.prepare(
      this.#named(request),
      value,
      knownOptions("shards.request", options, REQUEST_OPTIONS, groups.context.logger),
    );
    const claim = { epoch: String(this.count), keyHash: shard, key };
    groups.context.join.fitInto(options.timeoutMs);
    groups.onRequestStart();
    try {
      return await askOwner(this.#sourceOf(shard), options, (address, timeoutMs, signal) =>
        requests
          .request<Result>(address, { definition, payload, headers, timeoutMs, signal }, claim)
          .catch(asRefusal),
      );
    } finally {
      groups.onRequestEnd();
    }
  }

  #named(request: string | AnyDefinition): AnyDefinition {
    const known = this.#definitions.get(request);
    if (known !== undefined) return known;
    const definition = definitionOf(request, {});
    const named = { ...definition, name: this.#prefix + definition.name };
    setLatest(this.#definitions, request, named, MAX_CACHED_DEFINITIONS);
    return named;
  }

  #sourceOf(shard: number): OwnerSource {
    const { directory, waits, context } = this.#groups;
    return {
      owner: () => this.#holderOf(shard),
      whyNoOwner: () => {
        const fault = [...directory.claimsOf(this.#group, shard).values()].find(
          (each) => each.fault,
        )?.fault;
        const subject = `shard ${shard} of ${groupText(this.#group)} did not open in time`;
        if (fault !== undefined) return `${subject}: open failed: ${fault}`;
        const candidates = [...directory.candidatesOf(this.#group).values()];
        if (candidates.length === 0)
          return `${subject}: there is no candidate; pass open at one member or more, of a release that has shards`;
        if (candidates.some(({ weight }) => weight > 0))
          return `${subject}: it is moving, or too few members answer`;
        return `${subject}: every candidate is cordoned, not ready or not serving`;
      },
      waitFor: (isReached, options) => waits.until(isReached, options, () => ""),
      now: () => context.environment.now(),
    };
  }

  #holderOf(shard: number): string | undefined {
    const { directory } = this.#groups;
    const holder = directory.holderOf(this.#group, shard);
    if (
      holder !== undefined &&
      directory.candidatesOf(this.#group).get(holder)?.count === this.count
    )
      return holder;
    const count = directory.countOf(this.#group) ?? this.count;
    if (count === this.count) return undefined;
    const message = `count of ${groupText(this.#group)} is ${this.count} here and ${count} at its holders: use one count`;
    throw new GossipError("INVALID_OPTION", message);
  }
}

function asRefusal(error: unknown): never {
  if (!(error instanceof GossipError) || error.handlerCode !== NOT_HELD) throw error;
  throw new GossipError("NOT_OWNER", error.message, { reason: "refused" });
}
