// A simulated network of messaging state machines in virtual time, with a mocked membership. Every frame that a node
// sends is encoded and decoded. A node's neighbours are the nodes that it has a link to.

import { OWN_CAPABILITIES } from "../../src/base/core/capabilities.js";
import { DEFAULT_LIMITS } from "../../src/base/core/limits.js";
import { RejectionCounter } from "../../src/base/core/rejection.js";
import { Schedule } from "../../src/simulator/world/schedule.js";
import { DEFAULT_RETENTION } from "../../src/topics/core/state/topic-log.js";
import { encodeMessage, WholeCore, wholeCodec } from "./mesh-core.js";
import { seededRandom } from "./seeded-random.js";

const CODEC = wholeCodec();
const START_WALL_MS = 1e11;
const LATENCY_MS = 0.5;
const RETRANSMISSION_MS = 200;

/**
 * For each topology, a function that returns whether nodes `a` and `b` start with a link. `a` is less than `b`, and
 * `count` is the number of nodes.
 */
const SHAPES = {
  mesh: () => true,
  line: (a, b) => b === a + 1,
  ring: (a, b, count) => b === a + 1 || b - a === count - 1,
  /** A ring with random extra links. The number of extra links is about three times the number of nodes. */
  overlay: (a, b, count, random) => SHAPES.ring(a, b, count) || random() < 6 / (count + 6),
};

export class MessagesNet {
  nodes = [];
  now = 1_000_000;
  /** The frames sent since {@link resetTraffic}. `bytes` is their total size. */
  frames = [];
  bytes = 0;
  readonly #random;
  readonly #loss;
  readonly #schedule = new Schedule();
  #isFull = false;
  #lastId = 0;

