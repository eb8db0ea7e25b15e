// Requests between applications: what an application asks of members, and its handlers for what others ask.

import { type FailureReason, GossipError } from "../../core/base/errors.js";
import type { Limits } from "../../core/base/limits.js";
import { thrownCode, thrownText } from "../../core/base/thrown.js";
import type { ServedRequest } from "../../core/messages/incoming-requests.js";
import {
  type FailedOutcome,
  MAX_CODE_LENGTH,
  MAX_REASON_LENGTH,
  MAX_REQUEST_NAME_LENGTH,
  type Outcome,
  type RequestOwnership,
} from "../../core/messages/message.js";
import { MAX_REQUEST_TIMEOUT_MS, REQUEST_TIMEOUT_MS } from "../../core/messages/message-timing.js";
import type { Reply } from "../../core/messages/outgoing-requests.js";
import type { MemberFilter } from "../members/member-filter.js";
import type { PeerStats } from "../monitoring/stats.js";
import { knownOptions } from "../options/call-options.js";
import type { MessagesDriver, MessagesListener } from "./messages-driver.js";
import { checkedValue, payloadOf, sentValue } from "./payload-encoding.js";
import {
  issuesText,
  type SchemaInput,
  type SchemaOutput,
  type StandardSchema,
} from "./standard-schema.js";

/** The type of a handler's task under its schema; bytes without a schema. */
export type TaskOf<Schema> = Schema extends StandardSchema ? SchemaOutput<Schema> : Uint8Array;
/** The type that a handler may return under its answer schema. */
export type ResultOf<Schema> = Schema extends StandardSchema ? SchemaInput<Schema> : unknown;
/** The type of an answer under the asker's schema. */
export type AnswerOf<Schema> = Schema extends StandardSchema ? SchemaOutput<Schema> : unknown;

/** Options of {@link Peer.handle}. */
export interface HandlerOptions<
  Task extends StandardSchema | undefined = undefined,
  Result extends StandardSchema | undefined = undefined,
> {
  /**
   * The schema of tasks; the peer refuses tasks that do not match. Without it a handler gets bytes, which for
   * JSON are its text.
   */
  readonly schema?: Task;
  /** The schema of answers; an answer that does not match fails the request. */
  readonly answer?: Result;
  /** Requests that are worked on at once. Default 16; 1 to 65,536. */
  readonly concurrency?: number | undefined;
  /** Requests that wait for their turn; one more is refused. Default 1,024; 0 to 65,536. */
  readonly maxWaiting?: number | undefined;
}

/** What a handler gets beside its task. */
export interface RequestContext {
  /** The address of the member that asks. */
  readonly from: string;
  /** Aborted once nobody waits for the answer: the asker gave up or died, or the request timed out. */
  readonly signal: AbortSignal;
}

/** Answers requests. If it throws, the asker gets the error's message, and its `code` if it has one. */
export type RequestHandler<Task, Result> = (
  task: Task,
  context: RequestContext,
) => Result | Promise<Result>;

/** Removes a handler. Requests that it is working on still get their answers. */
export type HandlerRemoval = (() => void) & Disposable;

/** Options of {@link Peer.request}. */
export interface RequestOptions<Result extends StandardSchema | undefined = undefined> {
  /** The schema of the answer. Without it the answer is what the handler sent: bytes, or the value of its JSON. */
  readonly answer?: Result;
  /** Cancels the request, and aborts the handler's signal. */
  readonly signal?: AbortSignal | undefined;
  /** How long the answer may take. Default 10,000; 1 to 3,600,000. */
  readonly timeoutMs?: number | undefined;
  /** Only the owner of this key may run the request; any other member refuses it with NOT_OWNER. */
  readonly key?: string | undefined;
  /** With `key`: the {@link Peer.epoch} that the receiver must have. Default: any in which it owns the key. */
  readonly epoch?: string | undefined;
  /** With `key`: the members that share the keys, as a text filter that the receiver applies too. Default: all. */
  readonly where?: string | undefined;
}

/** Options of {@link Peer.ask}. */
export interface AskOptions<Result extends StandardSchema | undefined = undefined>
  extends Omit<RequestOptions<Result>, "key" | "epoch" | "where"> {
  /** Whom to ask, by a function or by text as in {@link Peer.members}. Default: all members, this peer included. */
  readonly where?: MemberFilter | undefined;
}

