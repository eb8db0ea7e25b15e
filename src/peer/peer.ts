// The public class `Peer`, through which an application joins a cluster and uses all of its features.

/// <reference lib="esnext.disposable" preserve="true" />

import type { AsyncItems } from "../base/async-items.js";
import { kept } from "../base/callbacks.js";
import { GossipError, stopped } from "../base/core/errors.js";
import type { Limits } from "../base/core/limits.js";
import type { PeerInfo } from "../base/core/members/record.js";
import { knownOptions, withKnownOptions } from "../base/input/call-options.js";
import { warnOfRefusal } from "../base/input/refusals.js";
import { typeText } from "../base/input/wrong-input.js";
import { SEEN_OPTIONS, WAIT_OPTIONS, type WaitOptions } from "../base/time/waits.js";
import type { StandardSchema } from "../base/values/standard-schema.js";
import type { ReceivedValue, ValueOptions } from "../base/values/value-options.js";
import type { MapOptions, SharedMap } from "../maps/shared-map.js";
import type { LinkDetail } from "../membership/core/links/link-details.js";
import type { CallOutcome } from "../membership/core/table/availability.js";
import type { Member } from "../membership/core/table/member.js";
import { withWhere } from "../membership/member-filter.js";
import type { Presence } from "../presence/presence.js";
import type { AnyRequestOptions } from "../requests/any-request.js";
import type { HandlerOptions, HandlerRemoval, RequestHandler } from "../requests/handlers.js";
import { QuestionReplies } from "../requests/question.js";
import type {
  AnswerOf,
  RequestArguments,
  RequestDefinition,
  ResultOf,
  TaskOf,
} from "../requests/request-definition.js";
import {
  type AskOptions,
  type QuestionReply,
  type RequestOptions,
  SEND_OPTIONS,
} from "../requests/requests.js";
import type { SeenOptions } from "../requests/update-acks.js";
import { askOwner, type OwnerRequestOptions, type OwnerSource } from "../routing/owner-request.js";
import { requestFilter } from "../routing/ownership.js";
import { Shards, type ShardsOptions } from "../shards/shards.js";
import {
  type Singleton,
  type SingletonFunction,
  type SingletonOptions,
  startSingleton,
} from "../shards/singleton.js";
import type { Store } from "../store/store.js";
import type { StoreOptions } from "../store/store-types.js";
import type { PatternOptions } from "../topics/peer-topics.js";
import type { Confirmation, Subscription } from "../topics/subscription.js";
import type { Topic, TopicOptions } from "../topics/topic.js";
import type { Environment } from "../transport/host/environment.js";
import { Features } from "./features.js";
import type { AskLinksOptions } from "./members/link-inquiry-waiters.js";
import {
  type HostedSetup,
  type PeerParts,
  type PeerSetup,
  startHosted,
} from "./network/peer-setup.js";
import { changedInfo, type InfoChange } from "./options/info-validation.js";
import type { PeerOptions } from "./options/options.js";
import { PeerRuntime } from "./peer-runtime.js";
import { PeerView } from "./peer-view.js";
import { pendingStart } from "./pending-start.js";
import { leaveOnStopSignal } from "./process-end.js";
import type { CordonOptions } from "./readiness.js";
import { warnOfSecondDevPeer } from "./second-dev-peer.js";
import { checkedKeys, type SharedKeys } from "./security/shared-keys.js";
import type { TlsOptions } from "./security/tls-files.js";
import { startListening } from "./start.js";

const REQUEST_OPTIONS = [...SEND_OPTIONS, "key", "epoch", "where"];
const OWNER_REQUEST_OPTIONS = [...SEND_OPTIONS, "where", "idempotent"];
const ASK_OPTIONS = [...SEND_OPTIONS, "where"];
const ANY_REQUEST_OPTIONS = [...ASK_OPTIONS, "near", "idempotent"];

