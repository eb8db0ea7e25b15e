// A simulated network of the store's I/O-free state machines, with a single shard. The test decides which member holds
// the shard, and when each frame arrives.

import { textOfBytes } from "../../../src/base/core/byte-text.js";
import { ByteReader } from "../../../src/base/protobuf/byte-reader.js";
import { ByteWriter } from "../../../src/base/protobuf/byte-writer.js";
import { UNLIMITED_MEMORY } from "../../../src/base/system/process-memory.js";
import { forkRandom } from "../../../src/simulator/world/random.js";
import { readStoreFrame, writeStoreFrame } from "../../../src/store/codec/store-codec.js";
import { LeasePrefetch } from "../../../src/store/core/cache/lease-prefetch.js";
import { pagesOf } from "../../../src/store/core/channels/transfer.js";
import { Copy } from "../../../src/store/core/copy/copy.js";
import { Merge } from "../../../src/store/core/copy/merge.js";
import { JSON_MARK } from "../../../src/store/core/copy/operations.js";
import {
  COPIES_TABLE,
  HOLDERS_TABLE,
  StoreDirectory,
} from "../../../src/store/core/directory/store-directory.js";
import { NO_EXCLUSION } from "../../../src/store/core/liveness/exclusion.js";
import { MemoryGuard } from "../../../src/store/core/memory/memory-guard.js";
import { clockAt, hashOf } from "../../../src/store/core/model/store-frames.js";
import { StoreCore } from "../../../src/store/core/store-core.js";

/** A stub of the move queue that never delays a shard's move. */
const NO_QUEUE = { onCall() {}, add() {}, delete() {}, beginAllBy() {}, isWaiting: () => false };

const WRITER = new ByteWriter();

/**
 * Encodes and decodes a frame, as the network would. Frames with large values skip this, because encoding them would
 * take most of a test's time.
 */
function overTheWire(frame) {
  const items = frame.records ?? frame.answers ?? frame.calls?.map(({ operation }) => operation);
  if (items?.some(({ value }) => value?.length > 10_000))
    return frame.receipts
      ? { ...frame, receipts: frame.receipts.map((each) => ({ ...each })) }
      : frame;
  WRITER.rewind(0);
  writeStoreFrame(WRITER, frame);
  const bytes = WRITER.kept();
  return readStoreFrame(new ByteReader(bytes), bytes.length);
}

class Member {
  side = 0;
  /** While true, the member receives no frames and no timeouts. */
  isStalled = false;
  isPaused = false;
  sleptMs = 0;
  weight = 1;
  mayWriteAlone = true;
  /** This member's view of the shard's current claim, which names the shard's holder. */
  claim = undefined;
  listing = undefined;
  reports = [];

  constructor(net, address) {
    this.net = net;
    this.address = address;
    const entries = (textOf) =>
      new Map(
        net
          .holdersOn(this.side)
          .flatMap((each) => (textOf(each) ? [[each.address, textOf(each)]] : [])),
      );
    const textsOf = { [HOLDERS_TABLE]: () => "holds", [COPIES_TABLE]: ({ listing }) => listing };
    this.directory = new StoreDirectory("s", {
      registry: { ownersOf: (table) => entries(textsOf[table] ?? (() => undefined)) },
      shards: {
        holderOf: () => this.claim?.address,
        claimsOf: () => new Map(this.claim && [[this.claim.address, this.claim]]),
        candidatesOf: () => entries(({ weight }) => ({ weight })),
      },
      metadataOf: () => undefined,
    });
    const list = (table, listing) => {
      if (table !== COPIES_TABLE) return;
      this.listing = listing;
      for (const { core } of net.holdersOn(this.side)) core.holder.onCopiesChanged(0);
    };
    const host = {
      mesh: this.#mesh(),
      registry: {
        set: (table, _key, bytes) => list(table, textOfBytes(bytes)),
        delete: (table) => list(table),
        hurry: () => {},
      },
      directory: this.directory,
      shardCount: 1,
      rules: net.rules,
      patience: { factorAt: () => 1, onTick: () => {}, onCall: () => {}, watch: () => {} },
      // The test decides which side holds the shard, so both sides of a split go on.
      side: {
        goesOn: true,
        ignoresSplits: true,
        silent: [],
        forgottenDirectories: new Set(),
        prevailsWith: () => true,
        isSilent: () => false,
      },
      isCache: () => false,
      silenceMs: 500,
      guard: new MemoryGuard(UNLIMITED_MEMORY),
      noticeMs: () => 0,
      wallClockMs: () => net.now + this.sleptMs,
      wake: () => {},
      isStalled: () => this.isPaused,
      isPaused: () => this.isPaused,
      mayWriteAlone: () => this.mayWriteAlone,
      hasUrgentMove: () => false,
      mayInherit: () => true,
      afterInput: (call) => call(),
      report: (code, message) => this.reports.push(`${code}: ${message}`),
    };
    this.core = new StoreCore(host, new LeasePrefetch());
  }

