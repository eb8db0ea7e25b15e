// The values that one key of a store may have, given its calls in their order and their results.

/** Each write has a value of its own, so a value also stands for its version. Undefined means absent. */
export type KeyValue = number | undefined;

/** What a call does to a key. */
export interface KeyCall {
  readonly text: string;
  /** The value after the call. A read has none. */
  next?(value: KeyValue): KeyValue;
  /** Undefined if any result is right. */
  readonly result?: ((value: KeyValue) => unknown) | undefined;
}

interface State {
  readonly value: KeyValue;
  /** The failed writes that may still take effect. */
  readonly pending: readonly KeyCall[];
}

const TOLD_CALLS = 6;

/** One key. */
export class KeyModel {
  #states: State[] = [{ value: undefined, pending: [] }];
  readonly #past: { readonly states: State[]; readonly untilMs: number; readonly text: string }[] =
    [];

  /** The number of states grows exponentially with this. */
  get pendingCount(): number {
    return Math.max(...this.#states.map(({ pending }) => pending.length));
  }

  /** Returns what is wrong with the result, if anything. */
  onAnswer(call: KeyCall, result: unknown, atMs: number): string | undefined {
    const fitting = this.#states.filter(
      ({ value }) => !call.result || call.result(value) === result,
    );
    this.#note(`${call.text} gave ${result}`, atMs);
    if (fitting.length === 0) {
      const values = new Set(this.#states.map(({ value }) => value ?? "absent"));
      const calls = this.#past.slice(-TOLD_CALLS).map(({ text }) => text);
      return `was ${[...values].join(" or ")} before the last of these calls: ${calls.join("; ")}`;
    }
    this.#become(fitting.map((state) => after(call, state)));
    return undefined;
  }

  /** A write that has failed takes effect at most once, now or later. */
  onFailure(call: KeyCall, atMs: number): void {
    if (call.next === undefined) return;
    this.#note(`${call.text} failed`, atMs);
    this.#become(
      this.#states.map(({ value, pending }) => ({ value, pending: [...pending, call] })),
    );
  }

  /** No failed write is under way any longer. */
  onRest(): void {
    this.#become(this.#states.map(({ value }) => ({ value, pending: [] })));
  }

  /** The writes that were acknowledged since then may be lost. */
  excuseSince(sinceMs: number): void {
    const recent = this.#past.filter(({ untilMs }) => untilMs >= sinceMs);
    this.#become([...this.#states, ...recent.flatMap(({ states }) => states)]);
  }

  #note(text: string, untilMs: number): void {
    this.#past.push({ states: this.#states, untilMs, text: `${text} at ${untilMs.toFixed()} ms` });
  }

  #become(states: readonly State[]): void {
    const reached = new Map<string, State>();
    const reach = (state: State): void => {
      const id = [state.value, ...state.pending.map(({ text }) => text)].join();
      if (reached.has(id)) return;
      reached.set(id, state);
      for (const call of state.pending) reach(after(call, state));
    };
    states.forEach(reach);
    this.#states = [...reached.values()];
  }
}

function after(call: KeyCall, { value, pending }: State): State {
  return {
    value: call.next ? call.next(value) : value,
    pending: pending.filter((each) => each !== call),
  };
}
