// Runs the batches of an atomic store at its holder.
//
// Invariant: a program runs on one view only while nothing but its own batches has changed the records. So it may keep
// whatever it has derived from them.

import { NO_TERM } from "../copy/floor.js";
import { answerOf, type Effect, unchanged } from "../copy/operations.js";
import { MAX_PENDING_BYTES } from "../copy/recent-writes.js";
import type { Answer, Call } from "../model/store-frames.js";
import { sizeOf } from "../model/store-record.js";
import { type AtomicParts, AtomicView, type Program, type RunBatch } from "./atomic-view.js";

/** A call at its holder. */
interface Received {
  readonly call: Call;
  readonly channel: { readonly address: string };
  readonly endsAtMs: number;
}

/** What is left to do when a batch has run. None of it happens if the batch is rolled back. */
export interface BatchEnding {
  /** Whether the batch need not wait for the earlier ones, because it has read none of their writes. */
  readonly overtakes: boolean;
  /** The answer waits for the revocations up to this one. */
  readonly lastRevocation: number;
  /** Whether the caller may cache what the program has granted. */
  readonly isGranted: boolean;
  /** Called when the backup has the batch's records, and those of all earlier batches. */
  onCommit(): void;
  /** Called just before the answer is sent. */
  onAnswer(): void;
}

interface BatchResult extends Effect {
  readonly ending: BatchEnding;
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
  execute({ call, channel, endsAtMs }: Received, now: number): BatchResult | undefined {
    const { id, operation } = call;
    if (this.#program === undefined) return this.repeat(answerOf(id, "absent"));
    if (this.#running?.paused !== undefined && this.#running.paused.call !== call)
      this.#running = undefined;
    const running = this.#current(this.#program, now);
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
    const { records, overtakes, onCommit, afterCommit } = view.end();
    const bytes = records.reduce((sum, record) => sum + sizeOf(record), value.length);
    pending.bytes += bytes;
    const onAnswer = (): void => {
      // The holder retries the calls that wait once its turn has ended.
      if (pending.bytes > MAX_PENDING_BYTES) view.yieldTurn();
      pending.bytes -= bytes;
      afterCommit();
    };
    const { lastRevocation } = this.#parts.readers;
    const ending = { overtakes, lastRevocation, isGranted: call.wantsGrant, onCommit, onAnswer };
    return { answer: { ...answerOf(id, "done"), value }, records, ending };
  }

  /** Answers a batch without running it. Its first attempt may still wait for revocations. */
  repeat(answer: Answer): BatchResult {
    const { lastRevocation } = this.#parts.readers;
    const ending = {
      overtakes: false,
      lastRevocation,
      isGranted: false,
      onCommit() {},
      onAnswer() {},
    };
    return { ...unchanged(answer), ending };
  }

  get #valid(): Running | undefined {
    const { shard, copy } = this.#parts;
    const running = this.#running;
    return running?.term === shard.term && running.revision === copy.revision ? running : undefined;
  }

  #current(program: Program, now: number): Running {
    if (this.#valid !== undefined) return this.#valid;
    this.#parts.readers.revokeAll(now);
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
