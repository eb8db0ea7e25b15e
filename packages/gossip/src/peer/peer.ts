// The public face: a running participant, as an application holds it.

/// <reference lib="esnext.disposable" preserve="true" />

import { GossipError } from "../core/base/errors.js";
import type { Limits } from "../core/base/limits.js";
import type { PeerInfo } from "../core/base/record.js";
import type { LinkDetail } from "../core/links/link-details.js";
import type { CallOutcome } from "../core/membership/availability.js";
import type { Member } from "../core/membership/member.js";
import type { AsyncItems } from "./async-items.js";
import { kept } from "./callbacks.js";
import type { Environment } from "./environment.js";
import type { AskLinksOptions } from "./members/link-requests.js";
import { memberPredicateOf, withWhere } from "./members/member-filter.js";
import type { SeenOptions } from "./members/update-acks.js";
import { Question } from "./messages/question.js";
import type {
  AnswerOf,
  AskOptions,
  HandlerOptions,
  HandlerRemoval,
  QuestionReply,
  RequestHandler,
  RequestOptions,
  ResultOf,
  TaskOf,
} from "./messages/requests.js";
import type { StandardSchema } from "./messages/standard-schema.js";
import type { Topic, TopicOptions } from "./messages/topic.js";
import { knownOptions } from "./options/call-options.js";
import { changedInfo, type InfoChange } from "./options/info-validation.js";
import type { PeerOptions } from "./options/options.js";
import { PeerRuntime } from "./peer-runtime.js";
import { type HostedSetup, type PeerParts, type PeerSetup, startHosted } from "./peer-setup.js";
import { PeerView } from "./peer-view.js";
import { askOwner, type OwnerRequestOptions } from "./routing/owner-request.js";
import type { CordonOptions } from "./routing/readiness.js";
import type { TlsOptions } from "./security/tls-files.js";
import { startListening } from "./start.js";
import type { WaitOptions } from "./waits.js";

/**
 * A running participant of a cluster: it finds the others from its seeds, exchanges what it knows
 * with the one untouched for longest once a ping period, and keeps the list of those that live.
 *
 * ```ts
 * const peer = await Peer.start({ address: "127.0.0.1:0", info: { name: "peer0" } });
 * await peer.addSeed("127.0.0.1:7946");
 * for (const member of peer.members().values()) console.log(member.address, member.info.name);
 * await peer.leave();
 * ```
 */
export class Peer extends PeerView implements AsyncDisposable {
  /** @internal */
  readonly environment: Environment;
  /** @internal */
  readonly limits: Limits;
  readonly #runtime: PeerRuntime;

  private constructor(setup: PeerSetup) {
    const runtime = new PeerRuntime(setup);
    super(runtime);
    this.environment = setup.environment;
    this.limits = setup.options.limits;
    this.#runtime = runtime;
    runtime.begin();
  }

  /**
   * Starts a peer: resolves once it listens. It waits for the seeds with `waitForSeeds` alone.
   *
   * @throws {@link GossipError} INVALID_OPTION, INVALID_ADDRESS, INVALID_INFO, INVALID_TLS or
   * TOO_MANY_SEEDS for options that cannot be; ADDRESS_IN_USE, LISTEN_FAILED or DATA_DIR_IN_USE for what it cannot have.
   * Whatever the signal was aborted with.
   */
  static start(options: PeerOptions): Promise<Peer> {
    return startListening(options, (setup) => new Peer(setup));
  }

  /**
   * Starts a peer in an environment that listens for it: a real one, or a simulated one.
   *
   * @internal
   */
  static startIn(setup: HostedSetup): PeerParts<Peer> {
    return startHosted(setup, (whole) => new Peer(whole));
  }

