// Messages cores that talk to each other in virtual time. Each node's neighbours are those that it has a link to.

import { CAPABILITIES as BITS, OWN_CAPABILITIES } from "../../src/base/core/capabilities.js";
import { DEFAULT_LIMITS, type Limits } from "../../src/base/core/limits.js";
import type { RejectionReason } from "../../src/base/core/rejection.js";
import { MessagesCore } from "../../src/mesh/core/messages-core.js";
import type { Message } from "../../src/requests/core/message.js";
import { Schedule, type Scheduled } from "../../src/simulator/world/schedule.js";
import type { ReadFrom } from "../../src/topics/core/local-subscribers.js";
import type { ReaderItem, SubscriberQueue } from "../../src/topics/core/subscriber-queue.js";
import type { Retention, TopicFrame } from "../../src/topics/core/topic-frames.js";
import { DEFAULT_RETENTION } from "../../src/topics/core/topic-log.js";
import { CAPABILITY_TESTS } from "./lone-messages-core.js";
import { seededRandom } from "./seeded-random.js";

interface Pipe {
  readonly to: TopicNode;
  readonly toLinkId: number;
  isOpen: boolean;
  /** Nothing overtakes what was sent before it. */
  busyUntilMs: number;
}

/** One peer of the net, and its subscribers. */
export interface TopicNode {
  readonly name: string;
  core: MessagesCore;
  neighbours: ReadonlySet<string>;
  isUp: boolean;
  /** When its life began, by what its member record says. */
  generation: number;
  readonly pipes: Map<number, Pipe>;
  readonly rejected: Map<RejectionReason, number>;
  frames: number;
  timer: Scheduled | undefined;
}

export interface TopicNetOptions {
  readonly seed: number;
  readonly nodes: number;
  /** Links that each node opens beside the one of the ring. */
  readonly chords?: number;
  /** The share of frames that come late, as lost packets do that are sent again. */
  readonly loss?: number;
  readonly limits?: Partial<Limits>;
}

/** What a subscriber was given, as text: `a1` for the message, `a!2` for a gap of two. */
export type Heard = readonly string[];

/** Without the registry, which the simulator covers. */
const CAPABILITIES = OWN_CAPABILITIES - BITS.registry;
const NO_MEMBERS = new Map();
const LATENCY_MS = 0.5;
const RETRANSMISSION_MS = 200;

export class TopicNet {
  readonly nodes: TopicNode[] = [];
  now = 1_000_000;
  readonly #random: () => number;
  readonly #schedule = new Schedule();
  readonly #loss: number;
  readonly #limits: Limits;
  #lastLinkId = 0;

