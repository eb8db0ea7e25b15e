// Records the calls to one key of a store, and checks that they are linearizable. It allows for the data losses that
// docs/start/guarantees.md permits, such as after a power cut.

import type { KeyOperation, KeyValue, Outcome } from "./key-model.js";
import { type Call, findDeadEnd } from "./linearizability.js";

const REPORTED_CALLS = 6;
/**
 * The tolerances for a key's expiry time. A key may expire slightly early, because clocks count whole milliseconds. It
 * may expire late, because the time that its record spends in transit is added to its lifetime.
 */
const EXPIRY = { earlyMs: 5, lateMs: 5_000 };

interface State {
  readonly value?: KeyValue;
  /** The key expires at an unknown moment between `fromMs` and `untilMs`. */
  readonly expiry?: { readonly fromMs: number; readonly untilMs: number } | undefined;
  /**
   * Set after a data loss that the store's guarantees permit. The checker then accepts any result, until a write
   * determines the key's value again.
   */
  readonly isDoubtful?: boolean;
  /** The key's state as last synced to disk. A power cut reverts the key to this state. */
  readonly synced?: State | undefined;
}

/**
 * How a store call ended. A `failed` call may still take effect later, and a `refused` call has no effect. Otherwise
 * the call returned `result`. If `isStale` is set, the call takes effect, but the checker accepts any result for it.
 */
export type Ending =
  "failed" | "refused" | { readonly result: unknown; readonly isStale?: boolean };

interface KeyEvent extends Call<State> {
  end: number;
  isOptional: boolean;
  caller?: unknown;
  text: string;
  readonly startMs: number;
  endMs: number;
}

/** The history of calls to one key. The key is initially absent. */
export class KeyHistory {
  readonly #now: () => number;
  readonly #events = new Set<KeyEvent>();
  #failed: KeyEvent[] = [];
  /** A logical clock that orders the events, even within one instant of virtual time. */
  #tick = 0;
  #lossTick = -1;

  constructor(now: () => number) {
    this.#now = now;
  }

  /**
   * The number of failed calls that may still take effect. The time for the linearizability search may grow
   * exponentially with this number.
   */
  get failedCount(): number {
    return this.#failed.length;
  }

  /** Records the start of a call. Call the returned function to record its end. */
  begin(caller: string, operation: KeyOperation): (ending: Ending) => void {
    let answer: Exclude<Ending, string> | undefined;
    const event: KeyEvent = {
      text: `${operation.text} from ${caller}`,
      kind: operation.text,
      caller: operation.isCompound ? undefined : caller,
      start: this.#nextTick(),
      end: Infinity,
      startMs: this.#now(),
      endMs: Infinity,
      isOptional: true,
      step(state) {
        const isExact = answer !== undefined && !answer.isStale;
        if (state.isDoubtful)
          return [
            isExact && operation.leaves ? { value: operation.leaves(answer?.result) } : state,
          ];
        return statesDuring(event, state).flatMap((found) =>
          operation
            .outcomes(found.value)
            .filter(({ result }) => !isExact || result === answer?.result)
            .map((outcome) => stateAfter(event, found, outcome)),
        );
      },
    };
    this.#events.add(event);
    return (ending) => {
      if (ending === "refused") return void this.#events.delete(event);
      if (ending === "failed") return void this.#failed.push(event);
      answer = ending;
      event.text += ` gave ${ending.result}${ending.isStale ? " (may be stale)" : ""}`;
      event.isOptional = false;
      event.end = this.#nextTick();
      event.endMs = this.#now();
    };
  }

  /** Records that the cluster is idle, so the calls that have failed so far cannot take effect after this point. */
  onRest(): void {
    const end = this.#nextTick();
    for (const event of this.#failed) event.end = end;
    this.#failed = [];
  }

  /**
   * Records a data loss that the store's guarantees permit. Earlier writes may then be lost, and overwritten values may
   * reappear.
   */
  onLoss(): void {
    if (this.#lossTick === this.#tick) return;
    this.#addIncident("an excused loss", this.#nextTick(), () => ({ isDoubtful: true }));
    this.#lossTick = this.#tick;
  }

  /** Records a power cut: the key may revert to any state that it has had since `sinceMs`. */
  onPowerCut(sinceMs: number): void {
    const ends = [...this.#events].filter(({ endMs }) => endMs < sinceMs).map(({ end }) => end);
    const start = Math.max(0, ...ends) + 0.5;
    this.#addIncident("the last sync", start, (state) => ({ ...state, synced: state }));
    this.#addIncident("a power cut", this.#nextTick(), (state) => state.synced ?? state);
  }

  /**
   * Returns undefined if the history is linearizable. If no order of the calls explains their results, returns a report
   * with the calls at which the search got stuck.
   */
  violation(): string | undefined {
    const deadEnd = findDeadEnd<State, KeyEvent>({}, [...this.#events]);
    if (deadEnd === undefined) return undefined;
    return [
      "is not linearizable. The longest order ends with:",
      ...deadEnd.order.slice(-REPORTED_CALLS).map(lineOf),
      "and none of these leads further:",
      ...deadEnd.stuck.map(lineOf),
    ].join("\n");
  }

  #addIncident(text: string, start: number, change: (state: State) => State): void {
    const times = { start, end: this.#nextTick(), startMs: this.#now(), endMs: this.#now() };
    this.#events.add({ ...times, text, isOptional: false, step: (state) => [change(state)] });
  }

  #nextTick(): number {
    this.#tick += 1;
    return this.#tick;
  }
}

/**
 * Returns the states in which a call may find the key. There can be two, because the key may or may not have expired by
 * then.
 */
function statesDuring({ startMs, endMs }: KeyEvent, state: State): State[] {
  const { expiry, synced } = state;
  if (expiry === undefined || endMs < expiry.fromMs) return [state];
  return startMs > expiry.untilMs ? [{ synced }] : [{ synced }, state];
}

function stateAfter(call: KeyEvent, { expiry, synced }: State, { value, ttlMs }: Outcome): State {
  if (value === undefined || ttlMs === Infinity) return { value, synced };
  if (ttlMs === undefined) return { value, expiry, synced };
  const fromMs = call.startMs + ttlMs - EXPIRY.earlyMs;
  return { value, expiry: { fromMs, untilMs: call.endMs + ttlMs + EXPIRY.lateMs }, synced };
}

function lineOf({ text, startMs, endMs, isOptional }: KeyEvent): string {
  if (isOptional) return `  from ${startMs.toFixed(1)} ms: ${text} has an unknown outcome`;
  return `  ${startMs.toFixed(1)} to ${endMs.toFixed(1)} ms: ${text}`;
}
