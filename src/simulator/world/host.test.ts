// Tests of a simulated machine: its clocks, its CPU, and pausing, blocking or suspending its process.

import { beforeEach, describe, expect, test } from "vitest";
import { BareWorld, Notes } from "../../../test/simulated/simulator/bare-world.js";
import type { Host } from "./host.js";

let world: BareWorld;
let host: Host;
let notes: Notes;

beforeEach(() => {
  world = new BareWorld();
  host = world.host();
  notes = new Notes(world);
});

describe("a simulated host's timers", () => {
  test("a simulated host's timer runs after its delay", () => {
    host.setTimer(notes.noting("timer"), 50);
    world.advance(49);
    expect(notes.all).toEqual([]);
    world.advance(1);
    expect(notes.all).toEqual([[50, "timer"]]);
  });

  test("a simulated host's timer does not run after it is cancelled", () => {
    const cancel = host.setTimer(notes.noting("timer"), 50);
    cancel();
    world.advance(100);
    expect(notes.all).toEqual([]);
  });

  test("a timer of a simulated process that has exited does not run, even after a new process starts on the host", () => {
    host.setTimer(notes.noting("timer"), 50);
    host.endProcess();
    host.startProcess();
    world.advance(100);
    expect(notes.all).toEqual([]);
  });
});

describe("a paused process", () => {
  test("a paused simulated process runs its overdue timers in order when it is resumed", () => {
    host.setTimer(notes.noting("second"), 20);
    host.setTimer(notes.noting("first"), 10);
    host.pause();
    world.advance(500);
    expect(notes.all).toEqual([]);
    host.resume();
    world.advance(0);
    expect(notes.all).toEqual([
      [500, "first"],
      [500, "second"],
    ]);
  });

  test("a resumed simulated process does not run an overdue timer that an earlier overdue timer cancels", () => {
    host.setTimer(() => cancelSecond(), 10);
    const cancelSecond = host.setTimer(notes.noting("second"), 20);
    host.pause();
    world.advance(500);
    host.resume();
    world.advance(500);
    expect(notes.all).toEqual([]);
  });

  test("a paused simulated process defers work until it is resumed, and is charged the CPU time only then", () => {
    host.pause();
    host.work(5, notes.noting("work"));
    world.advance(100);
    expect(host.counters.cpuMs).toBe(0);
    host.resume();
    world.advance(10);
    expect(notes.all.map(([, what]) => what)).toEqual(["work"]);
    expect(host.counters.cpuMs).toBe(5);
  });

  test("work that was in progress when a simulated process was paused completes when the process is resumed", () => {
    host.work(5, notes.noting("work"));
    world.advance(2);
    host.pause();
    world.advance(100);
    expect(notes.all).toEqual([]);
    host.resume();
    expect(notes.all).toEqual([[102, "work"]]);
  });

  test.each([
    ["pause", "resume", 7],
    ["pause", "resume", 100],
    ["block", "unblock", 7],
  ])(
    "a simulated process keeps its work in order across a %s followed by %s after %i ms",
    (stop, goOn, atMs) => {
      const receive = (name) => host.work(5, () => host.onMessage(notes.noting(name)));
      receive("first");
      receive("second");
      host[stop]();
      receive("third");
      world.advance(atMs);
      host[goOn]();
      receive("fourth");
      world.advance(100);
      expect(notes.all.map(([, what]) => what)).toEqual(["first", "second", "third", "fourth"]);
    },
  );

  test("a paused simulated process drops its pending work when it exits", () => {
    host.pause();
    host.setTimer(notes.noting("timer"), 10);
    host.work(0, notes.noting("work"));
    world.advance(50);
    host.endProcess();
    host.startProcess();
    expect(host.isPaused).toBe(false);
    host.resume();
    world.advance(100);
    expect(notes.all).toEqual([]);
  });
});