/**
 * This process's participant in a cluster, and the entry point to all features. Create it with `Peer.start`. The peer
 * finds other members through its seeds and detects their failures, without a leader or a server.
 *
 * - `store`: a replicated key-value store for sessions, counters and caches.
 * - `topic`, `subscribe`: publish and subscribe across all members.
 * - `handle`, `request`, `requestAny`, `requestOwner`, `ask`: requests to one member or to many.
 * - `shards`: your own in-memory objects, spread over the members by key.
 * - `singleton`: a job that runs at one member and fails over to another.
 * - `map`: a few shared values, such as flags, that every member holds.
 * - `presence`: entries that disappear with the member that set them.
 * - `members`, `watch`, `events`, `owner`: the live members, their changes, and the owner of a key.
 */
export class Peer extends PeerView implements AsyncDisposable {
  /** @internal */
  readonly environment: Environment;
  /** @internal */
  readonly limits: Limits;
  readonly #runtime: PeerRuntime<Features>;
  readonly #onRequestFailed = (error: unknown): void =>
    warnOfRefusal(this.logger, "a request", error);

  private constructor(setup: PeerSetup) {
    // JavaScript does not enforce `private`, so an application can call `new Peer()` by mistake. Throw a helpful error
    // then.
    if (setup?.network === undefined) {
      const message = "new Peer() cannot start a peer: write await Peer.start(options)";
      throw new GossipError("INVALID_OPTION", message);
    }
    const runtime = new PeerRuntime(setup, (parts) => new Features(parts));
    super(runtime);
    this.environment = setup.environment;
    this.limits = setup.options.limits;
    this.#runtime = runtime;
    runtime.begin();
  }

  /**
   * Starts a peer, and resolves as soon as it is listening. It waits for a seed to answer only if `waitForSeeds` or
   * `oneOff` is set.
   *
   * ```ts
   * const peer = await Peer.start({ address: "127.0.0.1:7947", seeds: ["127.0.0.1:7946"], info: { name: "api-1" } });
   * await peer.ready({ timeoutMs: 30_000 });
   * ```
   *
   * @throws {@link GossipError} INVALID_OPTION, INVALID_ADDRESS, INVALID_INFO, INVALID_TLS or TOO_MANY_SEEDS for
   * invalid options; ADDRESS_IN_USE, LISTEN_FAILED or DATA_DIR_IN_USE if it cannot acquire its port or data directory;
   * SEED_UNREACHABLE if a one-off peer meets no member, and INVALID_OPTION if it meets two clusters. If the signal
   * aborts, the call rejects with the signal's reason.
   */
  static start(options: PeerOptions): Promise<Peer> {
    const newPeer = (setup: PeerSetup): Peer => {
      const peer = new Peer(setup);
      warnOfSecondDevPeer(peer);
      leaveOnStopSignal(peer);
      return peer;
    };
    return pendingStart(startListening(options, newPeer));
  }

  /**
   * Starts a peer that opens no port itself. The given environment, real or simulated, delivers its inbound calls and
   * links.
   *
   * @internal
   */
  static startIn(setup: HostedSetup): PeerParts<Peer> {
    return startHosted(setup, (whole) => new Peer(whole));
  }

