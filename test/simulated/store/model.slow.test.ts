// Checks the store's pure core against a reference model that never discards tombstones. Set STORE_MODEL_RUNS to run
// more histories.

import { ifError } from "node:assert";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { StoreNet } from "../../support/store/net.js";
import { StoreReference } from "../../support/store/reference.js";
import {
  brokenInvariant,
  brokenInvariantAtRest,
} from "../../verification/checkers/store-invariants.js";

const RUNS = Number(process.env.STORE_MODEL_RUNS ?? 150);
const KEYS = ["a1", "a2", "a3", "b1", "b2"];
/**
 * How far the test's `age` step advances the clock. It is longer than the lifetime of a tombstone. TTLs are chosen to
 * expire in the middle of such a step, so that no call races with an expiry.
 */
const AGE_MS = 3_600_000;
/**
 * Padding that makes one value fill a whole frame when a shard is transferred to another member. Five padded values
 * fill the transfer's flow-control window.
 */
const PADDING = "x".repeat(120_000);

const pick = (items, index) => items[index % items.length];

/**
 * Plays one generated sequence of store calls and faults. A step injects a fault only if the manual says that the store
 * survives that fault in the current state. Otherwise the step is a no-op.
 */
class History {
  calls = [];
  files = [[]];
  /**
   * Whether the test may crash another holder. It is false after a crash or split, because the store survives a further
   * crash only when its backups are complete again.
   */
  mayCrash = true;

  constructor(rules, seed) {
    this.net = new StoreNet(2 + (seed % 3), rules, seed);
    this.callers = [this.net.caller, this.net.start({ hold: false })];
    this.references = [new StoreReference(KEYS, rules.whenFull === "evict")];
    this.isTight = rules.maxBytes !== undefined;
    // Fill the first frames of a shard transfer with large values. The sender then builds the frames with the tested
    // keys only after the first acknowledgements arrive.
    for (let count = 0; count < 4 && !this.isTight && seed % 2 === 0; count += 1)
      this.net.caller.run("set", `z${count}`, { value: PADDING });
  }

  get isSplit() {
    return this.references.length > 1;
  }

  holderAt(index) {
    return pick([...this.net.holdersOn(0), ...this.net.holdersOn(1)], index);
  }

  call(index, { name, key, ages, isLarge, condition }) {
    const isScan = name === "clear" || name === "keys";
    // Choose the side of the split that makes the call. If the store has a size limit, each key is used by only one
    // side, because a full store keeps no tombstones for expired or evicted keys.
    const side = (this.isTight ? KEYS.indexOf(key) : index) % this.references.length;
    if (isScan || this.calls[0]?.side !== side) this.answer();
    const latest = [0, ...this.references[0].versions.keys()].at(-1);
    const call = this.callers[side].call(
      name,
      isScan ? key.slice(0, name === "keys" ? 1 : index % 3) : key,
      {
        value: { set: `${this.net.now}${isLarge ? PADDING : ""}`, increment: 1 }[name],
        ttlMs: ages * AGE_MS,
        ifVersion: { set: { absent: 0, latest }[condition], deleteIf: latest }[name],
      },
    );
    this.calls.push({ call, side, at: this.net.now });
    this.net.skip(2);
    if (isScan) this.answer();
  }

  /**
   * Makes the second store client read a key twice, so that the key enters that client's near cache. That client's
   * reads are checked against the reference model too.
   */
  cache(index) {
    if (this.isSplit) return;
    this.answer();
    for (let left = 2; left > 0; left -= 1) {
      const call = this.callers[1].call("get", pick(KEYS, index));
      this.calls.push({ call, side: 0, at: this.net.now });
      this.answer();
    }
  }

  deliver(index) {
    for (let left = 1 + (index % 8); left > 0; left -= 1) this.net.deliver();
  }

  wait() {
    this.net.runFor(650);
  }

  age() {
    this.answer();
    this.net.skip(AGE_MS);
    this.net.skip(6_000);
  }

  move(index) {
    this.net.moveTo(this.holderAt(index));
  }

  /**
   * Moves the shard to a new holder, but notifies the old holder only after up to 19 more frames are delivered. Until
   * then, the old holder keeps processing the calls in flight.
   */
  takeOver(index) {
    const [old, next] = [this.net.holder, pick(this.net.holdersOn(0), index)];
    if (old === next) return;
    this.net.moveTo(next, old);
    for (let left = index % 20; left > 0; left -= 1) this.net.deliver();
    old.follow(next.claim);
  }

  relink(index) {
    this.net.relink(pick(this.net.members, index), index % 7 < 3);
  }

  stall(index) {
    this.resume();
    this.holderAt(index).isStalled = true;
  }

  resume() {
    for (const member of this.net.members) member.isStalled = false;
  }

  save(index) {
    this.settle();
    if (!this.isSplit) this.files.push(pick([this.net.holder, this.net.backup], index).save());
  }

