// The methods of the admin service, independent of the protocol that calls them.

import { create, type MessageInitShape, toBinary } from "@bufbuild/protobuf";
import { Code, ConnectError } from "@connectrpc/connect";
import {
  flatFigures,
  GossipError,
  type Logger,
  nextTurn,
  type Peer,
  type QuestionReply,
  thrownText,
  VERSION,
} from "gossip/internal/peer.js";
import {
  type AnswerRequest,
  type AskAllRequest,
  AskAllResponseSchema,
  type AskRequest,
  type AskResponseSchema,
  type CordonRequest,
  type ExplainRequest,
  ExplainResponseSchema,
  type ForgetRequest,
  GetHealthResponseSchema,
  GetInfoResponseSchema,
  type GetOwnersRequest,
  GetOwnersResponseSchema,
  type GetStatsHistoryRequest,
  GetStatsResponseSchema,
  type HandleRequest,
  type JoinOutcomeSchema,
  type JoinRequest,
  type ListLinksRequest,
  ListLinksResponseSchema,
  type ListMembersRequest,
  ListMembersResponseSchema,
  type ListShardsRequest,
  type MeasureRoundTripRequest,
  MeasureRoundTripResponseSchema,
  type PollRequestsRequest,
  type PublishRequest,
  ReplySchema,
  type RequestRequest,
  type SetInfoRequest,
  type SetReadyRequest,
  type WatchEventsRequest,
  type WatchMembersRequest,
  type WatchReachRequest,
} from "../gen/gossip/admin/v1/admin_pb.js";
import { deprecatedFigures } from "./deprecated.js";
import { Diagnosis } from "./diagnosis.js";
import { watchEvents } from "./event-feed.js";
import type { EventLog } from "./event-log.js";
import type { EventLoopDelay } from "./event-loop-delay.js";
import type { FigureHistory } from "./figure-history.js";
import { KeySpread } from "./key-spread.js";
import { MAX_LIST_BYTES, MAX_OWNER_INFO_BYTES } from "./limits.js";
import type { MemberFeed } from "./member-feed.js";
import { MemberMessages } from "./member-messages.js";
import { inParts } from "./member-parts.js";
import { isSelective, isWantedBy, pickedBy } from "./member-query.js";
import {
  countsOf,
  durationOf,
  historyMessage,
  infoMessage,
  linkMessage,
  memberMessage,
  seedMessage,
  stepMessage,
  timestampOf,
} from "./messages.js";
import type { ResolvedAdminOptions } from "./options.js";
import { processFigures } from "./process-figures.js";
import type { ReachFeed } from "./reach-feed.js";
import type { RemoteHandlers } from "./remote-handlers.js";
import { listShards } from "./shard-list.js";
import { StateActions } from "./state-actions.js";
import { TopicReads } from "./topic-reads.js";
import { ANY_VALUE, isAskedBy, replyMessage, sentValue, timeoutMsOf } from "./values.js";
import type { WatcherSlots } from "./watcher-slots.js";

/** How long `SetReady` waits if the caller gives no timeout. */
const READY_TIMEOUT_MS = 10_000;

/** The dependencies of the service. */
export interface AdminServiceParts {
  readonly peer: Peer;
  readonly members: MemberFeed;
  readonly reach: ReachFeed;
  readonly events: EventLog;
  readonly delay: EventLoopDelay;
  readonly history: FigureHistory;
  readonly slots: WatcherSlots;
  readonly handlers: RemoteHandlers;
  readonly options: ResolvedAdminOptions;
  readonly logger: Logger;
  /** Called after the peer has left at a client's request. */
  readonly onLeft: () => void;
}

/** The methods of `gossip.admin.v1.AdminService`. */
export class AdminActions {
  readonly topics: TopicReads;
  readonly state: StateActions;
  readonly diagnosis: Diagnosis;
  readonly #peer: Peer;
  readonly #parts: AdminServiceParts;
  readonly #messages = new MemberMessages();
  readonly #keySpread = new KeySpread();

