// The maps of several peers without membership, joined by links that carry encoded frames in order.

import { DEFAULT_LIMITS } from "../../src/base/core/limits.js";
import { RejectionCounter } from "../../src/base/core/rejection.js";
import { Maps } from "../../src/maps/core/maps.js";
import { MessageCodec } from "../../src/mesh/message-codec.js";
import { MapAccount } from "../../src/simulator/checkers/map-writes.js";
import { seededRandom } from "./seeded-random.js";

const CODEC = new MessageCodec({ ...DEFAULT_LIMITS, isAllowed: undefined });
const START_MS = 1e11;

export class MapNet {
  nodes = [];
  now = 0;
  bytes = 0;
  isFull = false;
  /** By id: the two ends, and the frames on their way to each. */
  links = new Map();
  #made = 0;
  readonly #isNeighbour;

  constructor(count, isNeighbour = (_a, _b) => true) {
    this.#isNeighbour = (a, b) => a !== b && isNeighbour(a, b);
    this.nodes.length = count;
    for (let at = 0; at < count; at += 1) this.restart(at);
  }

  restart(at) {
    const others = [...this.nodes.keys()].filter((other) => other !== at);
    for (const other of others) this.cut(at, other);
    const node = { skewMs: 0, ahead: [], rejected: [], maps: undefined };
    node.maps = new Maps({
      process: 2 ** 51 + 1e6 * ++this.#made,
      maxMapBytes: DEFAULT_LIMITS.maxMapBytes,
      members: {
        update: () => false,
        generations: new Map(others.map((other) => [`${other}`, 1])),
        neighbours: new Set(others.filter((other) => this.#isNeighbour(at, other)).map(String)),
      },
      wallMs: (now) => START_MS + now + node.skewMs,
      hasRoom: () => !this.isFull,
      send: (linkId, frame) => {
        const bytes = CODEC.encode(frame);
        this.bytes += bytes.length;
        this.links
          .get(linkId)
          .find((end) => end.at !== at)
          .inbox.push(bytes);
      },
      reject: (reason) => node.rejected.push(reason),
    });
    node.maps.store.listener = {
      onChanged: () => {},
      onCreated: () => {},
      onStampAhead: (_, key) => node.ahead.push(key),
    };
    this.nodes[at] = node;
    for (const other of others) this.connect(at, other);
  }

  connect(a, b) {
    if (!this.#isNeighbour(a, b) || !this.nodes[b] || this.#linkOf(a, b) !== undefined) return;
    const linkId = ++this.#made;
    this.links.set(
      linkId,
      [a, b].map((at) => ({ at, inbox: [] })),
    );
    this.nodes[a].maps.onLinkReady(linkId, `${b}`);
    this.nodes[b].maps.onLinkReady(linkId, `${a}`);
  }

  cut(a, b) {
    const linkId = this.#linkOf(a, b);
    if (!this.links.delete(linkId)) return;
    for (const at of [a, b]) this.nodes[at].maps.onLinkOver(linkId);
  }

  write(at, id, key, value) {
    this.nodes[at].maps.write(id, key, value, this.now);
    this.nodes[at].maps.update(this.now);
  }

  contents(at, id) {
    const entries = [...(this.nodes[at].maps.store.get(id)?.entries.values() ?? [])];
    return Object.fromEntries(entries.flatMap(({ key, value }) => (value ? [[key, value]] : [])));
  }

  /** Delivers one frame to each end that is chosen. Returns whether any is still on its way. */
  step(isChosen = () => true) {
    for (const { maps } of this.nodes) maps.update(this.now);
    for (const [linkId, ends] of this.links) {
      for (const { at, inbox } of ends) {
        if (inbox.length === 0 || !isChosen()) continue;
        const { maps } = this.nodes[at];
        maps.onFrame(linkId, CODEC.decode(inbox.shift(), new RejectionCounter()), this.now);
        maps.update(this.now);
      }
    }
    return [...this.links.values()].flat().some(({ inbox }) => inbox.length > 0);
  }

  run(durationMs) {
    for (const endMs = this.now + durationMs; ; ) {
      while (this.step());
      if (this.now === endMs) return;
      this.now = Math.min(endMs, ...this.nodes.map(({ maps }) => maps.nextAtMs()));
    }
  }

  settle() {
    this.run(10_000);
  }

  #linkOf(a, b) {
    for (const [linkId, ends] of this.links) {
      if (ends.every(({ at }) => at === a || at === b)) return linkId;
    }
  }
}

/** Returns the violations of one run: a mesh or a ring, with clocks hours apart and splits of up to years. */
export function randomMapRun(seed) {
  const random = seededRandom(seed);
  const pick = (count) => Math.floor(random() * count);
  const [id, count, isRing] = [{ name: "m", lifetimeMs: 0 }, 3 + pick(5), random() < 0.5];
  const net = new MapNet(count, (a, b) => !isRing || [1, count - 1].includes(Math.abs(a - b)));
  const account = new MapAccount();
  const everyPair = (act) => {
    for (const a of net.nodes.keys()) for (const b of net.nodes.keys()) act(a, b);
  };
  const views = () =>
    net.nodes.map((node, at) => ({
      holder: node,
      address: `${at}`,
      values: new Map(Object.entries(net.contents(at, id))),
    }));
  const violations = [];
  for (let act = 0; act < 150; act += 1) {
    const [draw, at, key] = [random(), pick(count), `k${pick(6)}`];
    const side = net.nodes.map(() => random() < 0.5);
    if (draw < 0.4) {
      const value = draw < 0.12 ? undefined : `${act}`;
      account.onWrite(net.nodes[at], key, net.contents(at, id)[key], value);
      net.write(at, id, key, value);
    } else if (draw < 0.45) everyPair((a, b) => side[a] !== side[b] && net.cut(a, b));
    else if (draw < 0.6) net.connect(at, pick(count));
    else if (draw < 0.63) net.restart(at);
    else if (draw < 0.7) net.nodes[at].skewMs = (random() - 0.5) * 24 * 3_600_000;
    else if (draw < 0.73) net.isFull = !net.isFull;
    else net.now += Math.floor(10 ** (11 * random() ** 3));
    net.step(() => random() < 0.5);
    violations.push(...views().flatMap((view) => account.returnsIn(view)));
  }
  net.isFull = false;
  everyPair((a, b) => net.connect(a, b));
  net.settle();
  return [...violations, ...account.atRest(views())];
}
