// Registries joined by links with a delay of 1 ms. Every frame goes through the codec.

import { DEFAULT_LIMITS } from "../../src/base/core/limits.js";
import { RejectionCounter } from "../../src/base/core/rejection.js";
import { RegistryMembers } from "../../src/mesh/core/registry-members.js";
import { MessageCodec } from "../../src/mesh/message-codec.js";
import { Registry } from "../../src/registry/core/registry.js";

const CODEC = new MessageCodec(DEFAULT_LIMITS);

export class RegistryNet {
  addresses;
  peers;
  now = 1_000;
  frames = [];
  rejections = [];
  readonly #links = new Map();
  #lastLinkId = 0;
  readonly #inFlight = [];
  readonly #unlisted = new Set();
  readonly #lists = new Map();
  readonly #generations;
  readonly #everyone;

  constructor(size, shape) {
    this.addresses = Array.from({ length: size }, (_, index) => `10.0.0.${index + 1}:7946`);
    this.#everyone = new Set(this.addresses);
    this.#generations = this.addresses.map(() => 1);
    this.peers = this.addresses.map((_, index) => this.#newPeer(index));
    for (let a = 0; a < size; a += 1) {
      for (let b = a + 1; b < size; b += 1) if (shape === "mesh" || b === a + 1) this.link(a, b);
    }
  }

  linkIdOf(a, b) {
    return [...this.#links].find(([, ends]) => ends.includes(a) && ends.includes(b))?.[0];
  }

  link(a, b) {
    if (this.linkIdOf(a, b) !== undefined) return;
    const linkId = ++this.#lastLinkId;
    this.#links.set(linkId, [a, b]);
    this.peers[a].onLinkReady(linkId, this.addresses[b]);
    this.peers[b].onLinkReady(linkId, this.addresses[a]);
  }

  cut(a, b) {
    const linkId = this.linkIdOf(a, b);
    if (this.#links.delete(linkId)) for (const end of [a, b]) this.peers[end].onLinkOver(linkId);
  }

  setListed(index, isListed) {
    if (isListed) this.#unlisted.delete(index);
    else this.#unlisted.add(index);
    this.#lists.clear();
  }

  restart(index) {
    const links = [...this.#links.values()].filter((ends) => ends.includes(index));
    for (const ends of links) this.cut(...ends);
    this.#generations[index] += 1;
    this.#lists.clear();
    this.peers[index] = this.#newPeer(index);
    for (const ends of links) this.link(...ends);
  }

  run(durationMs) {
    for (const endMs = this.now + durationMs; this.now < endMs; this.now += 1) {
      for (const { linkId, to, bytes } of this.#inFlight.splice(0)) {
        const frame = CODEC.decode(bytes, new RejectionCounter());
        if (this.#links.has(linkId)) this.peers[to].onFrame(linkId, frame, this.now);
      }
      for (const peer of this.peers) {
        if (peer.nextAtMs() <= this.now) peer.onTimeout(this.now);
        peer.update(this.now);
      }
    }
  }

  /** The table "t" as one member sees it. */
  stateOf(index) {
    return [...this.peers[index].entries("t")]
      .flatMap(([key, owners]) =>
        [...owners].map(([owner, value]) => `${key} ${owner} ${value.length} ${value[0]}`),
      )
      .sort();
  }

  #listOf(index) {
    if (!this.#lists.has(index)) {
      const others = [...this.addresses.keys()].filter(
        (other) => other !== index && !this.#unlisted.has(other),
      );
      const entryOf = (other) => [this.addresses[other], { generation: this.#generations[other] }];
      this.#lists.set(index, new Map(others.map(entryOf)));
    }
    return this.#lists.get(index);
  }

  #newPeer(index) {
    const address = this.addresses[index];
    return new Registry({
      address,
      maxMembers: DEFAULT_LIMITS.maxMembers,
      members: new RegistryMembers({
        address,
        hasRegistry: () => true,
        liveMembers: () => this.#listOf(index),
        neighbours: () => this.#everyone,
      }),
      generation: () => this.#generations[index],
      wallMs: (now) => now,
      hasRoom: () => true,
      reject: (reason) => this.rejections.push(reason),
      send: (linkId, frame) => {
        this.frames.push(frame);
        const to = this.#links.get(linkId).find((end) => end !== index);
        this.#inFlight.push({ linkId, to, bytes: CODEC.encode(frame) });
      },
    });
  }
}
