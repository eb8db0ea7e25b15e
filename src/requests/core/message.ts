// The frames of requests. src/requests/request-codec.ts encodes them, and
// proto/gossip/v1/gossip.proto says what each field means.

import type { Payload } from "../../base/core/payload.js";
import { NO_PAYLOAD } from "../../base/core/payload.js";
import type { Random } from "../../base/core/random.js";
import { REQUEST_TIMEOUT_MS } from "./message-timing.js";

/** Identifies a request. Ids are unique within the process that sent the request. */
export interface QuestionId {
  /** The number that identifies the requesting process, as sent in its hello frame. */
  readonly process: number;
  /** A random number. */
  readonly id: number;
}

/**
 * Generates a random id. It must be unguessable, because a member that knew it could fetch the answer or cancel
 * the request.
 */
export function drawQuestionId(random: Random): number {
  return 1 + Math.floor(random() * 2 ** 52);
}

/** One member in the route of a request: a recipient, a relay, or both. */
export interface Hop {
  readonly address: string;
  /** The size of this member's subtree: how many of the following entries of the route are reached through it. */
  readonly below: number;
  /** Whether this member only forwards the request, and does not run its handler. */
  readonly relaysOnly: boolean;
  /**
   * The generation that this member had when the request was first sent to it. If the member has restarted since, it
   * refuses the request, because its previous process may already have run it. 0 means any generation.
   */
  readonly generation: number;
}

/** The key by which a request was routed, so that the receiver can check that it owns the key. */
export interface RequestOwnership {
  /**
   * A hash of the set of members that can own keys, as the requester saw it when it chose the receiver; see `OwnerSet`.
   */
  readonly epoch: string;
  readonly keyHash: number;
  /** The member filter that the requester used. Only members that match it can own the key. */
  readonly where?: string | undefined;
  /**
   * If true, the receiver checks only that it owns the key. It does not check that `epoch` matches its own set of key
   * owners.
   */
  readonly isAnyEpoch?: boolean | undefined;
  /** The unhashed key. Present in a request to a shard. */
  readonly key?: string | undefined;
}

/** The maximum length of `where` and of `key`. */
export const MAX_OWNERSHIP_TEXT_LENGTH = 4_096;

/** The maximum length of `RequestOwnership.epoch`. An epoch is a hash of the set of key owners. */
export const MAX_EPOCH_LENGTH = 64;

/** Calls the handler with the given name at one or more members. Each member answers once. */
export interface Request extends QuestionId {
  readonly type: "request";
  /** The address of the requester. Empty if the requester is the peer at the other end of the link. */
  readonly asker: string;
  readonly name: string;
  readonly payload: Payload;
  /** The request's headers, as encoded by the requester. The protocol core does not interpret them. */
  readonly headers?: Uint8Array | undefined;
  /**
   * Set if only the owner of a key may run the request. With it, the receiver checks that it owns the key and, unless
   * `isAnyEpoch` is set, that it sees the same set of possible owners as the requester.
   */
  readonly ownership?: RequestOwnership | undefined;
  /** The time remaining until the requester's deadline. */
  readonly timeoutMs: number;
  /**
   * The ids of earlier requests from the same requester that have completed. The receiver may drop their cached
   * answers.
   */
  readonly ended: readonly number[];
  /**
   * The route to the recipients: a tree that is rooted at the member receiving this frame, flattened in pre-order (each
   * member is followed by its subtree).
   */
  readonly route: readonly Hop[];
}

/** The outcome of a request at one recipient. */
export type Outcome =
  | { readonly type: "answered"; readonly payload: Payload }
  | FailedOutcome
  /**
   * A relay could not reach this member, and therefore none of the members behind it. The requester must find another
   * route.
   */
  | { readonly type: "lost" };

/** The recipient did not run the request, or its handler failed. */
export interface FailedOutcome {
  readonly type: "no-handler" | "refused" | "handler-failed" | "restarted";
  /** A machine-readable code, such as that of a handler's error. */
  readonly code: string;
  /** A human-readable reason. */
  readonly reason: string;
}

/** The outcome at one member. An empty address stands for the sender of the frame. */
export interface Answer {
  readonly address: string;
  readonly outcome: Outcome;
}

/** Carries the outcomes of a request at one or more members back to the requester. */
export interface Answers extends QuestionId {
  readonly type: "answers";
  readonly answers: readonly Answer[];
}

/** Cancels a request, because the requester has stopped waiting for it. */
interface Cancel extends QuestionId {
  readonly type: "cancel";
}

/** Any message of the request protocol. */
export type RequestMessage = Request | Answers | Cancel;

/** The maximum length of a request name, in characters. */
export const MAX_REQUEST_NAME_LENGTH = 256;
/** The maximum lengths, in characters, of a handler error's message and of its code. */
export const MAX_REASON_LENGTH = 1_024;
export const MAX_CODE_LENGTH = 64;

/** The built-in request with which a peer finds out which members have received its update. Every peer handles it. */
export const SEEN_QUESTION = "gossip/seen";
/** The request that every peer answers with a report on itself, for `gossip doctor`. */
export const DIAGNOSIS_QUESTION = "gossip/diagnosis";
/**
 * The built-in request that `gossip stores` sends. A peer answers with statistics on the part of each store that it
 * holds.
 */
export const STORES_QUESTION = "gossip/stores";
/** The built-in request with which a peer compares its replicated maps with another peer's. */
export const MAP_REQUEST = "gossip/map";
/**
 * Built-in requests whose senders expect that members may leave. Their handlers alone do not make a leaving peer start
 * draining its requests.
 */
export const BUILT_IN_REQUESTS: readonly string[] = [
  SEEN_QUESTION,
  DIAGNOSIS_QUESTION,
  STORES_QUESTION,
  MAP_REQUEST,
];

/** Builds an internal request of the protocol, which has no payload. */
export function emptyRequest(question: QuestionId, name: string, route: readonly Hop[]): Request {
  const rest = { asker: "", payload: NO_PAYLOAD, timeoutMs: REQUEST_TIMEOUT_MS, ended: [] };
  return { type: "request", ...question, name, route, ...rest };
}

/**
 * Maximum number of completed request ids that one request can acknowledge in its `ended` list. An id that does not fit
 * waits for a later request.
 */
export const MAX_ENDED = 1_024;
