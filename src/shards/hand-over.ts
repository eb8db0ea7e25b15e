// Carries the state of a closed shard to its next holder, in pieces. The next holder asks for each piece, so a
// request can be repeated safely.

import * as v from "valibot";
import { GossipError } from "../base/core/errors.js";
import type { StandardSchema } from "../base/values/standard-schema.js";
import type { Parcel } from "./core/shard-slot.js";

/** The name of the request for a piece. */
export const PIECE_REQUEST = "gossip/shard-state";
export const MAX_STATE_BYTES = 64 * 1_024 * 1_024;
/** The parcel's id and its length, as two doubles. The length is -1 without state. */
const HEAD_BYTES = 16;

const WHOLE = v.pipe(v.number(), v.safeInteger(), v.minValue(0));
export const PIECE_SCHEMA: StandardSchema<PieceRequest> = v.object({
  group: v.string(),
  shard: WHOLE,
  claimId: WHOLE,
  offset: WHOLE,
  maxBytes: WHOLE,
});

export interface PieceRequest {
  readonly group: string;
  readonly shard: number;
  readonly claimId: number;
  readonly offset: number;
  readonly maxBytes: number;
}

/** The answer for one piece, in at most `maxBytes`. */
export function pieceOf(
  { id, state }: Parcel,
  offset: number,
  maxBytes: number,
): { bytes: Uint8Array; isLast: boolean } {
  const data = state?.subarray(offset, offset + Math.max(1, maxBytes - HEAD_BYTES)) ?? [];
  const bytes = new Uint8Array(HEAD_BYTES + data.length);
  const head = new DataView(bytes.buffer);
  head.setFloat64(0, id);
  head.setFloat64(8, state?.length ?? -1);
  bytes.set(data, HEAD_BYTES);
  return { bytes, isLast: offset + data.length >= (state?.length ?? 0) };
}

/** Fetches all pieces. Resolves with undefined if the holder refuses, which it does with an empty answer. */
export async function fetchParcel(
  askFrom: (offset: number) => Promise<unknown>,
): Promise<Parcel | undefined> {
  let parcel: Parcel | undefined;
  for (let offset = 0; ; ) {
    const bytes = await askFrom(offset);
    if (bytes === undefined) return undefined;
    const { id, length, data } = readPiece(bytes);
    if (length < 0) return { id, state: undefined };
    if (offset === 0) parcel = { id, state: new Uint8Array(length) };
    if (parcel?.id !== id) {
      // The holder has reopened and closed the shard between two pieces.
      offset = 0;
      continue;
    }
    parcel.state?.set(data, offset);
    offset += data.length;
    if (offset >= length) return parcel;
  }
}

function readPiece(answer: unknown): { id: number; length: number; data: Uint8Array } {
  if (ArrayBuffer.isView(answer) && answer.byteLength >= HEAD_BYTES) {
    const { buffer, byteOffset, byteLength } = answer;
    const head = new DataView(buffer, byteOffset);
    const [id, length] = [head.getFloat64(0), head.getFloat64(8)];
    const data = new Uint8Array(buffer, byteOffset + HEAD_BYTES, byteLength - HEAD_BYTES);
    if (Number.isFinite(id) && length <= MAX_STATE_BYTES) return { id, length, data };
  }
  throw new GossipError("INVALID_VALUE", "a piece of a shard's state is malformed");
}
