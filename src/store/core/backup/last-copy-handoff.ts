// Preserves a store's data when a member leaves and no other holder can take its shard copies. The member sends the
// copies to members that have not opened the store, called heirs. An heir announces these copies in the registry, so
// that the store's next holder finds and merges them. The heir's copies are then discarded.
//
// Invariant: an heir counts as having the data only after it has acknowledged the last frame of every copy, and has
// refused no frame.

import { assert } from "../../../base/core/assert.js";
import type { Channel } from "../channels/channel.js";
import { sendCopy } from "../channels/transfer.js";
import type { StoreContext } from "../context/store-context.js";
import type { Copy } from "../copy/copy.js";
import type { Waiter } from "../liveness/silence.js";

const HEIRS = 2;
/**
 * How long a leaving member waits for a recipient of its shard copies to answer, before it tries another member. The
 * unit is the store's timeout for an unresponsive member.
 */
const SILENT_PERIODS = 4;

interface Heir {
  channel: Channel | undefined;
  unconfirmedCopies: number;
}

type Context = Pick<StoreContext, "mesh" | "silence" | "channelTo">;

/**
 * Sends a leaving member's shard copies to members that have not opened the store, when no holder remains to take the
 * copies.
 */
export class LastCopyHandoff implements Waiter {
  /** The recipients that have acknowledged all of the leaving member's copies. */
  readonly completed: string[] = [];
  readonly #context: Context;
  readonly #copies: readonly Copy[];
  readonly #candidates: string[];
  readonly #heirs = new Map<string, Heir>();
  #onEnd: (() => void) | undefined;

  constructor(context: Context, copies: Copy[], candidates: string[], onEnd: () => void) {
    this.#context = context;
    this.#copies = copies;
    this.#candidates = candidates;
    this.#onEnd = onEnd;
    context.silence.add(this);
  }

  get heirCount(): number {
    return this.completed.length;
  }

  /**
   * Whether the leaving member must not serve or move its shards, so that the heirs miss no write. If every recipient
   * has refused, the member resumes, because a recipient that has become a holder needs an ordinary hand-over.
   */
  get pausesHolder(): boolean {
    return this.#onEnd !== undefined || this.heirCount > 0;
  }

  onTick(): Iterable<string> {
    return this.#heirs.keys();
  }

  onRefusal(address: string): void {
    this.#drop(address);
  }

  update(now: number): void {
    const { mesh, silence, channelTo } = this.#context;
    for (const [address, { unconfirmedCopies }] of this.#heirs) {
      if (unconfirmedCopies === 0) this.completed.push(address);
      const isGone =
        silence.isSilent(address, SILENT_PERIODS) || mesh.membership.statusOf(address) !== "live";
      if (unconfirmedCopies === 0 || isGone) this.#drop(address);
    }
    for (const address of this.#candidates.splice(0, HEIRS - this.heirCount - this.#heirs.size)) {
      mesh.links.want(address, now);
      this.#heirs.set(address, { channel: undefined, unconfirmedCopies: Infinity });
    }
    for (const [address, heir] of this.#heirs) {
      const channel = channelTo(address);
      if (channel !== undefined && channel !== heir.channel) this.#send(heir, channel, now);
    }
    if (this.#heirs.size > 0) return silence.scheduleTick(now);
    this.#onEnd?.();
    this.#onEnd = undefined;
  }

  #send(heir: Heir, channel: Channel, now: number): void {
    heir.channel = channel;
    heir.unconfirmedCopies = this.#copies.length;
    const isWanted = (): boolean => this.#heirs.get(channel.address)?.channel === channel;
    const onArrived = (): void => {
      heir.unconfirmedCopies -= 1;
      assert(heir.unconfirmedCopies >= 0, "an heir confirms each copy once");
    };
    for (const copy of this.#copies) {
      const transfer = { copy, summary: () => copy.summary, isWanted, onArrived };
      sendCopy(channel, { kind: "keep", ...transfer }, now);
    }
  }

  #drop(address: string): void {
    if (this.#heirs.delete(address)) this.#context.mesh.links.release(address);
  }
}