describe("a machine that sleeps", () => {
  /** Suspends the host from 100 ms to 600 ms. */
  function sleepAndWake(countsSleep: boolean): void {
    world.advanceTo(100);
    host.sleep();
    world.advanceTo(600);
    host.wake(countsSleep);
    world.advance(0);
  }

  test("a sleeping simulated machine defers its work and timers until it wakes", () => {
    host.sleep();
    host.work(5, notes.noting("work"));
    host.setTimer(notes.noting("timer"), 10);
    world.advance(500);
    expect(host.isAsleep).toBe(true);
    expect(host.isPaused).toBe(true);
    expect(notes.all).toEqual([]);
    expect(host.counters.cpuMs).toBe(0);
    host.wake(true);
    world.advance(100);
    expect(host.isAsleep).toBe(false);
    expect(host.isPaused).toBe(false);
    expect(notes.all.map(([, what]) => what).sort()).toEqual(["timer", "work"]);
    expect(host.counters.cpuMs).toBe(5);
  });

  test("a simulated machine's sleep advances its wall clock, but not a monotonic clock that excludes sleep", () => {
    sleepAndWake(false);
    expect(host.monotonicMs()).toBe(100);
    expect(host.wallClockMs(5_000)).toBe(5_600);
    world.advance(50);
    expect(host.monotonicMs()).toBe(150);
  });

  test("a simulated machine's sleep advances both its wall clock and a monotonic clock that includes sleep", () => {
    sleepAndWake(true);
    expect(host.monotonicMs()).toBe(600);
    expect(host.wallClockMs(5_000)).toBe(5_600);
  });

  test("a simulated machine postpones its timers by the length of a sleep if its monotonic clock excludes sleep", () => {
    host.setTimer(notes.noting("due asleep"), 150);
    host.setTimer(notes.noting("due after it woke"), 650);
    sleepAndWake(false);
    expect(notes.all).toEqual([]);
    world.advance(1_000);
    expect(notes.all).toEqual([
      [650, "due asleep"],
      [1_150, "due after it woke"],
    ]);
  });

  test("a simulated machine whose monotonic clock counts sleep runs overdue timers when it wakes, and later timers on time", () => {
    host.setTimer(notes.noting("due asleep"), 150);
    host.setTimer(notes.noting("due after it woke"), 650);
    sleepAndWake(true);
    expect(notes.all).toEqual([[600, "due asleep"]]);
    world.advance(1_000);
    expect(notes.all.at(-1)).toEqual([650, "due after it woke"]);
  });

  test("a simulated machine runs and cancels timers normally before and after a sleep", () => {
    host.setTimer(notes.noting("over before"), 50);
    const cancel = host.setTimer(notes.noting("cancelled"), 150);
    sleepAndWake(false);
    cancel();
    host.setTimer(notes.noting("begun after"), 50);
    world.advance(1_000);
    expect(notes.all).toEqual([
      [50, "over before"],
      [650, "begun after"],
    ]);
  });

  test("a simulated machine that sleeps twice counts only the time awake towards a timer's delay", () => {
    host.setTimer(notes.noting("timer"), 150);
    sleepAndWake(false);
    world.advance(20);
    host.sleep();
    host.sleep();
    world.advance(1_000);
    host.wake(false);
    host.wake(false);
    world.advance(1_000);
    // The timer's 150 ms of waking time are 100 ms before the first sleep, 20 ms between the two sleeps, and 30 ms
    // after the second sleep, which ends at 1,620 ms.
    expect(notes.all).toEqual([[1_650, "timer"]]);
  });

  test("a paused process on a sleeping simulated machine does not run after resume() until the machine wakes", () => {
    host.pause();
    host.sleep();
    host.work(0, notes.noting("work"));
    host.resume();
    world.advance(100);
    expect(notes.all).toEqual([]);
    host.wake(true);
    expect(notes.all).toEqual([[100, "work"]]);
  });

  test("a paused process stays paused after its simulated machine wakes from sleep", () => {
    host.pause();
    host.sleep();
    host.setTimer(notes.noting("timer"), 10);
    world.advance(100);
    host.wake(true);
    world.advance(100);
    expect(host.isPaused).toBe(true);
    expect(notes.all).toEqual([]);
    host.resume();
    expect(notes.all).toEqual([[200, "timer"]]);
  });

  test("a sleeping simulated machine drops its pending timers when its process exits", () => {
    host.setTimer(notes.noting("timer"), 10);
    host.sleep();
    world.advance(50);
    host.endProcess();
    host.startProcess();
    expect(host.isAsleep).toBe(false);
    host.wake(true);
    world.advance(100);
    expect(notes.all).toEqual([]);
  });
});