  /** Crashes a holder, and starts a replacement that is either empty or loads a previously saved file. */
  crash(index) {
    if (!this.mayCrash) return;
    this.mayCrash = false;
    this.net.crash(this.holderAt(index));
    this.net.start({ file: pick(this.files, index >> 2) });
  }

  split(index) {
    if (this.isSplit) return this.heal(index);
    this.settle();
    const { net, references } = this;
    const some = net.holdersOn(0).filter((_, at) => (index >> at) & 1);
    const cut = this.isTight ? [net.backup] : some;
    const sides = [net.holdersOn(0).filter((each) => !cut.includes(each)), cut];
    if (sides.some((side) => side.length === 0)) return;
    this.references = sides.map((side) =>
      references[0].branch(side.some(({ listing }) => listing)),
    );
    this.mayCrash = false;
    net.split([...cut, this.callers[1]]);
  }

  heal(index) {
    this.answer();
    this.resume();
    this.references[0].merge(this.references.pop(), this.net.now);
    this.net.heal(pick(this.callers, index));
    this.settle();
  }

  /**
   * Delivers frames until all pending calls have results, and checks the results against the reference model. Does not
   * wait for shard transfers to finish.
   */
  answer() {
    for (let ticks = 0; this.calls.some(({ call }) => call.result === undefined);) {
      if (this.net.deliver()) continue;
      this.net.skip(50);
      ticks += 1;
      if (ticks === 30) this.resume();
    }
    this.net.skip(2);
    for (const { call, side, at } of this.calls.splice(0)) this.references[side].check(call, at);
  }

  settle() {
    this.resume();
    this.answer();
    this.net.settle();
    this.mayCrash = !this.isSplit;
    // The test chooses the holder, so the move that placement has prepared is never made.
    for (const side of [0, 1]) {
      const cores = this.net.holdersOn(side).map(({ core }) => core);
      ifError(brokenInvariantAtRest(cores, 3));
    }
  }

  play(steps) {
    for (const [step, index, call] of steps) {
      this[step](index, call);
      for (const { core } of this.net.members) ifError(brokenInvariant(core));
    }
    if (this.isSplit) this.heal(0);
    this.settle();
    for (const key of KEYS) this.call(0, { name: "get", key, ages: 0 });
    this.answer();
  }
}

function stepsOf(names, conditions) {
  const call = fc.record({
    name: fc.constantFrom(...names),
    key: fc.constantFrom(...KEYS),
    ages: fc.constantFrom(0, 0.5, 1.5),
    isLarge: fc.boolean(),
    condition: fc.constantFrom(...conditions),
  });
  const faults = [
    "wait",
    "age",
    "move",
    "takeOver",
    "relink",
    "stall",
    "resume",
    "save",
    "crash",
    "split",
  ];
  const step = fc.oneof(
    { weight: 4, arbitrary: fc.tuple(fc.constant("call"), fc.nat(5), call) },
    { weight: 1, arbitrary: fc.tuple(fc.constant("cache"), fc.nat(2)) },
    { weight: 2, arbitrary: fc.tuple(fc.constant("deliver"), fc.nat(7)) },
    { weight: 3, arbitrary: fc.tuple(fc.constantFrom(...faults), fc.nat(419)) },
  );
  return fc.noBias(fc.array(step, { maxLength: 120, size: "max" }));
}

/**
 * The operations for testing a store that evicts. None of them writes a value that depends on the key's previous value,
 * which may have been evicted.
 */
const PLAIN = ["get", "get", "set", "set", "set", "set", "touch", "delete", "take", "clear"];
const ALL = [...PLAIN, "increment", "increment", "increment", "deleteIf", "keys"];
const CONDITIONS = ["none", "none", "absent", "latest"];

test.each([
  ["has no size limit", {}, stepsOf(ALL, CONDITIONS)],
  ["refuses writes when it is full", { maxBytes: 240_500 }, stepsOf(ALL, CONDITIONS)],
  ["evicts", { maxBytes: 240_500, whenFull: "evict" }, stepsOf(PLAIN, ["none"])],
])(
  "a store that %s returns the same results as a reference model that never discards tombstones",
  async (_, rules, steps) => {
    const holds = fc.property(fc.nat(999), steps, (seed, all) =>
      new History(rules, seed).play(all),
    );
    await fc.assert(holds, { seed: RUNS, numRuns: RUNS });
  },
  16_000 * RUNS,
);

test("a store keeps its invariants when a stalled member merges its shard copy only after another holder has taken over the shard", () => {
  const history = new History({ maxBytes: 240_500, whenFull: "evict" }, 821);
  const steps = [
    ["move", 70],
    ["stall", 382],
    ["takeOver", 0],
    ["cache", 0],
  ];
  expect(() => history.play(steps)).not.toThrow();
});