  get copy() {
    return this.core.copies.all.get(0)?.copy;
  }

  /**
   * Starts a store operation at this member, and returns an object whose `result` is set when the operation completes.
   */
  call(name, key, { value, ttlMs = 0, ...rest } = {}) {
    const text = name === "set" ? JSON_MARK + value : value?.toString();
    const call = { name, shard: 0, key, hash: hashOf(key), value: text, ttlMs, ...rest };
    const onResult = (result) => Object.assign(call, { result });
    const answer = name === "get" && this.core.calls.readAtOnce(call, this.net.now);
    if (answer) onResult(answer);
    else this.core.call(call, onResult, this.net.now);
    this.net.update();
    return call;
  }

  /** Runs a store operation at this member, runs the network until it is idle, and returns the operation's value. */
  run(name, key, options) {
    const call = this.call(name, key, options);
    this.net.settle();
    return call.result.value?.slice(1);
  }

  /**
   * Sets the member's placement weight. A member with weight 0 takes no work, so any backup copy that it has moves to
   * another member.
   */
  setWeight(weight) {
    this.weight = weight;
    this.net.rewire();
  }

  follow(claim) {
    this.claim = claim;
    this.core.onClaimChanged(0, this.net.now);
  }

  /** Returns the member's copy of the shard as the chunks (pages) that a saved store file would contain. */
  save() {
    const { copy } = this;
    const clock = { ms: clockAt(this.net.now) };
    const pages = copy
      ? [...pagesOf({ kind: "page", copy, summary: () => copy.summary }, clock)]
      : [];
    return pages.map((page) => ({ ...page, receipts: [] }));
  }

  load(pages) {
    if (pages.length === 0) return;
    const copy = new Copy(0, this.core.usage, undefined);
    const merge = new Merge(copy, pages[0].summary);
    for (const page of pages) merge.add(page, this.net.now);
    copy.onLoaded();
    this.core.copies.restore(copy, this.net.now);
  }

  #mesh() {
    const { net, address } = this;
    const find = (isWanted) => net.ways.findLast((way) => way.from === this && isWanted(way.link));
    return {
      membership: {
        address,
        generation: () => 0,
        generationOf: () => 0,
        statusOf: () => "live",
        wallMs: (now) => 1e9 + now,
      },
      links: {
        to: (to) => find((link) => link.address === to)?.link,
        get: (id) => find((link) => link.linkId === id)?.link,
        want: () => {},
        release: () => {},
      },
      blocked: new Set(),
      random: net.random,
      hasRoom: () => true,
      send: (id, frame) => find((link) => link.linkId === id).frames.push(overTheWire(frame)),
      reject: (reason) => this.reports.push(reason),
    };
  }
}

export class StoreNet {
  now = 0;
  members = [];
  /** Whether receivers can see how long a frame was in flight. */
  showsDelays = false;
  /** The simulated connections. Each link has one entry per direction, which holds the frames in flight. */
  ways = [];
  #lastId = 0;

  constructor(holderCount, rules = {}, seed = 1) {
    this.random = forkRandom(seed, "store");
    this.rules = {
      maxBytes: 2 ** 28,
      whenFull: "refuse",
      timeoutMs: 60_000,
      nearCacheBytes: 2 ** 23,
      ...rules,
    };
    this.caller = this.start({ hold: false });
    for (let left = holderCount; left > 0; left -= 1) this.start();
    this.moveTo(this.holdersOn(0)[0]);
    this.settle();
  }

  get holder() {
    return this.members.find(({ address }) => address === this.caller.claim.address);
  }

  get backup() {
    return this.holdersOn(0).find((each) => each !== this.holder && each.listing);
  }

  /** A member that may hold the shard but has no copy of it. */
  get spare() {
    return this.holdersOn(0).find(({ listing }) => !listing);
  }

  holdersOn(side) {
    return this.members.filter((each) => each.side === side && each.core.holder);
  }

  start({ hold = true, file = [], ...state } = {}) {
    const member = Object.assign(new Member(this, `host-${this.#nextId()}:1`), state);
    member.claim = this.members.find(({ side }) => side === member.side)?.claim;
    this.members.push(member);
    member.load(file);
    if (hold) member.core.hold(NO_QUEUE);
    member.core.shortage.setWhenFull(this.rules.whenFull);
    this.rewire();
    return member;
  }

