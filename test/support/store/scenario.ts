// Plays a scripted sequence of frames on the store's I/O-free state machines: once completely, and then again with a
// crash after each step.

import { describe, expect, test } from "vitest";
import { StoreNet } from "./net.js";

/**
 * The starting point of a scripted scenario: an idle shard that holds a counter with the value 1. The fields `holder`,
 * `backup` and `spare` (a member without a copy) refer to the members that have these roles at the start, even if the
 * roles change later.
 */
class Stage {
  net = new StoreNet(3);
  client = this.net.caller;
  holder = this.net.holder;
  backup = this.net.backup;
  spare = this.net.spare;
  calls = [];

  constructor() {
    increment(this);
    while (this.net.deliver());
  }

  get kindsUnderWay() {
    return this.net.ways.flatMap(({ frames }) => frames.map(({ kind }) => kind));
  }

  play(steps) {
    for (const step of steps) {
      if (typeof step === "string") this.#deliver(step);
      else step(this);
      this.net.update();
    }
  }

  /** Asserts that each increment was applied exactly once and in order, and that every copy holds the total. */
  expectRecovery(message) {
    const { net, calls } = this;
    net.settle();
    increment(this);
    net.settle();
    const counts = calls.map((_, index) => index + 1);
    expect(answersOf(this), message).toEqual(counts);
    const length = Math.min(2, net.holdersOn(0).length);
    const copies = net.members.filter(({ copy }) => copy).map(counterAt);
    expect(copies, message).toEqual(Array(length).fill(calls.length));
  }

  #deliver(step) {
    const [from, to, kind] = step.split(/ -> |: /);
    const way = this.net.ways.findLast((each) => each.from === this[from] && each.to === this[to]);
    expect(way.frames[0]?.kind, `${step}, among ${this.kindsUnderWay}`).toBe(kind);
    this.net.deliver((_, each) => each === way);
  }
}

function numberIn(item) {
  return item?.value && Number(item.value.slice(1));
}

function answersOf({ calls }) {
  return calls.map(({ result }) => numberIn(result));
}

function counterAt({ copy }) {
  return numberIn(copy?.records.get("counter"));
}

/** Returns the roles (`holder`, `backup`, `spare`) of the members that send at least one frame in the script. */
function holdersIn(steps) {
  const sends = (name) => steps.some((step) => typeof step === "string" && step.startsWith(name));
  return ["holder", "backup", "spare"].filter(sends);
}

/** A script step in which the client increments the counter. */
export function increment({ client, calls }) {
  calls.push(client.call("increment", "counter", { value: 1 }));
}

/** Returns a script step that checks the counter's value in the shard copies of the named members. */
export function copiesAre(counters) {
  return (stage) => {
    for (const [name, counter] of Object.entries(counters))
      expect(counterAt(stage[name]), name).toBe(counter);
  };
}

/**
 * A script step that checks that the client's latest call has no answer, and that no frame to the client is in flight.
 */
export function clientWaits({ net, client, calls }) {
  expect(net.ways.filter(({ to }) => to === client).flatMap(({ frames }) => frames)).toEqual([]);
  expect(calls.at(-1).result).toBeUndefined();
}

/**
 * Declares the tests of a scripted store scenario. Each step is either a function or a string. A string such as "holder
 * -> backup: writes" delivers the next frame on that link and checks its kind.
 */
export function scenario(name, steps, victims = holdersIn(steps)) {
  describe(name, () => {
    test("a store's members send exactly the frames that a scripted scenario expects, and apply each counter increment once", () => {
      const stage = new Stage();
      stage.play(steps);
      expect(stage.kindsUnderWay).toEqual([]);
      stage.expectRecovery("without a crash");
    });

    test.each(victims)(
      "a store applies each counter increment exactly once if the %s member crashes after any step of a scripted scenario",
      (victim) => {
        for (let count = 1; count <= steps.length; count += 1) {
          const stage = new Stage();
          stage.play(steps.slice(0, count));
          stage.net.crash(stage[victim]);
          stage.expectRecovery(`a crash after step ${count}`);
        }
      },
    );
  });
}
