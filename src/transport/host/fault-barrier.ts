// Limits the damage that a bug in this library's input handling can do. An exception ends only the affected call or
// link, never the process.

import { thrownStack } from "../../base/core/thrown.js";
import type { KindLogger } from "../../base/logger.js";
import type { CallHandler, Link, LinkListener, LinkService, Transport } from "../transport.js";
import type { Environment } from "./environment.js";

/** The delay before a timer callback that threw is retried. */
const RETRY_MS = 1_000;

/**
 * Wraps the callbacks through which the network and timers call into the peer, and catches and logs any exception that
 * they throw.
 */
export class FaultBarrier {
  readonly #logger: KindLogger;
  /** The number of caught exceptions. */
  faults = 0;

  constructor(logger: KindLogger) {
    this.#logger = logger;
  }

  /**
   * Wraps an environment so that exceptions from the callbacks of its timers, look-ups and transport are caught and
   * logged.
   */
  environment(inner: Environment): Environment {
    return {
      ...inner,
      transport: this.#transport(inner.transport),
      setTimer: (onTimeout, delayMs) => {
        let cancel = (): void => {};
        const run = (): void => {
          if (!this.#attempt("a scheduled step", onTimeout)) cancel = inner.setTimer(run, RETRY_MS);
        };
        cancel = inner.setTimer(run, delayMs);
        return () => cancel();
      },
      defer:
        inner.defer && ((call) => inner.defer?.(() => this.#attempt("a scheduled step", call))),
      afterInput:
        inner.afterInput &&
        ((call) => inner.afterInput?.(() => this.#attempt("a scheduled step", call))),
      lookup: (name, onEnd) => {
        inner.lookup(name, (...found) =>
          this.#attempt(`the look-up of ${name}`, () => onEnd(...found)),
        );
      },
    };
  }

  /**
   * Wraps a call handler so that its exceptions are caught and logged. If it throws, the call stays unanswered until
   * its deadline.
   */
  handler(handler: CallHandler): CallHandler {
    return (call, respond) => this.#attempt(call.method, () => handler(call, respond));
  }

  /** Returns a copy of `functions` in which each function catches and logs its exceptions. */
  each(functions: Readonly<Record<string, (...argv: never[]) => void>>): object {
    const guarded = Object.entries(functions).map(([name, take]) => [
      name,
      (...argv: never[]) => this.#attempt(name, () => take(...argv)),
    ]);
    return Object.fromEntries(guarded);
  }

  onLink(onLink: LinkService["onLink"]): LinkService["onLink"] {
    return (link) => {
      let listener = NO_OP_LISTENER;
      const take = (): void => {
        listener = this.#listener("a link to us", onLink(link), () => link);
      };
      if (!this.#attempt("a link to us", take)) link.close();
      return listener;
    };
  }

  #transport(inner: Transport): Transport {
    return {
      get connectionCount() {
        return inner.connectionCount;
      },
      isConnectedTo: (address) => inner.isConnectedTo(address),
      listen: (options) => inner.listen(options),
      call: (request, onEnd) => {
        inner.call(request, (outcome) => {
          this.#attempt(`the answer of ${request.address}`, () => onEnd(outcome));
        });
      },
      openLink: (request, listener) => {
        let link: Link | undefined;
        const guarded = this.#listener(`the link to ${request.address}`, listener, () => link);
        link = inner.openLink(request, guarded);
        return link;
      },
      probePort: (address, timeoutMs, onEnd, holdMs) => {
        inner.probePort(
          address,
          timeoutMs,
          (outcome) => {
            this.#attempt(`the port probe at ${address}`, () => onEnd(outcome));
          },
          holdMs,
        );
      },
      close: () => inner.close(),
    };
  }

  /**
   * Wraps a link listener so that its exceptions are caught and logged. If handling a frame throws, the link is closed,
   * and the listener is notified as if the remote side had closed it.
   */
  #listener(what: string, listener: LinkListener, link: () => Link | undefined): LinkListener {
    const onEnd: LinkListener["onEnd"] = (end) =>
      void this.#attempt(what, () => listener.onEnd(end));
    const onDrained = listener.onDrained.bind(listener);
    return {
      onFrame: (frame) => {
        try {
          listener.onFrame(frame);
        } catch (error) {
          this.#onFault(what, error);
          link()?.close();
          onEnd({ type: "closed" });
        }
      },
      onOverdue: () => void this.#attempt(what, () => listener.onOverdue?.()),
      onDrained: () => void this.#attempt(what, onDrained),
      onEnd,
    };
  }

  #attempt(what: string, take: () => void): boolean {
    try {
      take();
      return true;
    } catch (error) {
      this.#onFault(what, error);
      return false;
    }
  }

  #onFault(what: string, error: unknown): void {
    this.faults += 1;
    const stack = thrownStack(error);
    const message = `internal error, please report it: ${what} was dropped`;
    // Use the stack trace as the key by which log messages are grouped, so that one bug counts as one kind of message
    // however many peers trigger it.
    this.#logger.error({ stack }, message, stack);
  }
}

/** A link listener that ignores everything. */
export const NO_OP_LISTENER: LinkListener = {
  onFrame: () => {},
  onDrained: () => {},
  onEnd: () => {},
};
