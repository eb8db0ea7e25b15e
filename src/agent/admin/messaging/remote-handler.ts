// A request handler whose code runs in a client of the admin service. Requests are queued here until the client fetches
// and answers them.

import { randomUUID } from "node:crypto";
import { create } from "@bufbuild/protobuf";
import type { Peer, RequestContext } from "gossip/internal/peer.js";
import {
  type AnswerRequest,
  type IncomingRequest,
  IncomingRequestSchema,
} from "../../gen/gossip/admin/v1/admin_pb.js";
import { ANY_VALUE, sentValue, valueMessage } from "../common/values.js";

interface OpenRequest {
  readonly from: string;
  readonly value: unknown;
  readonly headers: RequestContext["headers"];
  resolve(answer: unknown): void;
  reject(error: unknown): void;
}

/** The default number of concurrent requests for a client's handler. */
const CONCURRENCY = 16;

export interface RemoteHandlerOptions {
  readonly name: string;
  /** The maximum number of open requests. The peer queues any further requests. */
  readonly concurrency: number | undefined;
  /** Called when the requester cancels a request that the client has already taken. */
  readonly onCancelled?: (id: string) => void;
}

/** Holds the unanswered requests of one name, and hands each to the admin client that handles them, exactly once. */
export class RemoteHandler {
  readonly #waiting = new Map<string, OpenRequest>();
  readonly #taken = new Map<string, OpenRequest>();
  readonly #sleepers = new Set<() => void>();
  readonly #onCancelled: RemoteHandlerOptions["onCancelled"];
  readonly #remove: () => void;
  isClosed = false;

  constructor(peer: Peer, { name, concurrency = CONCURRENCY, onCancelled }: RemoteHandlerOptions) {
    this.#onCancelled = onCancelled;
    this.#remove = peer.handle(name, { schema: ANY_VALUE, concurrency }, (value, context) =>
      this.#serve(value, context),
    );
  }

  /** True while the client has taken a request that it has not answered yet. */
  get isBusy(): boolean {
    return this.#taken.size > 0;
  }

  /** Returns the oldest request that the client has not received yet, and records that the client is working on it. */
  take(): IncomingRequest | undefined {
    const [oldest] = this.#waiting;
    if (oldest === undefined) return undefined;
    const [id, request] = oldest;
    this.#waiting.delete(id);
    this.#taken.set(id, request);
    const { from, value, headers } = request;
    return create(IncomingRequestSchema, { id, from, headers, value: valueMessage(value) });
  }

  /** Passes the client's answer to the requester. Returns false if no open request has that ID. */
  answer({ id, outcome }: AnswerRequest): boolean {
    const request = this.#taken.get(id);
    if (request === undefined) return false;
    if (outcome.case === "error")
      request.reject(failure(outcome.value.code, outcome.value.message));
    else request.resolve(sentValue(outcome.value));
    return this.#taken.delete(id);
  }

  /** Resolves when a request arrives or is cancelled, the handler closes, or the signal aborts. */
  changed(signal?: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        this.#sleepers.delete(wake);
        signal?.removeEventListener("abort", wake);
        resolve();
      };
      this.#sleepers.add(wake);
      signal?.addEventListener("abort", wake);
    });
  }

  /** Unregisters the handler from the peer, and fails all open requests. */
  close(): void {
    this.isClosed = true;
    this.#remove();
    for (const requests of [this.#waiting, this.#taken]) {
      for (const request of requests.values()) request.reject(handlerGone());
      requests.clear();
    }
    this.#wake();
  }

  #serve(value: unknown, { from, signal, headers }: RequestContext): Promise<unknown> {
    signal.throwIfAborted();
    if (this.isClosed) throw handlerGone();
    const id = randomUUID();
    return new Promise((resolve, reject) => {
      this.#waiting.set(id, { from, value, headers, resolve, reject });
      signal.addEventListener("abort", () => {
        this.#waiting.delete(id);
        if (this.#taken.delete(id)) this.#onCancelled?.(id);
        reject(signal.reason);
        this.#wake();
      });
      this.#wake();
    });
  }

  #wake(): void {
    for (const wake of this.#sleepers) wake();
  }
}

function handlerGone(): Error {
  return failure("HANDLER_GONE", "the process that handles this request left its agent");
}

function failure(code: string, message: string): Error {
  return Object.assign(new Error(message), { code });
}