  /**
   * Changes this peer's info: a name, and keys of its metadata; `undefined` deletes a key, and what is not named stays.
   * The others are told as by {@link Peer.setInfo}; with `seenBy` it resolves once they say that they have it.
   *
   * ```ts
   * await peer.update({ metadata: { leader: "yes" } }, { seenBy: "all", timeoutMs: 1_000 });
   * ```
   *
   * @throws {@link GossipError} INVALID_INFO, or STOPPED. With `seenBy` INVALID_OPTION, and NOT_READY where too few have
   * it in time. Whatever the signal was aborted with.
   */
  update(change: InfoChange): void;
  update(change: InfoChange, options: SeenOptions): Promise<void>;
  update(change: InfoChange, options?: SeenOptions): Promise<void> | void {
    this.setInfo(changedInfo(this.#runtime.info, change));
    if (options !== undefined) return kept(this.#runtime.updateAcks.seen(options));
  }

  /**
   * Replaces this peer's info, the metadata included: what is left out is deleted. The others are told at
   * once; with `failureDetection: "immediate"`, and peers of the original program, with the next exchanges.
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
   * Resolves once this peer is part of its cluster, its list is that of another member, and it takes work. With
   * `timeoutMs` it may reject, with what its seeds said.
   *
   * @throws {@link GossipError} NOT_READY, or STOPPED. Whatever the signal was aborted with.
   */
  ready(options: WaitOptions = {}): Promise<void> {
    return kept(this.#runtime.readiness.ready(options));
  }

  /** The application is ready too; see {@link PeerOptions.ready}. */
  setReady(): void {
    this.#running.readiness.setReady();
  }

  /**
   * Says what keeps this process from doing its work, or, without a fault, that nothing does: as the option `health`
   * finds out by itself. The others are told at once.
   *
   * @throws {@link GossipError} INVALID_OPTION with `failureDetection: "immediate"`, which cannot tell it; STOPPED.
   */
  setHealth(fault?: string): void {
    this.#running.readiness.setHealth(fault);
  }

  /**
   * Says how a call of the application to a member ended; `gossip/grpc` and `gossip/undici` do so by themselves. A
   * caller finds a member failing while most of its last five calls failed, and for 10 s after the last. Where most
   * of its callers find that, and at least two, its health is `degraded` everywhere: it stays a member, and routers and
   * {@link Peer.owner} pass it over. Does nothing for an address that is no other live member, after the peer has
   * stopped, or with `failureDetection: "immediate"`.
   *
   * @throws {@link GossipError} INVALID_OPTION.
   */
  report(address: string, outcome: CallOutcome): void {
    this.#runtime.callReports.report(address, outcome);
  }

  /**
   * Takes no new work from now on: it owns no keys, and routers leave it out. It stays a member, and what it works on is
   * not touched. The reason is told to all. With a `dataDir` it stays so over restarts, unless `untilRestart` is true.
   *
   * @throws {@link GossipError} INVALID_OPTION with `failureDetection: "immediate"`, which cannot tell it; STOPPED.
   */
  cordon(reason = "", options: CordonOptions = {}): void {
    this.#running.readiness.cordon(reason, options);
  }

  /** Takes work again. */
  uncordon(): void {
    this.#running.readiness.uncordon();
  }

  /**
   * Adds an address by which the cluster is found, and dials it. Resolves once it, or for a DNS name
   * one of its addresses, answered. The seed is dialled on for ever, also after a rejection. Who has no
   * use for the outcome need not await it: it is logged.
   *
   * @throws {@link GossipError} INVALID_ADDRESS or TOO_MANY_SEEDS when it cannot be added;
   * SEED_UNREACHABLE when it did not answer this time; STOPPED. Whatever the signal was aborted with, which ends the
   * waiting alone.
   */
  addSeed(seed: string, options: WaitOptions = {}): Promise<void> {
    const added = this.#whileRunning(({ seeds }) => seeds.add(seed, knownOptions(options)));
    const { logger } = this.#runtime.setup.options;
    return kept(added, (error) => {
      // That a seed does not answer is logged where it is found out.
      if (!(error instanceof GossipError) || error.code === "SEED_UNREACHABLE") return;
      const message = "the seed was not added";
      logger.warn({ address: this.address }, `${message}: ${error.message}`, message);
    });
  }

  /**
   * The links of another member, as it tells them itself when it is asked: over the link to it, or one
   * that is opened for this alone. A few members are asked at once; the others wait for their turn.
   * `timeoutMs` bounds that too, and is 5,000 unless given.
   *
   * @throws {@link GossipError} UNKNOWN_MEMBER; CALL_UNREACHABLE for a member that is dead or cannot be
   * reached; CALL_UNSUPPORTED for one that speaks the protocol of the original program; CALL_TIMEOUT; STOPPED.
   */
  askLinks(address: string, options: AskLinksOptions = {}): Promise<readonly LinkDetail[]> {
    return kept(this.#whileRunning(({ linkRequests }) => linkRequests.ask(address, options)));
  }

  /**
   * Answers requests of that name, of other members and of this peer itself, until the returned function is
   * called. Each request runs once, however often it comes.
   *
   * ```ts
   * peer.handle("reindex", { schema, concurrency: 4 }, async (task, { from, signal }) => result);
   * ```
   *
   * @throws {@link GossipError} INVALID_OPTION, also where something handles that name already, and with
   * `failureDetection: "immediate"`, which has no requests; STOPPED.
   */
  handle<
    Task extends StandardSchema | undefined = undefined,
    Result extends StandardSchema | undefined = undefined,
  >(
    name: string,
    options: HandlerOptions<Task, Result>,
    handler: RequestHandler<TaskOf<Task>, ResultOf<Result>>,
  ): HandlerRemoval {
    const { requests } = this.#running;
    requests.checkAskable();
    return requests.handle(name, options, handler);
  }

  /**
   * Asks the handler of that name at a member, or at an address. Bytes are sent as they are, and all else as JSON. Resolves
   * with the answer. It is answered once, or fails for a `reason` that tells whether it may have run.
   *
   * @throws {@link GossipError} REQUEST_FAILED; INVALID_VALUE for what cannot be sent; INVALID_OPTION;
   * STOPPED. Whatever the signal was aborted with.
   */
  request<Result extends StandardSchema | undefined = undefined>(
    to: string | Pick<Member, "address">,
    name: string,
    value?: unknown,
    options: RequestOptions<Result> = {},
  ): Promise<AnswerOf<Result>> {
    const address = typeof to === "string" ? to : to.address;
    const answer = this.#whileRunning(({ requests, ownership }) =>
      requests.request(address, name, value, options, ownership.claimed(options)),
    );
    return kept(answer);
  }

  /**
   * Asks the owner of a key. Where that is another by the time that the request comes there, whoever owns it then is
   * asked, until one answers or the time is over. So no request runs twice, unless `idempotent` says that it may: then
   * one that may have run is asked of the next owner too.
   *
   * @throws {@link GossipError} NOT_OWNER where nobody owns the key; all else as {@link Peer.request}.
   */
  requestOwner<Result extends StandardSchema | undefined = undefined>(
    key: string,
    name: string,
    value?: unknown,
    options: OwnerRequestOptions<Result> = {},
  ): Promise<AnswerOf<Result>> {
    const now = (): number => this.environment.now();
    const ask = (address: string, timeoutMs: number): Promise<AnswerOf<Result>> => {
      return this.request(address, name, value, { ...options, timeoutMs, key });
    };
    return kept(askOwner(this, key, { ...options, now }, ask));
  }

  /**
   * Asks the handlers of that name at all members, this peer included, or at those that `where` picks. Gives
   * the reply of each as it comes, and ends as soon as each has answered, failed or left.
   *
   * ```ts
   * for await (const reply of peer.ask("cache-size", undefined, { where: (m) => m.info.metadata.role === "api" })) {
   *   console.log(reply.from, reply.type === "answered" ? reply.value : reply.reason);
   * }
   * ```
   *
   * @throws {@link GossipError} INVALID_VALUE for what cannot be sent; INVALID_OPTION; STOPPED. Whatever the
   * signal was aborted with.
   */
  ask<Result extends StandardSchema | undefined = undefined>(
    name: string,
    value?: unknown,
    options: AskOptions<Result> = {},
  ): AsyncItems<QuestionReply<AnswerOf<Result>>> {
    const { requests, members } = this.#running;
    const { where, answer, signal, timeoutMs } = withWhere(options);
    const picked = [...members.live().values()].filter(memberPredicateOf(where));
    const targets = picked.map(({ address }) => address);
    const setup = { name, value, targets, signal, timeoutMs };
    return new Question<AnswerOf<Result>>(requests, setup, answer);
  }

  /**
   * A topic: what any member publishes on it reaches all that subscribe to it, each message once and in the
   * order of its publisher, or as a gap that tells how many are missing. Nothing is sent for a topic on which
   * nobody publishes.
   *
   * ```ts
   * const prices = peer.topic("prices", { schema, retain: { messages: 256, bytes: 1 << 20, forMs: 60_000 } });
   * prices.publish({ sku: "a", cents: 120 });
   * for await (const m of prices.subscribe({ from: "retained" })) console.log(m.from, m.value);
   * ```
   *
   * @throws {@link GossipError} INVALID_OPTION; STOPPED.
   */
  topic<Schema extends StandardSchema | undefined = undefined>(
    name: string,
    options: TopicOptions<Schema> = {},
  ): Topic<Schema> {
    return this.#running.topics.open(name, options);
  }

  /**
   * Takes a member that failed or left off this peer's list, and as that spreads off all lists. One
   * that lives after all comes back by itself. A member that speaks the protocol of the original program is
   * taken off this peer's list alone.
   *
   * @throws {@link GossipError} UNKNOWN_MEMBER, MEMBER_LIVE, or STOPPED.
   */
  forget(address: string): void {
    this.#running.members.forget(address);
  }

  /**
   * Reads the files of {@link PeerOptions.tls} again, or takes other certificates in their place. New
   * links have them; those that stand go on until the other side's certificate ends. What cannot be used
   * changes nothing.
   *
   * @throws {@link GossipError} INVALID_TLS; INVALID_OPTION for a peer that was started without TLS;
   * STOPPED.
   */
  reloadTls(tls?: TlsOptions): Promise<void> {
    const reloaded = this.#whileRunning(async ({ setup }) => {
      if (setup.network.tls !== undefined) return await setup.network.tls.reload(tls);
      const message =
        "tls is not among the options that this peer was started with: start it with them";
      throw new GossipError("INVALID_OPTION", message);
    });
    return kept(reloaded);
  }

  /**
   * Stops without a word, as a crash would look to others. Resolves when nothing is left behind: no
   * timer, socket or pending promise. Can be called twice, and at any moment.
   */
  stop(): Promise<void> {
    return this.#runtime.stop();
  }

  /**
   * Sends what this peer published and answered, for at most half of `leaveTimeoutMs`, and tells the others that it goes,
   * for at most `leaveTimeoutMs`. Then it stops. Can be called
   * twice, and at any moment.
   */
  leave(): Promise<void> {
    return this.#runtime.leave();
  }

  /**
   * Resolves once no handler of requests works on anything.
   *
   * @internal
   */
  handlersSettled(): Promise<void> {
    return this.#runtime.requests.settled();
  }

  /**
   * Calls what an application gave to an adapter; a fault there is logged and counted, and ends nothing.
   *
   * @internal
   */
  callOut<T>(what: string, call: () => T | Promise<T>): Promise<T | undefined> {
    const { callbacks, setup } = this.#runtime;
    return callbacks.run(what, call, setup.options.logger);
  }

  /**
   * Whether it leaves or stops, or has done so.
   *
   * @internal
   */
  get isEnding(): boolean {
    return this.#runtime.isEnding;
  }

  /** `await using` leaves at the end of the block. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.leave();
  }

  /** For what only a running peer does. */
  get #running(): PeerRuntime {
    if (!this.#runtime.isEnding) return this.#runtime;
    throw new GossipError("STOPPED", "the peer has stopped or is leaving: start a new one");
  }

  /** The same for what answers by a promise, which then rejects. */
  async #whileRunning<T>(act: (running: PeerRuntime) => Promise<T>): Promise<T> {
    return await act(this.#running);
  }
}
