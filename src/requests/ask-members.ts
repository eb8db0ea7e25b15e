// Sends a built-in request to a set of members, and retries after failures until each has answered.

import type { FailureReason } from "../base/core/errors.js";
import { backoffMs } from "../base/core/random.js";
import { noConfirmation, type WaitOptions, Waits } from "../base/time/waits.js";
import type { Spares } from "../mesh/core/confirmation.js";
import { ConfirmationTally } from "../mesh/core/confirmation.js";
import type { Feature, FeatureContext } from "../mesh/feature.js";
import type { Reply } from "./core/question-target.js";
import type { Requests } from "./requests.js";

const RETRY_BACKOFF = { baseMs: 20, maxMs: 1_000 };

/** The request to send, and the members to send it to. */
export interface MembersQuestion {
  /** The name of a built-in request. Its handler must tolerate running more than once. */
  readonly name: string;
  readonly value: Uint8Array;
  /**
   * Returns the live members that must answer, each with its generation. If the result gains members while the call is
   * pending, the new members are asked too.
   */
  members(): ReadonlyMap<string, number>;
  readonly spares?: Spares;
  /** If set, the call completes when this many members have answered, and not before. */
  readonly count?: number | undefined;
  /** Whether a failure with this reason exempts the member from answering. Other failures are retried. */
  isExcused?(reason: FailureReason, from: string): boolean;
  /** Called with each answer. If it throws, the answer does not count and the member is asked again. */
  onAnswer?(value: Uint8Array, from: string): void;
}

export class AskMembers implements Feature {
  readonly #context: FeatureContext & { readonly requests: Requests };
  readonly #waits: Waits;

  constructor(context: FeatureContext & { readonly requests: Requests }) {
    const { mesh, environment } = context;
    let members: unknown;
    this.#context = context;
    this.#waits = new Waits(environment);
    mesh.add({
      facts: { "member-blocked": () => this.#waits.checkSoon() },
      isIdle: () => this.#waits.size === 0,
      update: () => {
        if (this.#waits.size === 0 || members === mesh.context.membership.liveMembers()) return;
        members = mesh.context.membership.liveMembers();
        this.#waits.checkSoon();
      },
    });
  }

  /**
   * Resolves when the required members have answered.
   *
   * @throws GossipError NOT_READY, which names the members that have not answered; STOPPED.
   */
  async ask(question: MembersQuestion, options: WaitOptions): Promise<void> {
    const { mesh, requests, environment } = this.#context;
    const { name, value, members, spares, count } = question;
    const confirmation = new ConfirmationTally({ members, blocked: mesh.context.blocked });
    const prepared = requests.prepare(name, value, {});
    /** The members with a request in flight or a retry pending, each with its generation when it was asked. */
    const asked = new Map<string, number | undefined>();
    /** The members that await a retry. They share one request, because this peer may be at `limits.maxRequests`. */
    const failed: string[] = [];
    const cancels: (() => void)[] = [];
    let [answers, retries] = [0, 0];
    const askAgain = (address: string): void => {
      asked.delete(address);
      this.#waits.checkSoon();
    };
    const retry = (): void => {
      for (const address of failed.splice(0)) askAgain(address);
    };
    const onReply = (reply: Reply): void => {
      const { from } = reply;
      if (!isSettled(reply, question)) {
        failed.push(from);
        if (failed.length > 1) return;
        retries += 1;
        cancels.push(environment.setTimer(retry, backoffMs(retries, RETRY_BACKOFF)));
        return;
      }
      if (reply.type === "answered") answers += 1;
      confirmation.confirmed.set(from, asked.get(from) ?? 0);
      askAgain(from);
    };
    const isDone = (): boolean => {
      if (count === undefined ? confirmation.isComplete(spares) : answers >= count) return true;
      const targets = [...confirmation.awaited()].filter((address) => !asked.has(address));
      const generations = members();
      for (const address of targets) asked.set(address, generations.get(address));
      if (targets.length > 0)
        cancels.push(requests.ask(prepared, targets, { onReply, onGivenUp() {} }));
      return false;
    };
    const whyNot = (): string =>
      confirmation.isComplete(spares)
        ? `only ${answers} of ${count} members have confirmed`
        : noConfirmation([...confirmation.awaited(spares)]);
    try {
      await this.#waits.until(isDone, options, whyNot);
    } finally {
      for (const cancel of cancels) cancel();
    }
  }

  stop(): void {
    this.#waits.stop();
  }
}

function isSettled(reply: Reply, { isExcused, onAnswer }: MembersQuestion): boolean {
  if (reply.type === "failed") return isExcused?.(reply.reason, reply.from) === true;
  try {
    onAnswer?.(reply.payload.data, reply.from);
    return true;
  } catch {
    return false;
  }
}
