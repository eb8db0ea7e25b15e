// The channels of one store: one for each link, and one to this member itself.

import { LinkedQueue } from "../../../base/core/collections/linked-queue.js";
import type { ReadyLink } from "../../../membership/core/links/link-details.js";
import type { ServiceContext } from "../../../mesh/core/service.js";
import type { StoreDirectory } from "../directory/store-directory.js";
import type { Silence } from "../liveness/silence.js";
import type { FrameBody } from "../model/store-frames.js";
import { clockAt } from "../model/store-frames.js";
import type { Timers } from "../model/timers.js";
import { Channel } from "./channel.js";

const BURST_PAUSE_MS = 1;

export interface ChannelsContext {
  readonly mesh: ServiceContext;
  readonly directory: StoreDirectory;
  readonly timers: Timers;
  readonly silence: Silence;
  /** Whether this store's transfers should yield bandwidth to those of another store. */
  givesWay(): boolean;
  onCallerConfirmed(): void;
  onOwnFrame(body: FrameBody, now: number): void;
}

/** Creates the channels, and flushes their batched frames. */
export class Channels {
  readonly own: Channel;
  /** The total bytes sent over all channels to transfer shard copies. */
  pageBytes = 0;
  readonly #context: ChannelsContext;
  readonly #byLinkId = new Map<number, Channel>();
  readonly #due = new LinkedQueue<Channel>();
  readonly #pausing = new Set<Channel>();

  constructor(context: ChannelsContext) {
    this.#context = context;
    this.own = new Channel(context.mesh.membership.address, {
      isOwn: true,
      silence: context.silence,
      hasRoom: () => true,
      givesWay: () => false,
      isHurried: () => false,
      send: context.onOwnFrame,
      onDue: (channel) => this.#due.push(channel),
      onCallerConfirmed: context.onCallerConfirmed,
    });
    context.timers.on("burst", () => this.#endBursts());
  }

  get hasDue(): boolean {
    return this.#due.size > 0;
  }

  /** Returns the channel over the current link to a member, if there is such a link. */
  to(address: string): Channel | undefined {
    if (address === this.own.address) return this.own;
    const link = this.#context.mesh.links.to(address);
    return link && this.over(link);
  }

  over(link: ReadyLink): Channel {
    return this.#byLinkId.get(link.linkId) ?? this.#add(link);
  }

  find(linkId: number): Channel | undefined {
    return this.#byLinkId.get(linkId);
  }

  end(linkId: number): void {
    this.#byLinkId.get(linkId)?.end();
    this.#byLinkId.delete(linkId);
  }

  flush(now: number): void {
    for (let channel = this.#due.shift(); channel !== undefined; channel = this.#due.shift()) {
      channel.flushDue(now);
      if (!channel.isPausing) continue;
      this.#pausing.add(channel);
      this.#context.timers.setIfEarlier("burst", now + BURST_PAUSE_MS);
    }
  }

  #endBursts(): void {
    for (const channel of this.#pausing) channel.endBurst();
    this.#pausing.clear();
  }

  #add({ linkId, address }: ReadyLink): Channel {
    const { mesh, directory, silence, givesWay, onCallerConfirmed } = this.#context;
    const { name } = directory;
    const channel = new Channel(address, {
      isOwn: false,
      silence,
      hasRoom: () => mesh.hasRoom(linkId),
      givesWay,
      isHurried: () => directory.hasLeaver,
      send: (body, now, bytes) => {
        const clockMs = clockAt(now);
        if ("isLast" in body) this.pageBytes += bytes;
        mesh.send(linkId, Object.assign(body, { type: "store", name, clockMs }));
      },
      onDue: (due) => this.#due.push(due),
      onCallerConfirmed,
    });
    this.#byLinkId.set(linkId, channel);
    return channel;
  }
}