  /**
   * Makes the given member the shard's holder. The member `unaware` is not notified, and keeps its old view of the
   * holder until the test calls its `follow`.
   */
  moveTo({ address, side }, unaware?) {
    const claim = { address, id: this.#nextId(), state: "open" };
    for (const member of this.members)
      if (member.side === side && member !== unaware) member.follow(claim);
    this.update();
  }

  crash(member) {
    this.split([member], "nowhere");
    this.members.splice(this.members.indexOf(member), 1);
  }

  /**
   * Partitions `members` from the other members. On a side that lacks the shard's holder, another eligible member takes
   * the shard over.
   */
  split(members, side = 1) {
    for (const member of members) member.side = side;
    for (const member of this.members)
      for (const other of this.members)
        if (other.side !== member.side && other.core.holder)
          member.core.missing.onFailed(other.address, this.now);
    this.rewire();
    for (const holders of [this.holdersOn(0), this.holdersOn(1)])
      if (holders[0] && !holders.some(({ claim, address }) => claim.address === address))
        this.moveTo(holders[0]);
  }

  heal(winner = this.holder) {
    for (const member of this.members) member.side = 0;
    for (const member of this.members) member.follow(winner.claim);
    this.rewire();
  }

  /**
   * Replaces all links of `member` with new links. Frames in flight on the old links are lost, unless `isLate` is true.
   * In that case they are still delivered, in addition to their retries.
   */
  relink(member, isLate = false) {
    const others = this.members.filter((each) => each !== member && each.side === member.side);
    if (!isLate) this.#cut(({ from, to }) => from === member || to === member);
    for (const other of others) this.#link(member, other);
    this.update();
  }

  /**
   * Delivers the next frame of a randomly chosen link, among the frames that `isWanted` accepts. Returns false if there
   * is no such frame.
   */
  deliver(isWanted = () => true) {
    const ways = this.ways.filter(
      (way) => way.frames.length > 0 && !way.to.isStalled && isWanted(way.frames[0], way),
    );
    const way = ways[Math.floor(this.random() * ways.length)];
    if (way === undefined) return false;
    // Set the frame's clock to the current time, so that TTLs are not extended by the time in flight.
    const frame = way.frames.shift();
    const clockMs = this.showsDelays ? frame.clockMs : clockAt(this.now);
    way.to.core.onFrame(way.back, { ...frame, clockMs }, this.now);
    this.update();
    return true;
  }

  /** Advances time by `ms` in one jump and runs the members' timeouts, without delivering any frame. */
  skip(ms) {
    this.now += ms;
    for (const { core, isStalled } of this.members) if (!isStalled) core.onTimeout(this.now);
    this.update();
  }

  /** Runs for `ms`, and delivers only the frames that `isWanted` accepts. */
  runFor(ms, isWanted?) {
    for (let left = ms; left > 0; left -= 50) {
      while (this.deliver(isWanted));
      this.skip(50);
    }
  }

  /** Advances time in steps of 50 ms and delivers all frames, until at least two steps in a row have sent nothing. */
  settle() {
    for (let [quiet, ticks] = [0, 0]; quiet < 3; [quiet, ticks] = [quiet + 1, ticks + 1]) {
      if (ticks > 1_000) throw new Error("the store does not come to rest");
      this.skip(50);
      while (this.deliver()) quiet = 0;
    }
  }

  update() {
    for (const { core, isStalled } of this.members) {
      if (isStalled) continue;
      core.reconcile(this.now);
      core.flush(this.now);
    }
  }

  rewire() {
    this.#cut(({ from, to }) => from.side !== to.side);
    for (const a of this.members) {
      for (const b of this.members) {
        const isLinked = this.ways.some(({ from, to }) => from === a && to === b);
        if (a !== b && a.side === b.side && !isLinked) this.#link(a, b);
      }
      a.directory.setExclusion(NO_EXCLUSION);
      a.core.holder?.onMemberChanged();
    }
  }

  #link(a, b) {
    const linkId = this.#nextId();
    const [toA, toB] = [a, b].map(({ address }) => ({ linkId, address }));
    this.ways.push({ from: a, to: b, link: toB, back: toA, frames: [] });
    this.ways.push({ from: b, to: a, link: toA, back: toB, frames: [] });
    a.core.onLinkChanged(toB);
    b.core.onLinkChanged(toA);
  }

  #cut(isCut) {
    const cut = this.ways.filter(isCut);
    this.ways = this.ways.filter((way) => !isCut(way));
    for (const { from, link } of cut) from.core.onLinkChanged(link);
  }

  #nextId() {
    this.#lastId += 1;
    return this.#lastId;
  }
}
