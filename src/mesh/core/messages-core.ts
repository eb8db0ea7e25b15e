// Application messaging as a pure state machine beside the membership core. Its inputs are links, members,
// messages and the application's calls; its outputs are effects.

import { CAPABILITIES } from "../../base/core/capabilities.js";
import type { Limits } from "../../base/core/limits.js";
import { MAX_CLOCK_ERROR_MS } from "../../base/core/own-record.js";
import type { Random } from "../../base/core/random.js";
import type { Rejection } from "../../base/core/rejection.js";
import { Maps } from "../../maps/core/maps.js";
import { Registry } from "../../registry/core/registry.js";
import {
  isAboutMaps,
  isAboutRegistry,
  isAboutTopics,
  type Message,
} from "../../requests/core/message.js";
import { ANSWER_KEPT_MS } from "../../requests/core/message-timing.js";
import { RequestsCore, type RequestsEffect } from "../../requests/core/requests-core.js";
import type { TopicFrame } from "../../topics/core/topic-frames.js";
import { Topics } from "../../topics/core/topics.js";
import type { Membership } from "./member-lookup.js";
import { type ReadyLink, ReadyLinks } from "./ready-links.js";
import { RegistryMembers } from "./registry-members.js";

/** The core's inputs. */
export type MessagesInput =
  | ({ readonly type: "link-ready" } & ReadyLink)
  | { readonly type: "link-over"; readonly linkId: number }
  | { readonly type: "message"; readonly linkId: number; readonly message: Message }
  /** The send queue of a link has filled up, or has room again. */
  | { readonly type: "link-full"; readonly linkId: number; readonly isFull: boolean }
  | { readonly type: "member-dead"; readonly address: string; readonly status: "failed" | "left" };

/** The core's commands and reports. */
export type MessagesEffect =
  | { readonly type: "send"; readonly linkId: number; readonly message: Message }
  /** Open a link to the member, or keep the existing one open. */
  | { readonly type: "use-link"; readonly address: string }
  /** Part of a message was rejected. */
  | { readonly type: "rejected"; readonly rejection: Rejection }
  | RequestsEffect;

/** The options of a {@link MessagesCore}. */
export interface MessagesCoreOptions {
  readonly membership: Membership;
  readonly limits: Limits;
  /** The number of this process, as sent in its hellos. */
  readonly process: number;
  readonly random: Random;
  /** Whether a peer with these capabilities supports requests. */
  readonly knowsRequests: (capabilities: number) => boolean;
  /** The same for topics. */
  readonly knowsTopics: (capabilities: number) => boolean;
  /** The time of construction. */
  readonly now: number;
}

/** One peer's requests, topics, registry and maps. */
export class MessagesCore {
  readonly #links: ReadyLinks;
  readonly registry: Registry;
  readonly maps: Maps;
  readonly requests: RequestsCore;
  readonly topics: Topics;
  readonly #knowsTopics: (capabilities: number) => boolean;
  readonly #fullLinks = new Set<number>();
  #effects: MessagesEffect[] = [];

  constructor(options: MessagesCoreOptions) {
    const { membership, limits, process, random, knowsRequests } = options;
    this.#knowsTopics = options.knowsTopics;
    this.#links = new ReadyLinks((address) => this.#effects.push({ type: "use-link", address }));
    this.registry = this.#makeRegistry(options);
    this.maps = this.#makeMaps(options);
    this.topics = this.#makeTopics(options);
    this.requests = new RequestsCore({
      membership,
      limits,
      process,
      random,
      links: this.#links,
      isCapable: ({ capabilities }) => knowsRequests(capabilities),
      hasRoom: (linkId) => !this.#fullLinks.has(linkId),
      send: (linkId, message) => this.#send(linkId, message),
      emit: (effect) => this.#effects.push(effect),
    });
  }

  /** The numbers of own, held and relayed requests, and the size of the topic table. */
  get sizes() {
    const { topicCount: topics, byteLength: retainedBytes } = this.topics.table;
    return {
      topics,
      retainedBytes,
      ...this.requests.sizes,
    };
  }

  /** The wall clock jumped ahead of `now` by `byMs`: it was set, or the machine slept. */
  onClockStep(byMs: number, now: number): void {
    if (byMs < ANSWER_KEPT_MS) return;
    this.requests.onSlept(byMs, now);
    // No clock is wrong by this much, so the machine slept.
    if (byMs > MAX_CLOCK_ERROR_MS) this.topics.onSlept(byMs, now);
  }