  constructor(options: TopicNetOptions) {
    const { seed, nodes, chords = 3, loss = 0 } = options;
    this.#random = seededRandom(seed);
    this.#loss = loss;
    this.#limits = { ...DEFAULT_LIMITS, ...options.limits };
    for (let index = 0; index < nodes; index += 1) this.add();
    for (let index = 1; index < nodes; index += 1) this.link(index, index - 1);
    if (nodes > 2) this.link(0, nodes - 1);
    for (let index = 0; index < nodes; index += 1) {
      for (let chord = 0; chord < chords; chord += 1) {
        this.link(index, Math.floor(this.#random() * nodes));
      }
    }
  }

  node(index: number): TopicNode {
    const node = this.nodes[index];
    if (node === undefined) throw new Error(`there is no node ${index}`);
    return node;
  }

  add(): number {
    const index = this.nodes.length;
    const node: TopicNode = {
      name: `n${index}:1`,
      core: undefined as unknown as MessagesCore,
      neighbours: new Set(),
      isUp: true,
      generation: 0,
      pipes: new Map(),
      rejected: new Map(),
      frames: 0,
      timer: undefined,
    };
    this.nodes.push(node);
    this.#boot(node);
    return index;
  }

  /** Ends a node and its links without a word. */
  crash(index: number): void {
    const node = this.node(index);
    node.isUp = false;
    for (const linkId of [...node.pipes.keys()]) this.unlink(node, linkId);
  }

  /** Starts it again, with nothing that it knew. */
  restart(index: number): void {
    const node = this.node(index);
    node.isUp = true;
    this.#boot(node);
  }

  link(a: number, b: number): void {
    const [left, right] = [this.node(a), this.node(b)];
    const isLinked = [...left.pipes.values()].some(({ to }) => to === right);
    if (a === b || isLinked || !left.isUp || !right.isUp) return;
    this.#lastLinkId += 2;
    const [leftId, rightId] = [this.#lastLinkId, this.#lastLinkId + 1];
    left.pipes.set(leftId, { to: right, toLinkId: rightId, isOpen: true, busyUntilMs: 0 });
    right.pipes.set(rightId, { to: left, toLinkId: leftId, isOpen: true, busyUntilMs: 0 });
    for (const [node, linkId, { name: address }] of [
      [left, leftId, right],
      [right, rightId, left],
    ] as const) {
      node.core.handle(
        { type: "link-ready", linkId, address, process: 1, capabilities: CAPABILITIES },
        this.now,
      );
    }
    this.#wake(left);
    this.#wake(right);
  }

  unlink(node: TopicNode, linkId: number): void {
    const pipe = node.pipes.get(linkId);
    if (pipe === undefined) return;
    const back = pipe.to.pipes.get(pipe.toLinkId);
    pipe.isOpen = false;
    if (back !== undefined) back.isOpen = false;
    node.pipes.delete(linkId);
    pipe.to.pipes.delete(pipe.toLinkId);
    if (node.isUp) node.core.handle({ type: "link-over", linkId }, this.now);
    pipe.to.core.handle({ type: "link-over", linkId: pipe.toLinkId }, this.now);
    this.#wake(node);
    this.#wake(pipe.to);
  }

  /** Cuts all links between those for which `isLeft` is true and the others. */
  split(isLeft: (index: number) => boolean): void {
    for (const [index, node] of this.nodes.entries()) {
      for (const [linkId, { to }] of [...node.pipes]) {
        if (isLeft(index) !== isLeft(this.nodes.indexOf(to))) this.unlink(node, linkId);
      }
    }
  }

  publish(
    index: number,
    value: string | Uint8Array,
    topic = "t",
    retention: Retention = DEFAULT_RETENTION,
  ): void {
    const node = this.node(index);
    const payload = typeof value === "string" ? new TextEncoder().encode(value) : value;
    node.core.topics.publish(topic, { encoding: "bytes", payload }, retention, this.now);
    this.#wake(node);
  }

  /** Has a node say something to all its neighbours that its core does not. */
  say(index: number, frame: TopicFrame): void {
    const node = this.node(index);
    for (const linkId of node.pipes.keys()) this.#send(node, linkId, frame);
  }

  subscribe(index: number, from: ReadFrom = "now", topic = "t"): SubscriberQueue {
    return this.node(index).core.topics.subscribe(
      { name: topic, isPattern: false },
      from,
      () => {},
      this.now,
    );
  }

  run(forMs: number): void {
    const endMs = this.now + forMs;
    for (;;) {
      const next = this.#schedule.take(endMs);
      if (next === undefined) break;
      this.now = Math.max(this.now, next.atMs);
      next.run?.();
    }
    this.now = endMs;
  }

  #boot(node: TopicNode): void {
    node.generation = Math.floor(this.now);
    const isLive = (address: string) =>
      this.nodes.some(({ name, isUp }) => name === address && isUp);
    node.core = new MessagesCore({
      ...CAPABILITY_TESTS,
      limits: this.#limits,
      process: 1,
      random: this.#random,
      now: this.now,
      membership: {
        address: node.name,
        generation: () => node.generation,
        generationOf: () => 0,
        capabilitiesOf: () => CAPABILITIES,
        liveMembers: () => NO_MEMBERS,
        overlay: () => new Map(),
        wallMs: (now) => now,
        neighbours: () => node.neighbours,
        statusOf: (address) => (isLive(address) ? "live" : "failed"),
      },
    });
  }

  #send(from: TopicNode, linkId: number, message: Message): void {
    const pipe = from.pipes.get(linkId);
    if (pipe === undefined) return;
    const isLost = this.#random() < this.#loss;
    const atMs = this.now + LATENCY_MS * (1 + this.#random()) + (isLost ? RETRANSMISSION_MS : 0);
    pipe.busyUntilMs = Math.max(pipe.busyUntilMs, atMs);
    this.#schedule.add(pipe.busyUntilMs, () => {
      const { to } = pipe;
      if (!pipe.isOpen || !to.isUp) return;
      to.frames += 1;
      to.core.handle({ type: "message", linkId: pipe.toLinkId, message }, this.now);
      this.#wake(to);
    });
  }

  #wake(node: TopicNode): void {
    const { core } = node;
    if (!node.isUp) return;
    const names = Array.from(node.pipes.values(), ({ to }) => to.name);
    if (names.join() !== [...node.neighbours].join()) node.neighbours = new Set(names);
    core.update(this.now);
    for (const effect of core.takeEffects()) {
      if (effect.type === "send") this.#send(node, effect.linkId, effect.message);
      if (effect.type !== "rejected") continue;
      const { reason, count } = effect.rejection;
      node.rejected.set(reason, (node.rejected.get(reason) ?? 0) + count);
    }
    const atMs = core.nextTimeoutMs();
    if (node.timer !== undefined) this.#schedule.cancel(node.timer);
    node.timer = undefined;
    if (atMs === undefined) return;
    node.timer = this.#schedule.add(Math.max(atMs, this.now), () => {
      if (!node.isUp || node.core !== core) return;
      core.onTimeout(this.now);
      this.#wake(node);
    });
  }
}

/** All that waits for a subscriber. */
export function heardBy(reader: SubscriberQueue): Heard {
  const heard: string[] = [];
  for (;;) {
    const item = reader.take();
    if (item === undefined) return heard;
    heard.push(textOf(item));
  }
}

function textOf(item: ReaderItem): string {
  if (item.type === "gap") return `${item.log.origin.slice(0, -2)}!${item.missed}`;
  return new TextDecoder().decode(item.message.payload);
}
