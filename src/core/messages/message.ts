// The messages that peers exchange for their applications. src/wire/message-codec.ts encodes them, and
// proto/gossip/v1/gossip.proto says what each field means.

import type { Random } from "../base/random.js";
import type { RegistryFrame } from "../registry/registry-frames.js";
import type { MapFrame } from "../state/map-frames.js";
import { REQUEST_TIMEOUT_MS } from "./message-timing.js";
import type { Encoding, TopicFrame } from "./topic-frames.js";

/** What an application sends, as bytes. */
export interface Payload {
  readonly encoding: Encoding;
  readonly data: Uint8Array;
}

/** Which question it is: a process numbers its own. */
export interface QuestionId {
  /** The process that asks, by the number that its hello tells. */
  readonly process: number;
  /** Random and even. Older releases count requests to a single member in odd numbers, which nobody may forward. */
  readonly id: number;
}

/** Whether it goes to a single member: then nobody but its asker may repeat it, or have its answer. */
export function isToOne({ id }: Pick<QuestionId, "id">): boolean {
  return id % 2 === 1;
}

/** A random id: a member that could guess it could fetch the answer, or cancel the question. */
export function drawQuestionId(random: Random): number {
  return 2 + 2 * Math.floor(random() * 2 ** 51);
}

/** One that a question goes to, or over. */
export interface Hop {
  readonly address: string;
  /** How many hops follow that are below this one. */
  readonly below: number;
  /** Whether it only hands the question on. */
  readonly relaysOnly: boolean;
  /** Where it may have the question already: the boot that does. A later one refuses it. 0 for any. */
  readonly generation: number;
}

/** Whose key a request is about. */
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

/** A longer epoch is none. */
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
  /** Who is to run it: the owner of a key, by owners that both see. */
  readonly ownership?: RequestOwnership | undefined;
  /** How long the asker still waits. */
  readonly timeoutMs: number;
  /** Questions of that process that the receiver has answered: it need not keep the answers. */
  readonly ended: readonly number[];
  /** Whom to ask, as a tree that begins with the receiver; each hop is followed by those below it. */
  readonly route: readonly Hop[];
}

/** What came of a question at one of those who were asked. */
export type Outcome =
  | { readonly type: "answered"; readonly payload: Payload }
  | FailedOutcome
  /** The way there, and to all below, is broken: the asker is to find another. */
  | { readonly type: "lost" };

/** It was not answered there. */
export interface FailedOutcome {
  readonly type: "no-handler" | "refused" | "handler-failed" | "restarted";
  /** For programs; of a handler's error. */
  readonly code: string;
  /** For people. */
  readonly reason: string;
}

/** What came of it at that member; an empty address is the sender. */
export interface Answer {
  readonly address: string;
  readonly outcome: Outcome;
}

/** Outcomes on their way back to who asked. */
export interface Answers extends QuestionId {
  readonly type: "answers";
  readonly answers: readonly Answer[];
}

/** The asker waits no longer. */
interface Cancel extends QuestionId {
  readonly type: "cancel";
}

/** One message. */
export type Message = RequestMessage | TopicFrame | RegistryFrame | MapFrame;

/** What is said about questions. */
export type RequestMessage = Request | Answers | Cancel;

/** True for a message of the registry. */
export function isAboutRegistry(message: Message): message is RegistryFrame {
  return message.type.startsWith("registry");
}

/** True for a message about a map. */
export function isAboutMaps(message: Message): message is MapFrame {
  return message.type.startsWith("map");
}

/** True for a message about topics. */
export function isAboutTopics(message: Message): message is TopicFrame {
  return message.type.startsWith("topic");
}

/** Characters of the name of a request. */
export const MAX_REQUEST_NAME_LENGTH = 256;
/** Of what a handler's error says, so many characters are told; and so many of its code. */
export const MAX_REASON_LENGTH = 1_024;
export const MAX_CODE_LENGTH = 64;

/** The maximum size of the encoded headers of one message or request. */
export const MAX_HEADER_BYTES = 8_192;

/** No value. */
export const NO_PAYLOAD: Payload = { encoding: "none", data: new Uint8Array(0) };

/** The request by which a peer learns who has its update. Every peer handles it. */
export const SEEN_QUESTION = "gossip/seen";
/** The request that every peer answers with a report on itself, for `gossip doctor`. */
export const DIAGNOSIS_QUESTION = "gossip/diagnosis";

/** A request of the protocol itself, without a value. */
export function emptyRequest(question: QuestionId, name: string, route: readonly Hop[]): Request {
  const rest = { asker: "", payload: NO_PAYLOAD, timeoutMs: REQUEST_TIMEOUT_MS, ended: [] };
  return { type: "request", ...question, name, route, ...rest };
}

/** Answered questions that one request tells of; what is above is forgotten at its time. */
export const MAX_ENDED = 1_024;