describe("a blocked process", () => {
  test("a blocked simulated process runs its timers, but holds back its messages until it is unblocked", () => {
    host.block();
    host.setTimer(notes.noting("timer"), 10);
    host.onMessage(notes.noting("first message"));
    host.onMessage(notes.noting("second message"));
    world.advance(100);
    expect(notes.all).toEqual([[10, "timer"]]);
    host.unblock();
    expect(notes.all.slice(1)).toEqual([
      [100, "first message"],
      [100, "second message"],
    ]);
    host.onMessage(notes.noting("third message"));
    expect(notes.all.at(-1)).toEqual([100, "third message"]);
  });
});

describe("the CPU", () => {
  test("a simulated host's CPU runs one job at a time", () => {
    host.work(5, notes.noting("first"));
    host.work(3, notes.noting("second"));
    expect(host.backlogMs).toBe(8);
    world.advance(100);
    expect(notes.all).toEqual([
      [5, "first"],
      [8, "second"],
    ]);
    expect(host.backlogMs).toBe(0);
    expect(host.counters.cpuMs).toBe(8);
  });

  test("a simulated host's CPU runs a zero-cost job immediately when idle, and queues it when busy", () => {
    host.work(0, notes.noting("idle"));
    expect(notes.all).toEqual([[0, "idle"]]);
    host.work(5, () => {});
    host.work(0, notes.noting("busy"));
    world.advance(100);
    expect(notes.all.at(-1)).toEqual([5, "busy"]);
  });

  test("a simulated host's timers are delayed while its CPU is busy", () => {
    host.setTimer(notes.noting("timer"), 10);
    host.work(25, () => {});
    world.advance(100);
    expect(notes.all).toEqual([[25, "timer"]]);
  });

  test("a simulated host's cpuFactor multiplies the duration of a job", () => {
    host.cpuFactor = 10;
    host.work(5, notes.noting("work"));
    world.advance(100);
    expect(notes.all).toEqual([[50, "work"]]);
    expect(host.counters.cpuMs).toBe(50);
  });
});

describe("the clocks", () => {
  test("a clock jump on a simulated host moves the wall clock, but not the monotonic clock or timers", () => {
    host.setTimer(notes.noting("timer"), 100);
    world.advance(50);
    host.jumpClock(-3_600_000);
    expect(host.wallClockMs(0)).toBe(50 - 3_600_000);
    expect(host.monotonicMs()).toBe(50);
    world.advance(50);
    expect(notes.all).toEqual([[100, "timer"]]);
  });

  test("changing a simulated host's clock rate changes the speed of both its clocks without making them jump", () => {
    world.advance(1_000);
    host.setClockRate(1.1);
    expect(host.monotonicMs()).toBe(1_000);
    world.advance(1_000);
    expect(host.monotonicMs()).toBeCloseTo(2_100, 6);
    host.setClockRate(1);
    expect(host.monotonicMs()).toBeCloseTo(2_100, 6);
    world.advance(1_000);
    expect(host.monotonicMs()).toBeCloseTo(3_100, 6);
    expect(host.wallClockMs(5_000)).toBeCloseTo(8_100, 6);
  });

  test("a simulated host's timer fires in half the time when its clock runs twice as fast", () => {
    host.setClockRate(2);
    host.setTimer(notes.noting("timer"), 100);
    world.advance(1_000);
    expect(notes.all).toEqual([[50, "timer"]]);
  });

  test("a simulated host's monotonic clock keeps running while its process is paused or has exited", () => {
    host.pause();
    world.advance(500);
    host.endProcess();
    world.advance(500);
    expect(host.monotonicMs()).toBe(1_000);
  });
});

describe("the process", () => {
  test("a simulated process counts as running only between its start and its exit, and only while its machine is up", () => {
    expect(host.isRunning).toBe(true);
    host.endProcess();
    expect(host.isRunning).toBe(false);
    host.startProcess();
    expect(host.isRunning).toBe(true);
    host.isUp = false;
    expect(host.isRunning).toBe(false);
  });

  test("ending a simulated process twice is harmless, and a new process can start afterwards", () => {
    host.endProcess();
    host.endProcess();
    expect(host.isRunning).toBe(false);
    host.startProcess();
    expect(host.isRunning).toBe(true);
  });

  test("a simulated process does not inherit pending work from the previous process on the same host", () => {
    host.work(1_000, notes.noting("work of the first process"));
    host.endProcess();
    host.startProcess();
    host.work(1, notes.noting("work of the second process"));
    world.advance(2_000);
    expect(notes.all).toEqual([[1, "work of the second process"]]);
  });
});