  constructor(parts: AdminServiceParts) {
    this.#peer = parts.peer;
    this.#parts = parts;
    this.diagnosis = new Diagnosis(parts.peer);
    this.state = new StateActions(parts.peer, parts.slots, () => this.#checkWritable());
    this.topics = new TopicReads(parts.peer, parts.slots, parts.options.limits);
  }

  /** Lists as many members as fit into `maxBytes`. */
  listMembers(request: ListMembersRequest, maxBytes = MAX_LIST_BYTES) {
    const { limit } = request;
    const all = this.#peer.details();
    const wanted = pickedBy(request, all);
    const [part = []] = inParts(limit === 0 ? wanted : wanted.slice(0, limit), maxBytes);
    const isWhole = part.length === wanted.length || part.length === limit;
    return create(ListMembersResponseSchema, {
      members: this.#messages.ofList(part),
      counts: countsOf(all),
      next: isWhole ? "" : (part.at(-1)?.address ?? ""),
    });
  }

  watchMembers(request: WatchMembersRequest, signal: AbortSignal) {
    const { members } = this.#parts;
    const answers = isSelective(request)
      ? members.watch("", signal, isWantedBy(request))
      : members.watch(request.cursor, signal);
    return this.#parts.slots.hold(signal, answers);
  }

  watchReach({ addresses }: WatchReachRequest, signal: AbortSignal) {
    return this.#parts.slots.hold(signal, this.#parts.reach.watch(addresses, signal));
  }

  watchEvents(request: WatchEventsRequest, signal: AbortSignal) {
    return this.#parts.slots.hold(signal, watchEvents(this.#parts.events.changes, request, signal));
  }

  getInfo() {
    const { address, info } = this.#peer;
    return create(GetInfoResponseSchema, { address, info: infoMessage(info) });
  }

  setInfo({ name, metadata, removedKeys }: SetInfoRequest) {
    this.#checkWritable();
    const { info } = this.#peer;
    const next = new Map(Object.entries(info.metadata ?? {}));
    for (const key of removedKeys) next.delete(key);
    for (const [key, value] of Object.entries(metadata)) {
      const given = value.kind.value;
      if (given === undefined) {
        const message = `the metadata key ${JSON.stringify(key)} has neither text nor data: give one, or name the key in removed_keys`;
        throw new ConnectError(message, Code.InvalidArgument);
      }
      next.set(key, given);
    }
    this.#peer.updateInfo({ name: name ?? info.name, metadata: Object.fromEntries(next) });
    return { info: infoMessage(this.#peer.info) };
  }

  async join({ addresses }: JoinRequest) {
    this.#checkWritable();
    const { maxJoinAddresses } = this.#parts.options.limits;
    if (addresses.length === 0 || addresses.length > maxJoinAddresses) {
      const message = `give 1 to ${maxJoinAddresses} addresses of the cluster, like 10.0.0.5:7946 (there are ${addresses.length})`;
      throw new ConnectError(message, Code.InvalidArgument);
    }
    const outcomes = await Promise.all(addresses.map((address) => this.#join(address)));
    return { outcomes };
  }

  async leave() {
    this.#checkWritable();
    const address = this.#peer.address;
    this.#parts.logger.info({ address }, "leaving because of a request to the admin service");
    await this.#peer.leave();
    // Lets the response go out first.
    void nextTurn().then(this.#parts.onLeft);
    return {};
  }

  forget({ address }: ForgetRequest) {
    this.#checkWritable();
    this.#peer.forget(address);
    this.#parts.members.touch(address);
    return {};
  }

  cordon({ reason }: CordonRequest) {
    this.#checkWritable();
    void this.#peer.cordon(reason);
    return {};
  }

  async setReady({ timeout }: SetReadyRequest, signal: AbortSignal) {
    this.#checkWritable();
    this.#peer.setReady();
    await this.#peer.ready({ signal, timeoutMs: timeoutMsOf(timeout) ?? READY_TIMEOUT_MS });
    return {};
  }

  uncordon() {
    this.#checkWritable();
    this.#peer.uncordon();
    return {};
  }

  getOwners({ key, count, where, spread }: GetOwnersRequest) {
    const owners = this.#peer.owners(key, {
      count: Math.max(1, count),
      where: where === "" ? undefined : where,
      spread: spread === "" ? undefined : spread,
    });
    const details = owners.flatMap(({ address }) => this.#peer.detail(address) ?? []);
    const [withInfo = []] = inParts(details, MAX_OWNER_INFO_BYTES);
    const messages = details.map(memberMessage);
    for (const message of messages.slice(withInfo.length)) message.info = undefined;
    return create(GetOwnersResponseSchema, { owners: messages, epoch: this.#peer.epoch });
  }

  getKeySpread() {
    return this.#keySpread.of(this.#peer);
  }

  listShards({ name }: ListShardsRequest) {
    return listShards(this.#peer.shardStats(), name);
  }

  explain({ address }: ExplainRequest) {
    const member = this.#peer.detail(address);
    const steps = this.#peer.explain(address);
    if (member === undefined && steps.length === 0) throw notKnown(address);
    return create(ExplainResponseSchema, {
      ...(member !== undefined && { member: memberMessage(member) }),
      steps: steps.map(stepMessage),
      watchers: [...this.#peer.watchersOf(address)],
    });
  }

  async listLinks({ address }: ListLinksRequest) {
    const isSelf = address === "" || address === this.#peer.address;
    const links = isSelf ? this.#peer.links() : await this.#peer.askLinks(address);
    return create(ListLinksResponseSchema, {
      address: isSelf ? this.#peer.address : address,
      links: links.map(linkMessage),
    });
  }

  async measureRoundTrip({ address }: MeasureRoundTripRequest) {
    if (this.#peer.detail(address) === undefined) throw notKnown(address);
    const roundTripMs = await this.#parts.reach.roundTrip(address);
    return create(MeasureRoundTripResponseSchema, { roundTrip: durationOf(roundTripMs) });
  }

  async request(request: RequestRequest, signal: AbortSignal) {
    this.#checkWritable();
    const { address, any, name, value, timeout, headers } = request;
    if (any !== undefined && address !== "") {
      throw new GossipError("INVALID_OPTION", "give either address or any, not both");
    }
    const options = { signal, headers, timeoutMs: timeoutMsOf(timeout) };
    const answer =
      any === undefined
        ? this.#peer.request(address, name, sentValue(value), options)
        : this.#peer.requestAny(name, sentValue(value), {
            ...options,
            where: any.where || undefined,
            near: any.near || undefined,
          });
    const reply = await replyTo(answer, address);
    return { reply: replyMessage(reply) };
  }

  ask(request: AskRequest | AskAllRequest, signal: AbortSignal) {
    this.#checkWritable();
    return this.#parts.slots.hold(signal, this.#repliesTo(request, signal));
  }

  async askAll(request: AskAllRequest, signal: AbortSignal) {
    const response = create(AskAllResponseSchema);
    let bytes = 0;
    for await (const answer of this.ask(request, signal)) {
      const reply = create(ReplySchema, answer.reply);
      bytes += toBinary(ReplySchema, reply).length;
      if (bytes <= MAX_LIST_BYTES) response.replies.push(reply);
      else response.omitted += 1;
    }
    return response;
  }

  async *#repliesTo(
    request: AskRequest | AskAllRequest,
    signal: AbortSignal,
  ): AsyncGenerator<MessageInitShape<typeof AskResponseSchema>> {
    const { name, value, timeout, headers } = request;
    const options = {
      signal,
      headers,
      timeoutMs: timeoutMsOf(timeout),
      where: isAskedBy(request, this.#peer),
    };
    for await (const reply of this.#peer.ask(name, sentValue(value), options)) {
      yield { reply: replyMessage(reply) };
    }
  }

  handle(input: AsyncIterable<HandleRequest>, signal: AbortSignal) {
    this.#checkWritable();
    return this.#parts.handlers.stream(input, signal);
  }

  async pollRequests(poll: PollRequestsRequest, signal: AbortSignal) {
    this.#checkWritable();
    const request = await this.#parts.handlers.poll(poll, signal);
    return { request };
  }

  answer(answer: AnswerRequest) {
    this.#checkWritable();
    return { accepted: this.#parts.handlers.answer(answer) };
  }

  async publish({ topic, value, headers, noRetain, flush }: PublishRequest, signal: AbortSignal) {
    this.#checkWritable();
    const target = this.#peer.topic(topic, { schema: ANY_VALUE, retain: !noRetain });
    const id = await target.send(sentValue(value), { headers, signal });
    const unsupported = flush ? [...(await this.#peer.flush({ signal })).unsupported] : [];
    return { id, unsupported };
  }

  getStats() {
    const stats = this.#peer.stats();
    const figures = {
      ...flatFigures(stats),
      ...deprecatedFigures(stats),
      ...processFigures(this.#parts.delay),
    };
    return create(GetStatsResponseSchema, { figures });
  }

  getStatsHistory({ cursor }: GetStatsHistoryRequest) {
    return historyMessage(this.#parts.history.since(cursor));
  }

  getHealth() {
    const { isJoined, score, reason = "", warnings = [] } = this.#peer.health();
    return create(GetHealthResponseSchema, {
      joined: isJoined,
      reason,
      warnings: [...warnings],
      score,
      eventLoopDelay: durationOf(this.#parts.delay.p99Ms),
      // Computed on each call: the clock may have been wrong at startup.
      startedAt: timestampOf(Date.now() - process.uptime() * 1_000),
      version: VERSION,
      runtime: process.version,
      counts: countsOf(this.#peer.details()),
      address: this.#peer.address,
      readOnly: this.#parts.options.isReadOnly,
      seeds: this.#parts.peer.seeds().map(seedMessage),
    });
  }

  async #join(address: string): Promise<MessageInitShape<typeof JoinOutcomeSchema>> {
    try {
      await this.#peer.addSeed(address);
      return { address, answered: true };
    } catch (error) {
      // The error wraps the cause in advice for programmers; a table row needs only the cause.
      const ended = this.#peer.seeds().find(({ seed }) => seed === address)?.ended;
      const reason = ended?.type === "failed" ? ended.reason : thrownText(error);
      return { address, answered: false, reason };
    }
  }

  #checkWritable(): void {
    if (!this.#parts.options.isReadOnly) return;
    const message = "this agent is read-only: start it without --read-only to act through it";
    throw new ConnectError(message, Code.PermissionDenied);
  }
}

function notKnown(address: string): ConnectError {
  const message = `${JSON.stringify(address)} is not a known member: see gossip members`;
  return new ConnectError(message, Code.NotFound);
}

/** The outcome of a request, including a failure of the member. */
async function replyTo(answer: Promise<unknown>, from: string): Promise<QuestionReply> {
  try {
    return { type: "answered", from, value: await answer };
  } catch (error) {
    if (!(error instanceof GossipError) || error.reason === undefined) throw error;
    const { reason, message, handlerCode: code = "" } = error;
    return { type: "failed", from, reason, message, code };
  }
}
