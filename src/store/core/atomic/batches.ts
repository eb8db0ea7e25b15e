// Runs the batches of an atomic store at its holder.
//
// Invariant: a program runs on one view only while nothing but its own batches has changed the records. So it may keep
// whatever it has derived from them.

import { NO_TERM } from "../copy/floor.js";
import { answerOf, type Effect, unchanged } from "../copy/operations.js";
import { MAX_PENDING_BYTES } from "../copy/recent-writes.js";
import type { Call } from "../model/store-frames.js";
import { sizeOf } from "../model/store-record.js";
import { type AtomicParts, AtomicView, type Program, type RunBatch } from "./atomic-view.js";

/** A call at its holder. */
interface Received {
  readonly call: Call;
  readonly channel: { readonly address: string };
  readonly endsAtMs: number;
}

interface Running {
  readonly view: AtomicView;
  readonly run: RunBatch;
  readonly term: number;
  readonly revision: number;
  paused: { readonly call: Call; readonly steps: ReturnType<RunBatch> } | undefined;
}

export class Batches {
  readonly #parts: AtomicParts;
  readonly #program: Program | undefined;
  #running: Running | undefined;
  /** The records and answers of this term that await the backup. */
  #pending = { term: NO_TERM, bytes: 0 };

  constructor(parts: AtomicParts, program: Program | undefined) {
    this.#parts = parts;
    this.#program = program;
  }

  isPaused(call: Call): boolean {
    return this.#valid?.paused?.call === call;
  }

  /**
   * Runs a batch. Returns undefined if the batch must wait or has paused: passing the same call again resumes it. If
   * another call is executed first, the paused batch starts from the beginning.
   */
  execute({ call, channel, endsAtMs }: Received, now: number): Effect | undefined {
    const { id, operation } = call;
    if (this.#program === undefined) return unchanged(answerOf(id, "absent"));
    if (this.#running?.paused !== undefined && this.#running.paused.call !== call)
      this.#running = undefined;
    const running = this.#current(this.#program);
    const { view, run, paused, term } = running;
    if (this.#pending.term !== term) this.#pending = { term, bytes: 0 };
    const pending = this.#pending;
    if (paused === undefined && pending.bytes > MAX_PENDING_BYTES) return undefined;
    view.begin(operation.name === "run", now);
    const ageMs = call.ageMs + now - (endsAtMs - call.timeoutMs);
    const steps = paused?.steps ?? run(operation.value ?? "", channel.address, ageMs);
    const { done, value } = steps.next();
    running.paused = done ? undefined : { call, steps };
    if (!done) return void view.yieldTurn();
    if (paused !== undefined) view.renewStamps();
    const { records, onCommit: afterCommit } = view.end();
    const bytes = records.reduce((sum, record) => sum + sizeOf(record), value.length);
    pending.bytes += bytes;
    const onCommit = (): void => {
      // The holder retries the calls that wait once its turn has ended.
      if (pending.bytes > MAX_PENDING_BYTES) view.yieldTurn();
      pending.bytes -= bytes;
      afterCommit();
    };
    return { answer: { ...answerOf(id, "done"), value }, records, onCommit };
  }

  get #valid(): Running | undefined {
    const { shard, copy } = this.#parts;
    const running = this.#running;
    return running?.term === shard.term && running.revision === copy.revision ? running : undefined;
  }

  #current(program: Program): Running {
    if (this.#valid !== undefined) return this.#valid;
    const { term } = this.#parts.shard;
    const { revision } = this.#parts.copy;
    const view = new AtomicView(this.#parts);
    this.#running = {
      view,
      run: program(view),
      term,
      revision,
      paused: undefined,
    };
    return this.#running;
  }
}