const HANDLER_CONCURRENCY = 16;
const HANDLER_MAX_WAITING = 1_024;
const MAX_HANDLER_BOUND = 65_536;

const NONE_SENT: PeerStats["requestsSent"] = {
  answered: 0,
  cancelled: 0,
  "not-sent": 0,
  "no-handler": 0,
  refused: 0,
  "handler-failed": 0,
  "timed-out": 0,
  "member-failed": 0,
  "member-left": 0,
  unsupported: 0,
};

interface Handler {
  readonly options: HandlerOptions<StandardSchema | undefined, StandardSchema | undefined>;
  run(task: never, context: RequestContext, ownership: RequestOwnership | undefined): unknown;
  /** Replaces the check of a key's owner. Returns the reason for a refusal. */
  readonly guard?: ((ownership: RequestOwnership | undefined) => string | undefined) | undefined;
}

/** A question on its way. */
export interface AskedQuestion {
  readonly name: string;
  readonly value: unknown;
  readonly targets: readonly string[];
  readonly ownership?: RequestOwnership | undefined;
  readonly timeoutMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
  /** Told of one reply of each target. */
  onReply(reply: Reply): void;
  /** Told once that there will be no more: the peer has stopped, or the asker's signal says so. */
  onGivenUp(reason: unknown): void;
}

interface Asked {
  readonly question: AskedQuestion;
  /** How many have not replied. */
  left: number;
  onAbort(): void;
}

/** One member's reply to a question: an answer or a failure. */
export type QuestionReply<Answer = unknown> =
  | {
      readonly type: "answered";
      /** The address of the member. */
      readonly from: string;
      readonly value: Answer;
    }
  | {
      readonly type: "failed";
      readonly from: string;
      /** Why the request failed, which also tells whether it may have run. */
      readonly reason: FailureReason;
      /** For people. */
      readonly message: string;
      /** The `code` of a handler's error, where that has one. */
      readonly code?: string;
    };

/** The requests of one peer. */
export class Requests implements MessagesListener {
  readonly #limits: Pick<Limits, "maxPayloadBytes">;
  readonly #refusalOf: (ownership: RequestOwnership) => string | undefined;
  readonly #handlers = new Map<string, Handler>();
  readonly #running = new Map<number, AbortController>();
  readonly #working = new Set<Promise<void>>();
  readonly #asked = new Map<number, Asked>();
  readonly #sent = { ...NONE_SENT };
  readonly #handled = { answered: 0, failed: 0 };
  #driver: MessagesDriver | undefined;

  constructor(
    limits: Pick<Limits, "maxPayloadBytes">,
    refusalOf: (ownership: RequestOwnership) => string | undefined,
  ) {
    this.#limits = limits;
    this.#refusalOf = refusalOf;
  }

