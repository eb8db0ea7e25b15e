// A workload for randomized simulations: a chat server in each process. Chat rooms use topics without retention, and
// the chat history uses a retained topic. The workload reports a violation if a subscriber does not receive what topics
// guarantee.

import { randomIndex } from "../../../src/base/core/random.js";
import type { StandardSchema } from "../../../src/base/values/standard-schema.js";
import { SubscriberAccount } from "../../../src/simulator/checkers/subscribers.js";
import type { SimPeer } from "../../../src/simulator/world/sim-peer.js";
import { settle } from "../../../src/simulator/world/simulator.js";
import type { Subscription } from "../../../src/topics/subscription.js";
import { PublisherOrder, type SubscriptionOrder } from "../checkers/message-order.js";
import { succeeds, type WorkloadContext } from "./workload-context.js";

const ROOMS = ["room.a", "room.b"] as const;
const HISTORY = "history";
const RETAIN = { messages: 3, forMs: 600_000 };
const MOST_AT_ONCE = 12;
/**
 * How long to wait until a topic's logs hold only the retained messages. Peers keep older messages for a few more
 * seconds, for neighbours that missed them, and this wait is longer than that.
 */
const EXPIRY_MS = 11_000;
const WAIT = { timeoutMs: 30_000 };
const LOOK_MS = 500;
/** Shorter than any network delay, so that messages are still in flight after this time. */
const IN_FLIGHT_MS = 0.4;

/** The state of one process's simulated chat server, which records the messages that it has received. */
interface Server {
  /**
   * For each chat room, a checker of the events that this process's subscriber receives. That subscriber may read
   * slowly.
   */
  readonly accounts: ReadonlyMap<string, SubscriberAccount>;
  /**
   * The topics and IDs of the chat messages that this process has received. They are recorded by a second subscriber,
   * which always reads without delay. Undefined if that subscriber's queue has nevertheless overflowed.
   */
  ids: Set<string> | undefined;
}

/** Runs a simulated chat server in every native peer, and checks the messages that the servers receive. */
export class ChatRooms {
  readonly #context: WorkloadContext;
  readonly #servers = new Map<SimPeer, Server>();
  readonly #order: SubscriptionOrder;
  #talks = 0;

  constructor(context: WorkloadContext, order: SubscriptionOrder) {
    this.#order = order;
    this.#context = context;
  }

  /**
   * Subscribes a process to one room, or to all rooms by a pattern. Some processes are slow to validate and handle each
   * message.
   */
  onStart(process: SimPeer): void {
    const { random, work } = this.#context;
    const room = ROOMS[randomIndex(ROOMS.length + 1, random)];
    const accounts = new Map(
      (room === undefined ? ROOMS : [room]).map((name) => [name, new SubscriberAccount()]),
    );
    const server = { accounts, ids: new Set<string>() };
    this.#servers.set(process, server);
    const pause = random() < 0.3 ? work : async () => {};
    const validate = (value: unknown) => pause().then(() => ({ value: value as Uint8Array }));
    const schema: StandardSchema<Uint8Array> = {
      "~standard": { version: 1, vendor: "", validate },
    };
    void this.#read(process, process.peer.subscribe(room ?? "room.*", { schema }), accounts, pause);
    void noteIds(process.peer.subscribe(room ?? "room.*"), server);
  }

  /**
   * Publishes a burst of messages with headers, calls `flush`, and checks that the messages were delivered. Most
   * messages go to one chat room (the main room), and some go to the other room.
   *
   * Every subscriber that received the first message must have all messages of the main room. If `onSent` is given, the
   * cluster must be settled, and the check is stricter: every subscriber of the main room must have all those messages.
   */
  async talk(process: SimPeer, onSent?: () => void): Promise<boolean> {
    const { random, violate, audienceOf } = this.#context;
    const { peer, address } = process;
    const room = peer.topic(ROOMS[randomIndex(ROOMS.length, random)] ?? "", { retain: false });
    const [audience, ids] = [audienceOf(process), [] as string[]];
    const otherRoom = peer.topic(ROOMS.find((name) => name !== room.name) ?? "", { retain: false });
    const talk = `talk-${++this.#talks}`;
    const send = async (left: number): Promise<void> => {
      const topic = left % 3 === 1 ? otherRoom : room;
      const id = await topic.send(Uint8Array.of(left), { headers: { left: String(left), talk } });
      if (topic === room) ids.push(id);
    };
    this.#order.subscribe(peer, talk);
    const { undelivered } = peer.stats().rejected;
    const isFlushed = await succeeds(async () => {
      await send(0);
      await peer.flush(WAIT);
      await Promise.all(
        Array.from({ length: 1 + randomIndex(MOST_AT_ONCE, random) }, (_, at) => send(at)),
      );
      onSent?.();
      await peer.flush(WAIT);
    });
    const others = audience();
    // Let the subscribers finish reading the messages that have already arrived, before checking what they have.
    await settle();
    if (!isFlushed || peer.stats().rejected.undelivered > (onSent ? undelivered : 0))
      return isFlushed;
    for (const other of others) {
      const { ids: got, accounts } = this.#servers.get(other) ?? {};
      if (got === undefined || !accounts?.has(room.name)) continue;
      const lacking = ids.filter((id) => !got.has(`${room.name} ${id}`));
      if (lacking.length === 0 || (lacking[0] === ids[0] && onSent === undefined)) continue;
      if (other.peer.stats().rejected["generation-out-of-range"] > 0) continue;
      violate(
        "messages",
        `${address} has flushed ${room.name}, and ${other.address} lacks ${lacking[0]}`,
      );
    }
    return true;
  }

