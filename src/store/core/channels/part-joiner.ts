// Joins what arrives on one link in several frames: a batch's request, its answer, or its writes.
//
// Invariant: nothing is passed on before it is whole, so the end of a link drops an unfinished batch entirely.

import type { Answer, Call, FrameBody, WritesFrame } from "../model/store-frames.js";
import { sizeOf } from "../model/store-record.js";
import { MAX_PARTS } from "../model/value-parts.js";

/** Only a faulty holder would send a larger batch of writes. */
const MAX_WRITES_BYTES = 2 ** 31;

/** The parts of one value that have arrived. */
class Parts {
  #id = 0;
  #pieces: string[] = [];

  get count(): number {
    return this.#pieces.length;
  }

  add(id: number, piece = ""): void {
    if (id !== this.#id || this.count === MAX_PARTS) this.#pieces = [];
    this.#id = id;
    this.#pieces.push(piece);
  }

  take(id: number): string[] {
    const pieces = id === this.#id ? this.#pieces : [];
    this.#pieces = [];
    return pieces;
  }
}

export class PartJoiner {
  readonly #call = new Parts();
  readonly #answer = new Parts();
  #writes: WritesFrame[] = [];
  #writesBytes = 0;

  get isOverloaded(): boolean {
    return this.#writesBytes > MAX_WRITES_BYTES;
  }

  /** Returns the frame without its unfinished items, and with the items that it completes. */
  join(frame: FrameBody): FrameBody {
    if (frame.kind === "writes") return this.#joinWrites(frame);
    if (frame.kind === "calls" && frame.calls.some(({ operation }) => isPiece(operation)))
      return { ...frame, calls: frame.calls.flatMap((call) => this.#joinCall(call)) };
    if (frame.kind !== "answers") return frame;
    if (this.#answer.count === 0 && frame.answers.every(({ outcome }) => outcome !== "part"))
      return frame;
    return { ...frame, answers: frame.answers.flatMap((answer) => this.#joinAnswer(answer)) };
  }

  #joinCall(call: Call): Call[] {
    const { id, operation } = call;
    if (!isPiece(operation)) return [call];
    this.#call.add(id, operation.value);
    if (operation.name === "part") return [];
    const pieces = this.#call.take(id);
    // Drop a call with missing parts. Parts go missing if the call timed out while some of its frames were unsent.
    if (pieces.length - 1 !== operation.ifVersion) return [];
    return [{ ...call, operation: { ...operation, value: pieces.join("") } }];
  }

  #joinAnswer(answer: Answer): Answer[] {
    if (answer.outcome !== "part" && this.#answer.count === 0) return [answer];
    this.#answer.add(answer.id, answer.value);
    if (answer.outcome === "part") return [];
    return [{ ...answer, value: this.#answer.take(answer.id).join("") }];
  }

  #joinWrites(frame: WritesFrame): WritesFrame {
    if (frame.continues !== true && this.#writes.length === 0) return frame;
    const frames = this.#writes;
    frames.push(frame);
    if (frame.continues === true) {
      for (const record of frame.records) this.#writesBytes += sizeOf(record);
      for (const { answer } of frame.receipts) this.#writesBytes += answer.value?.length ?? 0;
      return { kind: "writes", records: [], receipts: [], continues: true };
    }
    this.#writes = [];
    this.#writesBytes = 0;
    const records = frames.flatMap((each) => each.records);
    return { kind: "writes", records, receipts: frames.flatMap((each) => each.receipts) };
  }
}

function isPiece({ name, ifVersion }: Call["operation"]): boolean {
  return name === "part" || (ifVersion !== undefined && (name === "run" || name === "query"));
}
