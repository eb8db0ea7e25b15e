// Checks the guarantees of questions, which are requests sent to many members with `ask`:
//
// - Each asked member replies once, and each answer comes from that member's handler.
// - A member's handler runs at most once for each question.
// - If the asker is told that a member's handler did not run, that handler never runs for the question.

import type { FailureReason } from "../../../src/base/core/errors.js";
import type { QuestionReply } from "../../../src/requests/requests.js";

/** The failure reasons that guarantee that the handler did not run. */
export const NOT_RUN: ReadonlySet<FailureReason> = new Set([
  "not-sent",
  "no-handler",
  "refused",
  "unsupported",
]);

/**
 * The checker's record of one question (a request sent to many members): who sent it, which members have yet to reply,
 * and where its handler ran.
 */
interface Asked {
  readonly asker: string;
  /** The members that have not replied. */
  readonly waiting: Set<string>;
  /**
   * `ran` has the members whose handler ran for this request. `notRun` has the members whose handler, as reported to
   * the sender, did not run.
   */
  readonly ran: Set<string>;
  readonly notRun: Set<string>;
}

/**
 * Records the questions (requests sent to many members) that peers ask in a simulation, and checks their replies. Each
 * question is identified by a number.
 */
export class QuestionAccount {
  readonly #violate: (message: string, address: string) => void;
  readonly #asked = new Map<number, Asked>();

  constructor(violate: (message: string, address: string) => void) {
    this.#violate = violate;
  }

  onAsked(number: number, asker: string, members: Iterable<string>): void {
    const waiting = new Set(members);
    this.#asked.set(number, { asker, waiting, ran: new Set(), notRun: new Set() });
  }

  /**
   * Called when a member's handler receives a question (a request sent to many members). Returns the answer that the
   * handler must give.
   */
  onServed(number: number, address: string): string {
    const asked = this.#asked.get(number);
    if (asked === undefined) this.#violate(`${address} was asked what nobody asked`, address);
    if (asked?.ran.has(address) === true) {
      this.#violate(`question ${number} ran twice at ${address}`, address);
    }
    if (asked?.notRun.has(address) === true) {
      this.#violate(`question ${number} ran at ${address} after it was said not to`, address);
    }
    asked?.ran.add(address);
    return `${number} at ${address}`;
  }

  onReply(number: number, reply: QuestionReply): void {
    const asked = this.#asked.get(number);
    const { from } = reply;
    if (asked?.waiting.delete(from) !== true) {
      this.#violate(`${from} replied twice to question ${number}, or was not asked`, from);
    } else if (reply.type === "answered") {
      if (reply.value === `${number} at ${from}`) return;
      this.#violate(`the answer of ${from} to question ${number} is another's`, from);
    } else if (NOT_RUN.has(reply.reason)) {
      asked.notRun.add(from);
      if (!asked.ran.has(from)) return;
      this.#violate(`question ${number} ran at ${from}, and is said to be "${reply.reason}"`, from);
    }
  }

  /** Called when a question (a request sent to many members) has ended. Checks that every asked member has replied. */
  onEnded(number: number): void {
    const { waiting, asker } = this.#asked.get(number) ?? {};
    if (asker === undefined || waiting === undefined || waiting.size === 0) return;
    this.#violate(`question ${number} ended without a reply of ${[...waiting].join(", ")}`, asker);
  }

  /**
   * Called when the member that sent a question (a request to many members) has died or has cancelled it. No more
   * replies are expected.
   */
  onGivenUp(number: number): void {
    this.#asked.get(number)?.waiting.clear();
  }

  /**
   * Reports each question (a request sent to many members) that still lacks a reply. Call it after the timeouts of all
   * questions have passed.
   */
  checkEnded(): void {
    for (const [number, { asker, waiting }] of this.#asked) {
      if (waiting.size > 0) this.#violate(`question ${number} has not ended`, asker);
    }
  }
}
