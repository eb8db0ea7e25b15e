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
  type AskAllRequest,
  AskAllResponseSchema,
  type AskRequest,
  type AskResponseSchema,
  type JoinOutcomeSchema,
  ReplySchema,
} from "../gen/gossip/admin/v1/admin_pb.js";
import { watchEvents } from "./cluster/event-feed.js";
import type { EventLog } from "./cluster/event-log.js";
import { KeySpread } from "./cluster/key-spread.js";
import type { MemberFeed } from "./cluster/member-feed.js";
import { MemberMessages } from "./cluster/member-messages.js";
import { inParts } from "./cluster/member-parts.js";
import { isSelective, isWantedBy, pickedBy } from "./cluster/member-query.js";
import type { ReachFeed } from "./cluster/reach-feed.js";
import { listShards } from "./cluster/shard-list.js";
import type { AdminMethods } from "./common/admin-methods.js";
import type { FigureHistory } from "./common/figure-history.js";
import { MAX_LIST_BYTES, MAX_OWNER_INFO_BYTES } from "./common/limits.js";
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
} from "./common/messages.js";
import type { ResolvedAdminOptions } from "./common/options.js";
import { processFigures } from "./common/process-figures.js";
import { ANY_VALUE, isAskedBy, replyMessage, sentValue, timeoutMsOf } from "./common/values.js";
import type { WatcherSlots } from "./common/watcher-slots.js";
import { Diagnosis } from "./doctor/diagnosis.js";
import type { RemoteHandlers } from "./messaging/remote-handlers.js";
import { stateMethods } from "./messaging/state-actions.js";
import { topicMethods } from "./messaging/topic-reads.js";
import { redisStatus } from "./stores/redis-status.js";
import { storeMethods } from "./stores/store-actions.js";
import { listStores } from "./stores/store-list.js";

const FORGET_TIMEOUT_MS = 2_000;

/** How long `SetReady` waits if the caller gives no timeout. */
const READY_TIMEOUT_MS = 10_000;

export interface AdminServiceParts {
  readonly peer: Peer;
  readonly members: MemberFeed;
  readonly reach: ReachFeed;
  readonly events: EventLog;
  readonly history: FigureHistory;
  readonly slots: WatcherSlots;
  readonly handlers: RemoteHandlers;
  readonly options: ResolvedAdminOptions;
  readonly logger: Logger;
  /** Called after the peer has left at a client's request. */
  readonly onLeft: () => void;
}

/** The methods of `gossip.admin.v1.AdminService`. */
export function adminMethods(parts: AdminServiceParts): AdminMethods {
  const { peer, history, slots } = parts;
  const { limits, isReadOnly, hasStoreAccess, hasStoreBrowsing } = parts.options;
  const keySpread = new KeySpread();
  const diagnosis = new Diagnosis(peer);

  function checkWritable(): void {
    if (!isReadOnly) return;
    const message = "this agent is read-only: start it without --read-only to act through it";
    throw new ConnectError(message, Code.PermissionDenied);
  }

  return {
    ...memberMethods(parts),
    ...controlMethods(parts, checkWritable),
    ...messageMethods(parts, checkWritable),
    ...stateMethods(peer, slots, checkWritable),
    ...storeMethods(peer, slots, parts.options),
    ...topicMethods(peer, slots, limits),
    diagnose: () => diagnosis.run(),
    getKeySpread: () => keySpread.of(peer),
    getStatsHistory: ({ cursor }) => historyMessage(history.since(cursor)),
    listShards: ({ name }) => listShards(peer.shardStats(), name),
    listStores: (_, { signal }) => listStores(peer, signal),
    getRedisStatus: () => redisStatus(peer),
    getInfo: () => ({ address: peer.address, info: infoMessage(peer.info) }),

    getOwners({ key, count, where, spread }) {
      const owners = peer.owners(key, {
        count: Math.max(1, count),
        where: where === "" ? undefined : where,
        spread: spread === "" ? undefined : spread,
      });
      const details = owners.flatMap(({ address }) => peer.detail(address) ?? []);
      const [withInfo = []] = inParts(details, MAX_OWNER_INFO_BYTES);
      const messages = details.map(memberMessage);
      for (const message of messages.slice(withInfo.length)) message.info = undefined;
      return { owners: messages, epoch: peer.epoch };
    },

    getStats() {
      const stats = peer.stats();
      const figures = {
        ...flatFigures(stats),
        ...processFigures(peer.runtime.eventLoop),
      };
      return { figures };
    },

    getHealth() {
      const { isJoined, score, reason = "", warnings = [] } = peer.health();
      return {
        joined: isJoined,
        reason,
        warnings: [...warnings],
        score,
        eventLoopDelay: durationOf(peer.runtime.eventLoop.p99Ms),
        // Computed on each call: the clock may have been wrong at startup.
        startedAt: timestampOf(Date.now() - process.uptime() * 1_000),
        version: VERSION,
        runtime: process.version,
        counts: countsOf(peer.details()),
        address: peer.address,
        readOnly: isReadOnly,
        storeBrowsing: hasStoreBrowsing && hasStoreAccess && !isReadOnly,
        seeds: peer.seeds().map(seedMessage),
      };
    },
  };
}