  /**
   * Creates `count` nodes, linked in the topology `shape`. `loss` is the fraction of frames that arrive late, as
   * retransmitted packets do.
   */
  constructor(count, shape: keyof typeof SHAPES = "mesh", { seed = 1, loss = 0 } = {}) {
    this.#random = seededRandom(seed);
    this.#loss = loss;
    for (let index = 0; index < count; index += 1) this.add();
    for (const [a, b] of this.pairs) if (SHAPES[shape](a, b, count, this.#random)) this.link(a, b);
  }

  get pairs() {
    return this.nodes.flatMap((_, b) => Array.from({ length: b }, (_, a) => [a, b]));
  }

  /** Starts a node without links, and returns its index. */
  add() {
    this.#startNode(this.nodes.length);
    return this.nodes.length - 1;
  }

  crash(index) {
    this.split((other) => other === index);
    this.nodes[index].isUp = false;
    this.setListed(index, false);
  }

  /** Restarts a node with empty state, and reopens the links that it had before the restart. */
  restart(index) {
    const linked = [...this.nodes[index].pipes.keys()];
    this.crash(index);
    this.#startNode(index);
    for (const other of linked) this.link(index, other);
  }

  /** Sets whether the other nodes list the node at `index` as live. */
  setListed(index, isListed) {
    this.nodes[index].isListed = isListed;
    for (const node of this.nodes) node.members = undefined;
  }

  /** Marks the send queues of all links as full or not full. */
  setFull(isFull) {
    this.#isFull = isFull;
    for (const node of this.nodes) {
      for (const { linkId } of node.pipes.values()) node.core.onLinkFull(linkId, isFull, this.now);
    }
  }

  link(a, b, capabilities = OWN_CAPABILITIES) {
    const ends = [this.nodes[a], this.nodes[b]];
    if (a === b || ends[0].pipes.has(b) || ends.some(({ isUp }) => !isUp)) return;
    const linkId = ++this.#lastId;
    for (const [node, other] of [ends, ends.toReversed()]) {
      const { address, process } = other;
      node.pipes.set(other.index, { linkId, busyUntilMs: 0 });
      node.neighbours = new Set(node.neighbours).add(address);
      node.core.onLinkReady({ linkId, address, process, capabilities }, this.now);
      if (this.#isFull) node.core.onLinkFull(linkId, true, this.now);
    }
  }

  cut(a, b) {
    const ends = [this.nodes[a], this.nodes[b]];
    const linkId = ends[0].pipes.get(b)?.linkId;
    if (linkId === undefined) return;
    for (const [node, other] of [ends, ends.toReversed()]) {
      node.pipes.delete(other.index);
      node.neighbours = new Set([...node.neighbours].filter((each) => each !== other.address));
      node.core.onLinkOver(linkId, this.now);
    }
  }

  /** Cuts all links between the nodes for which `isLeft` is true and the others. */
  split(isLeft) {
    for (const [a, b] of this.pairs) if (isLeft(a) !== isLeft(b)) this.cut(a, b);
  }

  /** Delivers `message` to node `to` immediately, as if it came over its link from node `from`. */
  deliver(from, to, message) {
    const node = this.nodes[to];
    node.core.onMessage(node.pipes.get(from).linkId, message, this.now);
    this.#drain(node);
  }

  resetTraffic() {
    this.frames = [];
    this.bytes = 0;
  }

  /** Sends the frames that the test's calls to the cores have produced, and advances time. */
  run(durationMs) {
    const endMs = this.now + durationMs;
    for (const node of this.nodes) this.#drain(node);
    for (let next = this.#schedule.take(endMs); next; next = this.#schedule.take(endMs)) {
      this.now = Math.max(this.now, next.atMs);
      next.run?.();
    }
    this.now = endMs;
    // Process each node once more, so that its maps prune their version vectors. Maps set no timer for pruning, and
    // prune only when their node runs.
    for (const node of this.nodes) this.#drain(node);
  }

  publish(index, text, retention = DEFAULT_RETENTION) {
    const content = { encoding: "bytes", payload: new TextEncoder().encode(text) };
    this.nodes[index].core.topics.publish("t", content, retention, this.now);
    this.#drain(this.nodes[index]);
  }

  subscribe(index, from = "now") {
    const { topics } = this.nodes[index].core;
    return topics.subscribe({ name: "t", isPattern: false }, from, () => {}, this.now);
  }

  #startNode(index) {
    const node = {
      index,
      address: `n${index}:1`,
      process: 2 ** 51 + 1e6 * ++this.#lastId,
      generation: Math.max(
        START_WALL_MS + Math.floor(this.now),
        (this.nodes[index]?.generation ?? 0) + 1,
      ),
      skewMs: 0,
      isUp: true,
      /** This node's end of each link, by the index of the other node. */
      pipes: new Map(),
      neighbours: new Set(),
      rejected: [],
    };
    this.nodes[index] = node;
    this.setListed(index, true);
    node.core = new WholeCore(
      {
        limits: DEFAULT_LIMITS,
        process: node.process,
        random: this.#random,
        membership: {
          address: node.address,
          generation: () => node.generation,
          generationOf: (address) => this.#membersOf(node).get(address)?.generation ?? 0,
          capabilitiesOf: () => OWN_CAPABILITIES,
          liveMembers: () => this.#membersOf(node),
          overlay: () => new Map(),
          wallMs: (now) => START_WALL_MS + now + node.skewMs,
          neighbours: () => node.neighbours,
          statusOf: (address) =>
            address === node.address || this.#membersOf(node).has(address) ? "live" : "failed",
        },
      },
      this.now,
    );
  }

  #membersOf(node) {
    node.members ??= new Map(
      this.nodes
        .filter((other) => other !== node && other.isListed)
        .map(({ address, generation }) => [
          address,
          { generation, capabilities: OWN_CAPABILITIES },
        ]),
    );
    return node.members;
  }

  #drain(node) {
    if (!node.isUp) return;
    const { core } = node;
    for (const effect of core.effects(this.now)) {
      if (effect.type === "send") this.#send(node, effect);
      if (effect.type === "rejected") node.rejected.push(effect.rejection.reason);
    }
    if (node.timer !== undefined) this.#schedule.cancel(node.timer);
    node.timer = undefined;
    core.concern();
    const atMs = core.nextTimeoutMs();
    if (atMs === undefined) return;
    node.timer = this.#schedule.add(Math.max(atMs, this.now), () => {
      if (node.isUp) core.onTimeout(this.now);
      this.#drain(node);
    });
  }

  #send(node, { linkId, message }) {
    const [to, pipe] = [...node.pipes].find(([, each]) => each.linkId === linkId) ?? [];
    if (pipe === undefined) return;
    const bytes = encodeMessage(message, CODEC);
    this.frames.push(message);
    this.bytes += bytes.length;
    const lateMs = this.#random() < this.#loss ? RETRANSMISSION_MS : 0;
    const atMs = this.now + LATENCY_MS * (1 + this.#random()) + lateMs;
    // Keep the frames of a link in order.
    pipe.busyUntilMs = Math.max(pipe.busyUntilMs, atMs);
    this.#schedule.add(pipe.busyUntilMs, () => {
      if (node.pipes.get(to) !== pipe) return;
      this.deliver(node.index, to, CODEC.decode(bytes, new RejectionCounter()));
    });
  }
}

/**
 * Drains a subscriber's queue, and returns each entry as text: a message's payload, or `n0!2` for a gap of two messages
 * from node n0.
 */
export function heardBy(reader) {
  const heard = [];
  for (let item = reader.take(); item !== undefined; item = reader.take()) {
    if (item.type === "gap") heard.push(`${item.log.origin.slice(0, -2)}!${item.missed}`);
    else heard.push(new TextDecoder().decode(item.message.payload));
  }
  return heard;
}
