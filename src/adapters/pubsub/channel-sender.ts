// Sends messages to the members that want them. Each member reads one topic without retention, its inbox, so a publisher's
// messages keep their order across channels, and a slow member holds up only its own.

import { GossipError, stopped } from "../../base/core/errors.js";
import type { Peer } from "../../peer/peer.js";
import { type ChannelDirectory, inboxOf } from "./channel-directory.js";
import type { ChannelMessage } from "./channel-messages.js";
import { InboxWriter, MESSAGE_OVERHEAD_BYTES } from "./inbox-writer.js";

/** Many programs do not await `publish`, so messages wait up to this size. */
const MAX_WAITING_BYTES = 512 * 1_048_576;
const JOIN_LOOK_MS = 10;

export class ChannelSender {
  readonly #peer: Peer;
  readonly #directory: ChannelDirectory;
  readonly #writer: InboxWriter;
  /** The sends that wait until this peer knows the subscribers. */
  readonly #held: ((inboxes?: readonly string[]) => void)[] = [];
  #hasReadMembers = false;
  #heldBytes = 0;

  constructor(peer: Peer, directory: ChannelDirectory) {
    this.#peer = peer;
    this.#directory = directory;
    this.#writer = new InboxWriter(peer);
    peer.runtime.features.topics.publisher.beforeRelease.add(() => this.#handOver());
  }

  /**
   * Resolves with the number of subscriptions at other members, once the message is queued for them.
   *
   * @throws GossipError TOO_MANY_MESSAGES at once.
   */
  send({ channel, bytes }: ChannelMessage): Promise<number> {
    if (this.#heldBytes + this.#writer.waitingBytes > MAX_WAITING_BYTES) {
      const message = `${MAX_WAITING_BYTES} bytes of messages are waiting: await publish()`;
      throw new GossipError("TOO_MANY_MESSAGES", message);
    }
    const size = MESSAGE_OVERHEAD_BYTES + bytes.length;
    if (this.#held.length === 0 && this.#knowsSubscribers()) return this.#route(channel, bytes);
    if (this.#held.length === 0) this.#releaseLater();
    this.#heldBytes += size;
    return new Promise((resolve, reject) => {
      this.#held.push((inboxes) => {
        this.#heldBytes -= size;
        if (this.#peer.runtime.isStopping) reject(stopped());
        else resolve(this.#route(channel, bytes, inboxes));
      });
    });
  }

  /** A flush or leave waits only for topics. So held messages go to all inboxes, whose readers pick what they want. */
  #handOver(): void {
    const members = this.#peer.runtime.mesh.context.membership.liveMembers();
    if (this.#held.length > 0 && members.size > 0) {
      const inboxes = Array.from(members.keys(), inboxOf);
      for (const send of this.#held.splice(0)) send(inboxes);
    }
    this.#writer.close();
  }

  #route(channel: string, bytes: Uint8Array, allInboxes?: readonly string[]): Promise<number> {
    const audiences = this.#directory.match(channel);
    let inboxes: string[] = [];
    let total = 0;
    for (const { counts } of audiences) {
      for (const [inbox, count] of counts) {
        inboxes.push(inbox);
        total += count;
      }
    }
    if (audiences.length > 1) inboxes = [...new Set(inboxes)];
    return (
      this.#writer.write(allInboxes ?? inboxes, bytes)?.then(() => total) ?? Promise.resolve(total)
    );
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
