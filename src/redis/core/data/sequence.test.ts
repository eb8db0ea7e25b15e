import { expect, test } from "vitest";
import { seededRandom } from "../../../../test/support/seeded-random.js";
import { Postponed } from "../steps.js";
import { ChainWalks } from "./chain-walks.js";
import { MemoryMeter } from "./memory-meter.js";
import { Sequence } from "./sequence.js";

function storage() {
  const records = new Map();
  let [reads, writes] = [0, 0];
  return {
    records,
    writes: () => writes,
    reads: () => reads,
    meter: new MemoryMeter(),
    walks: new ChainWalks(),
    read(key) {
      reads += 1;
      return records.get(key);
    },
    write(key, text) {
      writes += 1;
      if (text === undefined) records.delete(key);
      else records.set(key, text);
    },
    newId: () => 1 + writes,
    onDecoded() {},
    onIndexed() {},
  };
}

const OWNER = { onChanged() {} };

test.each([1, 2, 3])(
  "a sequence equals an array through changes, saves and reloads (seed %i)",
  (seed) => {
    const random = seededRandom(seed);
    const below = (end) => Math.floor(random() * end);
    const pages = storage();
    let sequence = new Sequence(pages, OWNER, "");
    const model = [];
    for (let step = 0; step < 600; step += 1) {
      const index = [0, model.length, below(model.length + 1)][below(3)];
      const count = below([1, 3, 60, 2_000][below(4)]);
      const item = () =>
        String(below(1e6)).padEnd(
          [0, 0, 0, 0, 100, 3_000][below(6)] + (random() < 2e-4 ? 1.2e6 : 0),
          "x",
        );
      const added = Array.from({ length: below([2, 4, 70, 900][below(4)]) }, item);
      sequence.splice(index, count, added);
      model.splice(index, count, ...added);
      const dice = random();
      const reference = dice < 0.5 ? sequence.save() : undefined;
      if (dice < 0.1) sequence = new Sequence(pages, OWNER, reference);
      else if (dice < 0.3) sequence.unload();
      const at = below(model.length);
      expect([sequence.size, sequence.at(at), sequence.from(at, -1).next().value]).toEqual([
        model.length,
        model[at],
        model[at],
      ]);
      if (step % 50 === 0) expect(sequence.slice().join() === model.join()).toBe(true);
    }
    sequence.splice(0, model.length);
    expect([sequence.save(), pages.records.size]).toEqual(["", 0]);
  },
);

test("a search finds each rank among items with a long common start, and a change writes one page and its group", () => {
  const pages = storage();
  const items = Array.from(
    { length: 20_000 },
    (_, index) => "p".repeat(index < 10_000 ? 0 : 60) + String(1e6 + 2 * index),
  );
  const filled = new Sequence(pages, OWNER, "");
  filled.splice(0, 0, items);
  const sequence = new Sequence(pages, OWNER, filled.save());
  for (const rank of [0, 1, 31, 32, 9_999, 10_000, 15_555, 19_999])
    expect([sequence.rankOf(items[rank]), sequence.rankOf(`${items[rank]}!`)]).toEqual([
      rank,
      rank + 1,
    ]);
  const before = pages.writes();
  sequence.set(5_000, items[5_000]);
  sequence.save();
  expect(pages.writes() - before).toBe(2);
});

/** Stores 20,000 pages of one item each. */
function longSequence() {
  const pages = storage();
  const filled = new Sequence(pages, OWNER, "");
  filled.splice(0, 0, Array(20_000).fill("x".repeat(1_100)));
  return { pages, reference: filled.save() };
}

test("a long sequence is used at both ends without reading most of its pages", () => {
  const { pages, reference } = longSequence();
  const sequence = new Sequence(pages, OWNER, reference);
  sequence.splice(0, 1);
  sequence.push("last");
  expect([sequence.size, sequence.at(19_999)]).toEqual([20_000, "last"]);
  expect(pages.reads()).toBeLessThan(600);
});

test("a long sequence of format 2 is indexed in steps, and gets its groups at the next change", () => {
  const { pages, reference } = longSequence();
  for (const key of pages.records.keys()) if (key.includes("g")) pages.records.delete(key);
  pages.walks.mayPostpone = true;
  const reload = () => new Sequence(pages, OWNER, reference.slice(0, -1));
  expect(() => reload().size).toThrow(Postponed);
  const sequence = reload();
  sequence.push("last");
  const readsBefore = pages.reads();
  expect(new Sequence(pages, OWNER, sequence.save()).size).toBe(20_001);
  expect(pages.reads() - readsBefore).toBeLessThan(600);
});
