// A chat server in each process of a random run: rooms without retention, and a retained history. It reports where
// a subscriber was not given what topics promise.

import { GossipError } from "../../base/core/errors.js";
import { type Random, randomIndex } from "../../base/core/random.js";
import type { Subscription } from "../../topics/subscription.js";
import { SubscriberAccount } from "../checkers/subscribers.js";
import type { Violate } from "../checkers/violation.js";
import type { SimPeer } from "../world/sim-peer.js";
import type { Simulator } from "../world/simulator.js";

const ROOMS = ["room.a", "room.b"] as const;
const HISTORY = "history";
const RETAIN = { messages: 3, forMs: 600_000 };
const MOST_AT_ONCE = 12;
/** Longer than peers keep messages for repairs, so that only the retention is left. */
const EXPIRY_MS = 11_000;
const WAIT = { timeoutMs: 3_000 };

/** The dependencies of {@link ChatRooms}. */
export interface ChatContext {
  readonly sim: Simulator;
  readonly random: Random;
  readonly violate: Violate;
}

/** The chat servers of all processes. */
export class ChatRooms {
  readonly #context: ChatContext;
  /** By process and room: what its subscriber was given. */
  readonly #accounts = new Map<SimPeer, ReadonlyMap<string, SubscriberAccount>>();

  constructor(context: ChatContext) {
    this.#context = context;
  }

  /** A process reads one room, or all by a pattern. */
  onStart(process: SimPeer): void {
    const room = ROOMS[randomIndex(ROOMS.length + 1, this.#context.random)];
    const accounts = new Map(
      (room === undefined ? ROOMS : [room]).map((name) => [name, new SubscriberAccount()]),
    );
    this.#accounts.set(process, accounts);
    void this.#read(process, process.peer.subscribe(room ?? "room.*"), accounts);
  }

  /** Sends a burst with headers, and sometimes waits for its delivery. */
  async talk({ peer }: SimPeer): Promise<void> {
    const { random } = this.#context;
    const room = peer.topic(ROOMS[randomIndex(ROOMS.length, random)] ?? "", { retain: false });
    try {
      for (let left = randomIndex(MOST_AT_ONCE, random); left >= 0; left -= 1) {
        await room.send(Uint8Array.of(left), { headers: { left: String(left) } });
      }
      if (random() < 0.5) await peer.flush(WAIT);
    } catch (error) {
      // The process has ended, or a member is out of reach.
      if (!(error instanceof GossipError)) throw error;
    }
  }

  /** In a calm cluster, a room reaches its subscribers, and all peers keep the history that its publisher asks for. */
  async checkAtRest(processes: readonly SimPeer[]): Promise<void> {
    const { sim, violate } = this.#context;
    const speaker = processes[0]?.peer;
    if (speaker === undefined) return;
    const said = ROOMS.map(
      (room) => [room, speaker.topic(room, { retain: false }).publish(Uint8Array.of(0))] as const,
    );
    const history = speaker.topic(HISTORY, { retain: RETAIN });
    const ids = [1, 2, 3, 4, 5].map((number) => history.publish(Uint8Array.of(number)));
    await sim.runForAsync(EXPIRY_MS);
    const isBeyondLimit = processes.some(({ peer }) => {
      const { rejected } = peer.stats();
      return (
        rejected["too-many-publishers"] + rejected["too-many-topics"] + rejected["retained-full"] >
        0
      );
    });
    for (const process of processes) {
      const { address, peer } = process;
      for (const [room, id] of said) {
        if (this.#accounts.get(process)?.get(room)?.knows(id) !== false) continue;
        violate("messages", `${address} was not told of ${id} in ${room}`);
      }
      const retained = new Set(
        peer
          .topic(HISTORY)
          .inspect()
          .latest.map(({ id }) => id),
      );
      const lacking = isBeyondLimit
        ? []
        : ids.slice(-RETAIN.messages).filter((id) => !retained.has(id));
      if (lacking.length > 0)
        violate("messages", `${address} does not retain ${lacking.join(", ")}`);
    }
  }

  async #read(
    { address }: SimPeer,
    events: Subscription<Uint8Array>,
    accounts: ReadonlyMap<string, SubscriberAccount>,
  ): Promise<void> {
    for await (const event of events) {
      const account = accounts.get(event.topic);
      const hasOtherHeaders =
        event.headers !== undefined && event.headers["left"] !== String(event.value?.[0]);
      const wrong =
        account === undefined ? "reads a room that it did not join" : account.onEvent(event);
      const fault = hasOtherHeaders ? "was given the headers of another message" : wrong;
      if (fault !== undefined)
        this.#context.violate("messages", `${address} ${fault} (${event.topic})`, {
          observer: address,
        });
    }
  }
}
