// Transfers the state of a closed shard to its next holder, in pieces. The next holder pulls each piece by its offset,
// so a request can safely be retried. All fetches from one member share a flow-control window.

import * as v from "valibot";
import { GossipError } from "../base/core/errors.js";
import type { StandardSchema } from "../base/values/standard-schema.js";
import { TransferWindow } from "../mesh/core/transfer-window.js";
import type { Requests } from "../requests/requests.js";
import type { Parcel } from "./core/shard-slot.js";

/** The name of the built-in request with which the next holder fetches one chunk (a piece) of a shard's state. */
export const PIECE_REQUEST = "gossip/shard-state";
export const MAX_STATE_BYTES = 64 * 1_024 * 1_024;
/**
 * The size of the header of each transferred chunk of a shard's state. It has two doubles: the id of the serialised
 * state, and its total length. The length is -1 if there is no state.
 */
const HEAD_BYTES = 16;
const WINDOW_BYTES = 1_024 * 1_024;
/**
 * The maximum size of one transferred chunk of a shard's state.
 */
const PIECE_BYTES = 250_000;
const MIN_FIRST_PIECE_BYTES = 4_096;
const MAX_FIRST_PIECE_BYTES = 65_000;
/**
 * The timeout for fetching one chunk of a shard's state. It is long enough to transfer `WINDOW_BYTES` over a slow
 * connection.
 */
const PIECE_TIMEOUT_MS = 30_000;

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

/**
 * Encodes the chunk of a shard's serialised state that starts at `offset`, in at most `maxBytes` including the header.
 */
export function pieceOf(
  { id, state }: Parcel,
  offset: number,
  maxBytes: number,
): { bytes: Uint8Array; isLast: boolean } {
  const size = Math.min(PIECE_BYTES, Math.max(1, maxBytes - HEAD_BYTES));
  const data = state?.subarray(offset, offset + size) ?? [];
  const bytes = Buffer.allocUnsafeSlow(HEAD_BYTES + data.length);
  const head = new DataView(bytes.buffer);
  head.setFloat64(0, id);
  head.setFloat64(8, state?.length ?? -1);
  bytes.set(data, HEAD_BYTES);
  return { bytes, isLast: offset + data.length >= (state?.length ?? 0) };
}

/** The flow-control state that all fetches of shard state from one member share. */
interface Source {
  readonly window: TransferWindow;
  /**
   * The size to request for the first chunk of a shard's state. It is the size of the last state that was fetched,
   * clamped to a range. Each first chunk takes that much of the flow-control window, so many small shards can move
   * concurrently, but only a few large ones. That matters because a shard is paused while it moves.
   */
  firstPieceBytes: number;
  fetchCount: number;
}

/**
 * The flow-control state of the running fetches, keyed by the fetching peer's `Requests` object, and then by the
 * address of the holder that sends the state.
 */
const SOURCES = new WeakMap<Requests, Map<string, Source>>();

/**
 * Fetches a shard's whole state from its holder, chunk by chunk. Resolves with undefined if the holder refuses, which
 * it signals with an empty answer.
 */
export async function fetchParcel(
  requests: Requests,
  from: string,
  claim: Omit<PieceRequest, "offset" | "maxBytes">,
  signal: AbortSignal,
): Promise<Parcel | undefined> {
  const sources = SOURCES.getOrInsertComputed(requests, () => new Map());
  const source = sources.getOrInsertComputed(from, () => ({
    window: new TransferWindow(WINDOW_BYTES),
    firstPieceBytes: MAX_FIRST_PIECE_BYTES,
    fetchCount: 0,
  }));
  const ask = async (offset: number, bytes: number): Promise<unknown> => {
    const request: PieceRequest = { ...claim, offset, maxBytes: HEAD_BYTES + bytes };
    const options = { signal, timeoutMs: PIECE_TIMEOUT_MS };
    return await requests.request(from, requests.prepare(PIECE_REQUEST, request, options));
  };
  source.fetchCount += 1;
  try {
    return await new Promise((resolve, reject) => fetchPieces(source, ask, resolve, reject));
  } finally {
    source.fetchCount -= 1;
    if (source.fetchCount === 0) sources.delete(from);
  }
}

function fetchPieces(
  source: Source,
  ask: (offset: number, bytes: number) => Promise<unknown>,
  resolve: (parcel: Parcel | undefined) => void,
  reject: (error: unknown) => void,
): void {
  const { window } = source;
  let parcel: Parcel | undefined;
  let missingBytes = 0;
  let isOver = false;
  const start = (offset: number, bytes: number): number => {
    if (isOver) return 0;
    void ask(offset, bytes)
      .then((answer) => onAnswer(answer, offset, offset + bytes))
      .catch((error: unknown) => {
        isOver = true;
        reject(error);
      })
      .then(() => {
        window.release(bytes);
        window.startWaiting();
      });
    return bytes;
  };
  const onAnswer = (answer: unknown, offset: number, askedEnd: number): void => {
    isOver ||= answer === undefined;
    if (isOver) return resolve(undefined);
    const { id, length, data } = readPiece(answer);
    const end = parcel === undefined ? length : askedEnd;
    if (parcel === undefined) {
      parcel = { id, state: length < 0 ? undefined : new Uint8Array(length) };
      missingBytes = length;
      source.firstPieceBytes = Math.min(
        MAX_FIRST_PIECE_BYTES,
        Math.max(MIN_FIRST_PIECE_BYTES, length),
      );
    }
    if (parcel.id !== id) throw new Error("the holder has reopened the shard between two pieces");
    parcel.state?.set(data, offset);
    missingBytes -= data.length;
    if (missingBytes <= 0) return resolve(parcel);
    // After the first chunk, this loop requests the rest of the state. After a later chunk, it requests more only if
    // the holder sent fewer bytes than were requested.
    for (let at = offset + data.length; at < end; at += PIECE_BYTES) {
      window.proceed(() => start(at, Math.min(PIECE_BYTES, end - at)));
    }
  };
  window.begin(() => start(0, source.firstPieceBytes));
  window.startWaiting();
}

function readPiece(answer: unknown): { id: number; length: number; data: Uint8Array } {
  if (ArrayBuffer.isView(answer) && answer.byteLength >= HEAD_BYTES) {
    const { buffer, byteOffset, byteLength } = answer;
    const head = new DataView(buffer, byteOffset);
    const [id, length] = [head.getFloat64(0), head.getFloat64(8)];
    const data = new Uint8Array(buffer, byteOffset + HEAD_BYTES, byteLength - HEAD_BYTES);
    const isStuck = length > 0 && data.length === 0;
    if (Number.isFinite(id) && length <= MAX_STATE_BYTES && !isStuck) return { id, length, data };
  }
  throw new GossipError("INVALID_VALUE", "a piece of a shard's state is malformed");
}
