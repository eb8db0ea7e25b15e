// Cores of topics that talk to each other in virtual time, without anything around them.

import { DEFAULT_LIMITS, type Limits } from "../../src/core/base/limits.js";
import type { RejectionReason } from "../../src/core/base/rejection.js";
import type { ReaderItem, SubscriberQueue } from "../../src/core/messages/subscriber-queue.js";
import type { Retention, TopicFrame } from "../../src/core/messages/topic-frames.js";
import { DEFAULT_RETENTION } from "../../src/core/messages/topic-log.js";
import { type ReadFrom, Topics } from "../../src/core/messages/topics.js";
import { Schedule, type Scheduled } from "../../src/simulator/schedule.js";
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
  topics: Topics;
  isUp: boolean;
  /** When its life began, by what its member record says. */
  generation: number;
  readonly pipes: Map<number, Pipe>;
  readonly rejected: Map<RejectionReason, number>;
  /** Payloads that came in, also those that were known. */
  copies: number;
  frames: number;
  announced: number;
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
      topics: undefined as unknown as Topics,
      isUp: true,
      generation: 0,
      pipes: new Map(),
      rejected: new Map(),
      copies: 0,
      frames: 0,
      announced: 0,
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
    for (const { topics } of [left, right]) topics.onJoined(this.now);
    left.topics.onLinkOpened(leftId, right.name, this.now);
    right.topics.onLinkOpened(rightId, left.name, this.now);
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
    if (node.isUp) node.topics.onLinkClosed(linkId, this.now);
    pipe.to.topics.onLinkClosed(pipe.toLinkId, this.now);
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
    node.topics.publish(topic, { encoding: "bytes", payload }, retention, this.now);
    this.#wake(node);
  }

  /** Has a node say something to all its neighbours that its core does not. */
  say(index: number, frame: TopicFrame): void {
    const node = this.node(index);
    for (const linkId of node.pipes.keys()) this.#send(node, linkId, frame);
  }

  subscribe(index: number, from: ReadFrom = "now", topic = "t"): SubscriberQueue {
    return this.node(index).topics.subscribe(topic, from, () => {}, this.now);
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
    node.topics = new Topics(
      {
        address: node.name,
        generation: () => node.generation,
        limits: this.#limits,
        wallMs: (now) => now,
        generationOf: () => 0,
        isLive: (address) => this.nodes.some(({ name, isUp }) => name === address && isUp),
        hasRoom: () => true,
        reject: (reason) => node.rejected.set(reason, (node.rejected.get(reason) ?? 0) + 1),
        send: (linkId, frame) => this.#send(node, linkId, frame),
      },
      this.now,
    );
  }

  #send(from: TopicNode, linkId: number, frame: TopicFrame): void {
    const pipe = from.pipes.get(linkId);
    if (pipe === undefined) throw new Error("a frame for a link that is no more");
    const isLost = this.#random() < this.#loss;
    const atMs = this.now + LATENCY_MS * (1 + this.#random()) + (isLost ? RETRANSMISSION_MS : 0);
    pipe.busyUntilMs = Math.max(pipe.busyUntilMs, atMs);
    this.#schedule.add(pipe.busyUntilMs, () => {
      const { to } = pipe;
      if (!pipe.isOpen || !to.isUp) return;
      to.frames += 1;
      if (frame.type === "topic-heads") to.announced += frame.heads.length;
      if (frame.type === "topic-messages") {
        for (const { messages } of frame.runs) to.copies += messages.length;
      }
      to.topics.onFrame(pipe.toLinkId, frame, this.now);
      this.#wake(to);
    });
  }

  #wake(node: TopicNode): void {
    const { topics } = node;
    const atMs = topics.nextTimeoutAtMs;
    if (node.timer !== undefined) this.#schedule.cancel(node.timer);
    node.timer = undefined;
    if (atMs === Number.POSITIVE_INFINITY) return;
    node.timer = this.#schedule.add(Math.max(atMs, this.now), () => {
      if (!node.isUp || node.topics !== topics) return;
      topics.onTimeout(this.now);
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
  if (item.type === "gap") return `${item.origin.slice(0, -2)}!${item.missed}`;
  return new TextDecoder().decode(item.message.payload);
}
