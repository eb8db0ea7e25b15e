import { expect, it } from "vitest";
import { MAX_POSITIONS, TopicPositions } from "./topic-positions.js";

const TOPIC = { name: "t", isPattern: false };
const PATTERN = { name: ">", isPattern: true };

it("a subscriber remembers its read position for at most MAX_POSITIONS publishers, and evicts the least recently active publishers", () => {
  const positions = new TopicPositions(TOPIC);
  const logOf = (publisher: number) => ({ topic: "t", origin: `a:${publisher}`, generation: 1 });
  const hear = (publisher: number) => positions.moveTo({ log: logOf(publisher), next: 2 });
  const isKnown = (publisher: number) => positions.of(logOf(publisher)) !== undefined;
  for (let publisher = 1; publisher <= MAX_POSITIONS; publisher += 1) hear(publisher);
  hear(1);
  hear(MAX_POSITIONS + 1);
  expect([1, 2, MAX_POSITIONS, MAX_POSITIONS + 1].map(isKnown)).toEqual([true, false, true, true]);
});

it("a subscriber remembers its read position for only the latest four process instances of a publisher", () => {
  const positions = new TopicPositions(TOPIC);
  const logs = [1, 2, 3, 4, 5].map((generation) => ({ topic: "t", origin: "a:1", generation }));
  for (const log of logs) positions.moveTo({ log, next: 2 });
  expect(logs.map((log) => positions.of(log)?.next)).toEqual([undefined, 2, 2, 2, 2]);
});

it("a pattern subscription's cursor survives serializing and parsing, even if topic names contain separators or Unicode", () => {
  const positions = new TopicPositions(PATTERN);
  for (const topic of ["a,b@c~d/e", "%0041", "ä😀"]) {
    positions.moveTo({ log: { topic, origin: "[::1]:1", generation: 7, isDirect: true }, next: 3 });
  }
  const parsed = TopicPositions.parse(positions.toString(), PATTERN) as TopicPositions;
  expect(parsed.all()).toEqual(positions.all());
});

it("the cursor parser accepts a cursor written by an older release (070bc21), and rejects a malformed cursor or another topic's cursor", () => {
  const parsed = TopicPositions.parse("10.0.0.1:7946@a~z", TOPIC) as TopicPositions;
  expect(parsed.all()).toEqual([
    { log: { topic: "t", origin: "10.0.0.1:7946", generation: 10 }, next: 35 },
  ]);
  expect(TopicPositions.parse(parsed.toString(), { name: "u", isPattern: false })).toBe("foreign");
  expect(TopicPositions.parse("yesterday", TOPIC)).toBe("malformed");
});
