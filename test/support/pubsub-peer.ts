// What `gossip/pubsub` uses of a peer. The test plays the registry, the topics and the clock.

import { PassThrough } from "node:stream";
import { vi } from "vitest";
import { Assembly } from "../../src/adapters/common/pieces.js";
import { decodeMessages, textsOf } from "../../src/adapters/pubsub/channel-messages.js";
import { SUBSCRIPTION_TABLES } from "../../src/registry/core/recent-subscriptions.js";
import { ManualClock } from "./manual-clock.js";

export class ScriptedPeer {
  address = "own";
  environment = new ManualClock();
  logger = { warn: vi.fn() };
  limits = { maxPayloadBytes: 2 ** 16, maxMembers: 10 };
  inbox = new PassThrough({ objectMode: true });
  ownEvents = new PassThrough({ objectMode: true });
  members = new Map([
    ["a", "live"],
    ["b", "live"],
  ]);
  knowsSubscribers = true;
  /** Its own registry entries. */
  entries = {};
  /** What it has sent, as "receivers: values". */
  parcels = [];
  /** What a send waits for. */
  backlog = undefined;
  errors = [];
  readonly #observers = {};
  registry = {
    set: (_table, key, value) => Object.assign(this.entries, { [key]: String(value) }),
    delete: (_table, key) => delete this.entries[key],
    confirmed: vi.fn(async () => {}),
    core: {
      keys: () => [],
      observe: (table, observer) => Object.assign(this.#observers, { [table]: observer }),
      hasCopyOf: (at) => this.members.get(at) === "live",
    },
  };
  publisher = {
    beforeRelease: new Set(),
    sendToEach: (inboxes, pieces) => this.#send(inboxes, pieces),
  };
  runtime = {
    join: { isLearning: false },
    usable: { registry: this.registry, requests: { handlers: { add: () => {} } } },
    features: {
      registry: this.registry,
      topics: {
        publisher: this.publisher,
        core: { queue: { knowsSubscribers: () => this.knowsSubscribers } },
      },
    },
    mesh: {
      run: (call) => call(0),
      context: {
        blocked: new Set(),
        membership: {
          address: "own",
          liveMembers: () => this.members,
          statusOf: (at) => this.members.get(at),
        },
      },
    },
  };
  store = () => {};
  topic = () => ({ subscribe: () => this.inbox });
  events = () => this.ownEvents;
  callOut = (what, call) => call().catch(({ message }) => this.errors.push(`${what}: ${message}`));

  /** A member announces its number of clients. Without a count, its entry is gone. */
  hear(owner, kind, key, count?) {
    this.#observers[SUBSCRIPTION_TABLES[kind]](key, owner, count && Buffer.from(String(count)));
  }

  /** The outcome of a call after that time: its value, its error, or "pending". */
  async outcomeOf(promise, ms = 0) {
    const outcome = Promise.resolve(promise).catch((error) => error);
    await this.environment.advance(ms);
    return Promise.race([outcome, "pending"]);
  }

  #send(inboxes, pieces) {
    const assembly = new Assembly();
    const parcel = pieces.map((piece) => assembly.add("own", piece)).at(-1);
    const values = decodeMessages(parcel).map((message) => textsOf(message)[1]);
    this.parcels.push(`${inboxes.join().replaceAll("gossip/pubsub/", "")}: ${values}`);
    return this.backlog;
  }
}
