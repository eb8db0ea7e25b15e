// Runs one instance of the messaging state machine (registry, requests, topics and maps) with a mocked membership, for
// tests that inspect the effects that it emits.

import { OWN_CAPABILITIES } from "../../src/base/core/capabilities.js";
import { DEFAULT_LIMITS, type Limits } from "../../src/base/core/limits.js";
import { NO_PAYLOAD } from "../../src/base/core/payload.js";
import type { PeerStatus } from "../../src/mesh/core/member-lookup.js";
import type { Message } from "../../src/mesh/core/service.js";
import type { Request } from "../../src/requests/core/message.js";
import type { Question } from "../../src/requests/core/question-target.js";
import { BatchWriter, type MessageContent } from "../../src/topics/core/model/message-batch.js";
import type { Retention, TopicRun } from "../../src/topics/core/model/topic-frames.js";
import { DEFAULT_RETENTION } from "../../src/topics/core/state/topic-log.js";
import type { ReadFrom } from "../../src/topics/core/subscribing/local-subscribers.js";
import { WholeCore } from "./mesh-core.js";
import { seededRandom } from "./seeded-random.js";

/** The default generation of all members. */
export const GENERATION = 1_000;
export const OWN = "10.0.0.1:7946";
export const OTHER = "10.0.0.2:7946";
const OTHER_PROCESS = 2;

/** Wraps the messaging state machine of one peer. Most methods deliver one input and return the resulting effects. */
export class LoneMessagesCore {
  readonly core: WholeCore;
  readonly statuses = new Map<string, PeerStatus>([[OTHER, "live"]]);
  /** The generation of each other member. */
  readonly generations = new Map<string, number>([[OTHER, GENERATION]]);
  /** The neighbours of each member, by address. */
  overlay: Readonly<Record<string, readonly string[]>> = {};
  neighbours: ReadonlySet<string> = new Set([OTHER]);
  liveMembers = new Map([[OTHER, { generation: GENERATION, capabilities: OWN_CAPABILITIES }]]);
  now = 1_000;

  constructor(limits: Partial<Limits> = {}) {
    this.core = new WholeCore(
      {
        random: seededRandom(1),
        limits: { ...DEFAULT_LIMITS, ...limits },
        process: 1,
        membership: {
          address: OWN,
          generation: () => GENERATION,
          generationOf: (address) => this.generations.get(address) ?? GENERATION,
          capabilitiesOf: () => OWN_CAPABILITIES,
          liveMembers: () => this.liveMembers,
          overlay: () => new Map(Object.entries(this.overlay)),
          wallMs: (now) => now,
          neighbours: () => this.neighbours,
          statusOf: (address) => this.statuses.get(address) ?? "unknown",
        },
      },
      this.now,
    );
  }

  /**
   * Calls a method of the core with `argv` and the current time, and returns the resulting effects. `input` is the
   * method's name, such as `onLinkOver`.
   */
  tell(input, ...argv) {
    this.core[input](...argv, this.now);
    return this.core.effects(this.now);
  }

  /** Notifies the core that a link to `address` is ready. */
  link(linkId = 1, address = OTHER, capabilities = OWN_CAPABILITIES) {
    return this.tell("onLinkReady", { linkId, address, process: 2, capabilities });
  }

  hear(message: Message, linkId = 1) {
    return this.tell("onMessage", linkId, message);
  }

  /**
   * Sends a request to the members in `targets`, as the application would. Returns the request's ID and the resulting
   * effects.
   */
  ask(targets: readonly string[], question: Partial<Question> = {}) {
    const asked = { name: "task", payload: NO_PAYLOAD, timeoutMs: 10_000, ...question, targets };
    const id = this.core.requests.outgoing.ask(asked, this.now);
    return { id, effects: this.core.effects(this.now) };
  }

  /**
   * Publishes a message as the application would, and then runs the topic update that would follow at the end of that
   * tick.
   */
  publish(topic: string, content: MessageContent, retention: Retention | undefined) {
    const id = this.core.topics.publish(topic, content, retention, this.now);
    this.core.topics.update(this.now);
    return id;
  }

  subscribe(name: string, from: ReadFrom) {
    return this.core.topics.subscribe({ name, isPattern: false }, from, () => {}, this.now);
  }

  /** Advances time, runs the core's timeouts, and returns the effects. */
  wait(forMs: number) {
    this.now += forMs;
    this.core.onTimeout(this.now);
    return this.core.effects(this.now);
  }
}

/** Builds a request from the peer `OTHER`. */
export function requestOf(id: number, request: Partial<Request> = {}): Request {
  return {
    type: "request",
    process: OTHER_PROCESS,
    id,
    asker: "",
    name: "task",
    payload: NO_PAYLOAD,
    timeoutMs: 10_000,
    ended: [],
    route: [{ address: OWN, below: 0, relaysOnly: false, generation: 0 }],
    ...request,
  };
}

/** A topic message that has not been encoded into a batch yet. */
export type PlainMessage = MessageContent & { readonly clock: number; readonly ageMs: number };

const ONE_BYTE: PlainMessage = { clock: 1, ageMs: 0, encoding: "bytes", payload: Uint8Array.of(1) };

/**
 * Builds a `TopicRun`: consecutive messages of one publisher on one topic, here with one batch per message. By default
 * it holds only the publisher's first message, which has a payload of one byte.
 */
export function runOf({
  messages = [ONE_BYTE],
  ...run
}: Partial<TopicRun> & { readonly messages?: readonly PlainMessage[] } = {}): TopicRun {
  const writer = new BatchWriter();
  const batches = messages.map((message) => {
    writer.add(message, message.clock);
    return { entries: writer.take(), ageMs: message.ageMs };
  });
  return {
    topic: "t",
    origin: OTHER,
    generation: 1_000,
    base: 1,
    lostAgeMs: 0,
    bornAgeMs: 0,
    retention: DEFAULT_RETENTION,
    first: 1,
    batches,
    isSpare: false,
    ...run,
  };
}
