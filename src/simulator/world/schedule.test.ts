// Tests of the simulation's event schedule: events run in time order, and simultaneous events run in insertion order.

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { Schedule, type Scheduled } from "./schedule.js";

/** Removes and runs all remaining events. */
function runAll(schedule: Schedule): void {
  for (let next = schedule.take(); next !== undefined; next = schedule.take()) next.run?.();
}

describe("a schedule", () => {
  test("the simulation's schedule returns events in time order, whatever the order of insertion", () => {
    const schedule = new Schedule();
    const ran: string[] = [];
    schedule.add(30, () => ran.push("at 30"));
    schedule.add(10, () => ran.push("at 10"));
    schedule.add(20, () => ran.push("at 20"));
    expect(schedule.nextAtMs()).toBe(10);
    runAll(schedule);
    expect(ran).toEqual(["at 10", "at 20", "at 30"]);
  });

  test("the simulation's schedule runs simultaneous events in insertion order", () => {
    const schedule = new Schedule();
    const ran: number[] = [];
    for (let number = 0; number < 100; number += 1) schedule.add(5, () => ran.push(number));
    runAll(schedule);
    expect(ran).toEqual(Array.from({ length: 100 }, (_, number) => number));
  });

  test("the simulation's schedule drops cancelled events", () => {
    const schedule = new Schedule();
    const ran: string[] = [];
    const first = schedule.add(1, () => ran.push("taken back"));
    schedule.add(2, () => ran.push("kept"));
    schedule.cancel(first);
    expect(schedule.nextAtMs()).toBe(2);
    runAll(schedule);
    expect(ran).toEqual(["kept"]);
  });

  test("the simulation's schedule is empty after its only event is cancelled", () => {
    const schedule = new Schedule();
    schedule.cancel(schedule.add(1, () => {}));
    expect(schedule.nextAtMs()).toBeUndefined();
    expect(schedule.take()).toBeUndefined();
    expect(schedule.size).toBe(0);
  });

  test("the simulation's schedule ignores the cancellation of an event that was already dequeued", () => {
    const schedule = new Schedule();
    schedule.add(1, () => {});
    const taken = schedule.take();
    if (taken === undefined) expect.fail("nothing was scheduled");
    schedule.cancel(taken);
    schedule.add(2, () => {});
    expect(schedule.nextAtMs()).toBe(2);
  });

  test("the simulation's schedule behaves like a sorted list under random sequences of add, take and cancel", async () => {
    const operation = fc.oneof(
      { weight: 4, arbitrary: fc.record({ type: fc.constant("add"), atMs: fc.nat(20) }) },
      { weight: 2, arbitrary: fc.record({ type: fc.constant("take"), atMs: fc.nat(20) }) },
      { weight: 1, arbitrary: fc.record({ type: fc.constant("cancel"), atMs: fc.nat(50) }) },
    );
    await fc.assert(
      fc.property(fc.array(operation, { maxLength: 200 }), (operations) => {
        const schedule = new Schedule();
        const added: Scheduled[] = [];
        let waiting: Scheduled[] = [];
        for (const { type, atMs } of operations) {
          if (type === "add") {
            const scheduled = schedule.add(atMs, () => {});
            added.push(scheduled);
            waiting.push(scheduled);
            // The sort is stable, so events with equal times stay in insertion order.
            waiting.sort((a, b) => a.atMs - b.atMs);
          } else if (type === "take") {
            const isDue = waiting[0] !== undefined && waiting[0].atMs <= atMs;
            expect(schedule.take(atMs)).toBe(isDue ? waiting.shift() : undefined);
          } else {
            const cancelled = added[atMs];
            if (cancelled === undefined) continue;
            schedule.cancel(cancelled);
            waiting = waiting.filter((scheduled) => scheduled !== cancelled);
          }
          expect(schedule.nextAtMs()).toBe(waiting[0]?.atMs);
        }
        for (const scheduled of waiting) expect(schedule.take()).toBe(scheduled);
        expect(schedule.take()).toBeUndefined();
      }),
    );
  });
});

test("the simulation's schedule throws if a timer keeps rescheduling itself without advancing time", () => {
  const schedule = new Schedule();
  const again = () => void schedule.add(1, again);
  again();
  expect(() => schedule.runUntil(2)).toThrow("time stands still at 1 ms");
});