function memberMethods({ peer, members, reach, events, slots }: AdminServiceParts) {
  const listed = new MemberMessages();
  return {
    listMembers(request, { protocolName }) {
      const { limit, after } = request;
      // gRPC clients reject large responses, so their member list is always limited in size. For other RPC protocols,
      // the limit applies only when the client asks for a further page by setting `after`. The plain HTTP API has no
      // size limit.
      const isLimited = protocolName === "grpc" || (protocolName !== undefined && after !== "");
      const maxBytes = isLimited ? MAX_LIST_BYTES : Number.POSITIVE_INFINITY;
      const all = peer.details();
      const wanted = pickedBy(request, all);
      const [part = []] = inParts(limit === 0 ? wanted : wanted.slice(0, limit), maxBytes);
      const isWhole = part.length === wanted.length || part.length === limit;
      return {
        members: listed.ofList(part),
        counts: countsOf(all),
        next: isWhole ? "" : (part.at(-1)?.address ?? ""),
      };
    },

    watchMembers(request, { signal }) {
      const answers = isSelective(request)
        ? members.watch("", signal, isWantedBy(request))
        : members.watch(request.cursor, signal);
      return slots.hold(signal, answers);
    },

    watchReach({ addresses }, { signal }) {
      return slots.hold(signal, reach.watch(addresses, signal));
    },

    watchEvents(request, { signal }) {
      return slots.hold(signal, watchEvents(events.changes, request, signal));
    },

    explain({ address }) {
      const member = peer.detail(address);
      const steps = peer.explain(address);
      if (member === undefined && steps.length === 0) throw notKnown(address);
      return {
        ...(member !== undefined && { member: memberMessage(member) }),
        steps: steps.map(stepMessage),
        watchers: [...peer.watchersOf(address)],
      };
    },

    async listLinks({ address }) {
      const isSelf = address === "" || address === peer.address;
      const links = isSelf ? peer.links() : await peer.askLinks(address);
      return {
        address: isSelf ? peer.address : address,
        links: links.map(linkMessage),
      };
    },

    async measureRoundTrip({ address }) {
      if (peer.detail(address) === undefined) throw notKnown(address);
      const roundTripMs = await reach.roundTrip(address);
      return { roundTrip: durationOf(roundTripMs) };
    },
  } satisfies Partial<AdminMethods>;
}

function controlMethods(parts: AdminServiceParts, checkWritable: () => void) {
  const { peer, members, options, logger, onLeft } = parts;
  return {
    setInfo({ name, metadata, removedKeys }) {
      checkWritable();
      const { info } = peer;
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
      peer.updateInfo({ name: name ?? info.name, metadata: Object.fromEntries(next) });
      return { info: infoMessage(peer.info) };
    },

    async join({ addresses }) {
      checkWritable();
      const { maxJoinAddresses } = options.limits;
      if (addresses.length === 0 || addresses.length > maxJoinAddresses) {
        const message = `give 1 to ${maxJoinAddresses} addresses of the cluster, like 10.0.0.5:7946 (there are ${addresses.length})`;
        throw new ConnectError(message, Code.InvalidArgument);
      }
      const outcomes = await Promise.all(addresses.map((address) => dialSeed(peer, address)));
      return { outcomes };
    },

    async leave() {
      checkWritable();
      const address = peer.address;
      logger.info({ address }, "leaving because of a request to the admin service");
      await peer.leave();
      // Wait one event-loop iteration, so that the response is sent first.
      void nextTurn().then(onLeft);
      return {};
    },

    async forget({ address }) {
      checkWritable();
      peer.forget(address);
      members.touch(address);
      // A one-off peer leaves next, so the members must have the news by then. It also spreads without their answer.
      await nextTurn();
      await peer.runtime.features.registry
        .confirmed({ timeoutMs: FORGET_TIMEOUT_MS })
        .catch(() => {});
      return {};
    },

    cordon({ reason }) {
      checkWritable();
      void peer.cordon(reason);
      return {};
    },

    async setReady({ timeout }, { signal }) {
      checkWritable();
      peer.setReady();
      await peer.ready({ signal, timeoutMs: timeoutMsOf(timeout) ?? READY_TIMEOUT_MS });
      return {};
    },

    uncordon() {
      checkWritable();
      peer.uncordon();
      return {};
    },
  } satisfies Partial<AdminMethods>;
}

