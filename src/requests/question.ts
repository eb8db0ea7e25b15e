// The iterator that `Peer.ask` returns for a request to many members. It yields replies as they arrive, until all
// members have replied.

import type { AsyncItems } from "../base/async-items.js";
import { kept } from "../base/callbacks.js";
import { thrownCode } from "../base/core/thrown.js";
import type { Reply } from "./core/question-target.js";
import type { AnyDefinition } from "./request-definition.js";
import {
  answerOf,
  type PreparedRequest,
  type QuestionReply,
  type Requests,
  sendTraced,
} from "./requests.js";

/** A pending call of `next`. */
interface Reader {
  resolve(result: IteratorResult<Reply, undefined>): void;
  reject(reason: unknown): void;
}

const DONE = { value: undefined, done: true } as const;

/** Iterates over the replies to one question. The constructor sends the question. */
export class QuestionReplies<Answer = unknown> implements AsyncItems<QuestionReply<Answer>> {
  readonly #definition: AnyDefinition;
  readonly #giveUp: () => void;
  readonly #replies: Reply[] = [];
  #readers: Reader[] = [];
  /** The members that have not replied. */
  readonly #left: Set<string>;
  #failure: { readonly reason: unknown } | undefined;

  constructor(requests: Requests, prepared: PreparedRequest, targets: readonly string[]) {
    this.#definition = prepared.definition;
    this.#left = new Set(targets);
    this.#giveUp = sendTraced("ask", undefined, prepared, (sent) =>
      requests.ask(sent, targets, {
        onReply: (reply) => this.#onReply(reply),
        onGivenUp: (reason) => this.#onGivenUp(reason),
      }),
    );
  }

  next(): Promise<IteratorResult<QuestionReply<Answer>, undefined>> {
    return kept(this.#nextReply());
  }

  /**
   * Called when the reader exits its loop early, as with `break`. Cancels the question at the members that have not
   * replied.
   */
  return(): Promise<IteratorResult<QuestionReply<Answer>, undefined>> {
    this.#giveUp();
    this.#end();
    this.#replies.length = 0;
    return Promise.resolve(DONE);
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  async #nextReply(): Promise<IteratorResult<QuestionReply<Answer>, undefined>> {
    const result = await this.#next();
    if (result.done === true) return result;
    const reply = await answerOf(result.value, this.#definition);
    return { value: reply as QuestionReply<Answer>, done: false };
  }

  #next(): Promise<IteratorResult<Reply, undefined>> {
    const reply = this.#replies.shift();
    if (reply !== undefined) return Promise.resolve({ value: reply, done: false });
    if (this.#failure !== undefined) {
      const { reason } = this.#failure;
      this.#end();
      return Promise.reject(reason);
    }
    if (this.#left.size === 0) return Promise.resolve(DONE);
    return new Promise((resolve, reject) => this.#readers.push({ resolve, reject }));
  }

  #onReply(reply: Reply): void {
    this.#left.delete(reply.from);
    const reader = this.#readers.shift();
    if (reader === undefined) this.#replies.push(reply);
    else reader.resolve({ value: reply, done: false });
    if (this.#left.size === 0) this.#end();
  }

  /**
   * Called when the request is abandoned. If the caller's signal aborted, the pending or next call of `next` rejects.
   * If the peer has stopped, the missing replies are yielded as failures instead, so that a reader in the background
   * need not catch an error.
   */
  #onGivenUp(reason: unknown): void {
    if (thrownCode(reason) === "STOPPED") {
      const message = "this peer stopped before the member answered";
      for (const from of [...this.#left])
        this.#onReply({ type: "failed", from, reason: "timed-out", code: "", message });
      return;
    }
    const reader = this.#readers.shift();
    if (reader === undefined) this.#failure = { reason };
    else reader.reject(reason);
    this.#left.clear();
    if (reader !== undefined) this.#end();
  }

  #end(): void {
    this.#left.clear();
    this.#failure = undefined;
    for (const { resolve } of this.#readers) resolve(DONE);
    this.#readers = [];
  }
}
