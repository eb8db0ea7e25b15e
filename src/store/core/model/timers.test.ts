import { expect, test } from "vitest";
import { Timers } from "./timers.js";

test("a store's due timers fire exactly once, in the order in which their names are declared", () => {
  const [timers, fired] = [new Timers(), []];
  for (const [name, atMs] of [
    ["sweep", 1],
    ["burst", 2],
    ["tick", 9],
  ]) {
    timers.on(name, () => fired.push(name));
    timers.set(name, atMs);
  }
  expect(timers.nextAtMs).toBe(1);
  timers.fire(2);
  timers.fire(3);
  expect([fired, timers.nextAtMs]).toEqual([["burst", "sweep"], 9]);
});

test("Timers.setIfEarlier never postpones a timer, and a timer's handler may set that timer again", () => {
  const timers = new Timers();
  timers.on("tick", (now) => timers.setIfEarlier("tick", now + 50));
  for (const atMs of [20, 10, 30]) timers.setIfEarlier("tick", atMs);
  expect(timers.nextAtMs).toBe(10);
  timers.fire(10);
  expect(timers.nextAtMs).toBe(60);
});
