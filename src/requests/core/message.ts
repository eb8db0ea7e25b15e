// The frames of requests. src/requests/request-codec.ts encodes them, and
// proto/gossip/v1/gossip.proto says what each field means.

import { CAPABILITIES } from "../../base/core/capabilities.js";
import type { Payload } from "../../base/core/payload.js";
import { NO_PAYLOAD } from "../../base/core/payload.js";
import type { Random } from "../../base/core/random.js";
import { REQUEST_TIMEOUT_MS } from "./message-timing.js";

/** Requests hear of every link, so that one to a peer without them fails at once. */
export function knowsRequests({ capabilities }: { readonly capabilities: number }): boolean {
  return (capabilities & CAPABILITIES.requests) !== 0;
}

/** Identifies a question. Each process numbers its own. */
export interface QuestionId {
  /** The asking process, by the number in its hello. */
  readonly process: number;
  /** Random and even. Older releases count requests to a single member in odd numbers, which nobody may forward. */
  readonly id: number;
}

/** Whether the request goes to a single member. If so, only its asker may repeat it or receive its answer. */
export function isToOne({ id }: Pick<QuestionId, "id">): boolean {
  return id % 2 === 1;
}

/** A random id: a member that could guess it could fetch the answer, or cancel the question. */
export function drawQuestionId(random: Random): number {
  return 2 + 2 * Math.floor(random() * 2 ** 51);
}

/** A recipient or a relay of a question. */
export interface Hop {
  readonly address: string;
  /** The number of following hops that are below this one in the tree. */
  readonly below: number;
  /** Whether it only forwards the question. */
  readonly relaysOnly: boolean;
  /** The boot that may already have the question, so that a later boot refuses it. 0 for any boot. */
  readonly generation: number;
}

/** The key that a request is routed by. */
export interface RequestOwnership {
  /** The set of owners by which the asker chose; see `OwnerSet`. */
  readonly epoch: string;
  readonly keyHash: number;
  /** The filter of the members that share the keys. */
  readonly where?: string | undefined;
  /** The receiver checks only that it owns the key. */
  readonly isAnyEpoch?: boolean | undefined;
  /** The key itself, in a request to a shard. */
  readonly key?: string | undefined;
}

/** The maximum length of `where` and of `key`. */
export const MAX_OWNERSHIP_TEXT_LENGTH = 4_096;

/** The maximum length of an epoch. */
export const MAX_EPOCH_LENGTH = 64;

/** Asks the handlers of that name at members, each of which answers once. */
export interface Request extends QuestionId {
  readonly type: "request";
  /** The peer that asks; empty for the one at the other end of the link. */
  readonly asker: string;
  readonly name: string;
  readonly payload: Payload;
  /** Encoded by the asker; opaque here. */
  readonly headers?: Uint8Array | undefined;
  /** Set if the key's owner must run the request, by a set of owners that both sides see. */
  readonly ownership?: RequestOwnership | undefined;
  /** How long the asker still waits. */
  readonly timeoutMs: number;
  /** The ids of this process's questions whose answers the receiver no longer needs to keep. */
  readonly ended: readonly number[];
  /** The recipients, as a tree rooted at the receiver. Each hop is followed by the hops below it. */
  readonly route: readonly Hop[];
}

/** The outcome of a question at one recipient. */
export type Outcome =
  | { readonly type: "answered"; readonly payload: Payload }
  | FailedOutcome
  /** The route to this hop and all below it is broken, so the asker must find another. */
  | { readonly type: "lost" };

/** The recipient did not answer the question. */
export interface FailedOutcome {
  readonly type: "no-handler" | "refused" | "handler-failed" | "restarted";
  /** A machine-readable code, such as that of a handler's error. */
  readonly code: string;
  /** A readable reason. */
  readonly reason: string;
}

/** The outcome at one member. An empty address means the sender. */
export interface Answer {
  readonly address: string;
  readonly outcome: Outcome;
}

/** Outcomes on their way back to the asker. */
export interface Answers extends QuestionId {
  readonly type: "answers";
  readonly answers: readonly Answer[];
}

/** The asker has stopped waiting. */
interface Cancel extends QuestionId {
  readonly type: "cancel";
}

/** A message about a question. */
export type RequestMessage = Request | Answers | Cancel;

/** The maximum length of a request name, in characters. */
export const MAX_REQUEST_NAME_LENGTH = 256;
/** The maximum lengths, in characters, of a handler error's message and of its code. */
export const MAX_REASON_LENGTH = 1_024;
export const MAX_CODE_LENGTH = 64;

/** The request by which a peer learns who has its update. Every peer handles it. */
export const SEEN_QUESTION = "gossip/seen";
/** The request that every peer answers with a report on itself, for `gossip doctor`. */
export const DIAGNOSIS_QUESTION = "gossip/diagnosis";
/** The request that a peer with stores answers with its share of each, for `gossip stores`. */
export const STORES_QUESTION = "gossip/stores";
/** The request by which a peer compares its maps with another's. */
export const MAP_REQUEST = "gossip/map";
/** The askers of these expect members to leave, so a leave does not wait for them. */
export const BUILT_IN_REQUESTS: readonly string[] = [
  SEEN_QUESTION,
  DIAGNOSIS_QUESTION,
  STORES_QUESTION,
  MAP_REQUEST,
];

/** A request of the protocol itself, without a value. */
export function emptyRequest(question: QuestionId, name: string, route: readonly Hop[]): Request {
  const rest = { asker: "", payload: NO_PAYLOAD, timeoutMs: REQUEST_TIMEOUT_MS, ended: [] };
  return { type: "request", ...question, name, route, ...rest };
}

/** Maximum number of ended questions that one request reports. Any others are forgotten when they expire. */
export const MAX_ENDED = 1_024;
