// Bounds the calls that a holder has taken and not answered.
//
// Invariant: a call of a member that keeps to its window is never refused.

import { assert } from "../../../base/core/assert.js";
import type { Channel } from "../cluster/channel.js";
import type { MemoryGuard } from "../memory/memory-guard.js";
import { sizeOf } from "../model/store-record.js";
import type { Job } from "./job-queue.js";

const MAX_BYTES = 128 * 1_024 * 1_024;
/** Each link may have this much beyond that. Callers keep within a much smaller window. */
const LINK_BYTES = 32 * 1_024 * 1_024;

/** The size of the calls at one holder. */
export class Backlog {
  bytes = 0;
  readonly #guard: MemoryGuard;
  readonly #linkBytes = new WeakMap<Channel, number>();

  constructor(guard: MemoryGuard) {
    this.#guard = guard;
  }

  hasRoomFor(channel: Channel): boolean {
    if (this.bytes <= MAX_BYTES && !this.#guard.isHeapShort) return true;
    return (this.#linkBytes.get(channel) ?? 0) <= LINK_BYTES;
  }

  add({ call, channel }: Job): void {
    const bytes = sizeOf(call.operation);
    this.#count(channel, bytes);
    this.#guard.onGrown(bytes);
  }

  remove({ call, channel }: Job): void {
    this.#count(channel, -sizeOf(call.operation));
  }

  #count(channel: Channel, bytes: number): void {
    const linkBytes = (this.#linkBytes.get(channel) ?? 0) + bytes;
    assert(linkBytes >= 0, "each call ends once");
    this.#linkBytes.set(channel, linkBytes);
    this.bytes += bytes;
  }
}