  /**
   * The final check of a settled cluster. A chat room's messages must reach its subscribers, even if the links break
   * while the messages are in flight. All peers must also retain as many messages of the `history` topic as its
   * publisher asked for.
   */
  async checkAtRest(processes: readonly SimPeer[]): Promise<void> {
    const { sim, violate } = this.#context;
    const [first] = processes;
    if (first === undefined) return;
    const speaker = first.peer;
    const said = ROOMS.map(
      (room) => [room, speaker.topic(room, { retain: false }).publish(Uint8Array.of(0))] as const,
    );
    const history = speaker.topic(HISTORY, { retain: RETAIN });
    let ids: string[] = [];
    let isFlushed = false;
    const onSent = (): void => {
      ids = [1, 2, 3, 4, 5].map((number) => history.publish(Uint8Array.of(number)));
      sim.after(IN_FLIGHT_MS, () => sim.resetConnections(first));
    };
    void this.talk(first, onSent).then((result) => {
      isFlushed = result;
      if (isFlushed) this.#checkHistory(processes, ids);
    });
    await sim.runForAsync(EXPIRY_MS);
    const untold = (): string[] => [
      ...(isFlushed ? [] : [`${first.address} cannot flush`]),
      ...processes.flatMap((process) =>
        said
          .filter(
            ([room, id]) => this.#servers.get(process)?.accounts.get(room)?.knows(id) === false,
          )
          .map(([room, id]) => `${process.address} was not told of ${id} in ${room}`),
      ),
    ];
    for (let ms = 0; ms < WAIT.timeoutMs && untold().length > 0; ms += LOOK_MS)
      await sim.runForAsync(LOOK_MS);
    for (const message of untold()) violate("messages", message);
    this.#checkHistory(processes, ids);
  }

  #checkHistory(processes: readonly SimPeer[], ids: readonly string[]): void {
    const { violate } = this.#context;
    const isBeyondLimit = processes.some(({ peer }) => {
      const { rejected } = peer.stats();
      return (
        rejected["too-many-publishers"] + rejected["too-many-topics"] + rejected["retained-full"] >
        0
      );
    });
    for (const { address, peer } of processes) {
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
    { address, peer }: SimPeer,
    events: Subscription<Uint8Array>,
    accounts: ReadonlyMap<string, SubscriberAccount>,
    pause: () => Promise<void>,
  ): Promise<void> {
    const order = new PublisherOrder();
    for await (const event of events) {
      this.#order.onReceived(peer, event.headers?.["talk"] ?? "");
      const account = accounts.get(event.topic);
      const hasOtherHeaders =
        event.headers !== undefined && event.headers["left"] !== String(event.value?.[0]);
      const wrong =
        account === undefined ? "reads a room that it did not join" : account.onEvent(event);
      const fault = hasOtherHeaders
        ? "was given the headers of another message"
        : (wrong ?? order.onEvent(event));
      if (fault !== undefined)
        this.#context.violate("messages", `${address} ${fault} (${event.topic})`, {
          observer: address,
        });
      await pause();
    }
  }
}

async function noteIds(events: Subscription<Uint8Array>, server: Server): Promise<void> {
  for await (const event of events) {
    if (event.type === "message") server.ids?.add(`${event.topic} ${event.id}`);
    else if (event.reason === "reader-too-slow") server.ids = undefined;
  }
}
