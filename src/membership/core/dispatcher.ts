// Delivers frames and facts to the modules that handle them, in the order of the modules.

import type { Fact } from "./links/facts.js";
import type { Frame } from "./links/frames.js";
import type { LinkState } from "./links/link-table.js";
import type { Module, Outbox } from "./links/module.js";

type FrameHandler = (link: LinkState, frame: Frame, now: number) => void;
type FactHandler = (fact: Fact, now: number) => void;

/** The handlers of all modules, by type. */
export class Dispatcher {
  readonly #outbox: Outbox;
  readonly #frames: ReadonlyMap<string, readonly FrameHandler[]>;
  readonly #facts: ReadonlyMap<string, readonly FactHandler[]>;

  constructor(modules: readonly Module[], outbox: Outbox) {
    this.#outbox = outbox;
    this.#frames = byType(modules.map(({ frames }) => frames));
    this.#facts = byType(modules.map(({ facts }) => facts));
  }

  /** Passes a frame to its handlers. The facts that one handler queues are delivered before the next handler runs. */
  onFrame(link: LinkState, frame: Frame, now: number): void {
    for (const handle of this.#frames.get(frame.type) ?? []) {
      handle(link, frame, now);
      this.drain(now);
    }
  }

  /** Delivers the queued facts, then `fact`, then any facts that the handlers queue in response. */
  onFact(fact: Fact, now: number): void {
    this.drain(now);
    this.#deliver(fact, now);
    this.drain(now);
  }

  /** Delivers the queued facts, including any that the handlers queue in response. */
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
