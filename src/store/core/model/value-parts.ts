// Splits the request or the answer of a batch into parts that fit into frames.

import { type Answer, type Call, MAX_VALUE_BYTES } from "./store-frames.js";

/** A caller reserves this many ids for a batch, because each part of the answer needs a receipt with its own id. */
export const MAX_PARTS = 128;

export function hasParts(value: string | undefined): boolean {
  return value !== undefined && value.length > MAX_VALUE_BYTES + 1;
}

function piecesOf(value = ""): string[] {
  const pieces: string[] = [];
  for (let at = 0; at < value.length; at += MAX_VALUE_BYTES)
    pieces.push(value.slice(at, at + MAX_VALUE_BYTES));
  return pieces;
}

/** Returns calls of the operation `part`, and then the call itself. Its `ifVersion` is the number of parts before it. */
export function partsOfCall(call: Call): Call[] {
  const pieces = piecesOf(call.operation.value);
  return pieces.map((value, index) => {
    const isLast = index === pieces.length - 1;
    const change = isLast ? { ifVersion: index } : ({ name: "part" } as const);
    return { ...call, operation: { ...call.operation, ...change, value } };
  });
}

/** Returns answers with the outcome `part`, and then the answer itself. */
export function partsOfAnswer(answer: Answer): Answer[] {
  const pieces = piecesOf(answer.value);
  return pieces.map((value, index) => {
    return { ...answer, outcome: index === pieces.length - 1 ? answer.outcome : "part", value };
  });
}
