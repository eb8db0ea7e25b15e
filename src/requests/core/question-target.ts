// The sender's state for a pending request, and for each of its recipients.

import type { FailureReason } from "../../base/core/errors.js";
import type { Payload } from "../../base/core/payload.js";
import type { ReadyLink } from "../../membership/core/links/link-details.js";
import type { Membership } from "../../mesh/core/member-lookup.js";
import type { Hop, Outcome, Request, RequestOwnership } from "./message.js";
import type { Slot } from "./request-windows.js";

/** A request from the application, addressed to one or more members. */
export interface Question {
  readonly name: string;
  readonly payload: Payload;
  readonly headers?: Uint8Array | undefined;
  readonly ownership?: RequestOwnership | undefined;
  readonly timeoutMs: number;
  /** The recipients' addresses, without duplicates. */
  readonly targets: readonly string[];
  /**
   * If true, the request waits for an unknown recipient to appear in the member list, instead of failing immediately.
   * Set while this peer is still joining.
   */
  readonly awaitsMembers?: boolean | undefined;
}

/** One recipient's reply to a request: an answer or a failure. */
export type Reply =
  | { readonly type: "answered"; readonly from: string; readonly payload: Payload }
  | {
      readonly type: "failed";
      readonly from: string;
      readonly reason: FailureReason;
      /** The code of a handler's error, or empty. */
      readonly code: string;
      readonly message: string;
    };

/** The sender's state for a request that is still waiting for replies. */
export interface Asked {
  readonly id: number;
  readonly question: Question;
  readonly deadlineMs: number;
  /** The recipients that have not replied. */
  readonly targets: Map<string, Target>;
  /**
   * Set if this process was suspended for a long time while the request was pending. The request must then not be
   * retried, because the recipients may have dropped their deduplication record and would run it again.
   */
  isForgotten: boolean;
  /**
   * Whether the request was retried, so that a recipient may receive it twice. The recipient must then remember the
   * request for deduplication, even after we have received its answer.
   */
  isRepeated: boolean;
  /** The directly linked members that this peer has asked to relay the request to other recipients. */
  firstHops: readonly string[];
  /** The members that failed to relay this request or its answers. */
  avoided: readonly string[];
}

/** A recipient that has not replied. */
export interface Target {
  readonly asked: Asked;
  readonly address: string;
  /** The link on which the request was last sent to this recipient. Undefined while the request waits for a link. */
  linkId: number | undefined;
  /**
   * The relays on the path to this recipient, starting with the member at the other end of the link `linkId`. Empty if
   * the request was sent directly.
   */
  way: readonly string[];
  /**
   * The directly linked members that were asked to relay any attempt of the request to this recipient. The recipient's
   * answer is accepted from any of them.
   */
  relayingFirstHops: readonly string[];
  /** The recipient's generation when the request was first sent to it. Undefined until then. */
  generation: number | undefined;
  /**
   * The request's slot in the flow-control window that limits how many unanswered requests this recipient may have.
   * Undefined while the request travels through a tree of relays, because such requests bypass the window.
   */
  slot: Slot<Target> | undefined;
}

export const NOBODY: readonly string[] = [];

/** Creates the state that the sender keeps for a new request while it waits for replies. */
export function newAsked(id: number, question: Question, now: number): Asked {
  const asked: Asked = {
    id,
    question,
    deadlineMs: now + question.timeoutMs,
    targets: new Map(),
    isForgotten: false,
    isRepeated: false,
    firstHops: NOBODY,
    avoided: NOBODY,
  };
  for (const address of question.targets) {
    asked.targets.set(address, {
      asked,
      address,
      linkId: undefined,
      way: NOBODY,
      relayingFirstHops: NOBODY,
      generation: undefined,
      slot: undefined,
    });
  }
  return asked;
}

/**
 * Returns a recipient's entry in a request's route. The entry includes the generation that the recipient had when the
 * request was first sent to it.
 */
export function hopTo({ address, generation = 0 }: Target): Hop {
  return { address, below: 0, relaysOnly: false, generation };
}

/** Returns the combined size of the payload and the headers. */
export function bytesOf({ payload, headers }: Pick<Question, "payload" | "headers">): number {
  return payload.data.length + (headers?.length ?? 0);
}

/**
 * Whether a pending request must not be sent or retried any more. The deadline is checked here as well as by a timer,
 * because after a stall that timer may not have fired yet.
 */
export function isOver({ deadlineMs, isForgotten }: Asked, now: number): boolean {
  return isForgotten || now >= deadlineMs;
}

/** Converts an outcome received from a member into a reply. */
export function replyOf(from: string, outcome: Exclude<Outcome, { type: "lost" }>): Reply {
  if (outcome.type === "answered") return { type: "answered", from, payload: outcome.payload };
  const { type, code, reason: message } = outcome;
  const reason = type === "restarted" ? "member-failed" : type;
  return { type: "failed", from, reason, code, message };
}

/** Builds the wire message that carries a request to its recipients along `route`. */
export function requestOf(
  process: number,
  { id, question, deadlineMs }: Asked,
  route: readonly Hop[],
  ended: readonly number[],
  now: number,
): Request {
  const { name, payload, headers, ownership } = question;
  const timeoutMs = Math.max(1, Math.ceil(deadlineMs - now));
  return {
    type: "request",
    process,
    id,
    asker: "",
    name,
    payload,
    headers,
    ownership,
    timeoutMs,
    ended,
    route,
  };
}

/** Records that the request is being sent to a recipient. From this point on, the recipient may have run it. */
export function markSent(
  target: Target,
  link: ReadyLink,
  way: Target["way"],
  membership: Membership,
  isForwarded = way.length > 0,
): void {
  if (target.generation !== undefined) target.asked.isRepeated = true;
  target.generation ??= membership.generationOf(target.address);
  target.linkId = link.linkId;
  target.way = way;
  if (!isForwarded) return;
  target.relayingFirstHops = including(target.relayingFirstHops, link.address);
  target.asked.firstHops = including(target.asked.firstHops, link.address);
}

/** Returns the list with `address` appended, unless it already contains that address. */
export function including(addresses: readonly string[], address: string): readonly string[] {
  return addresses.includes(address) ? addresses : [...addresses, address];
}

/** All recipients that have not replied. */
export function* targetsOf(questions: Iterable<Asked>): Generator<Target> {
  for (const { targets } of questions) yield* targets.values();
}
