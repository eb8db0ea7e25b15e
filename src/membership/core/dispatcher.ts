// Delivers received frames and internal events (called facts) to the membership modules that handle them, in the order
// in which the modules are listed.

import type { Fact } from "./links/facts.js";
import type { Frame } from "./links/frames.js";
import type { LinkState } from "./links/link-table.js";
import type { Module, Outbox } from "./links/module.js";

type FrameHandler = (link: LinkState, frame: Frame, now: number) => void;
type FactHandler = (fact: Fact, now: number) => void;

/**
 * Routes each frame and each internal event (a `Fact`) to the handlers that the modules have registered for its type.
 */
export class Dispatcher {
  readonly #outbox: Outbox;
  readonly #frames: ReadonlyMap<string, readonly FrameHandler[]>;
  readonly #facts: ReadonlyMap<string, readonly FactHandler[]>;

  constructor(modules: readonly Module[], outbox: Outbox) {
    this.#outbox = outbox;
    this.#frames = byType(modules.map(({ frames }) => frames));
    this.#facts = byType(modules.map(({ facts }) => facts));
  }

  /**
   * Passes a frame to its handlers. The internal events (facts) that one handler queues are delivered before the next
   * handler runs.
   */
  onFrame(link: LinkState, frame: Frame, now: number): void {
    for (const handle of this.#frames.get(frame.type) ?? []) {
      handle(link, frame, now);
      this.drain(now);
    }
  }

  /**
   * Delivers an internal event, `fact`, to its handlers. Events that were already queued are delivered before it, and
   * events that the handlers queue in response are delivered after it.
   */
  onFact(fact: Fact, now: number): void {
    this.drain(now);
    this.#deliver(fact, now);
    this.drain(now);
  }

  /**
   * Delivers the queued internal events (facts) to their handlers, including any events that the handlers queue in
   * response.
   */
  drain(now: number): void {
    const { facts } = this.#outbox;
    while (facts.size > 0) this.#deliver(facts.shift() as Fact, now);
  }

  #deliver(fact: Fact, now: number): void {
    for (const handle of this.#facts.get(fact.type) ?? []) handle(fact, now);
  }
}

function byType<Handler>(tables: readonly (object | undefined)[]): Map<string, Handler[]> {
  const handlers = new Map<string, Handler[]>();
  for (const [type, handler] of tables.flatMap((table) => Object.entries(table ?? {}))) {
    handlers.set(type, (handlers.get(type) ?? []).concat(handler));
  }
  return handlers;
}