function messageMethods({ peer, slots, handlers }: AdminServiceParts, checkWritable: () => void) {
  function ask(request: AskRequest | AskAllRequest, signal: AbortSignal) {
    checkWritable();
    return slots.hold(signal, repliesTo(peer, request, signal));
  }

  return {
    ask: (request, { signal }) => ask(request, signal),

    async request(request, { signal }) {
      checkWritable();
      const { address, any, name, value, timeout, headers } = request;
      if (any !== undefined && address !== "") {
        throw new GossipError("INVALID_OPTION", "give either address or any, not both");
      }
      const options = { signal, headers, timeoutMs: timeoutMsOf(timeout) };
      const answer =
        any === undefined
          ? peer.request(address, name, sentValue(value), options)
          : peer.requestAny(name, sentValue(value), {
              ...options,
              where: any.where || undefined,
              near: any.near || undefined,
            });
      const reply = await replyTo(answer, address);
      return { reply: replyMessage(reply) };
    },

    async askAll(request, { signal }) {
      const response = create(AskAllResponseSchema);
      let bytes = 0;
      for await (const answer of ask(request, signal)) {
        const reply = create(ReplySchema, answer.reply);
        bytes += toBinary(ReplySchema, reply).length;
        if (bytes <= MAX_LIST_BYTES) response.replies.push(reply);
        else response.omitted += 1;
      }
      return response;
    },

    handle(input, { signal }) {
      checkWritable();
      return handlers.stream(input, signal);
    },

    async pollRequests(poll, { signal }) {
      checkWritable();
      const request = await handlers.poll(poll, signal);
      return { request };
    },

    answer(answer) {
      checkWritable();
      return { accepted: handlers.answer(answer) };
    },

    async publish({ topic, value, headers, noRetain, flush }, { signal }) {
      checkWritable();
      const target = peer.topic(topic, { schema: ANY_VALUE, retain: !noRetain });
      const id = await target.send(sentValue(value), { headers, signal });
      const unsupported = flush ? [...(await peer.flush({ signal })).unsupported] : [];
      return { id, unsupported };
    },
  } satisfies Partial<AdminMethods>;
}

async function* repliesTo(
  peer: Peer,
  request: AskRequest | AskAllRequest,
  signal: AbortSignal,
): AsyncGenerator<MessageInitShape<typeof AskResponseSchema>> {
  const { name, value, timeout, headers } = request;
  const options = {
    signal,
    headers,
    timeoutMs: timeoutMsOf(timeout),
    where: isAskedBy(request, peer),
  };
  for await (const reply of peer.ask(name, sentValue(value), options)) {
    yield { reply: replyMessage(reply) };
  }
}

async function dialSeed(
  peer: Peer,
  address: string,
): Promise<MessageInitShape<typeof JoinOutcomeSchema>> {
  try {
    await peer.addSeed(address);
    return { address, answered: true };
  } catch (error) {
    // Report the failure reason recorded for the seed, if there is one, instead of the thrown error's text. That text
    // adds advice for programmers, which does not belong in the table that `gossip join` prints.
    const ended = peer.seeds().find(({ seed }) => seed === address)?.ended;
    const reason = ended?.type === "failed" ? ended.reason : thrownText(error);
    return { address, answered: false, reason };
  }
}

function notKnown(address: string): ConnectError {
  const message = `${JSON.stringify(address)} is not a known member: see gossip members`;
  return new ConnectError(message, Code.NotFound);
}

/**
 * Converts a request's outcome to a reply. A failure at the remote member becomes a `failed` reply instead of an
 * exception.
 */
async function replyTo(answer: Promise<unknown>, from: string): Promise<QuestionReply> {
  try {
    return { type: "answered", from, value: await answer };
  } catch (error) {
    if (!(error instanceof GossipError) || error.reason === undefined) throw error;
    const { reason, message, handlerCode: code = "" } = error;
    return { type: "failed", from, reason, message, code };
  }
}
