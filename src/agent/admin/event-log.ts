// The latest events of a peer, kept from the start for clients that come later.

import { randomBytes } from "node:crypto";
import {
  type Logger,
  type MemberDetail,
  type Peer,
  type PeerEvent,
  thrownText,
} from "gossip/internal/peer.js";
import { WatchBuffer } from "./watch-buffer.js";

/** An event, with its member as that was then. */
export interface LoggedEvent {
  readonly event: PeerEvent;
  readonly at: number;
  readonly member: MemberDetail | undefined;
}

/** Reads the peer's events, once for all watchers. */
export class EventLog {
  /** Tells the cursors of this service from those of an earlier one. */
  readonly epoch = randomBytes(6).toString("hex");
  readonly changes: WatchBuffer<LoggedEvent>;
  /** Resolves after the last event. */
  readonly ended: Promise<void>;
  onEvent: (event: PeerEvent) => void = () => {};
  readonly #source: ReturnType<Peer["events"]>;

  constructor(peer: Peer, maxEvents: number, logger: Logger) {
    this.changes = new WatchBuffer(this.epoch, maxEvents);
    this.#source = peer.events();
    this.ended = this.#follow(peer, logger);
  }

  /** Watchers end once they have seen all. */
  async close(): Promise<void> {
    await this.#source.return?.();
  }

  async #follow(peer: Peer, logger: Logger): Promise<void> {
    for await (const event of this.#source) {
      try {
        const member = "member" in event ? peer.detail(event.member.address) : undefined;
        this.changes.append({ event, at: "at" in event ? event.at : Date.now(), member });
        this.onEvent(event);
      } catch (error) {
        // That is no reason to tell none after it.
        const reason = thrownText(error);
        logger.error({ type: event.type, reason }, `an event cannot be sent: ${reason}`);
      }
    }
    this.changes.close();
  }
}
