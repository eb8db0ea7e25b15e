// Sends messages to the members that want them. Each member reads one topic without retention, its inbox, so a publisher's
// messages keep their order across channels, and a slow member holds up only its own.

import { GossipError, stopped } from "../../base/core/errors.js";
import type { Peer } from "../../peer/peer.js";
import type { Topic } from "../../topics/topic.js";
import { piecesOf } from "../common/pieces.js";
import type { ChannelDirectory } from "./channel-directory.js";
import { type ChannelMessage, keyOf } from "./channel-messages.js";

/** Many programs do not await `publish`, so messages wait up to this size. */
const MAX_WAITING_BYTES = 512 * 1_048_576;
/** The approximate memory of a waiting message beside its bytes. */
const MESSAGE_OVERHEAD_BYTES = 256;
const JOIN_LOOK_MS = 10;

export class ChannelSender {
  readonly #peer: Peer;
  readonly #directory: ChannelDirectory;
  readonly #inboxes = new Map<string, Topic>();
  /** The sends that wait until this peer knows the subscribers. */
  readonly #held: (() => void)[] = [];
  #hasReadMembers = false;
  #waitingBytes = 0;
  #lastId = 0;

  constructor(peer: Peer, directory: ChannelDirectory) {
    this.#peer = peer;
    this.#directory = directory;
  }

  inboxOf(address: string): Topic {
    const known = this.#inboxes.get(address);
    if (known !== undefined) return known;
    const { runtime, limits } = this.#peer;
    const name = `gossip/pubsub/${keyOf(address)}`;
    const inbox: Topic = runtime.features.topics.open(name, { retain: false });
    if (this.#inboxes.size >= limits.maxMembers) this.#inboxes.clear();
    this.#inboxes.set(address, inbox);
    return inbox;
  }

  /**
   * Resolves with the number of subscriptions at other members, once the message is queued for them.
   *
   * @throws GossipError TOO_MANY_MESSAGES and INVALID_VALUE at once.
   */
  send({ channel, bytes }: ChannelMessage): Promise<number> {
    if (this.#waitingBytes > MAX_WAITING_BYTES) {
      const message = `${MAX_WAITING_BYTES} bytes of messages are waiting: await publish()`;
      throw new GossipError("TOO_MANY_MESSAGES", message);
    }
    const pieces = piecesOf(bytes, ++this.#lastId, this.#peer.limits.maxPayloadBytes);
    const size = MESSAGE_OVERHEAD_BYTES + bytes.length;
    if (this.#held.length === 0 && this.#knowsSubscribers())
      return this.#route(channel, pieces, size);
    if (this.#held.length === 0) this.#releaseLater();
    this.#waitingBytes += size;
    return new Promise((resolve, reject) => {
      this.#held.push(() => {
        this.#waitingBytes -= size;
        if (this.#peer.runtime.isStopping) reject(stopped());
        else resolve(this.#route(channel, pieces, size));
      });
    });
  }

  async #route(channel: string, pieces: readonly Uint8Array[], size: number): Promise<number> {
    const members = new Set<string>();
    let total = 0;
    for (const { counts } of this.#directory.match(channel)) {
      for (const [address, count] of counts) {
        members.add(address);
        total += count;
      }
    }
    const sends: Promise<string>[] = [];
    for (const inbox of [...members].map((address) => this.inboxOf(address))) {
      for (const piece of pieces) sends.push(inbox.send(piece));
    }
    this.#waitingBytes += size * members.size;
    try {
      await Promise.all(sends);
    } finally {
      this.#waitingBytes -= size * members.size;
    }
    return total;
  }

  #knowsSubscribers(): boolean {
    if (this.#hasReadMembers) return true;
    const { mesh, features } = this.#peer.runtime;
    const { core } = features.topics;
    const isKnown = mesh.run((now) => core.queue.knowsSubscribers(now), core);
    this.#hasReadMembers = isKnown && mesh.context.membership.liveMembers().size > 0;
    return isKnown;
  }

  #releaseLater(): void {
    const { environment, runtime } = this.#peer;
    environment.setTimer(() => {
      if (!runtime.isStopping && !this.#knowsSubscribers()) return this.#releaseLater();
      for (const send of this.#held.splice(0)) send();
    }, JOIN_LOOK_MS);
  }
}
