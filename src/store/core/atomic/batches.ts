// Runs the batches of an atomic store at its holder.
//
// Invariant: a program runs on one view only while nothing but its own batches has changed the records. So it may keep
// whatever it has derived from them.

import { answerOf, type Effect, unchanged } from "../copy/operations.js";
import type { Call } from "../model/store-frames.js";
import { type AtomicParts, AtomicView, type Program, type RunBatch } from "./atomic-view.js";

interface Running {
  readonly view: AtomicView;
  readonly run: RunBatch;
  readonly term: number;
  readonly revision: number;
}

export class Batches {
  readonly #parts: AtomicParts;
  readonly #program: Program | undefined;
  #running: Running | undefined;

  constructor(parts: AtomicParts, program: Program | undefined) {
    this.#parts = parts;
    this.#program = program;
  }

  execute({ id, operation }: Call, from: string, now: number): Effect {
    if (this.#program === undefined) return unchanged(answerOf(id, "absent"));
    const { view, run } = this.#current(this.#program);
    view.begin(operation.name === "run", now);
    const answer = { ...answerOf(id, "done"), value: run(operation.value ?? "", from) };
    const { records, onCommit } = view.end();
    return { answer, records, onCommit };
  }

  #current(program: Program): Running {
    const { term } = this.#parts.shard;
    const { revision } = this.#parts.copy;
    if (this.#running?.term === term && this.#running.revision === revision) return this.#running;
    const view = new AtomicView(this.#parts);
    this.#running = { view, run: program(view), term, revision };
    return this.#running;
  }
}
