// A mock of the parts of a peer that `gossip/pubsub` uses. The test controls the registry, the topics and the clock.

import { PassThrough } from "node:stream";
import { vi } from "vitest";
import { AdapterHost } from "../../src/peer/adapter-host.js";
import { decodeMessages, textsOf } from "../../src/pubsub/channel-messages.js";
import { SUBSCRIPTION_TABLES } from "../../src/registry/core/recent-subscriptions.js";
import { Assembly } from "../../src/topics/pieces.js";
import { ManualClock } from "./manual-clock.js";

export class ScriptedPeer {
  address = "own";
  environment = Object.assign(new ManualClock(), { transport: { probePort() {} } });
  logger = { warn: vi.fn() };
  limits = { maxPayloadBytes: 2 ** 16, maxMembers: 10 };
  inbox = new PassThrough({ objectMode: true });
  ownEvents = new PassThrough({ objectMode: true });
  members = new Map([
    ["a", "live"],
    ["b", "live"],
  ]);
  knowsSubscribers = true;
  /** This peer's own registry entries. */
  entries = {};
  /** The batches of pub/sub messages that this peer has sent, each formatted as "receivers: values". */
  parcels = [];
  /** The value that the mocked `sendToEach` returns. Set it to a promise to simulate backpressure. */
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
    join: { isLearning: false, observe() {} },
    usable: {
      registry: this.registry,
      requests: { handlers: { add: () => {} } },
      topics: {
        open: () => ({ subscribe: () => this.inbox }),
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
  events = () => this.ownEvents;
  callOut = (what, call) => call().catch(({ message }) => this.errors.push(`${what}: ${message}`));

  /** The context object that the classes of `src/pubsub` receive in place of a peer. */
  get context() {
    return new AdapterHost(this).pubSubContext();
  }

  /**
   * Simulates receiving a registry entry in which the member `owner` announces how many of its clients subscribe to
   * `key`. Without `count`, simulates the deletion of that entry.
   */
  hear(owner, kind, key, count?) {
    this.#observers[SUBSCRIPTION_TABLES[kind]](key, owner, count && Buffer.from(String(count)));
  }

  /** Advances the clock by `ms`, and returns the promise's value, its error, or "pending". */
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
