import { expect, it } from "vitest";
import { MAX_POSITIONS, TopicPositions, Trail } from "./topic-positions.js";

it("remembers no more publishers than it may, and those that were heard last", () => {
  const positions = new TopicPositions();
  const hear = (publisher: number): void => {
    positions.moveTo({ origin: `10.0.0.1:${publisher}`, generation: 1, next: 2 });
  };
  const isKnown = (publisher: number): boolean => {
    return positions.nextOf({ origin: `10.0.0.1:${publisher}`, generation: 1 }) !== undefined;
  };
  for (let publisher = 1; publisher <= MAX_POSITIONS; publisher += 1) hear(publisher);
  expect(isKnown(1)).toBe(true);
  hear(1);
  hear(MAX_POSITIONS + 1);
  expect([1, 2, 3, MAX_POSITIONS + 1].map(isKnown)).toEqual([true, false, true, true]);
});

it("remembers the latest four lives of a publisher", () => {
  const positions = new TopicPositions();
  const lives = [1, 2, 3, 4, 5].map((generation) => ({ origin: "a:1", generation, next: 2 }));
  for (const life of lives) positions.moveTo(life);
  expect(lives.map((life) => positions.nextOf(life))).toEqual([undefined, 2, 2, 2, 2]);
});

it("has an empty cursor before anything is read", () => {
  expect(new Trail(new TopicPositions()).cursor.toString()).toBe("");
});
