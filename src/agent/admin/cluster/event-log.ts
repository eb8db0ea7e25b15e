// Records a peer's recent events from startup on, for clients that connect later.

import { randomBytes } from "node:crypto";
import type { Availability } from "gossip";
import {
  type Logger,
  type MemberDetail,
  type Peer,
  type PeerEvent,
  thrownText,
} from "gossip/internal/peer.js";
import { WatchBuffer } from "../common/watch-buffer.js";

/** Records that a store has completed a failover, a hand-over or a recovery. */
interface StoreEvent {
  readonly type: "store-moved";
  readonly kind: string;
  readonly message: string;
}

/** An event, with the state of its member at that time. */
export interface LoggedEvent {
  readonly event: PeerEvent | StoreEvent;
  readonly at: number;
  readonly member: MemberDetail | undefined;
  /** Whether the member takes work after this event, and if not, why. Set only if the event changed that state. */
  readonly change?: WorkState | undefined;
}

/** Whether a member takes work, and if not, why. */
interface WorkState {
  readonly state: string;
  readonly reason: string;
}

const SERVING: WorkState = { state: "serving", reason: "" };

function workStateOf({ phase, health, reason = "" }: Availability): WorkState {
  if (health === "not-serving") return { state: health, reason };
  if (phase === "cordoned") return { state: phase, reason };
  return health === "degraded"
    ? { state: health, reason: "most of its callers find it failing" }
    : SERVING;
}

/** Subscribes to the peer's events, and buffers them for all admin clients. */
export class EventLog {
  /**
   * A random ID of this instance of the admin service. Each cursor contains it, so that a cursor from an earlier
   * instance, for example from before a restart, can be recognised.
   */
  readonly epoch = randomBytes(6).toString("hex");
  readonly changes: WatchBuffer<LoggedEvent>;
  /** Resolves when the peer's event stream has ended and its last event has been recorded. */
  readonly ended: Promise<void>;
  onEvent: (event: PeerEvent) => void = () => {};
  readonly #source: ReturnType<Peer["events"]>;
  /** For each live member's address, whether the member takes work, and if not, why. */
  readonly #states = new Map<string, WorkState>();

  constructor(peer: Peer, maxEvents: number, logger: Logger) {
    this.changes = new WatchBuffer(this.epoch, maxEvents);
    this.#source = peer.events();
    for (const [address, member] of peer.members()) this.#states.set(address, workStateOf(member));
    this.ended = this.#follow(peer, logger);
  }

  /** Stops recording events. Open streams end after their clients have read the remaining events. */
  async close(): Promise<void> {
    await this.#source.return?.();
  }

  #changeBy(event: PeerEvent): WorkState | undefined {
    if (event.type === "member-failed" || event.type === "member-left")
      this.#states.delete(event.member.address);
    if (event.type !== "member-joined" && event.type !== "member-updated") return undefined;
    const { address } = event.member;
    const [before, after] = [this.#states.get(address) ?? SERVING, workStateOf(event.member)];
    this.#states.set(address, after);
    return before.state === after.state && before.reason === after.reason ? undefined : after;
  }

  async #follow(peer: Peer, logger: Logger): Promise<void> {
    const stopListening = peer.runtime.features.stores.table.moves.listen(({ kind, message }) => {
      const event = { type: "store-moved", kind, message } as const;
      this.changes.append({ event, at: Date.now(), member: undefined });
    });
    for await (const event of this.#source) {
      try {
        const member = "member" in event ? peer.detail(event.member.address) : undefined;
        this.changes.append({
          event,
          at: "at" in event ? event.at : Date.now(),
          member,
          change: this.#changeBy(event),
        });
        this.onEvent(event);
      } catch (error) {
        // An event that cannot be recorded must not stop later events from being recorded.
        const reason = thrownText(error);
        logger.error({ type: event.type, reason }, `an event cannot be sent: ${reason}`);
      }
    }
    stopListening();
    this.changes.close();
  }
}
