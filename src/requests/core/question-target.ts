// A question of this peer while it is under way, and the state of each of its recipients.

import type { FailureReason } from "../../base/core/errors.js";
import type { Payload } from "../../base/core/payload.js";
import type { ReadyLink } from "../../membership/core/links/link-details.js";
import type { Membership } from "../../mesh/core/member-lookup.js";
import type { Hop, Outcome, Request, RequestOwnership } from "./message.js";
import type { Slot } from "./request-windows.js";

/** What the application asks. */
export interface Question {
  readonly name: string;
  readonly payload: Payload;
  readonly headers?: Uint8Array | undefined;
  readonly ownership?: RequestOwnership | undefined;
  readonly timeoutMs: number;
  /** Without duplicates. */
  readonly targets: readonly string[];
  /** Whether to wait for a target that is not a known member, because this peer is still joining. */
  readonly awaitsMembers?: boolean | undefined;
}

/** The result of a question at one member. */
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

/** A question that is under way. */
export interface Asked {
  readonly id: number;
  readonly question: Question;
  readonly deadlineMs: number;
  /** The recipients that have not replied. */
  readonly targets: Map<string, Target>;
  /** Set after a long sleep: recipients may have forgotten the question, and would run it again. */
  isForgotten: boolean;
  /** Whether a recipient may get two copies. It must then remember the question after we have its answer. */
  isRepeated: boolean;
  /** Linked members that were told to forward the question. */
  firstHops: readonly string[];
  /** Members that failed to forward the question or its answers. */
  avoided: readonly string[];
}

/** A recipient that has not replied. */
export interface Target {
  readonly asked: Asked;
  readonly address: string;
  /** The link over which it was last asked; undefined while there is none. */
  linkId: number | undefined;
  /** The members that forward the question to it, beginning with the one at the end of that link. */
  way: readonly string[];
  /** Every first hop that was told to forward the question to it. These may bring its answer. */
  bearers: readonly string[];
  /** The boot of the member that may have the question; undefined until it was sent. */
  generation: number | undefined;
  /** Its place in the member's window; undefined while it is asked as a part of a tree. */
  slot: Slot<Target> | undefined;
}

/** An empty list of addresses. */
export const NOBODY: readonly string[] = [];

/** The state of a question that has not been sent. */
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
      bearers: NOBODY,
      generation: undefined,
      slot: undefined,
    });
  }
  return asked;
}

/** The hop to a target, for the boot of it that may have the question. */
export function hopTo({ address, generation = 0 }: Target): Hop {
  return { address, below: 0, relaysOnly: false, generation };
}

/** The size of what the application sends. */
export function bytesOf({ payload, headers }: Pick<Question, "payload" | "headers">): number {
  return payload.data.length + (headers?.length ?? 0);
}

/** Whether a question must not be sent any more. A process that was stalled learns of the deadline late. */
export function isOver({ deadlineMs, isForgotten }: Asked, now: number): boolean {
  return isForgotten || now >= deadlineMs;
}

/** The reply for an outcome that a member sent. */
export function replyOf(from: string, outcome: Exclude<Outcome, { type: "lost" }>): Reply {
  if (outcome.type === "answered") return { type: "answered", from, payload: outcome.payload };
  const { type, code, reason: message } = outcome;
  const reason = type === "restarted" ? "member-failed" : type;
  return { type: "failed", from, reason, code, message };
}

/** The message that carries a question along a route. */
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

/** Records that the question is sent to a target, which may run it from now on. */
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
  target.bearers = including(target.bearers, link.address);
  target.asked.firstHops = including(target.asked.firstHops, link.address);
}

/** The list with that address in it. */
export function including(addresses: readonly string[], address: string): readonly string[] {
  return addresses.includes(address) ? addresses : [...addresses, address];
}

/** All recipients that have not replied. */
export function* targetsOf(questions: Iterable<Asked>): Generator<Target> {
  for (const { targets } of questions) yield* targets.values();
}