  handle(input: MessagesInput, now: number): void {
    switch (input.type) {
      case "link-ready":
        this.#links.add(input, now);
        if (this.#knowsTopics(input.capabilities)) this.topics.onLinkReady(input, now);
        this.requests.onLinkReady(input, now);
        if ((input.capabilities & CAPABILITIES.registry) !== 0)
          this.registry.onLinkReady(input.linkId, input.address);
        if ((input.capabilities & CAPABILITIES.maps) !== 0)
          this.maps.onLinkReady(input.linkId, input.address);
        break;
      case "link-full": {
        if (input.isFull) this.#fullLinks.add(input.linkId);
        else this.#fullLinks.delete(input.linkId);
        const ready = input.isFull ? undefined : this.#links.get(input.linkId);
        if (ready !== undefined) this.topics.onRoom(ready, now);
        break;
      }
      case "link-over": {
        this.#fullLinks.delete(input.linkId);
        this.registry.onLinkOver(input.linkId);
        this.maps.onLinkOver(input.linkId);
        const link = this.#links.delete(input.linkId, now);
        if (link === undefined) break;
        this.topics.onLinkOver(link, now);
        this.requests.onLinkOver(link, now);
        break;
      }
      case "message": {
        const link = this.#links.get(input.linkId);
        const { message } = input;
        if (isAboutTopics(message)) this.#onTopicFrame(link, message, now);
        else if (isAboutRegistry(message)) this.registry.onFrame(input.linkId, message, now);
        else if (isAboutMaps(message)) this.maps.onFrame(input.linkId, message, now);
        else if (link !== undefined) this.requests.onMessage(link, message, now);
        break;
      }
      case "member-dead":
        this.topics.onMemberDead(input.address, input.status, now);
        this.requests.onMemberDead(input.address, input.status, now);
        break;
      default:
        input satisfies never;
    }
  }

  onTimeout(now: number): void {
    this.#links.onTimeout(now);
    this.requests.onTimeout(now);
    this.registry.onTimeout(now);
    this.topics.onTimeout(now);
  }

  /** Call after each step, because members may have changed. */
  update(now: number): void {
    this.registry.update(now);
    this.maps.update(now);
    this.requests.update(now);
    this.topics.update(now);
  }

  /** When {@link onTimeout} has something to do; undefined for never. A call before is a no-op. */
  nextTimeoutMs(): number | undefined {
    const atMs = Math.min(
      this.#links.nextAtMs(),
      this.requests.nextAtMs(),
      this.registry.nextAtMs(),
      this.maps.nextAtMs(),
      this.topics.nextTimeoutAtMs,
    );
    return atMs === Number.POSITIVE_INFINITY ? undefined : atMs;
  }

  /** Returns the effects since the last call, in order. */
  takeEffects(): readonly MessagesEffect[] {
    const effects = this.#effects;
    if (effects.length > 0) this.#effects = [];
    return effects;
  }

  #makeRegistry({ membership, limits }: MessagesCoreOptions): Registry {
    return new Registry({
      address: membership.address,
      maxMembers: limits.maxMembers,
      members: this.#membersWith(CAPABILITIES.registry, membership),
      generation: () => membership.generation(),
      wallMs: (now) => membership.wallMs(now),
      hasRoom: (linkId) => !this.#fullLinks.has(linkId),
      send: (linkId, frame) => this.#send(linkId, frame),
      reject: (reason, example) =>
        this.#effects.push({ type: "rejected", rejection: { reason, count: 1, example } }),
    });
  }

  #makeMaps({ membership, limits, process }: MessagesCoreOptions): Maps {
    return new Maps({
      process,
      maxMapBytes: limits.maxMapBytes,
      members: this.#membersWith(CAPABILITIES.maps, membership),
      wallMs: (now) => membership.wallMs(now),
      hasRoom: (linkId) => !this.#fullLinks.has(linkId),
      send: (linkId, frame) => this.#send(linkId, frame),
      reject: (reason, example) =>
        this.#effects.push({ type: "rejected", rejection: { reason, count: 1, example } }),
    });
  }

  #membersWith(capability: number, membership: Membership): RegistryMembers {
    return new RegistryMembers({
      address: membership.address,
      links: this.#links,
      hasRegistry: (capabilities) => (capabilities & capability) !== 0,
      liveMembers: () => membership.liveMembers(),
      neighbours: () => membership.neighbours(),
    });
  }

  #makeTopics({ membership, limits, now }: MessagesCoreOptions): Topics {
    return new Topics(
      {
        limits,
        membership,
        knowsBatches: (capabilities) => (capabilities & CAPABILITIES.topicBatches) !== 0,
        links: this.#links,
        registry: this.registry,
        send: (linkId, message) => this.#send(linkId, message),
        hasRoom: (linkId) => !this.#fullLinks.has(linkId),
        reject: (reason, example, count = 1) => {
          this.#effects.push({ type: "rejected", rejection: { reason, count, example } });
        },
      },
      now,
    );
  }

  #onTopicFrame(link: ReadyLink | undefined, frame: TopicFrame, now: number): void {
    if (link !== undefined && this.#knowsTopics(link.capabilities))
      this.topics.onFrame(link, frame, now);
  }

  #send(linkId: number, message: Message): void {
    this.#effects.push({ type: "send", linkId, message });
  }
}
