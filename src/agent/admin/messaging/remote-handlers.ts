// Manages the request handlers that admin clients register. A handler registered by a stream lasts until the stream
// ends. A handler registered by polling is removed after its client has been inactive for `handlerLeaseMs`.

import type { MessageInitShape } from "@bufbuild/protobuf";
import { Code, ConnectError } from "@connectrpc/connect";
import { clearTimeout, type Peer, setTimeout } from "gossip/internal/peer.js";
import type {
  AnswerRequest,
  HandleRequest,
  HandleResponseSchema,
  IncomingRequest,
  PollRequestsRequest,
} from "../../gen/gossip/admin/v1/admin_pb.js";
import type { AdminLimits } from "../common/limits.js";
import { longPoll } from "../common/long-poll.js";
import { RemoteHandler, type RemoteHandlerOptions } from "./remote-handler.js";

interface Lease {
  readonly handler: RemoteHandler;
  /** The number of polls that are currently waiting. */
  polls: number;
  timer?: NodeJS.Timeout;
}

/** Registers and removes the handlers of admin clients, and limits their number. */
export class RemoteHandlers {
  readonly #peer: Peer;
  readonly #limits: AdminLimits;
  readonly #handlers = new Set<RemoteHandler>();
  readonly #leases = new Map<string, Lease>();

  constructor(peer: Peer, limits: AdminLimits) {
    this.#peer = peer;
    this.#limits = limits;
  }

  /**
   * Serves one `Handle` stream, over which an admin client receives cluster requests and answers them. The next request
   * is dequeued only when the client reads, so no requests are buffered in the stream.
   */
  async *stream(
    input: AsyncIterable<HandleRequest>,
    signal: AbortSignal,
  ): AsyncGenerator<MessageInitShape<typeof HandleResponseSchema>> {
    const messages = input[Symbol.asyncIterator]();
    const first = await messages.next();
    if (first.done === true || first.value.kind.case !== "register") throw outOfOrder();
    if (signal.aborted) return;
    const cancelled: string[] = [];
    const { name, concurrency } = first.value.kind.value;
    const handler = this.#open({ name, concurrency, onCancelled: (id) => cancelled.push(id) });
    const close = (): void => this.#close(handler);
    signal.addEventListener("abort", close);
    const reading = readAnswers(messages, handler);
    reading.then(close, close);
    try {
      yield { kind: { case: "registered", value: name } };
      while (!handler.isClosed) {
        const id = cancelled.shift();
        const request = id === undefined ? handler.take() : undefined;
        if (id !== undefined) yield { kind: { case: "cancelled", value: id } };
        else if (request !== undefined) yield { kind: { case: "request", value: request } };
        else await handler.changed();
      }
      if (!signal.aborted) await reading;
    } finally {
      signal.removeEventListener("abort", close);
      close();
    }
  }

  /**
   * Waits for the next request with the given name. The first poll for a name registers a handler for it at the peer.
   */
  poll(
    { name, concurrency, wait }: PollRequestsRequest,
    signal: AbortSignal,
  ): Promise<IncomingRequest | undefined> {
    return longPoll(wait, this.#limits, signal, async (over) => {
      const lease = this.#leases.getOrInsertComputed(name, () => ({
        handler: this.#open({ name, concurrency }),
        polls: 0,
      }));
      lease.polls += 1;
      try {
        while (!over.aborted) {
          const request = lease.handler.take();
          if (request !== undefined) return request;
          await lease.handler.changed(over);
        }
        return undefined;
      } finally {
        lease.polls -= 1;
        this.#renew(name, lease);
      }
    });
  }

  /**
   * Passes on an admin client's answer to a request that the client fetched by polling. Returns false if no such
   * request is waiting for an answer.
   */
  answer(answer: AnswerRequest): boolean {
    for (const [name, lease] of this.#leases) {
      if (!lease.handler.answer(answer)) continue;
      this.#renew(name, lease);
      return true;
    }
    return false;
  }

  /** Removes all handlers from the peer. */
  close(): void {
    for (const { timer } of this.#leases.values()) clearTimeout(timer);
    this.#leases.clear();
    for (const handler of this.#handlers) this.#close(handler);
  }

  #open(options: RemoteHandlerOptions): RemoteHandler {
    const { maxHandlers } = this.#limits;
    if (this.#handlers.size >= maxHandlers) {
      const message = `clients handle ${maxHandlers} names already (limits.maxHandlers): end one handler first`;
      throw new ConnectError(message, Code.ResourceExhausted);
    }
    const handler = new RemoteHandler(this.#peer, options);
    this.#handlers.add(handler);
    return handler;
  }

  #close(handler: RemoteHandler): void {
    if (this.#handlers.delete(handler)) handler.close();
  }

  #renew(name: string, lease: Lease): void {
    clearTimeout(lease.timer);
    if (lease.handler.isClosed) return;
    lease.timer = setTimeout(() => {
      if (lease.polls > 0 || lease.handler.isBusy) return this.#renew(name, lease);
      this.#leases.delete(name);
      this.#close(lease.handler);
    }, this.#limits.handlerLeaseMs);
  }
}

async function readAnswers(
  messages: AsyncIterator<HandleRequest>,
  handler: RemoteHandler,
): Promise<void> {
  for (let next = await messages.next(); next.done !== true; next = await messages.next()) {
    const { kind } = next.value;
    if (kind.case !== "answer") throw outOfOrder();
    // An answer can race with the cancellation of its request, so an unknown ID is not an error.
    handler.answer(kind.value);
  }
}

function outOfOrder(): ConnectError {
  const message = "send register as the first message of Handle, and only answers after it";
  return new ConnectError(message, Code.InvalidArgument);
}
