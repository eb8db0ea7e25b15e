// Limits the total memory that request bodies use across all callers.

import { Code, ConnectError } from "@connectrpc/connect";
import type { UniversalServerRequest, UniversalServerResponse } from "@connectrpc/connect/protocol";

/** Counts the bytes received for requests that are not answered yet. */
export class RequestBodies {
  readonly #maxBytes: number;
  readonly #maxBytesOfOne: number;
  #bytes = 0;

  constructor(maxBytes: number, maxBytesOfOne = maxBytes) {
    this.#maxBytes = maxBytes;
    this.#maxBytesOfOne = maxBytesOfOne;
  }

  /** Runs `answer`. The call's request body counts against the memory limit until `answer` settles. */
  async during(
    call: UniversalServerRequest,
    answer: (call: UniversalServerRequest) => Promise<UniversalServerResponse>,
  ): Promise<UniversalServerResponse> {
    const held = { bytes: 0 };
    try {
      const body = isStreamedBody(call.body) ? this.#each(call.body, held) : call.body;
      return await answer({ ...call, body });
    } finally {
      this.#bytes -= held.bytes;
      held.bytes = Number.NaN;
    }
  }

  async *#each(body: AsyncIterable<Uint8Array>, held: { bytes: number }) {
    for await (const piece of body) {
      // `held.bytes` is NaN once the call has started its response. Request bytes that arrive after that, as in a
      // streaming call, are not retained, so they do not count against the memory limit.
      if (!Number.isNaN(held.bytes)) {
        held.bytes += piece.byteLength;
        this.#bytes += piece.byteLength;
      }
      if (this.#bytes > this.#maxBytes) throw tooMany(this.#maxBytes);
      if (held.bytes > this.#maxBytesOfOne) {
        const message = `the request has more than ${this.#maxBytesOfOne} bytes, which is too many for a read`;
        throw new ConnectError(message, Code.ResourceExhausted);
      }
      yield piece;
    }
  }
}

export function isStreamedBody(
  body: UniversalServerRequest["body"],
): body is AsyncIterable<Uint8Array> {
  return typeof body === "object" && body !== null && Symbol.asyncIterator in body;
}

function tooMany(maxBytes: number): ConnectError {
  const message = `pending requests exceed ${maxBytes} bytes in total (limits.maxBodyBytes): try again`;
  return new ConnectError(message, Code.ResourceExhausted);
}