  get figures(): Pick<PeerStats, "requestsSent" | "requestsHandled"> {
    return { requestsSent: { ...this.#sent }, requestsHandled: { ...this.#handled } };
  }

  /** They go over that from now on; without it this peer speaks no protocol that has them. */
  begin(driver: MessagesDriver | undefined): void {
    this.#driver = driver;
  }

  /** @throws GossipError INVALID_OPTION where nobody can ask this peer anything. */
  checkAskable(): void {
    if (this.#driver === undefined) throw new GossipError("INVALID_OPTION", NO_REQUESTS.message);
  }

  /** Answers requests of that name from now on. */
  handle(
    name: string,
    given: Handler["options"] | undefined,
    run: Handler["run"],
    guard?: Handler["guard"],
  ): HandlerRemoval {
    checkName(name);
    const options = knownOptions(given ?? {}, ["schema", "answer", "concurrency", "maxWaiting"]);
    if (typeof run !== "function") {
      const message = "a handler comes after its options: peer.handle(name, {}, handler)";
      throw new GossipError("INVALID_OPTION", message);
    }
    const concurrency = checkNumber("concurrency", options.concurrency ?? HANDLER_CONCURRENCY, 1);
    const maxWaiting = checkNumber("maxWaiting", options.maxWaiting ?? HANDLER_MAX_WAITING, 0);
    if (this.#handlers.has(name)) {
      const message = `something handles "${name}" already: take that handler away first`;
      throw new GossipError("INVALID_OPTION", message);
    }
    const handler = { options, run, guard };
    this.#handlers.set(name, handler);
    const driver = this.#driver;
    driver?.core.addHandler(name, { concurrency, maxWaiting });
    const remove = (): void => {
      if (this.#handlers.get(name) !== handler) return;
      this.#handlers.delete(name);
      driver?.core.deleteHandler(name, driver.now());
      driver?.drain();
    };
    return Object.assign(remove, { [Symbol.dispose]: remove });
  }

  /**
   * Asks members; the returned function gives up.
   *
   * @throws GossipError INVALID_VALUE or INVALID_OPTION; whatever the signal was aborted with.
   */
  ask(question: AskedQuestion): () => void {
    const { name, value, targets, signal } = question;
    checkName(name);
    const timeoutMs = checkTimeout(question.timeoutMs);
    const payload = payloadOf(value, this.#limits.maxPayloadBytes);
    signal?.throwIfAborted();
    const driver = this.#driver;
    if (driver === undefined) {
      this.#sent.unsupported += targets.length;
      for (const from of targets) question.onReply({ ...NO_REQUESTS, from });
      return () => {};
    }
    if (targets.length === 0) return () => {};
    const id = driver.core.ask(
      { name, payload, ownership: question.ownership, targets, timeoutMs },
      driver.now(),
    );
    const giveUp = (): void => {
      if (!this.#end(id)) return;
      driver.core.cancel(id, driver.now());
      driver.drain();
    };
    const onAbort = (): void => {
      giveUp();
      question.onGivenUp(signal?.reason);
    };
    signal?.addEventListener("abort", onAbort, { once: true });
    this.#asked.set(id, { question, left: targets.length, onAbort });
    driver.drain();
    return giveUp;
  }

  /** Asks one member. */
  async request<Result extends StandardSchema | undefined>(
    address: string,
    name: string,
    value: unknown,
    options: RequestOptions<Result>,
    ownership?: RequestOwnership,
  ): Promise<AnswerOf<Result>> {
    const { answer, signal, timeoutMs } = options;
    const reply = await new Promise<Reply>((onReply, onGivenUp) => {
      const targets = [address];
      this.ask({ name, value, targets, ownership, timeoutMs, signal, onReply, onGivenUp });
    });
    const answered = await answerOf(reply, answer);
    if (answered.type === "answered") return answered.value as AnswerOf<Result>;
    const { reason, message, code: handlerCode } = answered;
    if (reason === "refused" && handlerCode === "NOT_OWNER") {
      throw new GossipError("NOT_OWNER", message, { reason });
    }
    throw new GossipError("REQUEST_FAILED", message, { reason, handlerCode });
  }

  /** Resolves once no handler works on anything. */
  async settled(): Promise<void> {
    while (this.#working.size > 0) await Promise.all(this.#working);
  }

  /** The peer stops: nobody answers, and nobody is answered. */
  stop(): void {
    const error = new GossipError("STOPPED", "the peer was stopped before the answer");
    for (const controller of this.#running.values()) controller.abort(error);
    for (const [id, { question }] of [...this.#asked]) {
      this.#end(id);
      question.onGivenUp(error);
    }
  }

  onServe(request: ServedRequest): void {
    const controller = new AbortController();
    this.#running.set(request.serveId, controller);
    // The application is called once what led to it is done with.
    const serve = (): Promise<Outcome> => this.#serve(request, controller.signal);
    const served = Promise.resolve()
      .then(serve)
      .then((outcome) => {
        this.#working.delete(served);
        this.#handled[outcome.type === "answered" ? "answered" : "failed"] += 1;
        this.#running.delete(request.serveId);
        this.#driver?.core.answer(request.serveId, outcome, this.#driver.now());
        this.#driver?.drain();
      });
    this.#working.add(served);
  }

  onAbort(serveId: number, reason: string): void {
    this.#running.get(serveId)?.abort(new GossipError("REQUEST_FAILED", reason));
  }

  onReply(id: number, reply: Reply): void {
    const asked = this.#asked.get(id);
    if (asked === undefined) return;
    asked.left -= 1;
    this.#sent[reply.type === "failed" ? reply.reason : "answered"] += 1;
    if (asked.left === 0) this.#end(id);
    asked.question.onReply(reply);
  }

  /** No more is told of it; false where that is so already. */
  #end(id: number): boolean {
    const asked = this.#asked.get(id);
    asked?.question.signal?.removeEventListener("abort", asked.onAbort);
    this.#sent.cancelled += asked?.left ?? 0;
    return this.#asked.delete(id);
  }

  #notOwner({ name, ownership }: ServedRequest): FailedOutcome | undefined {
    const guard = this.#handlers.get(name)?.guard;
    const reason = guard === undefined ? ownership && this.#refusalOf(ownership) : guard(ownership);
    return reason === undefined ? undefined : failed("refused", "NOT_OWNER", reason);
  }

  async #serve(request: ServedRequest, signal: AbortSignal): Promise<Outcome> {
    const { name, from, payload, ownership } = request;
    const notOwner = this.#notOwner(request);
    if (notOwner !== undefined) return notOwner;
    const handler = this.#handlers.get(name);
    if (handler === undefined) return failed("no-handler", "", `nothing there handles "${name}"`);
    const { schema, answer } = handler.options;
    let task: unknown;
    try {
      task = schema === undefined ? payload.data : await checkedValue(payload, schema);
    } catch (error) {
      return failed("refused", "INVALID_VALUE", thrownText(error));
    }
    // The owners may have changed while the schema checked the task.
    const noMoreOwner = this.#notOwner(request);
    if (noMoreOwner !== undefined) return noMoreOwner;
    try {
      const result = await handler.run(task as never, { from, signal }, ownership);
      await checkResult(result, answer);
      return { type: "answered", payload: payloadOf(result, this.#limits.maxPayloadBytes) };
    } catch (error) {
      return failed("handler-failed", thrownCode(error) ?? "", thrownText(error));
    }
  }
}

const NO_REQUESTS = {
  type: "failed",
  reason: "unsupported",
  code: "",
  message: 'this peer has no requests: it was started with failureDetection "immediate"',
} as const;

/** A reply with the value that was sent, where it is what the schema wants. */
export async function answerOf(
  reply: Reply,
  schema: StandardSchema | undefined,
): Promise<QuestionReply> {
  const { from } = reply;
  if (reply.type === "failed") {
    const { code, ...failure } = reply;
    return code === "" ? failure : { ...failure, code };
  }
  const { payload } = reply;
  try {
    const value = schema === undefined ? sentValue(payload) : await checkedValue(payload, schema);
    return { type: "answered", from, value };
  } catch (error) {
    const message = `the answer of ${from} is not what it has to be: ${thrownText(error)}`;
    return { type: "failed", from, reason: "handler-failed", message, code: "INVALID_VALUE" };
  }
}

/** What is sent is the result itself: whoever gets it has the schema make of it what it makes. */
async function checkResult(result: unknown, schema: StandardSchema | undefined): Promise<void> {
  const checked = await schema?.["~standard"].validate(result);
  if (checked?.issues === undefined) return;
  const message = `the answer is not what it has to be: ${issuesText(checked.issues)}`;
  throw new GossipError("INVALID_VALUE", message);
}

function failed(type: FailedOutcome["type"], code: string, reason: string): FailedOutcome {
  const [shortCode, shortReason] = [
    code.slice(0, MAX_CODE_LENGTH),
    reason.slice(0, MAX_REASON_LENGTH),
  ];
  return { type, code: shortCode, reason: shortReason };
}

function checkName(name: string): void {
  if (typeof name === "string" && name !== "" && name.length <= MAX_REQUEST_NAME_LENGTH) return;
  const message = `the name of a request has 1 to ${MAX_REQUEST_NAME_LENGTH} characters`;
  throw new GossipError("INVALID_OPTION", message);
}

function checkNumber(name: string, value: number, least: number): number {
  if (Number.isInteger(value) && value >= least && value <= MAX_HANDLER_BOUND) return value;
  const message = `${name} is ${value}: give a whole number from ${least} to ${MAX_HANDLER_BOUND}`;
  throw new GossipError("INVALID_OPTION", message);
}

/** Checks how long an answer may take, and fills in the default. */
export function checkTimeout(timeoutMs = REQUEST_TIMEOUT_MS): number {
  if (timeoutMs >= 1 && timeoutMs <= MAX_REQUEST_TIMEOUT_MS) return timeoutMs;
  const message = `timeoutMs is ${timeoutMs}: give a number of milliseconds from 1 to ${MAX_REQUEST_TIMEOUT_MS}`;
  throw new GossipError("INVALID_OPTION", message);
}
