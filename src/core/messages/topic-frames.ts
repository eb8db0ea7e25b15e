// What peers say to each other about topics. src/wire/topic-codec.ts has it as bytes, and
// proto/gossip/v1/gossip.proto says what each field means.

/** Whose messages they are: the log of one publisher on one topic, in one life of it. */
export interface LogId {
  readonly topic: string;
  /** The address of the publisher. */
  readonly origin: string;
  /** When that life of the publisher began, in milliseconds since 2024. */
  readonly generation: number;
}

/** How much of a log peers keep for later subscribers. */
export interface Retention {
  readonly messages: number;
  readonly bytes: number;
  readonly forMs: number;
}

/** How a value is written; `none` is no value at all. */
export type Encoding = "none" | "bytes" | "json";

/** A message on its way. */
export interface SentMessage {
  /** The hybrid logical clock of its publisher. */
  readonly clock: number;
  /** How long ago it was published, as far as the peers on its way have seen: never more than it was. */
  readonly ageMs: number;
  readonly encoding: Encoding;
  readonly payload: Uint8Array;
}

/** What the sender of a frame holds of a log below its first message. */
export interface LogBase {
  /** The lowest sequence number that the sender can still give. */
  readonly base: number;
  /** How long ago the latest message before `base` was published; 0 where `base` is 1, or nobody knows. */
  readonly lostAgeMs: number;
  /** How long ago the first message of the log was published; 0 as above. */
  readonly bornAgeMs: number;
}

/** Messages of one log, one after another. */
export interface TopicRun extends LogId, LogBase {
  readonly retention: Retention;
  /** The sequence number of the first message. */
  readonly first: number;
  readonly messages: readonly SentMessage[];
  /** Sent for safety: who has them already need not say so. */
  readonly isSpare: boolean;
}

/** Messages. */
interface TopicMessages {
  readonly type: "topic-messages";
  readonly runs: readonly TopicRun[];
}

/** How far the sender has a log. */
export interface TopicHead extends LogId, LogBase {
  /** The latest sequence number up to which nothing is missing. */
  readonly head: number;
}

/** How far the sender has some logs. */
export interface TopicHeads {
  readonly type: "topic-heads";
  readonly heads: readonly TopicHead[];
  /** Whether the messages wait to be asked for; otherwise they are most likely on their way. */
  readonly isUrgent: boolean;
  /** Whether the sender wants to know the same of all logs of the other side. */
  readonly isAsking: boolean;
}

/** A hash of how far the sender has all logs, when a link begins. */
interface TopicsHash {
  readonly type: "topics-hash";
  readonly hash: number;
}

/** Asks for the messages of logs from a sequence number on, and for all that follow. */
export interface TopicRequest {
  readonly type: "topic-request";
  /** `from` 0: all that is retained. */
  readonly wanted: readonly (LogId & { readonly from: number })[];
}

/** The sender gets the messages of these logs from others sooner: announcements are enough. */
interface TopicPrune {
  readonly type: "topic-prune";
  readonly logs: readonly LogId[];
}

/** What two peers say to each other about topics. */
export type TopicFrame = TopicMessages | TopicHeads | TopicsHash | TopicRequest | TopicPrune;