  /**
   * Changes this peer's name or individual metadata keys. A value of `undefined` deletes a key, and omitted keys are
   * unchanged. The change spreads to other members as with {@link Peer.setInfo}. With `seenBy`, the call returns a
   * promise that resolves when those members have acknowledged the update.
   *
   * ```ts
   * await peer.update({ metadata: { leader: "yes" } }, { seenBy: "all", timeoutMs: 1_000 });
   * ```
   *
   * @throws {@link GossipError} INVALID_INFO, or STOPPED. With `seenBy`, also INVALID_OPTION, and NOT_READY if too few
   * members acknowledge the update in time. If the signal aborts, the call rejects with the signal's reason.
   */
  update(change: InfoChange): void;
  update(change: InfoChange, options: SeenOptions): Promise<void>;
  update(change: InfoChange, options?: SeenOptions): Promise<void> | void {
    if (options !== undefined) knownOptions("update", options, SEEN_OPTIONS);
    this.setInfo(changedInfo(this.#runtime.info, change));
    if (options !== undefined) return kept(this.#runtime.features.updateAcks.seen(options));
  }

  /**
   * Replaces this peer's whole info, so omitted metadata keys are deleted. The change is sent to other members
   * immediately; with the legacy protocol, it is sent in the next exchanges.
   *
   * @throws {@link GossipError} INVALID_INFO, or STOPPED.
   */
  setInfo(info: PeerInfo): void {
    this.#running.setInfo(info);
  }

  /**
   * The same as {@link Peer.setInfo}.
   *
   * @throws {@link GossipError} INVALID_INFO, or STOPPED.
   */
  updateInfo(info: PeerInfo): void {
    this.setInfo(info);
  }

  /**
   * Resolves when this peer has joined its cluster and takes work. If there are other members, its member list must
   * first match one of theirs. With `timeoutMs` it may reject; the error then explains what the peer is waiting for,
   * such as how its seeds answered.
   *
   * @throws {@link GossipError} NOT_READY, or STOPPED. If the signal aborts, the call rejects with the signal's reason.
   */
  ready(options: WaitOptions = {}): Promise<void> {
    return withKnownOptions("ready", options, WAIT_OPTIONS, () =>
      kept(this.#runtime.readiness.ready(options)),
    );
  }

  /**
   * Marks the application as ready to take work. A peer started with `ready: "manual"` takes no work until this is
   * called; see {@link PeerOptions.ready}.
   *
   * @throws {@link GossipError} STOPPED.
   */
  setReady(): void {
    this.#running.readiness.setReady();
  }

  /**
   * Sets this peer's health to `not-serving`, with the text `fault` as the reason. While the peer stays `not-serving`,
   * the first reason is kept. Without an argument, it sets the health back to `serving`. Other members are notified
   * immediately. The option `health` does this automatically, from a periodic check.
   *
   * @throws {@link GossipError} INVALID_OPTION with `failureDetection: "immediate"`, which cannot announce health;
   * STOPPED.
   */
  setHealth(fault?: string): void {
    this.#running.readiness.setHealth(fault);
  }

  /**
   * Reports the outcome of a call that the application made to another member. The adapters `gossip/grpc` and
   * `gossip/undici` do this automatically.
   *
   * A caller considers a member to be failing if most of its last five calls to the member failed, until 10 s after the
   * last one. If most of the member's callers, and at least two, consider it failing, its health becomes `degraded` at
   * all peers. It stays a member, but routers and {@link Peer.owner} skip it, unless more than half of the candidates
   * are degraded.
   *
   * The call does nothing if the address is not that of another live member, if the peer has stopped, or with
   * `failureDetection: "immediate"`.
   *
   * @throws {@link GossipError} INVALID_OPTION.
   */
  report(address: string, outcome: CallOutcome): void {
    this.#runtime.callReports.report(address, outcome);
  }

  /**
   * Stops taking new work: this peer owns no keys, and routers skip it. It stays a member, and work in progress
   * continues. The reason is visible to all members. With a `dataDir` the cordon survives restarts, unless
   * `untilRestart` is true.
   *
   * The promise resolves when this peer's shards and singletons have moved to other members; those that no other member
   * can take remain here. It never rejects, and need not be awaited. The errors below are thrown synchronously.
   *
   * @throws {@link GossipError} INVALID_OPTION with `failureDetection: "immediate"`, which cannot announce a cordon;
   * STOPPED.
   */
  cordon(reason = "", options: CordonOptions = {}): Promise<void> {
    const { readiness, features } = this.#running;
    readiness.cordon(reason, knownOptions("cordon", options, ["untilRestart"]));
    return features.shards.handedOver();
  }

  /**
   * Lifts the cordon set by `cordon`, so that this peer takes work again.
   *
   * @throws {@link GossipError} STOPPED.
   */
  uncordon(): void {
    this.#running.readiness.uncordon();
  }

  /**
   * Adds a seed and dials it. Resolves when the seed answers; for a DNS name, when one of its addresses answers. The
   * peer keeps dialling the seed for as long as it runs, even if the promise rejects. You need not await the promise,
   * because the peer logs the outcome.
   *
   * @throws {@link GossipError} INVALID_ADDRESS or TOO_MANY_SEEDS if the seed cannot be added; SEED_UNREACHABLE if it
   * did not answer this attempt; STOPPED. If the signal aborts, the call rejects with the signal's reason, but the seed
   * stays added.
   */
  addSeed(seed: string, options: WaitOptions = {}): Promise<void> {
    const added = this.#whileRunning(({ seeds }) =>
      seeds.add(seed, knownOptions("addSeed", options, WAIT_OPTIONS)),
    );
    return kept(added, (error) => {
      // Do not log SEED_UNREACHABLE here, because the membership engine already logs a seed that does not answer.
      if (!(error instanceof GossipError) || error.code === "SEED_UNREACHABLE") return;
      const message = "the seed was not added";
      this.logger.warn({ address: this.address }, `${message}: ${error.message}`, message);
    });
  }

  /**
   * Fetches the list of another member's open links, over the existing link to that member or over a temporary one. The
   * peer runs a few such queries concurrently and queues the rest. `timeoutMs` includes the time in the queue, and
   * defaults to 5,000.
   *
   * @throws {@link GossipError} UNKNOWN_MEMBER; CALL_UNREACHABLE for a member that is dead or cannot be reached;
   * CALL_UNSUPPORTED for a legacy peer; CALL_TIMEOUT; STOPPED.
   */
  askLinks(address: string, options: AskLinksOptions = {}): Promise<readonly LinkDetail[]> {
    return kept(
      this.#whileRunning(({ linkRequests }) =>
        linkRequests.ask(address, knownOptions("askLinks", options, WAIT_OPTIONS)),
      ),
    );
  }

  /**
   * Registers a handler for requests with this name, from other members and from this peer itself. Returns a function
   * that removes the handler. Retransmitted requests are deduplicated, so the handler runs only once for each request.
   * On a `sharedPeer` with `dev`, the handler replaces an earlier handler of the same name.
   *
   * ```ts
   * import { json } from "gossip";
   *
   * peer.handle("greet", { codec: json<string>() }, (name, { from }) => `Hello, ${name} at ${from}`);
   * ```
   *
   * @throws {@link GossipError} INVALID_OPTION for invalid options, if the name already has a handler, or with
   * `failureDetection: "immediate"`, which does not support requests; STOPPED.
   */
  handle<
    Task extends StandardSchema | undefined = undefined,
    Result extends StandardSchema | undefined = undefined,
    Decoded = Uint8Array,
  >(
    name: string | RequestDefinition<Task, Result, Decoded>,
    options: HandlerOptions<Task, Result, Decoded>,
    handler: RequestHandler<TaskOf<Task, Decoded>, ResultOf<Result>>,
  ): HandlerRemoval {
    const { readiness } = this.#running;
    const removal = this.#runtime.usable.requests.handlers.add(name, options, handler);
    readiness.onHandlerAdded();
    return removal;
  }

  /**
   * Sends a request to the handler with this name at one member, given as a `Member` or an address, and resolves with
   * the answer. Bytes are sent unchanged, and any other value as JSON. If the request fails, the error's `reason` shows
   * whether the handler may have run. The default timeout is 10 s.
   *
   * ```ts
   * const greeting = await peer.request("127.0.0.1:7946", "greet", "Ada", { timeoutMs: 2_000 });
   * ```
   *
   * @throws {@link GossipError} REQUEST_FAILED with a {@link FailureReason}, such as `no-handler` if the member has no
   * handler for the name; NOT_OWNER if the member does not own `key`; INVALID_VALUE if the value cannot be sent;
   * INVALID_OPTION; STOPPED. If the signal aborts, the call rejects with the signal's reason.
   */
  request<
    Result extends StandardSchema | undefined = undefined,
    Task extends StandardSchema | undefined = undefined,
  >(
    to: string | Pick<Member, "address">,
    name: string | RequestDefinition<Task, Result, unknown>,
    ...[value, options = {}]: RequestArguments<Task, RequestOptions<Result>>
  ): Promise<AnswerOf<Result>> {
    let answer: Promise<AnswerOf<Result>>;
    try {
      const address = addressOf(to);
      const { features, ownership } = this.#asking;
      const { requests } = features;
      const known = knownOptions("request", options, REQUEST_OPTIONS);
      const prepared = requests.prepare(name, value, known);
      const where = requestFilter("request", known);
      const claim = ownership.claimed(known, where);
      answer = requests.request<Result>(address, prepared, claim);
    } catch (error) {
      answer = Promise.reject(error);
    }
    return kept(answer, this.#onRequestFailed);
  }

  /**
   * Sends a request to any one member that has a handler for it, which may be this peer. The peer picks two such
   * members at random, and uses the less busy one. If that member does not run the request because it is busy or
   * leaving, the peer retries at another member.
   *
   * ```ts
   * const greeting = await peer.requestAny("greet", "Ada", { idempotent: true });
   * ```
   *
   * @throws {@link GossipError} As {@link Peer.request}; the `reason` is `no-handler` if no member has a handler.
   */
  requestAny<
    Result extends StandardSchema | undefined = undefined,
    Task extends StandardSchema | undefined = undefined,
  >(
    name: string | RequestDefinition<Task, Result, unknown>,
    ...[value, options = {}]: RequestArguments<Task, AnyRequestOptions<Result>>
  ): Promise<AnswerOf<Result>> {
    const send = async (): Promise<unknown> => {
      const { requests, anyRequests } = this.#asking.features;
      const known = withWhere("requestAny", options, ANY_REQUEST_OPTIONS);
      return await anyRequests.request(requests.prepare(name, value, known), known);
    };
    return kept(send() as Promise<AnswerOf<Result>>, this.#onRequestFailed);
  }

  /**
   * Sends a request to the owner of a key. If the owner has changed by the time the request arrives, the peer retries
   * at the new owner, until it gets an answer or times out. A request never runs twice, unless `idempotent` is set:
   * then the peer also retries a request that may already have run.
   *
   * @throws {@link GossipError} NOT_OWNER if no member owns the key; otherwise as {@link Peer.request}.
   */
  requestOwner<
    Result extends StandardSchema | undefined = undefined,
    Task extends StandardSchema | undefined = undefined,
  >(
    key: string,
    name: string | RequestDefinition<Task, Result, unknown>,
    ...[value, options = {}]: RequestArguments<Task, OwnerRequestOptions<Result>>
  ): Promise<AnswerOf<Result>> {
    const send = async (): Promise<AnswerOf<Result>> => {
      const { ownership, watchers } = this.#asking;
      const known = knownOptions("requestOwner", options, OWNER_REQUEST_OPTIONS);
      const { idempotent, ...rest } = known;
      const where = requestFilter("requestOwner", { ...known, key });
      const source: OwnerSource = {
        owner: () => ownership.owner(key, where)?.address,
        whyNoOwner: () => "the key has no owner, because no member is ready",
        waitFor: (isReached, wait) => watchers.waitFor(isReached, wait),
        now: () => this.environment.now(),
      };
      return await askOwner(source, options, (address, timeoutMs, signal) =>
        this.request<Result, Task>(address, name, value as ResultOf<Task>, {
          ...rest,
          where,
          timeoutMs,
          signal,
          key,
        }),
      );
    };
    return kept(send(), this.#onRequestFailed);
  }

  /**
   * Sends a request to the handler with this name at all members, including this peer, or at those that match `where`.
   * Yields each member's reply as it arrives, and completes when every member has answered, failed, left or timed out.
   * One-off members are not asked.
   *
   * ```ts
   * for await (const reply of peer.ask("cache-size", undefined, { where: "role=api" })) {
   *   console.log(reply.from, reply.type === "answered" ? reply.value : reply.reason);
   * }
   * ```
   *
   * @throws {@link GossipError} INVALID_VALUE if the value cannot be sent; INVALID_OPTION; STOPPED. If the signal
   * aborts, its reason is thrown.
   */
  ask<
    Result extends StandardSchema | undefined = undefined,
    Task extends StandardSchema | undefined = undefined,
  >(
    name: string | RequestDefinition<Task, Result, unknown>,
    ...[value, options = {}]: RequestArguments<Task, AskOptions<Result>>
  ): AsyncItems<QuestionReply<AnswerOf<Result>>> {
    const { features, members } = this.#asking;
    const { requests } = features;
    const known = withWhere("ask", options, ASK_OPTIONS);
    const prepared = requests.prepare(name, value, known);
    return new QuestionReplies<AnswerOf<Result>>(requests, prepared, members.lasting(known.where));
  }

  /**
   * Opens a topic for publishing and subscribing. A message published at any member reaches all subscribers, once each
   * and in the order in which its publisher sent it. A subscriber that misses messages receives a gap with their count
   * instead. A topic causes no traffic while nobody publishes on it.
   *
   * ```ts
   * import { json } from "gossip";
   *
   * const prices = peer.topic("prices", { codec: json<{ sku: string; cents: number }>() });
   * prices.publish({ sku: "tea", cents: 120 });
   * ```
   *
   * @throws {@link GossipError} INVALID_OPTION; STOPPED.
   */
  topic<Schema extends StandardSchema | undefined = undefined, Value = Uint8Array>(
    name: string,
    options: TopicOptions<Schema, Value> = {},
  ): Topic<Schema, Value> {
    return this.#runtime.usable.topics.open(name, options);
  }

  /**
   * Subscribes to all topics whose names match a pattern. Dots separate the tokens of a name. `*` matches one token,
   * and a final `>` matches one or more. Each event has the name of its `topic`.
   *
   * @throws {@link GossipError} INVALID_OPTION for a malformed pattern, or for a cursor that belongs to a different
   * pattern; REGISTRY_FULL; STOPPED.
   */
  subscribe<Schema extends StandardSchema | undefined = undefined, Value = Uint8Array>(
    pattern: string,
    options: PatternOptions<Schema, Value> = {},
  ): Subscription<ReceivedValue<Schema, Value>> {
    return this.#running.usable.topics.subscribe(pattern, options);
  }

  /**
   * Waits for the delivery of all messages that this peer has published so far. Resolves when every live member that
   * should receive them has done so, or has been sent a gap in their place. It does not wait for members that fail or
   * leave, nor for subscribers to read the messages.
   *
   * @throws {@link GossipError} NOT_READY after `timeoutMs`; STOPPED. If the signal aborts, the call rejects with the
   * signal's reason.
   */
  flush(options: WaitOptions = {}): Promise<Confirmation> {
    return withKnownOptions("flush", options, WAIT_OPTIONS, () => {
      const flush = async (): Promise<Confirmation> =>
        await this.#runtime.usable.topics.flush(options);
      return kept(flush());
    });
  }

  /**
   * Opens a replicated key-value store for sessions, counters and caches. The keys are spread over the members that
   * open the store. If the store has at least two holders, an acknowledged write is stored at two members, so it
   * survives the crash of one.
   *
   * ```ts
   * const sessions = peer.store("sessions", { ttlMs: 86_400_000 });
   * await sessions.set("session-17", { user: "ada" });
   * ```
   *
   * @throws {@link GossipError} INVALID_OPTION; STOPPED.
   */
  store<Schema extends StandardSchema | undefined = undefined, Value = unknown>(
    name: string,
    options: StoreOptions<Schema, Value> = {},
  ): Store<Schema, Value> {
    return this.#asking.usable.stores.open(name, options);
  }

  /**
   * Opens a set of shards, which spreads your own in-memory state over the cluster by key. Each shard is open at one of
   * the members that pass the `open` option, and moves with its state when members join, leave or are cordoned. In a
   * network split, only the larger side serves.
   *
   * ```ts
   * const visits = peer.shards("visits", { count: 64, open: () => new Set<string>() });
   * visits.handle("add", {}, (seen, _value, { key }) => seen.add(key).size);
   * await visits.request("ada", "add");
   * ```
   *
   * @throws {@link GossipError} INVALID_OPTION; STOPPED.
   */
  shards<State = unknown>(name: string, options: ShardsOptions<State>): Shards<State> {
    return new Shards(this.#running.usable.shards, name, options);
  }

  /**
   * Runs `work` at one of the members that call this method with the same name. It keeps running there until that
   * member fails, leaves or is cordoned, and then starts at another member. In a network split, it runs on the larger
   * side. Without a lease, it may run on both sides for the first seconds.
   *
   * {@link Singleton.stop} withdraws only this member. To end the work everywhere, call it at every member.
   *
   * ```ts
   * peer.singleton("billing", ({ signal }) => {
   *   const timer = setInterval(() => console.log("billing"), 60_000);
   *   signal.addEventListener("abort", () => clearInterval(timer));
   * });
   * ```
   *
   * @throws {@link GossipError} INVALID_OPTION; STOPPED.
   */
  singleton(name: string, work: SingletonFunction, options: SingletonOptions = {}): Singleton {
    return startSingleton(this.#running.usable.shards, name, work, options);
  }

  /**
   * Opens a presence set. Each member sets its own entries, and all members can read all entries. A member's entries
   * are removed when it fails, leaves or restarts.
   *
   * ```ts
   * import { json } from "gossip";
   *
   * const online = peer.presence("online", { codec: json<{ room: string }>() });
   * online.set("ada", { room: "lobby" });
   * ```
   *
   * @throws {@link GossipError} INVALID_OPTION; STOPPED.
   */
  presence<Schema extends StandardSchema | undefined = undefined, Value = Uint8Array>(
    name: string,
    options: ValueOptions<Schema, Value> = {},
  ): Presence<Schema, Value> {
    return this.#asking.usable.presence.open(name, options);
  }

  /**
   * Opens a replicated map. Any member can write to it, and every member holds all of its entries. If several members
   * write a key concurrently, only one of the writes is kept.
   *
   * ```ts
   * import { json } from "gossip";
   *
   * const flags = peer.map("flags", { codec: json<boolean>() });
   * await flags.set("new-checkout", true, { seenBy: "all" });
   * ```
   *
   * @throws {@link GossipError} INVALID_OPTION; STOPPED.
   */
  map<Schema extends StandardSchema | undefined = undefined, Value = Uint8Array>(
    name: string,
    options: MapOptions<Schema, Value> = {},
  ): SharedMap<Schema, Value> {
    return this.#asking.usable.maps.open(name, options);
  }

  /**
   * Hands over the application's shards and singletons, as the first step of a leave.
   *
   * @internal
   */
  handOver(): Promise<void> {
    return this.#runtime.features.shards.endAll();
  }

  /**
   * Removes a member that failed or left from this peer's list. The removal spreads to all other members, except that a
   * legacy peer is removed from this peer's list only. If the member is in fact alive, it rejoins automatically.
   *
   * It also ends every wait for that member's vote or data. So call it only for a member that is gone for good: if that
   * member runs beyond a network split, both sides go on, and writes are lost.
   *
   * @throws {@link GossipError} UNKNOWN_MEMBER, MEMBER_LIVE, or STOPPED.
   */
  forget(address: string): void {
    const { members, features } = this.#running;
    const isAwaited = features.voters.forget(address);
    // A vanished holder may be unknown by now, or still listed at a peer that has just joined.
    const isDead = (members.detail(address)?.status ?? "live") !== "live";
    if (isDead || !isAwaited) members.forget(address);
  }

  /**
   * Rereads the files of {@link PeerOptions.tls}, or switches to the given certificates. New links use the new
   * certificates. An existing link stays open until the other side's certificate expires, or its authority is no longer
   * trusted. If the new certificates are unusable, the call rejects and the current ones stay in use.
   *
   * @throws {@link GossipError} INVALID_TLS; INVALID_OPTION for a peer that was started without TLS; STOPPED.
   */
  reloadTls(tls?: TlsOptions): Promise<void> {
    const reloaded = this.#whileRunning(async ({ setup }) => {
      if (setup.network.tls !== undefined) return await setup.network.tls.reload(tls);
      const message = "this peer was started without the option tls: restart it with that option";
      throw new GossipError("INVALID_OPTION", message);
    });
    return kept(reloaded);
  }

  /**
   * Switches to the given cluster secrets or, without an argument, rereads {@link PeerOptions.keysFile}. Links that
   * were established with a removed secret are replaced. If the new secrets are unusable, the call rejects and the
   * current ones stay in use.
   *
   * @throws {@link GossipError} INVALID_OPTION for unusable keys, or for a peer that was started without keys; STOPPED.
   */
  reloadKeys(keys?: SharedKeys): Promise<void> {
    const reloaded = this.#whileRunning(async ({ setup: { network } }) => {
      if (network.keys)
        return await network.keys.reload(keys === undefined ? keys : checkedKeys(keys));
      throw new GossipError(
        "INVALID_OPTION",
        "this peer has no keys: restart all members with them",
      );
    });
    return kept(reloaded);
  }

  /**
   * Stops the peer without notifying the other members, which see it as a crash. Use `leave` for a graceful exit.
   * Resolves when no timer, socket or pending promise is left. It is safe to call at any time, and more than once.
   */
  stop(): Promise<void> {
    return this.#runtime.stop();
  }

  /**
   * Leaves the cluster gracefully, in these steps:
   *
   * - It hands over its shards, its singletons and its share of each store.
   * - It waits for the requests in flight, for at most `leaveTimeoutMs`.
   * - It flushes its writes to stores and maps, its published messages and its answers. The messages and the answers
   *   each get at most half of `leaveTimeoutMs`. The delivery of maps continues for as long as it makes progress.
   * - It notifies the other members, for at most `leaveTimeoutMs`, and then stops.
   *
   * It is safe to call at any time, and more than once. A peer that holds a store, shards or a singleton leaves by
   * itself on SIGTERM and SIGINT, unless the program listens for the signal:
   *
   * ```ts
   * process.once("SIGTERM", () => void peer.leave());
   * ```
   */
  leave(): Promise<void> {
    return this.#runtime.leave();
  }

  /**
   * Resolves once no request handler is running.
   *
   * @internal
   */
  handlersSettled(): Promise<void> {
    return this.#runtime.features.requests.handlers.settled();
  }

  /**
   * Runs an adapter's callback. If the callback throws or rejects, the error is logged and counted, and the peer keeps
   * running.
   *
   * @internal
   */
  callOut<T>(what: string, call: () => T | Promise<T>): Promise<T | undefined> {
    return this.#runtime.callbacks.run(what, call, this.logger);
  }

  /**
   * Whether the peer is past the hand-over of a leave, is stopping, or has stopped.
   *
   * @internal
   */
  get isEnding(): boolean {
    return this.#runtime.isEnding;
  }

  /** Calls `leave`, so that a peer declared with `await using` leaves the cluster at the end of the block. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.leave();
  }

  /**
   * Returns the runtime, or throws STOPPED if the peer is past the hand-over of a leave, is stopping, or has stopped.
   */
  get #running(): PeerRuntime<Features> {
    if (!this.#runtime.isEnding) return this.#runtime;
    throw stopped();
  }

  /**
   * Like `#running`, but also succeeds while a leaving peer waits for its handlers, because those handlers may need to
   * send requests.
   */
  get #asking(): PeerRuntime<Features> {
    return this.#runtime.features.requests.isFinishingWork ? this.#runtime : this.#running;
  }

  /** Like `#running`, for methods that return a promise: STOPPED becomes a rejection instead of a synchronous throw. */
  async #whileRunning<T>(act: (running: PeerRuntime<Features>) => Promise<T>): Promise<T> {
    return await act(this.#running);
  }
}

function addressOf(to: string | Pick<Member, "address">): string {
  const address = typeof to === "string" ? to : to?.address;
  if (typeof address === "string") return address;
  throw new GossipError(
    "INVALID_OPTION",
    `the receiver is ${typeText(to)}: give a member or its address`,
  );
}
