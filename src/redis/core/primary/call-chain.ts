// The latest calls of one agent, which keep the order of a connection that has batches in several calls.
//
// Invariant: a lane runs only if this primary has run the whole lane that it follows. So a new primary skips the
// chained lanes that are in flight, and their agent sends them again.

/** An agent has at most a few calls in flight. A lane that is chained to an older call is skipped. */
const KEPT_CALLS = 32;

export interface RunCall {
  readonly number: number;
  /** The tickets of the lanes that must not be followed. */
  readonly stopped: ReadonlySet<string>;
  /** Whether it was answered without waiting for earlier writes. Only then may a chained lane be answered so too. */
  readonly overtakes: boolean;
}

export class CallChain {
  /** Differs for each start of the agent, which numbers its calls from 1. */
  readonly startId: string;
  readonly #calls: (RunCall | undefined)[] = [];
  #lastNumber = 0;

  constructor(startId: string) {
    this.startId = startId;
  }

  /** Whether a later call has run. After a broken link, a repeated read could otherwise see its connection's next write. */
  isOutdated(number: number): boolean {
    return number < this.#lastNumber;
  }

  mayChain(number: number, ticket: string): boolean {
    const call = this.#calls[number % KEPT_CALLS];
    return number === 0 || (call?.number === number && !call.stopped.has(ticket));
  }

  hasOvertaken(number: number): boolean {
    const call = this.#calls[number % KEPT_CALLS];
    return call?.number === number && call.overtakes;
  }

  add(call: RunCall): void {
    this.#calls[call.number % KEPT_CALLS] = call;
    this.#lastNumber = Math.max(this.#lastNumber, call.number);
  }
}
